/** Opens the last component of a path, which a user can replace with a link, a hard link or a pipe at any time. */
import { constants, type Stats } from 'node:fs';
import { CAN_PIN, PIN, type SystemCalls } from './calls.ts';
import { AccessError, replacedError } from './errors.ts';
import { refuseMoved } from './lookup.ts';
import type { ResolvedEntry } from './resolver.ts';
import { isForeignHardLink, isSameFile } from './trust.ts';

const SAFE_FLAGS = constants.O_NOFOLLOW | constants.O_NONBLOCK | constants.O_NOCTTY;

export type FileWork<Result> = (calls: SystemCalls, descriptor: number) => Result;

/** Opens an entry without following it, and closes it after `work`. A new file has the mode 0600. */
export function opened<Result>(
  { calls, handle }: ResolvedEntry,
  flags: number,
  work: FileWork<Result>,
): Result {
  const descriptor = calls.open(handle, flags | SAFE_FLAGS, 0o600);
  try {
    return work(calls, descriptor);
  } finally {
    calls.close(descriptor);
  }
}

/** Throws unless an open file may be disclosed or changed in place. `expected` is the file on which the caller has based its decision. */
export function verifyOpened(
  { directory, calls, handle, real }: ResolvedEntry,
  descriptor: number,
  expected?: Stats,
): void {
  if (!directory.isShared && directory.controller === undefined) return;
  // The user can remove a hard link once it is open, so the name must still be there afterward.
  const [stat, named] = [calls.fstat(descriptor), calls.lstat(handle)];
  if (named === undefined || !isSameFile(stat, named) || !isSameFile(stat, expected ?? stat))
    throw replacedError(real);
  if (directory.isShared && [stat, named].some((each) => isForeignHardLink(directory.stat, each)))
    throw new AccessError(
      'UNSAFE',
      `${real} is a hard link that a user could have made: replace it with a copy`,
    );
}

/** Sets the owner, the mode or both of the entry that the caller has seen. A link has no mode. */
export function setEntryAttributes(
  requested: string,
  entry: ResolvedEntry,
  seen: Stats,
  ids: Pick<Stats, 'uid' | 'gid'> | undefined,
  mode: number | undefined,
): void {
  const { calls, handle, real } = entry;
  const change = (path: string, chown: 'chown' | 'lchown', stat: Stats | undefined): void => {
    if (stat?.isSymbolicLink() !== seen.isSymbolicLink()) throw replacedError(real);
    if (ids !== undefined) calls[chown](path, ids.uid, ids.gid);
    if (mode !== undefined && !seen.isSymbolicLink()) calls.chmod(path, mode);
  };
  if (!CAN_PIN) return change(handle, 'lchown', calls.lstat(handle));
  opened(entry, seen.isDirectory() ? PIN | constants.O_DIRECTORY : PIN, (_, descriptor) => {
    verifyOpened(entry, descriptor, seen);
    const [pinned, stat] = [calls.pathOf(descriptor), calls.fstat(descriptor)];
    if (stat.isDirectory()) refuseMoved({ entry, pinned, stat, requested });
    change(pinned, 'chown', stat);
    // This records the new owner.
    if (stat.isDirectory()) refuseMoved({ entry, pinned, stat: calls.fstat(descriptor), requested });
  });
}

/** Reads the rest of an open file, and throws if it is longer than `maxBytes`. */
export function readAll({ calls, real }: ResolvedEntry, descriptor: number, maxBytes: number): Buffer {
  const pieces: Buffer[] = [];
  let length = 0;
  for (let piece = calls.read(descriptor); piece.length > 0; piece = calls.read(descriptor)) {
    if ((length += piece.length) > maxBytes)
      throw new AccessError('EFBIG', `${real} has more than ${String(maxBytes)} bytes`);
    pieces.push(Buffer.from(piece));
  }
  return Buffer.concat(pieces, length);
}

/** Like `readAll`, for a file that is not open yet. */
export const readEntry = (entry: ResolvedEntry, maxBytes: number): Buffer =>
  opened(entry, constants.O_RDONLY, (_, descriptor) => readAll(entry, descriptor, maxBytes));
