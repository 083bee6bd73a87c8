import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { peerNames } from '@pact-journal/raft-grpc/internal/peers';
import { orAfter } from '@pact-journal/utilities/internal/timing';

const LOOKUP_MAX_MS = 2_000;

export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1');
}

function familyOf(host: string): 'ipv4' | 'ipv6' {
  return isIP(host) === 6 ? 'ipv6' : 'ipv4';
}

/** Returns true if only this machine can reach an address like `host:port`. */
export function isLoopback(address: string): boolean {
  const host = hostOf(address);
  if (isIP(host) === 0) return host === 'localhost';
  const loopback = new BlockList();
  loopback.addSubnet('127.0.0.0', 8);
  loopback.addAddress('::1', 'ipv6');
  return loopback.check(host, familyOf(host));
}

/**
 * Returns where a member listens: on its own IP address if this machine has it. Other addresses and names can lead to any
 * interface, for example through NAT.
 */
export async function defaultListener(address: string): Promise<string> {
  if (isLoopback(address)) return address;
  const host = hostOf(address);
  const own = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const local = new BlockList();
  for (const each of own) local.addAddress(each.address, familyOf(each.address));
  if (isIP(host) !== 0 && local.check(host, familyOf(host))) return address;
  // A name may not exist yet, as in Kubernetes. The addresses of the machine then show which protocol it uses.
  const named = await orAfter(peerNames.lookUp(host), LOOKUP_MAX_MS, () => undefined).catch(() => undefined);
  const addresses = named ?? own.filter(({ internal }) => !internal).map((each) => each.address);
  const isOnlyV6 = addresses.length > 0 && addresses.every((each) => isIP(each) === 6);
  return `${isOnlyV6 ? '[::]' : '0.0.0.0'}${address.slice(address.lastIndexOf(':'))}`;
}
