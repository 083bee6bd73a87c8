/** Lists a directory while other programs change it. */
import type { Dirent } from 'node:fs';
import { lstat, opendir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing } from './reason.ts';

export interface ListedItem {
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'other';
}

/**
 * Returns all items that exist during the whole call, in any order. Rejects with ENOENT only if the directory itself is
 * missing. Calls `onItem` after each step of the work.
 */
export async function listDirectory(path: string, onItem?: () => void): Promise<ListedItem[]> {
  let items: ListedItem[] = [];
  const add = (name: string, type: Pick<Dirent, 'isFile' | 'isDirectory'>): void => {
    items.push({ name, kind: type.isFile() ? 'file' : type.isDirectory() ? 'directory' : 'other' });
    onItem?.();
  };
  try {
    // Reads the names in batches, because there can be a million files.
    for await (const item of await opendir(path, { bufferSize: 1024 })) add(item.name, item);
    return items;
  } catch (error) {
    ignoreMissing(error);
  }
  // Some file systems list names without types. Node then calls lstat for each name, and fails if a file has vanished.
  items = [];
  for (const name of await readdir(path)) {
    const found = await lstat(join(path, name)).catch(ignoreMissing);
    if (found !== undefined) add(name, found);
  }
  return items;
}
