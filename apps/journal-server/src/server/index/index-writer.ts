/** Writes the index of one log. It runs in the thread of the index. */
import { mkdirSync, rmSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { AdminOperation, ConfigEntry } from '@pact-journal/journal-state';
import type { SealedRecords } from '@pact-journal/journal-state/internal/history';
import { blockOf, FORMAT, isDamage, openDatabase, SCHEMA } from './database.ts';
import { numberOf, termsOfEntry, termsOfOperation, type LogName, type Terms } from './terms.ts';

export type FullSegment = ReturnType<SealedRecords['segmentAt']>;

/** The index has the records from `start` to before `end`. `hash` is the hash of the last one. */
export interface Coverage {
  readonly start: number;
  readonly end: number;
  readonly hash: string;
}

/** Enough for one block. */
const CACHE_KIB = 6 * 1024;
/** The index leaves this much of the disk to the log. */
const FREE_BYTES_MIN = 128 * 1024 * 1024;

/** SQLite has no checksums. The sum of these values for a segment and all its terms is its `checksum`. */
const MODULUS = 1_000_003;
const SUM_OF_TERMS = `SELECT total((term + 31 * position + 961 * block) % ${String(MODULUS)} + 1) FROM terms`;
const SUM_OF_SEGMENTS = `SELECT total(checksum - (start + stop + block + earliest + latest) % ${String(MODULUS)}) FROM segments`;

/** A segment has far fewer records than these bits can count. */
const OFFSET_BITS = 20;
const INSERT_ROWS = `INSERT OR IGNORE INTO terms
  SELECT ?, value >> ${String(OFFSET_BITS)}, ? + (value & ${String(2 ** OFFSET_BITS - 1)}) FROM json_each(?)`;

export class IndexWriter {
  readonly #log: LogName;
  readonly #path: string;
  readonly #database: DatabaseSync;

  /** Reads the whole file. Starts with an empty one if it is missing or damaged, or if `discard` is set. */
  constructor(log: LogName, path: string, discard: boolean) {
    this.#log = log;
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    this.#database = (discard ? undefined : openIntact(path)) ?? create(path);
    this.#database.exec('PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 8388608');
  }

  get coverage(): Coverage | undefined {
    const newest = 'SELECT stop AS end, hash FROM segments ORDER BY start DESC LIMIT 1';
    const sql = `SELECT (SELECT min(start) FROM segments) AS start, end, hash FROM (${newest})`;
    return this.#database.prepare(sql).get() as Coverage | undefined;
  }

  /** Removes the segments after `end`, and the blocks that have only records before `start`. */
  keep(start: number, end: number): void {
    const blocks = this.#database
      .prepare(
        `SELECT (SELECT min(block) FROM segments WHERE stop > :start) AS first, min(block) AS last, min(start) AS cut
         FROM segments WHERE stop > :end`,
      )
      .get({ start, end });
    this.#atomically(() => {
      const first = blocks?.['first'] ?? Number.MAX_SAFE_INTEGER;
      const [last = null, cut = null] = [blocks?.['last'], blocks?.['cut']];
      this.#database.prepare('DELETE FROM terms WHERE block < ?').run(first);
      this.#database.prepare('DELETE FROM terms WHERE block >= ? AND position >= ?').run(last, cut);
      this.#database.prepare('DELETE FROM segments WHERE block < ? OR stop > ?').run(first, end);
    });
  }

  /** Adds the next segments: all of them, or none. */
  add(segments: readonly FullSegment[]): void {
    const { bavail, bsize } = statfsSync(dirname(this.#path));
    if (bavail * bsize < FREE_BYTES_MIN) throw new Error('the disk is nearly full');
    this.#atomically(() => {
      for (const segment of segments) this.#add(segment);
    });
  }

  #add({ first, bytes, ends }: FullSegment): void {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const [block, stop] = [blockOf(first), first + ends.length];
    let [earliest, latest, hash, checksum] = [Infinity, -Infinity, '', 0];
    const positions = new Map<string, number[]>();
    const file = (name: string, position: number): void => {
      if (positions.get(name)?.push(position) === undefined) positions.set(name, [position]);
    };
    const shared = new Set<string>();
    ends.forEach((end, at) => {
      const record: unknown = JSON.parse(text.toString('utf8', ends[at - 1] ?? 0, end));
      const { ofRecord, ofSegment, timeMs } = this.#termsOf(record);
      for (const term of ofRecord) file(term, first + at);
      for (const term of ofSegment) shared.add(term);
      [earliest, latest] = [Math.min(earliest, timeMs), Math.max(latest, timeMs)];
      ({ hash } = record as { readonly hash: string });
    });
    for (const term of shared) file(term, first);
    // One number per row and one statement for all, because a call of SQLite costs more than a row.
    const rows = new Set<number>();
    for (const [name, all] of positions) {
      const term = numberOf(name);
      for (const position of all)
        if (rows.size < rows.add(term * 2 ** OFFSET_BITS + (position - first)).size)
          checksum += ((term + 31 * position + 961 * block) % MODULUS) + 1;
    }
    this.#database.prepare(INSERT_ROWS).run(block, first, JSON.stringify([...rows]));
    checksum += (first + stop + block + earliest + latest) % MODULUS;
    this.#database
      .prepare('INSERT INTO segments VALUES (?, ?, ?, ?, ?, ?, ?)')
      .run(first, stop, block, earliest, latest, hash, checksum);
  }

  #termsOf(record: unknown): Terms {
    return this.#log === 'entries'
      ? termsOfEntry(record as ConfigEntry)
      : termsOfOperation(record as AdminOperation);
  }

  /** After an error, the thread ends, and SQLite discards the transaction. */
  #atomically(write: () => void): void {
    this.#database.exec('BEGIN IMMEDIATE');
    write();
    this.#database.exec('COMMIT');
  }
}

function openIntact(path: string): DatabaseSync | undefined {
  let database: DatabaseSync | undefined;
  try {
    database = openDatabase(path, { readOnly: false, cacheKiB: CACHE_KIB });
    const isIntact =
      database.prepare('PRAGMA user_version').get()?.['user_version'] === FORMAT &&
      // The sums read no inner keys of this table, and not its index.
      database.prepare('PRAGMA integrity_check(segments)').get()?.['integrity_check'] === 'ok' &&
      database.prepare(`SELECT (${SUM_OF_TERMS}) = (${SUM_OF_SEGMENTS}) AS same`).get()?.['same'] === 1;
    if (isIntact) return database;
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
  database?.close();
  return undefined;
}

function create(path: string): DatabaseSync {
  for (const suffix of ['-wal', '-shm', '']) rmSync(path + suffix, { force: true });
  const database = openDatabase(path, { readOnly: false, cacheKiB: CACHE_KIB });
  database.exec(`PRAGMA journal_mode = WAL; BEGIN; ${SCHEMA} COMMIT`);
  return database;
}
