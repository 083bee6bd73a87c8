/** Finds the compute node in the path of a request below `/boot/`. */
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { NodeRequest } from '../host.ts';

/** A node with a certificate can use this instead of its name, which an initramfs often does not know. */
const OWN_NODE = 'self';

/** Returns the node in a path with this ending, or undefined for other paths. */
export function nodeIn(path: string, ending: string, ownNode: string | undefined): string | undefined {
  if (!path.endsWith(ending)) return undefined;
  const name = decoded(path.slice(BOOT_PATHS.length, -ending.length));
  return name === OWN_NODE && ownNode !== undefined ? ownNode : name || undefined;
}

/** Like `nodeIn`, for a request in which `self` stands for the node that has sent it. */
export const nodeOf = ({ identity, path }: NodeRequest, ending: string): string | undefined =>
  nodeIn(path, ending, identity?.kind === 'node' ? identity.nodeId : undefined);

/** Returns undefined if the percent-encoding is malformed. */
export function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
