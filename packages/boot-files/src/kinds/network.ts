import { isIP } from 'node:net';
import { declaredItem, textFile } from '../system-file.ts';
import type { Item, ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';

/** A network interface with addresses. */
export interface Interface {
  readonly name: string;
  readonly isInfiniband: boolean;
  /** Asks for IPv4 addresses. */
  readonly dhcp4: boolean;
  readonly dhcp6: boolean;
  /** `address/length` */
  readonly addresses: readonly string[];
  readonly gateways: readonly string[];
  /** Addresses of name servers. */
  readonly dns: readonly string[];
  readonly mtu: number | undefined;
  /** Attributes that only the image can configure. */
  readonly ignored: readonly string[];
}

/** The kernel allows 15 bytes without spaces and slashes. Some programs read other characters as a pattern. */
const NAME = /^[\w.-]{1,15}$/u;

const SUPPORTED = new Set(['ip', 'ip6', 'gateway', 'gateway6', 'dns', 'mtu']);
const SUPPORTED_TYPES = new Set([undefined, 'ethernet', 'infiniband']);

/** The usual names of bonds, teams, bridges and VLANs. */
const VIRTUAL = /^(?:bond|team|br|vlan)\d|\.\d+$/u;

/** Attributes that a capture reads from the running interface. */
const OBSERVED = new Set(['operstate', 'address', '']);

/**
 * Parses the value of a network item, such as `mtu=9000 ip=10.0.0.1/22 gateway=10.0.3.254 dns=10.0.0.2,10.0.0.3` or
 * `ip=dhcp`. Returns a reason if it does not describe addresses.
 */
export function parseInterface(name: string, { value }: Item): Interface | string {
  if (!NAME.test(name)) return 'not the name of an interface';
  const attributes = new Map((value ?? '').split(/\s+/u).map((part) => split(part)));
  const [ip, ip6] = [attributes.get('ip'), attributes.get('ip6')];
  const addresses = [ip, ip6].filter((address) => address !== undefined && address !== 'dhcp');
  if (ip === undefined && ip6 === undefined) return 'no ip: the image configures the interface';
  const wrong = addresses.find((address = '') => !isAddressWithLength(address));
  if (wrong !== undefined) return `${JSON.stringify(wrong)} is not an address such as 10.0.0.1/24`;
  const gateways = [attributes.get('gateway'), attributes.get('gateway6')].filter(
    (text) => text !== undefined,
  );
  const wrongGateway = gateways.find((gateway) => isIP(gateway) === 0);
  if (wrongGateway !== undefined) return `${JSON.stringify(wrongGateway)} is not an address`;
  const dns = (attributes.get('dns') ?? '').split(',').filter((server) => server !== '');
  const wrongServer = dns.find((server) => isIP(server) === 0);
  if (wrongServer !== undefined) return `${JSON.stringify(wrongServer)} is not an address`;
  const mtu = attributes.get('mtu');
  if (mtu !== undefined && !/^\d{2,6}$/u.test(mtu)) return `${JSON.stringify(mtu)} is not an MTU`;
  return {
    name,
    isInfiniband: attributes.get('type') === 'infiniband' || name.startsWith('ib'),
    dhcp4: ip === 'dhcp',
    dhcp6: ip6 === 'dhcp',
    addresses: addresses.filter((address) => address !== undefined),
    gateways,
    dns,
    mtu: mtu === undefined ? undefined : Number(mtu),
    ignored: [...attributes.keys()].filter((attribute) =>
      attribute === 'type'
        ? !SUPPORTED_TYPES.has(attributes.get('type'))
        : !SUPPORTED.has(attribute) && !OBSERVED.has(attribute),
    ),
  };
}

/** Returns why a list of attributes is malformed, or undefined. */
export function problemOfInterface(name: string, value: string): string | undefined {
  const parsed = parseInterface(name, { value });
  return typeof parsed === 'string' && parsed.startsWith('"') ? parsed : undefined;
}

function split(part: string): readonly [string, string] {
  const at = part.indexOf('=');
  return at < 0 ? [part, ''] : [part.slice(0, at), part.slice(at + 1)];
}

function isAddressWithLength(text: string): boolean {
  const [address = '', length = '', ...more] = text.split('/');
  const family = isIP(address);
  return (
    family !== 0 &&
    more.length === 0 &&
    /^\d{1,3}$/u.test(length) &&
    Number(length) <= (family === 4 ? 32 : 128)
  );
}

/** Translates interfaces for systemd-networkd and for NetworkManager. An image uses one of them, and ignores the other. */
export function networkFiles(items: ItemsByKey): Translation {
  const files: SystemFile[] = [];
  const leftOut: OmittedItem[] = [];
  for (const [key, item] of items) {
    const parsed = parseInterface(key, item);
    if (typeof parsed === 'string') {
      leftOut.push({ kind: 'network', key, reason: parsed });
      continue;
    }
    const declared = declaredItem('network', key, item);
    files.push({ ...networkdFile(parsed), declared }, networkManagerFile(parsed));
    if (VIRTUAL.test(key))
      leftOut.push({ kind: 'network', key, reason: 'only the image can create it: it gets its addresses' });
    const ignored = parsed.ignored.join(', ');
    if (ignored !== '') leftOut.push({ kind: 'network', key, reason: `only the image can set ${ignored}` });
  }
  return { files, leftOut };
}

/** The first file that matches wins, in the order of the names. */
function networkdFile({ name, mtu, dhcp4, dhcp6, addresses, gateways, dns }: Interface): SystemFile {
  const dhcp = dhcp4 && dhcp6 ? 'yes' : dhcp4 ? 'ipv4' : 'ipv6';
  return textFile(`/etc/systemd/network/05-pact-${name}.network`, [
    '[Match]',
    `Name=${name}`,
    ...(mtu === undefined ? [] : ['[Link]', `MTUBytes=${String(mtu)}`]),
    '[Network]',
    ...(dhcp4 || dhcp6 ? [`DHCP=${dhcp}`] : []),
    ...addresses.map((address) => `Address=${address}`),
    ...gateways.map((gateway) => `Gateway=${gateway}`),
    ...dns.map((server) => `DNS=${server}`),
  ]);
}

/** NetworkManager ignores files that other users can read. */
function networkManagerFile(of: Interface): SystemFile {
  const { name, mtu, isInfiniband } = of;
  const type = isInfiniband ? 'infiniband' : 'ethernet';
  const path = `/etc/NetworkManager/system-connections/pact-${name}.nmconnection`;
  const lines = [
    '[connection]',
    `id=pact-${name}`,
    `type=${type}`,
    `interface-name=${name}`,
    'autoconnect-priority=100',
    `[${type}]`,
    ...(isInfiniband ? ['transport-mode=datagram'] : []),
    ...(mtu === undefined ? [] : [`mtu=${String(mtu)}`]),
    ...addressLines('ipv4', of),
    ...addressLines('ipv6', of),
  ];
  return textFile(path, lines, 0o600);
}

function addressLines(
  family: 'ipv4' | 'ipv6',
  { addresses, gateways, dns, dhcp4 }: Interface,
): readonly string[] {
  const isOfFamily = (text: string): boolean => text.includes(':') === (family === 'ipv6');
  const own = addresses.filter(isOfFamily);
  const gateway = gateways.find(isOfFamily);
  const servers = dns.filter(isOfFamily);
  return [
    `[${family}]`,
    `method=${own.length > 0 ? 'manual' : dhcp4 || family === 'ipv6' ? 'auto' : 'disabled'}`,
    ...own.map((address, at) => `address${String(at + 1)}=${address}`),
    ...(gateway === undefined ? [] : [`gateway=${gateway}`]),
    ...(servers.length === 0 ? [] : [`dns=${servers.join(';')};`]),
  ];
}
