/** Finds the files of the Rust journal in its data directory. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';

/** The position of an entry in the log of the Rust journal. Its first index is 0. */
export interface RustLogId {
  readonly term: number;
  readonly index: number;
}

export interface SnapshotFile extends RustLogId {
  readonly path: string;
}

export interface RustDirectory {
  readonly path: string;
  /** The indexes of all log files, in ascending order. */
  readonly logIndexes: readonly number[];
  /** The newest one first. */
  readonly snapshots: readonly SnapshotFile[];
  /** The last entry that was certainly committed. Undefined if the directory does not tell. */
  readonly committed: RustLogId | undefined;
  /** The last entry that was deleted from the log, because a snapshot contains its result. */
  readonly purged: RustLogId | undefined;
}

/** A restored backup of the Rust journal is in the second directory. */
const SNAPSHOT_FOLDERS = ['snapshots', join('raft', 'snapshots')];

/** Changes nothing in the directory. Returns undefined if it is not a data directory of the Rust journal. */
export async function findRustJournal(path: string): Promise<RustDirectory | undefined> {
  const raft = join(path, 'raft');
  // Our own journal has files with the same names, but also this one.
  if ((await listIfThere(raft)).includes('identity.json')) return undefined;
  const [committed, vote, purged] = await Promise.all(
    ['committed.json', 'vote.json', join('wal', 'purged.json')].map((name) => readIfThere(join(raft, name))),
  );
  const logIndexes = (await listIfThere(join(raft, 'wal')))
    .flatMap((name) => (/^\d{1,15}\.json$/u.test(name) ? [parseInt(name, 10)] : []))
    .sort((a, b) => a - b);
  const folders = await Promise.all(SNAPSHOT_FOLDERS.map((name) => snapshotsIn(join(path, name))));
  const snapshots = folders.flat().sort((a, b) => b.index - a.index);
  const isRust =
    [committed, vote, purged].some((text) => text?.includes('"leader_id"') === true) ||
    (await hasRustLog(path, logIndexes)) ||
    (await isRustSnapshot(snapshots[0]));
  if (!isRust) return undefined;
  return { path, logIndexes, snapshots, committed: positionOf(committed), purged: positionOf(purged) };
}

/** A few files are enough, because at most some of them are damaged. */
async function hasRustLog(path: string, indexes: readonly number[]): Promise<boolean> {
  for (const index of indexes.slice(0, 10))
    if ((await readLogFile({ path }, index))?.startsWith('{"log_id":') === true) return true;
  return false;
}

async function isRustSnapshot(newest: SnapshotFile | undefined): Promise<boolean> {
  if (newest === undefined) return false;
  const bytes = await readFile(newest.path);
  return /^\s*\{\s*"meta":/u.test(bytes.toString('utf8', 0, 100)) && bytes.includes('"next_sequence"');
}

export const logFile = ({ path }: Pick<RustDirectory, 'path'>, index: number): string =>
  join(path, 'raft', 'wal', `${String(index)}.json`);

/** Returns the text of a log entry, or undefined if there is none. */
export function readLogFile(
  directory: Pick<RustDirectory, 'path'>,
  index: number,
): Promise<string | undefined> {
  return readIfThere(logFile(directory, index));
}

async function snapshotsIn(folder: string): Promise<readonly SnapshotFile[]> {
  return (await listIfThere(folder)).flatMap((name) => {
    const [, term, index] = /^snap-(\d{1,15})-(\d{1,15})\.json$/u.exec(name) ?? [];
    return index === undefined
      ? []
      : [{ path: join(folder, name), term: Number(term), index: Number(index) }];
  });
}

/** Parses `{"leader_id":{"term":1,"node_id":1},"index":7}`. */
function positionOf(text: string | undefined): RustLogId | undefined {
  const [, term, index] = /"term":\s*(\d{1,15})\b[^}]*\},\s*"index":\s*(\d{1,15})\b/u.exec(text ?? '') ?? [];
  return index === undefined ? undefined : { term: Number(term), index: Number(index) };
}

export async function listIfThere(path: string): Promise<readonly string[]> {
  return (await ifThere(() => readdir(path))) ?? [];
}

async function readIfThere(path: string): Promise<string | undefined> {
  return ifThere(() => readFile(path, 'utf8'));
}

async function ifThere<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await read();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(systemCode(error) ?? '')) return undefined;
    throw error;
  }
}
