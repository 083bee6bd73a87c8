/**
 * Replaces files atomically: after a crash, a file has either the old contents or the new ones. Unlike `utilities`, this
 * uses the `FileSystem` interface, so that tests can fail each call.
 */
import { join } from 'node:path';
import { isShortage } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';

/** The next start deletes all files with this suffix. */
export const TEMPORARY_SUFFIX = '.tmp';
const SPARE_BYTES = 4_096;

/**
 * Writes a file under a temporary name and renames it. When this resolves, the contents are durable, but the name is
 * not. `onReplaced` is called as soon as readers see the new file.
 */
export async function writeWholeFile(
  fileSystem: FileSystem,
  path: string,
  chunks: Iterable<Uint8Array>,
  onReplaced?: () => void,
): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX;
  await fileSystem.remove(temporary);
  const file = await fileSystem.open(temporary, 'create');
  try {
    let position = 0;
    for (const chunk of chunks) {
      await file.write(chunk, position);
      position += chunk.length;
    }
    await file.sync();
  } catch (error) {
    // The disk is full. Free the space that this file uses.
    if (isShortage(error)) await fileSystem.remove(temporary);
    throw error;
  } finally {
    await file.close();
  }
  const renamed = fileSystem.rename(temporary, path);
  onReplaced?.();
  await renamed;
}

/** Like {@link writeWholeFile}, but the name is durable too. */
export async function replaceFile(
  fileSystem: FileSystem,
  directory: string,
  name: string,
  chunks: Iterable<Uint8Array>,
  onReplaced?: () => void,
): Promise<void> {
  await writeWholeFile(fileSystem, join(directory, name), chunks, onReplaced);
  await fileSystem.syncDirectory(directory);
}

/** Reads a whole file. Returns undefined if it does not exist. Fails if it is larger than `sizeBytesMax`. */
export async function readWholeFile(
  fileSystem: FileSystem,
  path: string,
  sizeBytesMax: number,
): Promise<Uint8Array | undefined> {
  let size = await fileSystem.size(path);
  if (size === undefined) return undefined;
  if (size === 0) return Buffer.alloc(0);
  while (size <= sizeBytesMax) {
    // A longer file can have replaced this one since its size was read. It then fills the spare room.
    const into = Buffer.alloc(Math.min(size + SPARE_BYTES, sizeBytesMax + 1));
    size = fileSystem.readSync(path, into, 0);
    if (size < into.length) return into.subarray(0, size);
  }
  throw Object.assign(new Error(`${path} has ${size} bytes; expected at most ${sizeBytesMax}`), {
    code: 'EFBIG',
  });
}
