/**
 * Keeps an index of the full segments of both logs, and lets searches skip most of them. The journal never depends on it:
 * a search reads whatever the index does not cover. See docs/internals/member.md.
 */
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { EntrySearch, JournalState, OperationSearch } from '@pact-journal/journal-state';
import type { Shortlist, Stretch } from '@pact-journal/journal-state/internal/history';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { moduleBeside, SideThread } from '@pact-journal/utilities/internal/threads';
import type { Logger } from '../lifecycle/log.ts';
import { isDamage } from './database.ts';
import { IndexReader } from './index-reader.ts';
import type { IndexFunctions } from './index-worker.ts';
import type { Coverage, FullSegment } from './index-writer.ts';
import { wantedEntries, wantedOperations, type LogName, type TermQuery } from './terms.ts';

const LOGS: readonly LogName[] = ['operations', 'entries'];
/** How often it looks for new segments. The first look comes after this time too, so that the first boots go first. */
const INTERVAL_MS = 500;
const RETRY_MS = 30_000;
/** The files are checked whenever they are opened. */
const REOPEN_MS = 86_400_000;
const SEGMENTS_PER_WRITE = 8;

export interface HistoryIndexOptions {
  readonly dataDir: string;
  readonly journal: () => JournalState;
  /** While it returns false, the index writes nothing. */
  readonly isWanted: () => boolean;
  readonly log: Pick<Logger, 'warn'>;
  readonly intervalMs?: number;
  readonly retryMs?: number;
}

/** An index that belongs to the journal. It covers the records from the start of the log to before `end`. */
interface OpenIndex {
  readonly reader: IndexReader;
  /** The start of the log when archived records were last removed. */
  start: number;
  end: number;
}

