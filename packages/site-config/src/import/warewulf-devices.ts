/** Reads the network devices of Warewulf. Its overlays for NetworkManager and resolv.conf define the tags. */
import { isIP } from 'node:net';
import { boolean, matching, refuse, text, type ValueParser } from '../input/fields/values.ts';
import {
  address,
  hardwareAddress,
  interfaceSettings,
  listIn,
  mtu,
  prefixLength,
  word,
  type Attribute,
} from './interfaces.ts';
import { isEmpty, tableOf, type ImportedItem, type Omissions, type Table } from './source.ts';
import { isSecret, SECRETS } from './variables.ts';

const UNUSED = 'fields of network devices that have no attribute here';
const RENAMED = 'the renaming of interfaces by their MAC address, so the image must give them these names';
const UNMATCHED = 'a way to find these network devices, which have neither device nor hwaddr';

const VIRTUAL = new Set<string | undefined>(['bond', 'bridge', 'vlan']);

const BOND_TAGS = [
  ['miimon', 'mii-monitor-interval'],
  ['updelay', 'up-delay'],
  ['downdelay', 'down-delay'],
  ['xmit_hash_policy', 'transmit-hash-policy'],
] as const;

/** Warewulf 4.6 stores an IPv6 address without its length. */
const USUAL_LENGTH_6 = '64';

const withLength = matching(
  (given) => isIP(given.replace(/\/\d{1,3}$/u, '')) !== 0,
  'an address such as 10.0.0.1',
);

/** In Warewulf, UNDEF and UNSET are false. */
const switched: ValueParser<boolean> = (value, where) =>
  !/^UN(?:DEF|SET)$/iu.test(String(value)) && boolean(value, where);

/** Remembers which fields were read, so that the others can be listed. Tags have names such as `tags.mode`. */
class Device {
  readonly label: string;
  readonly where: string;
  readonly #fields: ReadonlyMap<string, unknown>;
  readonly #unread: Set<string>;

  constructor(label: string, value: unknown, node: string) {
    this.label = label;
    this.where = `${node}: network devices: ${label}`;
    const { tags, ...fields } = tableOf(value, this.where);
    const tagged = Object.entries(tableOf(tags, `${this.where}: tags`)).map(
      ([name, tag]) => [`tags.${name}`, tag] as const,
    );
    this.#fields = new Map([...Object.entries(fields), ...tagged].filter(([, given]) => !isEmpty(given)));
    this.#unread = new Set(this.#fields.keys());
  }

  get name(): string {
    return this.read('device', word) ?? this.label;
  }

  get type(): string | undefined {
    const type = (this.read('type', word) ?? this.read('tags.type', word))?.toLowerCase();
    return type?.endsWith('-slave') === true ? undefined : type;
  }

