/** Protects unsecured servers from web sites that a person visits on the same machine. */
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import type { MemberFacts } from '@pact-journal/journal/internal/member';
import { parseAddress } from '../../config/index.ts';

/**
 * Returns false if the name could belong to another web site. Its owner can let the name point to this machine, and the
 * browser then gives the site the responses of this server (DNS rebinding).
 */
export function isOwnHost(header: string | undefined, members: readonly MemberFacts[]): boolean {
  const url = `http://${header ?? ''}`;
  if (!URL.canParse(url)) return false;
  const name = new URL(url).hostname.replace(/^\[|\]$/gu, '');
  // Public names contain a dot.
  if (isIP(name) !== 0 || !name.includes('.') || name.endsWith('.localhost')) return true;
  const addresses = members.flatMap(({ grpc, raft, metrics }) => [grpc, raft, metrics]);
  const own = [hostname(), ...addresses.map((address) => parseAddress(address)?.host ?? '')];
  return own.some((each) => each.toLowerCase() === name || name.startsWith(`${each.toLowerCase()}.`));
}
