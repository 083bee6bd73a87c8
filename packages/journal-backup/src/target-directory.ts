/** Prepares the target directory of a restore. */
import { constants, type Stats } from 'node:fs';
import { access, lstat, mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ignoreMissing, syncDirectory } from '@pact-journal/utilities/internal/system';
import { BackupError, type BackupErrorCode } from './errors.ts';

export interface TargetDirectory {
  readonly dataDir: string;
  /** Next to `dataDir`. The restore writes here, and then renames the directory. */
  readonly staging: string;
}

/** Marks a directory of an unfinished restore, so that a later one can delete it. */
const MARKER = 'restoring.json';
/** Only the owner can read data directories. */
const DIRECTORY_MODE = 0o700;

const MEANING: Readonly<Record<string, readonly [BackupErrorCode, string]>> = {
  EACCES: ['unusable', 'permission denied for this user'],
  EPERM: ['unusable', 'permission denied for this user'],
  EROFS: ['unusable', 'the file system is read-only'],
  ENOTDIR: ['unusable', 'a part of the path is not a directory'],
  EBUSY: ['unusable', 'it is a mount point: use a directory inside it'],
  EXDEV: ['unusable', 'it is a mount point: use a directory inside it'],
  ENOTEMPTY: ['notEmpty', 'another program has written to it'],
  EEXIST: ['notEmpty', 'another program has written to it'],
  ENOSPC: ['full', 'the disk is full'],
  EDQUOT: ['full', 'the disk is full'],
};

/** Rejects with `notEmpty` if the directory is not empty, and with `unusable` if it cannot be read. */
export async function requireEmpty(dataDir: string): Promise<void> {
  const items = await inWords(dataDir, () => readdir(dataDir).catch(ignoreMissing));
  if (items === undefined || items.length === 0) return;
  throw new BackupError(
    'notEmpty',
    `${dataDir} is not empty (${items.slice(0, 3).join(', ')}${items.length > 3 ? ', ...' : ''}): use a new directory`,
  );
}

/**
 * Returns the directories of a restore. Rejects with `notEmpty` if one of them is in use, and with `unusable` if the
 * final rename would fail. Changes nothing.
 */
export async function requireTarget(path: string): Promise<TargetDirectory> {
  const dataDir = resolve(path);
  const staging = join(dirname(dataDir), `${basename(dataDir)}.restoring`);
  await inWords(dataDir, () => requireReplaceable(dataDir));
  await requireEmpty(dataDir);
  const items = await inWords(staging, () => readdir(staging).catch(ignoreMissing));
  if (items !== undefined && items.length > 0 && !items.includes(MARKER)) {
    throw new BackupError('notEmpty', `${staging} is in the way of the restore: move it to another place`);
  }
  await inWords(dirname(dataDir), () => requireWritable(dirname(dataDir)));
  return { dataDir, staging };
}

/** Checks that `dataDir` is a normal directory on the file system of its parent, or is missing. */
async function requireReplaceable(dataDir: string): Promise<void> {
  const found = await lstatIfThere(dataDir);
  if (found === undefined) return;
  if (found.isSymbolicLink()) throw unusable(dataDir, 'it is a link: use the directory itself');
  if (!found.isDirectory()) throw unusable(dataDir, 'it is not a directory');
  if (found.dev !== (await stat(dirname(dataDir))).dev)
    throw unusable(dataDir, 'it is a mount point: use a directory inside it');
}

/** Checks the nearest existing directory, because missing ones will be created. */
async function requireWritable(directory: string): Promise<void> {
  const found = await lstatIfThere(directory);
  if (found === undefined && dirname(directory) !== directory) return requireWritable(dirname(directory));
  await access(directory, constants.W_OK | constants.X_OK);
}

/** Creates the directory. Deletes the rest of an earlier restore. */
export async function makeStaging({ staging }: TargetDirectory): Promise<void> {
  await rm(staging, { recursive: true, force: true });
  await mkdir(staging, { recursive: true, mode: DIRECTORY_MODE });
  await writeFile(join(staging, MARKER), '{}\n');
}

export async function removeStaging({ staging }: TargetDirectory): Promise<void> {
  await rm(staging, { recursive: true, force: true });
}

/** Renames the result. The rename is durable when this resolves. */
export async function publish({ staging, dataDir }: TargetDirectory): Promise<void> {
  await rm(join(staging, MARKER));
  await syncDirectory(join(staging, 'raft', 'snapshots'));
  await syncDirectory(staging);
  // The target must still be empty. Otherwise this fails.
  await rename(staging, dataDir);
  await syncDirectory(dirname(dataDir));
}

/** Runs `work`, and explains errors of the operating system. */
export async function inWords<Result>(path: string, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Error) || !('syscall' in error) || !('code' in error)) throw error;
    const system = String(error.code);
    const [code, what] = MEANING[system] ?? ['unusable', 'the operating system refused it'];
    throw new BackupError(code, `cannot restore into ${path}: ${what} (${system})`, { cause: error });
  }
}

function unusable(dataDir: string, what: string): BackupError {
  return new BackupError('unusable', `cannot restore into ${dataDir}: ${what}`);
}

const lstatIfThere = (path: string): Promise<Stats | undefined> => lstat(path).catch(ignoreMissing);
