/** Matches IP addresses against networks. */
import { BlockList, isIP, isIPv6 } from 'node:net';

/** Returns a function that tells whether an address is in one of the networks. Each is an address with an optional prefix length. */
export function inNetworks(networks: readonly string[]): (address: string) => boolean {
  if (networks.length === 0) return () => false;
  const list = new BlockList();
  for (const network of networks) {
    const [base = '', length] = network.split('/');
    if (isIP(base) === 0) continue;
    if (length === undefined) list.addAddress(base, familyOf(base));
    else list.addSubnet(base, Number(length), familyOf(base));
  }
  return (address) => isIP(address) !== 0 && list.check(address, familyOf(address));
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');
