/** Replaces files atomically: readers see either the old content or the new one. */
import { constants, renameSync, writeFileSync } from 'node:fs';
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Creates or replaces a file. A crash of the machine can undo this. */
export async function replaceFile(path: string, text: string, mode = 0o666): Promise<void> {
  const temporary = `${path}.${String(process.pid)}.tmp`;
  await writeFile(temporary, text, { mode });
  await rename(temporary, path);
}

/** Like `replaceFile`, for callers that cannot wait. The file is never empty after a crash. */
export function replaceFileSync(path: string, text: string, mode = 0o666): void {
  const temporary = `${path}.${String(process.pid)}.tmp`;
  writeFileSync(temporary, text, { mode, flush: true });
  renameSync(temporary, path);
}

/** Creates or replaces a file in a data directory, which only its owner can read. Resolves when it is durable. */
export async function replaceFileDurably(path: string, text: string | Iterable<string>): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
  await syncDirectory(dirname(path));
}

/** Makes created, renamed and deleted files in a directory durable. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  await directory.sync().finally(() => directory.close());
}
