/** Reads the interfaces, routes and name servers of the running system. */
import { isIPv6 } from 'node:net';
import { readLines, readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';

/** As `ip -json -details address` prints it. */
export interface Device {
  readonly ifname: string;
  readonly flags: readonly string[];
  readonly mtu: number;
  readonly link_type?: string;
  readonly address?: string;
  readonly permaddr?: string;
  readonly master?: string;
  readonly link?: string;
  readonly linkinfo?: {
    readonly info_kind?: string;
    readonly info_data?: Readonly<Record<string, string | number>>;
    readonly info_slave_data?: { readonly perm_hwaddr?: string };
  };
  readonly addr_info?: readonly {
    readonly local: string;
    readonly prefixlen: number;
    readonly scope: string;
  }[];
}

interface Hop {
  readonly dev?: string;
  readonly gateway?: string;
}

export interface KernelRoute extends Hop {
  /** `address/length` */
  readonly dst: string;
  readonly metric?: number;
}

export interface NetworkFacts {
  readonly devices: readonly Device[];
  readonly routes: readonly KernelRoute[];
  readonly nameServers: readonly string[];
  readonly searchDomains: readonly string[];
}

async function list<Row>(host: Host, ...args: readonly string[]): Promise<readonly Row[]> {
  const { stdout } = await host.programs.run('ip', ['-json', ...args]);
  return stdout.startsWith('[') ? (JSON.parse(stdout) as Row[]) : [];
}

async function routesOf(host: Host, family: '-4' | '-6'): Promise<readonly KernelRoute[]> {
  const [everywhere, length] = family === '-4' ? ['0.0.0.0/0', '32'] : ['::/0', '128'];
  return (await list<KernelRoute & { nexthops?: readonly Hop[] }>(host, family, 'route')).flatMap(
    ({ dst, nexthops = [{}], ...route }) =>
      nexthops.map((hop) => ({
        ...route,
        ...hop,
        dst: dst === 'default' ? everywhere : dst.includes('/') ? dst : `${dst}/${length}`,
      })),
  );
}

/** An IPv6 address has several spellings. */
export function normalAddress(text: string): string {
  const address = text.replace(/%.*/u, '');
  return isIPv6(address) ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

/** Programs use /etc/resolv.conf. If it names a local resolver, the servers of that resolver count. */
function resolverSettings({ root }: Host): Pick<NetworkFacts, 'nameServers' | 'searchDomains'> {
  const lines = [...readLines(`${root}/etc/resolv.conf`)];
  if (
    lines.some((line) => /^nameserver\s+(?:127\.|::1)/u.test(line)) ||
    /^hosts:.*\bresolve\b/mu.test(readText(`${root}/etc/nsswitch.conf`) ?? '')
  )
    lines.push(
      ...['/run/systemd/resolve/resolv.conf', '/run/NetworkManager/no-stub-resolv.conf'].flatMap((path) =>
        readLines(root + path),
      ),
    );
  const valuesOf = (key: RegExp): readonly string[] =>
    lines.filter((line) => key.test(line)).flatMap((line) => line.trim().split(/\s+/u).slice(1));
  return {
    nameServers: valuesOf(/^nameserver\s/u).map(normalAddress),
    searchDomains: valuesOf(/^(?:search|domain)\s/u),
  };
}

export async function readNetwork(host: Host): Promise<NetworkFacts> {
  const [devices, four, six] = await Promise.all([
    list<Device>(host, '-details', 'address'),
    routesOf(host, '-4'),
    routesOf(host, '-6'),
  ]);
  if (devices.length === 0) throw new Error('ip -json lists no interface');
  return { devices, routes: [...four, ...six], ...resolverSettings(host) };
}
