/** Reads the index of one log. It runs in the main thread, so each call reads only a few pages. */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { Stretch } from '@pact-journal/journal-state/internal/history';
import { blockOf, damage, openDatabase } from './database.ts';
import { idTerm, numberOf, type TermQuery } from './terms.ts';

const CACHE_KIB = 2 * 1024;

export class IndexReader {
  readonly #database: DatabaseSync;
  readonly #forward: StatementSync;
  readonly #backward: StatementSync;
  readonly #positions: StatementSync;
  readonly #withId: StatementSync;

  constructor(path: string) {
    const database = openDatabase(path, { readOnly: true, cacheKiB: CACHE_KIB });
    this.#database = database;
    const segments = `
      SELECT start, stop AS end FROM segments
      WHERE start >= coalesce((SELECT max(start) FROM segments WHERE start <= :start), 0) AND start < :end AND stop > :start
      AND +latest >= :since AND +earliest <= :until`;
    this.#forward = database.prepare(`${segments} ORDER BY start LIMIT 1`);
    this.#backward = database.prepare(`${segments} ORDER BY start DESC LIMIT 1`);
    this.#positions = database.prepare(`
      SELECT DISTINCT position FROM terms
      WHERE block = ? AND term IN (SELECT value FROM json_each(?)) AND position >= ? AND position < ? ORDER BY position`);
    this.#withId = database.prepare(`
      SELECT position FROM terms WHERE term = :term AND block IN (
        SELECT block FROM segments INDEXED BY segments_by_time WHERE latest >= :time AND earliest <= :time)`);
  }

  /** Returns the part of the next segment in the wanted time that lies in `within`, or undefined if there is none. */
  next(within: Stretch, wanted: TermQuery, isBackward: boolean): Stretch | undefined {
    const bounds = { start: within.start, end: within.end, since: wanted.sinceMs, until: wanted.untilMs };
    const segment = (isBackward ? this.#backward : this.#forward).get(bounds) as Stretch | undefined;
    if (segment === undefined) return undefined;
    const [start, end] = [Math.max(segment.start, within.start), Math.min(segment.end, within.end)];
    if (start >= end) throw damage('a segment is out of order');
    const having = (terms: readonly string[], from: number, before: number): number[] =>
      this.#positions
        .all(blockOf(segment.start), JSON.stringify(terms.map(numberOf)), from, before)
        .map((row) => Number(row['position']));
    if (wanted.ofSegment.some((terms) => having(terms, segment.start, segment.start + 1).length === 0))
      return { start, end, positions: [] };
    let positions: number[] | undefined;
    for (const terms of wanted.ofRecord) {
      const found = new Set(positions?.length === 0 ? [] : having(terms, start, end));
      positions = positions?.filter((position) => found.has(position)) ?? [...found];
    }
    return { start, end, positions };
  }

  /** Returns the positions that can have an operation with this ID and time. */
  withId(id: string, timeMs: number): readonly number[] {
    return this.#withId
      .all({ term: numberOf(idTerm(id)), time: timeMs })
      .map((row) => Number(row['position']));
  }

  close(): void {
    this.#database.close();
  }
}
