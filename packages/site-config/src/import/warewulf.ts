/** Reads `nodes.conf` of Warewulf 4. */
import { isIP, isIPv4 } from 'node:net';
import { INTERFACE_FIELDS } from '../input/fields/kinds.ts';
import { matching, refuse, text, type ValueParser } from '../input/fields/values.ts';
import {
  isEmpty,
  isList,
  isTable,
  tableOf,
  type Omissions,
  type ImportedItem,
  type Source,
  type Table,
  type Variables,
} from './source.ts';
import { isSecret, SECRETS, settingOf, settingsIn } from './variables.ts';

const GROUP_FIELDS = ['hosts', 'children', 'vars'];

/** Warewulf adds this profile to each new node. */
const DEFAULT_PROFILE = 'default';

const KERNEL_ARGUMENTS = 'kernel arguments other than sysctl.*';
const IPMI = 'IPMI settings';
const OTHERS = 'settings that only Warewulf uses, such as images, overlays and tags';

/** An Ansible inventory can have a group with the name `nodes`. */
export function isWarewulf(document: Table): boolean {
  const { nodeprofiles, nodes } = document;
  return isTable(nodeprofiles) || (isTable(nodes) && !GROUP_FIELDS.some((field) => field in nodes));
}

interface Profile {
  readonly variables: Variables;
  readonly devices: Table;
}

/** The merged profiles of the nodes with the same list of profiles. */
interface Profiles extends Profile {
  readonly names: readonly string[];
}

export function readWarewulf(document: Table, omitted: Omissions): Source {
  const profiles = new Map(
    Object.entries(tableOf(document['nodeprofiles'], 'nodeprofiles')).map(([name, fields]) => [
      name,
      tableOf(fields, name),
    ]),
  );
  const read = new Map([...profiles].map(([name, fields]) => [name, profileOf(fields, name, omitted)]));
  const merged = new Map<string, Profiles>();
  const nodes = Object.entries(tableOf(document['nodes'], 'nodes')).map(([name, value]) => {
    const fields = tableOf(value, name);
    const list = JSON.stringify(fields['profiles'] ?? []);
    const shared = merged.get(list) ?? mergeProfiles(profileNames(fields['profiles'], profiles), read);
    merged.set(list, shared);
    const own = profileOf(fields, name, omitted);
    const network = networkSettings(mergeDevices(shared.devices, own.devices), name);
    const specific =
      shared.names.filter((profile) => profile !== DEFAULT_PROFILE).at(-1) ?? shared.names.at(-1);
    return {
      name,
      groups: shared.names,
      candidates: specific === undefined ? [] : [specific],
      shared: shared.variables,
      own: network.length === 0 ? own.variables : new Map([...own.variables, ['network devices', network]]),
    };
  });
  const used = new Set(nodes.flatMap(({ groups }) => groups));
  omitted.add('profiles that no node uses', [...profiles.keys()].filter((name) => !used.has(name)).length);
  return { system: 'Warewulf', nodes };
}

/** Returns the profiles with those that they include, the least specific first. `~name` removes a profile. */
function profileNames(
  list: unknown,
  profiles: ReadonlyMap<string, Table>,
  seen = new Set<string>(),
): readonly string[] {
  const names = (isList(list) ? list : [list])
    .filter((entry) => !isEmpty(entry))
    .flatMap((entry) => {
      const name = text('default')(entry, 'profiles');
      if (name.startsWith('~') || seen.has(name)) return [name];
      seen.add(name);
      return [...profileNames(profiles.get(name)?.['profiles'], profiles, seen), name];
    });
  return [...new Set(names)].filter((name) => !name.startsWith('~') && !names.includes(`~${name}`));
}

function mergeProfiles(names: readonly string[], profiles: ReadonlyMap<string, Profile>): Profiles {
  const found = names.flatMap((name) => profiles.get(name) ?? []);
  return {
    names,
    variables: new Map(found.flatMap(({ variables }) => [...variables])),
    devices: found.reduce<Table>((devices, profile) => mergeDevices(devices, profile.devices), {}),
  };
}

/** A field of a device in a profile applies if the node does not have this field. */
function mergeDevices(wider: Table, narrower: Table): Table {
  const names = new Set([...Object.keys(wider), ...Object.keys(narrower)]);
  return Object.fromEntries(
    [...names].map((name) => [
      name,
      {
        ...tableOf(wider[name], `network devices: ${name}`),
        ...tableOf(narrower[name], `network devices: ${name}`),
      },
    ]),
  );
}

