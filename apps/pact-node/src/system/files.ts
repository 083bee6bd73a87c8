/** Reads and writes the program's own files. The umask of the process is 077. */
import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { dirname } from 'node:path';
import { ifReadable, readText } from '@pact-journal/host-capture/internal/readers';
import type { Host } from './host.ts';

/** Returns the lines that are not empty, and none for a missing file. */
export const readLines = (path: string): readonly string[] =>
  readText(path)
    ?.split('\n')
    .filter((line) => line !== '') ?? [];

export function syncPath(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** After a power cut, the file has the old or the new content. */
export function writeDurably(path: string, content: string | Uint8Array): void {
  const temporary = `${path}.new`;
  try {
    writeFileSync(temporary, content, { mode: 0o600, flush: true });
    renameSync(temporary, path);
  } catch (error) {
    if (existsSync(temporary)) rmSync(temporary);
    throw error;
  }
  syncPath(dirname(path));
}

/** Creates a folder and its missing parents, so that every user can enter them. */
export function makeOpenFolder(path: string): void {
  if (existsSync(path)) return;
  makeOpenFolder(dirname(path));
  // After a kill right here, the next run takes the folder as it is. chmod remains for a default ACL.
  const umask = process.umask(0o022);
  try {
    mkdirSync(path, { recursive: true });
  } finally {
    process.umask(umask);
  }
  chmodSync(path, (statSync(path).mode & 0o2000) | 0o755);
}

/** Returns true if every user can read a file of the node, and enter all folders above it. */
export function isReadableByAll({ root }: Host, path: string): boolean {
  const real = ifReadable(() => realpathSync(root + path));
  if (real === undefined || (statSync(real).mode & 0o004) === 0) return false;
  for (let step = dirname(real); step.length > Math.max(root.length, 1); step = dirname(step))
    if ((statSync(step).mode & 0o001) === 0) return false;
  return true;
}

/** Does not follow a link. Returns undefined if there is no such path. */
export const statOf = (path: string): Stats | undefined =>
  ifReadable(() => lstatSync(path, { throwIfNoEntry: false }));

/** Returns undefined unless the path is a link. */
export const targetOf = (path: string): string | undefined =>
  statOf(path)?.isSymbolicLink() === true ? readlinkSync(path) : undefined;

/** Returns undefined for a missing or damaged file. */
export function readJson(path: string): unknown {
  try {
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
  } catch {
    return undefined;
  }
}

const USER_FILE_BYTES_MAX = 1024 ** 2;

/** Returns an empty text unless it is a small file. A user can put a pipe in its place. */
export function textOfUser(path: string): string {
  const stat = ifReadable(() => statSync(path));
  return stat?.isFile() === true && stat.size <= USER_FILE_BYTES_MAX ? (readText(path) ?? '') : '';
}