export class HistoryIndex {
  readonly #options: HistoryIndexOptions;
  readonly #open = new Map<LogName, OpenIndex>();
  readonly #damaged = new Set<LogName>();
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  readonly #thread = new SideThread<IndexFunctions>(moduleBeside(import.meta.url, 'index-worker'), {
    resourceLimits: { maxYoungGenerationSizeMb: 4 },
  });
  /** True from a failure until the next attempt. */
  #hasFailed = false;

  constructor(options: HistoryIndexOptions) {
    this.#options = options;
    this.#running = this.#run();
  }

  /** The number of records in full segments that the index does not cover. */
  get pendingRecords(): number {
    return LOGS.reduce((sum, log) => sum + this.#pending(log), 0);
  }

  /** True if the index is expected to cover more records soon. */
  get isAdvancing(): boolean {
    return !this.#hasFailed && !this.#stop.signal.aborted && this.#options.isWanted();
  }

  entries(search: EntrySearch): Shortlist {
    return (whole, isBackward) => this.#shortlist('entries', wantedEntries(search), whole, isBackward);
  }

  operations(search: OperationSearch): Shortlist {
    return (whole, isBackward) => this.#shortlist('operations', wantedOperations(search), whole, isBackward);
  }

  /** Returns the positions that can have this operation, or undefined if the index does not reach `end`. */
  withId(id: string, occurredAt: string, end: number): readonly number[] | undefined {
    const index = this.#open.get('operations');
    if (index === undefined || index.end < end) return undefined;
    try {
      return index.reader.withId(id, Date.parse(occurredAt));
    } catch (error) {
      this.#fail('operations', error);
      return undefined;
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#release();
    await this.#running;
  }

  #pending(log: LogName): number {
    const { start, end } = this.#options.journal().search.sealed(log);
    return Math.max(0, end - Math.max(start, this.#open.get(log)?.end ?? 0));
  }

  /** The index can grow or fail between two steps. */
  *#shortlist(log: LogName, wanted: TermQuery, whole: Stretch, isBackward: boolean): Generator<Stretch> {
    for (let { start, end } = whole; start < end;) {
      const next = this.#next(log, wanted, { start, end }, isBackward);
      yield next;
      if (isBackward) end = next.start;
      else start = next.end;
    }
  }

  #next(log: LogName, wanted: TermQuery, rest: Stretch, isBackward: boolean): Stretch {
    const index = this.#open.get(log);
    // A search of a state that a snapshot has replaced can reach records that are archived by now.
    if (index === undefined || rest.start >= index.end || rest.start < index.start) return rest;
    if (isBackward && rest.end > index.end) return { start: index.end, end: rest.end };
    const covered = { start: rest.start, end: Math.min(rest.end, index.end) };
    try {
      return index.reader.next(covered, wanted, isBackward) ?? { ...covered, positions: [] };
    } catch (error) {
      this.#fail(log, error);
      return rest;
    }
  }

  async #run(): Promise<void> {
    const { intervalMs = INTERVAL_MS, retryMs = RETRY_MS } = this.#options;
    let openedMs = performance.now();
    while (await this.#pause(intervalMs)) {
      if (performance.now() - openedMs > REOPEN_MS) {
        await this.#release();
        openedMs = performance.now();
      }
      for (const log of LOGS) await this.#catchUp(log).catch((error: unknown) => this.#fail(log, error));
      if (!this.#hasFailed) continue;
      await this.#release();
      await this.#pause(retryMs);
      this.#hasFailed = false;
    }
  }

  /** Resolves with false if the index is closed. */
  #pause(ms: number): Promise<boolean> {
    return sleep(ms, true, { signal: this.#stop.signal, ref: false }).catch(() => false);
  }

  async #catchUp(log: LogName): Promise<void> {
    const sealed = (): ReturnType<JournalState['search']['sealed']> =>
      this.#options.journal().search.sealed(log);
    while (this.isAdvancing && this.#pending(log) > 0) {
      const index = this.#open.get(log) ?? (await this.#openIndex(log));
      if (index.start < sealed().start) {
        index.start = sealed().start;
        await this.#thread.call('keep', { log, start: index.start, end: index.end });
      }
      const segments: FullSegment[] = [];
      let next = Math.max(index.start, index.end);
      while (segments.length < SEGMENTS_PER_WRITE && next >= sealed().start && next < sealed().end) {
        const { first, bytes, ends } = sealed().segmentAt(next);
        segments.push({ first, bytes: new Uint8Array(bytes), ends });
        next += ends.length;
        await nextTurn();
      }
      this.#stop.signal.throwIfAborted();
      const moved = segments.map(({ bytes }) => bytes.buffer as ArrayBuffer);
      index.end = (await this.#thread.call('add', { log, segments }, moved))?.end ?? 0;
    }
  }

  /** Keeps what the file has in common with the journal. One equal hash proves that all records before it are equal. */
  async #openIndex(log: LogName): Promise<OpenIndex> {
    const path = join(this.#options.dataDir, 'index', `${log}.sqlite`);
    await this.#thread.call('open', { log, path, discard: this.#damaged.delete(log) });
    const { start, end } = this.#options.journal().search.sealed(log);
    let coverage = await this.#thread.call('keep', { log, start, end });
    if (!this.#belongs(log, coverage, start))
      coverage = await this.#thread.call('keep', { log, start: Infinity, end: 0 });
    this.#stop.signal.throwIfAborted();
    const index = { reader: new IndexReader(path), start, end: coverage?.end ?? 0 };
    this.#open.set(log, index);
    return index;
  }

  #belongs(log: LogName, coverage: Coverage | undefined, start: number): boolean {
    if (coverage === undefined) return true;
    const sealed = this.#options.journal().search.sealed(log);
    const isInLog = coverage.start <= start && coverage.end > sealed.start;
    return isInLog && sealed.hashAt(coverage.end - 1) === coverage.hash;
  }

  #fail(log: LogName, error: unknown): void {
    if (this.#stop.signal.aborted || this.#hasFailed) return;
    this.#hasFailed = true;
    this.#options.log.warn(
      `the index of the ${log} has failed, so searches are slower until it works again: ${reasonOf(error)}`,
    );
    if (isDamage(error)) this.#damaged.add(log);
  }

  async #release(): Promise<void> {
    for (const { reader } of this.#open.values()) reader.close();
    this.#open.clear();
    await this.#thread.end();
  }
}
