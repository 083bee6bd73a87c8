import { dirname } from 'node:path/posix';
import { problemOfPath } from '@pact-journal/journal-state/internal/items';

/** Returns all folders above files, without the root folder. Ignores files that an archive cannot contain. */
export function foldersOf(paths: Iterable<string>): ReadonlySet<string> {
  const folders = new Set<string>();
  for (const path of paths) {
    if (problemOfPath(path) !== undefined) continue;
    for (let folder = dirname(path); folder !== '/' && !folders.has(folder); folder = dirname(folder))
      folders.add(folder);
  }
  return folders;
}
