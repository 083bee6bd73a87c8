/** File names in the data directory. Do not change them: operators and their scripts use them. */
import { join } from 'node:path';

/**
 * The newest format of a directory, stored in `identity.json`. A directory with a newer format is refused. In format 1,
 * each log file contains one append. Format 2 can read such files. Format 3 has the files of format 2, and marks
 * entries that programs of version 0.1 would misread.
 */
export const FORMAT_VERSION = 3;

/** The format that is written unless the program asks for another one. */
export const DEFAULT_FORMAT = 2;

/**
 * The newest format of snapshots. Format 2 adds sized batches, for records with newlines. A snapshot without them has
 * format 1.
 */
export const SNAPSHOT_FORMAT_VERSION = 2;

export interface Layout {
  readonly dataDir: string;
  readonly raft: string;
  readonly wal: string;
  readonly snapshots: string;
  readonly chunks: string;
  /** Partly received manifests and chunks. After a restart, the transfer continues with them. */
  readonly partial: string;
}

export function layoutOf(dataDir: string): Layout {
  const raft = join(dataDir, 'raft');
  const snapshots = join(raft, 'snapshots');
  return {
    dataDir,
    raft,
    wal: join(raft, 'wal'),
    snapshots,
    chunks: join(snapshots, 'chunks'),
    partial: join(snapshots, 'partial'),
  };
}

/** The cluster and the member that own the directory. Written last: a directory without it is not initialized. */
export const IDENTITY_FILE = 'identity.json';
/** The term and the vote. */
export const VOTE_FILE = 'vote.json';
/** A recent commit index, called the commit hint. */
export const COMMITTED_FILE = 'committed.json';
/** The start of the log, and an unfinished truncation. */
export const BOUNDS_FILE = 'bounds.json';

/** Metadata files have one short line. A larger file is damaged. */
export const METADATA_SIZE_BYTES_MAX = 64 * 1024;

const WAL_FILE = /^([1-9][0-9]{0,15})\.json$/;
const SNAPSHOT_FILE = /^snap-(0|[1-9][0-9]{0,15})-([1-9][0-9]{0,15})\.json$/;
const CHUNK_FILE = /^([0-9a-f]{64})\.jsonl\.zst$/;

export function walFileName(firstIndex: number): string {
  return `${firstIndex}.json`;
}

/** Returns the index of the file's first entry, or undefined if this is not the name of a log file. */
export function parseWalFileName(name: string): number | undefined {
  const match = WAL_FILE.exec(name);
  const index = Number(match?.[1]);
  return match !== null && Number.isSafeInteger(index) ? index : undefined;
}

export function snapshotFileName(term: number, index: number): string {
  return `snap-${term}-${index}.json`;
}

export function parseSnapshotFileName(
  name: string,
): { readonly term: number; readonly index: number } | undefined {
  const match = SNAPSHOT_FILE.exec(name);
  if (match === null) return undefined;
  const term = Number(match[1]);
  const index = Number(match[2]);
  return Number.isSafeInteger(term) && Number.isSafeInteger(index) ? { term, index } : undefined;
}

export function chunkFileName(sha256: string): string {
  return `${sha256}.jsonl.zst`;
}

export function parseChunkFileName(name: string): string | undefined {
  return CHUNK_FILE.exec(name)?.[1];
}

export function isSha256(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}
