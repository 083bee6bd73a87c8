/** Decides from owners and modes whether an unprivileged user can make a path differ from its declaration. */
import type { Stats } from 'node:fs';
import {
  DIRECTORY,
  FILE,
  PURGE,
  type BundleItem,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import { canOthersWrite, controllerOf, isShared, isTrusted } from '../../system/access/trust.ts';
import { statOf, statOfTarget } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { unknownOwner } from './owners.ts';

/** Returns true if a user can create, remove or rename the path or a directory above it. It enters no user's directory. */
export function canUserMove({ root }: Host, path: string): boolean {
  let parent: Stats | undefined;
  let prefix = root;
  for (const name of path.split('/').slice(1)) {
    prefix += `/${name}`;
    if (parent !== undefined && isShared(parent)) {
      if (!isTrusted(parent)) return true;
      const entry = statOf(prefix);
      if (entry === undefined ? canOthersWrite(parent) : controllerOf(parent, entry) !== undefined)
        return true;
    }
    parent = statOfTarget(prefix);
  }
  return false;
}

export function canUserChangePath(item: BundleItem, reason: Reason, host: Host): boolean {
  const declared = FILE.read(item) ?? DIRECTORY.read(item);
  if (item.name !== `files ${item.key}` || reason.code === 'awaitsMount') return false;
  if (declared !== undefined && reason.detail === unknownOwner(declared.owner).detail) return false;
  if (canUserMove(host, item.key)) return true;
  // Only root can have opened such a path to users.
  if (declared !== undefined && /^(?:0|root)(?::|$)/u.test(declared.owner) && (declared.mode & 0o022) === 0)
    return false;
  const stat = statOf(host.root + item.key);
  if (stat === undefined || stat.isSymbolicLink()) return false;
  return !isTrusted(stat) || (canOthersWrite(stat) && (stat.isFile() || item.type === PURGE.type));
}