  get unread(): readonly string[] {
    return [...this.#unread];
  }

  read<Value>(field: string, parse: ValueParser<Value>): Value | undefined {
    this.#unread.delete(field);
    return this.#fields.has(field) ? parse(this.#fields.get(field), `${this.where}: ${field}`) : undefined;
  }

  /** Returns the words of the matching fields, in the order of their names. */
  readAll(pattern: RegExp): readonly string[] {
    const fields = [...this.#fields.keys()].filter((field) => pattern.test(field)).sort();
    return fields.map((field) => this.read(field, text('10.0.0.2')) ?? '');
  }
}

/** `fields`: the merged fields of a node. */
export function deviceSettings(fields: Table, node: string, omitted: Omissions): readonly ImportedItem[] {
  const devices = Object.entries(tableOf(fields['network devices'], `${node}: network devices`))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([label, value]) => new Device(label, value, node));
  const masters = new Map(devices.map((device) => [device, masterOf(device, devices, omitted)]));
  const definitions = devices.map((device) => {
    const ports = devices.filter((port) => masters.get(port) === device).map(({ name }) => name);
    // Warewulf gives no addresses to the port of a bond.
    const addresses = masters.get(device) === undefined ? addressesOf(device) : [];
    return { device, attributes: [...hardwareOf(device, omitted), ...addresses, ...linkOf(device, ports)] };
  });
  const marked = devices.filter(
    (device) => device.read('primary', switched) === true || device.read('default', switched) === true,
  );
  const primary = devices.find(({ label }) => label === fields['primary network']) ?? marked[0] ?? devices[0];
  const addressed = definitions.filter(({ attributes }) =>
    attributes.some(([name, value]) => /^ip6?$/u.test(name) && value !== undefined),
  );
  if (addressed.length > 1)
    addressed.find(({ device }) => device === primary)?.attributes.push(['primary', 'yes']);
  for (const { label, unread } of devices)
    for (const field of unread) omitted.add(isSecret(field, '') ? SECRETS : UNUSED, `${label}.${field}`);
  return interfaceSettings(
    definitions.map(({ device, attributes }) => [device.name, attributes]),
    omitted,
  );
}

function masterOf(port: Device, devices: readonly Device[], omitted: Omissions): Device | undefined {
  const name = port.read('tags.master', word);
  if (name === undefined) return undefined;
  const master =
    devices.find((device) => device.name === name) ?? devices.find(({ label }) => label === name);
  if (master === undefined) omitted.add('masters that are no network device of the node', name);
  return master;
}

/** The name selects the interface. Without one, the MAC address does. */
function hardwareOf(device: Device, omitted: Omissions): readonly Attribute[] {
  const [name, mac] = [device.read('device', word), device.read('hwaddr', hardwareAddress)];
  const isVirtual = VIRTUAL.has(device.type);
  if (!isVirtual && name !== undefined && mac !== undefined) omitted.add(RENAMED, name);
  if (!isVirtual && name === undefined && mac === undefined) omitted.add(UNMATCHED, device.label);
  return [
    ['mtu', device.read('mtu', mtu)],
    [name === undefined && !isVirtual ? 'macaddress' : 'address', mac],
    ['type', device.type],
  ];
}

function addressesOf(device: Device): readonly Attribute[] {
  const [cidrAddress, cidrLength] = device.read('ipcidr', withLength)?.split('/') ?? [];
  const ip =
    device.read('ipaddr', (value, where) => (value === 'dhcp' ? value : withLength(value, where))) ??
    cidrAddress;
  const length = device.read('netmask', prefixLength) ?? cidrLength ?? device.read('prefix', prefixLength);
  if (ip !== undefined && isIP(ip) !== 0 && length === undefined)
    refuse(undefined, `${device.where}: netmask`, 'a netmask such as 255.255.252.0 for its ipaddr');
  const ip6 = device.read('ipaddr6', withLength) ?? device.read('ip6addr', withLength);
  const servers = device.readAll(/^tags\.DNS\d*$/u).flatMap(listIn);
  return [
    ['ip', joined(ip, length)],
    ['gateway', device.read('gateway', address)],
    ['ip6', joined(ip6, device.read('prefixlen6', prefixLength) ?? USUAL_LENGTH_6)],
    ['gateway6', device.read('gateway6', address)],
    ['dns', servers.map((server) => address(server, `${device.where}: tags.DNS`)).join()],
    [
      'search',
      device
        .readAll(/^tags\.DNSSEARCH$/u)
        .flatMap(listIn)
        .join(),
    ],
    ...device.readAll(/^tags\.route\d*$/u).map((route): Attribute => ['route', listIn(route).join()]),
  ];
}

const joined = (ip: string | undefined, length = ''): string | undefined =>
  ip === undefined || isIP(ip) === 0 ? ip : `${ip}/${length}`;

function linkOf(device: Device, ports: readonly string[]): readonly Attribute[] {
  const type = device.type ?? (ports.length > 0 ? 'bond' : undefined);
  return [
    ['type', type],
    ['interfaces', ports.join()],
    ['mode', type === 'bond' ? (device.read('tags.mode', word) ?? 'balance-rr') : undefined],
    ...(type === 'bond' ? BOND_TAGS : []).map(([tag, name]): Attribute => [
      name,
      device.read(`tags.${tag}`, word),
    ]),
    ['link', type === 'vlan' ? device.read('tags.parent_device', word) : undefined],
    ['id', type === 'vlan' ? device.read('tags.vlan_id', word) : undefined],
    ['activation-mode', device.read('onboot', switched) === false ? 'off' : undefined],
  ];
}
