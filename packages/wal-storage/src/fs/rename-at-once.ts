import type { AnyOpenFile, FileSystem } from './file-system.ts';

/**
 * Renames `file`, which has its new name before this returns its promise. In a file system for the first release, files
 * have no `truncate`, and only `renameDurably` guarantees that.
 */
export function renameAtOnce(
  fileSystem: FileSystem,
  file: AnyOpenFile,
  from: string,
  to: string,
): Promise<void> {
  return file.truncate === undefined && fileSystem.renameDurably !== undefined
    ? fileSystem.renameDurably(from, to)
    : fileSystem.rename(from, to);
}
