/** Reclaims the names that this program needs in directories that users can write to, such as `.pact-state` in a shared scratch. */
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';
import { say } from '../messages.ts';
import { atEntry } from './access/lookup.ts';
import { canBeSquashedRoot, isSameFile, isTrusted } from './access/trust.ts';
import { ignoring, realDirectory, removeFile, removeIfEmpty, rename, statOf } from './files.ts';

/**
 * Moves a user's entry away from a reserved name, without losing data.
 *
 * Several nodes can do this at once, and a slow one must not move the directory that a fast one has just created. So all nodes
 * choose the same new name, where a second rename fails. An empty directory would not block that rename, so it is removed instead.
 */
export function moveAside(path: string, seen: Stats): void {
  if (seen.isDirectory()) removeIfEmpty(path);
  else if (seen.nlink > 1) ignoring(['EISDIR'], () => removeFile(path));
  for (let attempt = 1; ; attempt += 1) {
    const aside = `${dirname(path)}/.pact-displaced-${String(seen.ino)}-${String(attempt)}`;
    const [present, taken] = [statOf(path), statOf(aside)];
    if (present === undefined || !isSameFile(present, seen) || (taken && isSameFile(taken, seen))) return;
    if (taken !== undefined) continue;
    ignoring(['ENOENT', 'ENOTEMPTY', 'EEXIST', 'ENOTDIR', 'EISDIR'], () => {
      rename(path, aside);
      say(`moved a user's ${path} to ${aside}, because that name is reserved`);
    });
    return;
  }
}

/** Frees the name of a store or a staging directory if a user has taken it. Returns true in that case. */
export function reclaimName(path: string): boolean {
  const stat = statOf(path);
  if (stat === undefined || !atEntry(path, ({ directory }) => directory.isShared)) return false;
  const canBeOurs =
    stat.isDirectory() &&
    (isTrusted(stat) ||
      canBeSquashedRoot(stat) ||
      ignoring(['FOREIGN'], () => realDirectory(path)) !== undefined);
  if (!canBeOurs) moveAside(path, stat);
  return !canBeOurs;
}