/** Reads the fields that profiles and nodes have in common. */
function profileOf(fields: Table, owner: string, omitted: Omissions): Profile {
  const variables = new Map<string, readonly ImportedItem[]>();
  for (const [name, value] of Object.entries(fields)) {
    if (name === 'profiles' || name === 'network devices') continue;
    const where = `${owner}: ${name}`;
    if (name === 'kernel') addKernel(variables, tableOf(value, where), omitted);
    else if (name === 'resources') addResources(variables, tableOf(value, where), omitted);
    else if (name === 'filesystems') addFilesystems(variables, tableOf(value, where), omitted);
    else if (name === 'ipmi')
      for (const [field, setting] of Object.entries(tableOf(value, where)))
        omitted.add(isSecret(field, setting) || field === 'username' ? SECRETS : IPMI);
    else omitted.add(OTHERS);
  }
  return { variables, devices: tableOf(fields['network devices'], `${owner}: network devices`) };
}

/** The kernel sets `sysctl.vm.swappiness=10` like the file /etc/sysctl.conf. */
function addKernel(variables: Map<string, readonly ImportedItem[]>, kernel: Table, omitted: Omissions): void {
  const { args = [], ...others } = kernel;
  omitted.add(OTHERS, Object.keys(others).length);
  for (const argument of isList(args) ? args.map(String) : String(args).split(/\s+/u)) {
    const [, key, value] = /^sysctl\.([^=]+)=(.*)$/su.exec(argument) ?? [];
    if (key === undefined || value === undefined) omitted.add(KERNEL_ARGUMENTS);
    else variables.set(`sysctl.${key}`, settingsIn('sysctl', { [key]: value }, omitted) ?? []);
  }
}

function addResources(
  variables: Map<string, readonly ImportedItem[]>,
  resources: Table,
  omitted: Omissions,
): void {
  for (const [name, value] of Object.entries(resources)) {
    const settings = settingsIn(name, value, omitted);
    if (settings === undefined) omitted.add(isSecret(name, value) ? SECRETS : OTHERS);
    else variables.set(`resources ${name}`, settings);
  }
}

/** Local file systems. Swap has no mount point. */
function addFilesystems(
  variables: Map<string, readonly ImportedItem[]>,
  filesystems: Table,
  omitted: Omissions,
): void {
  for (const [device, value] of Object.entries(filesystems)) {
    // `options` are for mkfs.
    const { path, format, mount_options } = tableOf(value, `filesystems: ${device}`);
    const settings = settingsIn('mounts', [{ device, path, format, mount_options }], omitted);
    variables.set(`filesystem ${device}`, settings ?? []);
  }
}

/** Values as `capture` writes them, followed by what the node must configure. */
function networkSettings(devices: Table, node: string): readonly ImportedItem[] {
  return Object.entries(devices).flatMap(([name, value]) => {
    const where = `${node}: network devices: ${name}`;
    const device = tableOf(value, where);
    const field = (key: string, parse: ValueParser<string>): string | undefined =>
      isEmpty(device[key]) ? undefined : parse(device[key], `${where}: ${key}`);
    const parts = [
      ['mtu', field('mtu', INTERFACE_FIELDS.mtu)],
      ['address', field('hwaddr', hardwareAddress)],
      ['type', field('type', INTERFACE_FIELDS.type)],
      ['ip', withPrefix(field('ipaddr', addressOr(INTERFACE_FIELDS.ip)), field('netmask', prefixLength))],
      ['gateway', field('gateway', INTERFACE_FIELDS.gateway)],
      [
        'ip6',
        withPrefix(field('ipaddr6', addressOr(INTERFACE_FIELDS.ip6)), field('prefixlen6', prefixLength6)),
      ],
      ['gateway6', field('gateway6', INTERFACE_FIELDS.gateway6)],
    ].flatMap(([key, part]) => (part === undefined ? [] : [`${key ?? ''}=${part}`]));
    return parts.length === 0
      ? []
      : [settingOf('network', field('device', text('eth0')) ?? name, parts.join(' '))];
  });
}

/** Warewulf also accepts hyphens. */
const hardwareAddress: ValueParser<string> = (value, where) =>
  INTERFACE_FIELDS.address(text('02:00:00:00:00:01')(value, where).replaceAll('-', ':'), where).toLowerCase();

/** Warewulf usually has the length of the prefix in another field. */
const addressOr =
  (parse: ValueParser<string>): ValueParser<string> =>
  (value, where) =>
    typeof value === 'string' && isIP(value) !== 0 ? value : parse(value, where);

const withPrefix = (address: string | undefined, length: string | undefined): string | undefined =>
  address === undefined || length === undefined || address.includes('/') ? address : `${address}/${length}`;

const prefixLength6 = matching(
  (length) => /^\d+$/u.test(length) && Number(length) <= 128,
  'a length such as 64',
);

/** Returns `22` for `255.255.252.0`, and for `22`. */
function prefixLength(value: unknown, where: string): string {
  const netmask = text('255.255.252.0')(value, where);
  if (/^\d\d?$/u.test(netmask) && Number(netmask) <= 32) return netmask;
  const bits = netmask
    .split('.')
    .map((byte) => Number(byte).toString(2).padStart(8, '0'))
    .join('');
  if (!isIPv4(netmask) || bits.includes('01')) refuse(value, where, 'a netmask such as 255.255.252.0');
  return String(`${bits}0`.indexOf('0'));
}
