/** The private bridge, the addresses on it, and its DHCP server. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { command } from '../../scripts/lib/workspace.mjs';
import { startLogged } from './processes.ts';

export const BRIDGE = 'cluster';
export const PREFIX_LENGTH = 22;
/** The administrator's machine, which is also the DHCP server. */
export const ADMIN_ADDRESS = '10.0.3.100';

/** The machines of the guide. */
export const NODES = {
  ctl1: { mac: '52:54:00:00:00:01', address: '10.0.0.1' },
  cpu001: { mac: '52:54:00:00:01:01', address: '10.0.1.1' },
  cpu002: { mac: '52:54:00:00:01:02', address: '10.0.1.2' },
  cpu003: { mac: '52:54:00:00:01:03', address: '10.0.1.3' },
} as const;

export type NodeName = keyof typeof NODES;
export const NODE_NAMES = Object.keys(NODES) as NodeName[];

export function ip(words: string): void {
  command('ip', words.split(' '));
}

export function startNetwork(): void {
  ip('link set lo up');
  // Without a fixed address, a bridge changes it when a port comes or goes.
  ip(`link add ${BRIDGE} address 52:54:00:00:03:64 type bridge`);
  ip(`address add ${ADMIN_ADDRESS}/${PREFIX_LENGTH} dev ${BRIDGE}`);
  ip(`link set ${BRIDGE} up`);
}

/** The DHCP server tells a node its address, but not its name. `leases` has other addresses than the declared ones. */
export function startDhcp(directory: string, leases: Partial<Record<NodeName, string>>): ChildProcess {
  return startLogged(join(directory, 'dhcp.log'), 'dnsmasq', [
    ...['--no-daemon', '--conf-file=/dev/null', '--port=0', '--leasefile-ro', '--dhcp-authoritative'],
    ...[
      `--interface=${BRIDGE}`,
      '--dhcp-range=10.0.0.0,static,255.255.252.0,1d',
      '--dhcp-option=option:router',
    ],
    ...NODE_NAMES.map((name) => `--dhcp-host=${NODES[name].mac},${leases[name] ?? NODES[name].address}`),
  ]);
}

/** Serves only these addresses, by their full names, at an address of the bridge. It forwards no query. */
export function startDns(
  log: string,
  address: string,
  hosts: Readonly<Record<string, string>>,
): ChildProcess {
  return startLogged(log, 'dnsmasq', [
    ...['--no-daemon', '--conf-file=/dev/null', '--no-hosts', '--no-resolv', '--local=/#/'],
    ...['--bind-interfaces', `--listen-address=${address}`],
    ...Object.entries(hosts).map(([name, host]) => `--host-record=${name},${host}`),
  ]);
}
