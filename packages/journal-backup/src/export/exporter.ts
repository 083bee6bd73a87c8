/**
 * Exports the journal continuously while this member is the leader. It uploads a snapshot, then the log in small
 * batches, and sometimes a new snapshot. A new leader continues at the end of the backup, so there are no gaps and no
 * duplicates. The store prevents that leaders of different terms write at the same time.
 *
 * The export reads only committed and applied entries, and commits never wait for it. The memory contains at most one
 * batch and a few chunks of a snapshot.
 */
import type { Entry, StoredSnapshot } from '@pact-journal/raft-core';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { anotherHistory, BackupError, isBackupError } from '../errors.ts';
import { logKey, writerKey } from '../format/keys.ts';
import { BATCH_RAW_SIZE_BYTES, encodeBatch, type LogBatch } from '../format/log-batch.ts';
import type { Repository } from '../format/repository.ts';
import type { BackupSnapshotRecord } from '../format/snapshot-record.ts';
import type { Retention } from '../retention.ts';
import type { BackupClaim } from './claim.ts';
import { contradicts, type CommittedLog } from './committed-log.ts';
import { Flushes } from './flushes.ts';
import { findLoss } from './losses.ts';
import { couldHaveState } from './own-history.ts';
import { Pruner, type PruneObserver } from './pruner.ts';
import type { SnapshotUploader } from './snapshot-upload.ts';

export interface ExporterOptions {
  readonly repository: Repository;
  readonly claim: BackupClaim;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly log: CommittedLog;
  readonly uploader: SnapshotUploader;
  readonly take: () => Promise<StoredSnapshot>;
  /** Commits within this time share one object, in milliseconds. */
  readonly intervalMs: number;
  readonly snapshotIntervalMs: number;
  readonly retention: Retention;
  readonly observer: ExportObserver;
  /** Resolves with true if a quorum confirms, after the call, that this member leads in this term. */
  readonly leadsIn: (term: number) => Promise<boolean>;
  /** Returns the reason why this member must not export, or undefined. */
  readonly refusal: () => string | undefined;
}

/** Receives events of the export. Must not throw. */
export interface ExportObserver extends PruneObserver {
  /** Everything up to this index can be restored. An idle export repeats this after each check of the store. */
  exported(index: number): void;
  /** The backup ends at this index, and the log no longer has the next entry. */
  gap(afterIndex: number): void;
  sent(sizeBytes: number): void;
  snapshot(index: number, sentBytes: number): void;
  /** A part of the export has failed and will be repeated. */
  failed(part: ExportPart, error: unknown): void;
  recovered(part: ExportPart): void;
}

export type ExportPart = 'log' | 'snapshot';

const RETRY_MS = { first: 500, last: 30_000 } as const;
/** How often the export checks for a due snapshot, another leader and another store, in milliseconds. */
const CHORES_MS = 10_000;

/** The end of the exported log. */
interface Cursor {
  readonly lastIndex: number;
  /** Hash of the last object. Null at the start of a run. */
  readonly sha256: string | null;
  /** Key of the last object. Missing at the start of a run. */
  readonly key?: string;
  readonly runFirstIndex: number;
}

/** The export during one leadership. */
export class Exporter {
  readonly #options: ExporterOptions;
  readonly #term: number;
  readonly #stopping = new AbortController();
  readonly #signal = this.#stopping.signal;
  readonly #flushes = new Flushes();
  readonly #pruner: Pruner;
  /** True if the exported log starts with a snapshot. Without one, it cannot be restored. */
  #anchored = false;
  /** The upload of a snapshot, or the deletion of old ones. */
  #uploading: Promise<void> | undefined;
  #snapshotDueMs = 0;
  #shippedIndex = 0;
  #searching = false;
  /** A later writer that appears after this one is a running copy of the cluster, which an operator must look at. */
  #hasAnnounced = false;
  /** True until this session has read the log after the restore point. */
  #logIsUnread = true;

  /**
   * Exports until `stop`. The member must have applied everything that was committed before `term`.
   *
   * If a later leader writes to the backup, the export continues to report the error. Either this member is about to
   * find out about that leader, or another copy of the cluster uses the backup, and an operator must know.
   */
  constructor(options: ExporterOptions, term: number) {
    this.#options = options;
    this.#term = term;
    this.#pruner = new Pruner(options.repository, options.retention, options.observer);
    void this.#untilStopped('log', () => this.#session());
  }

  /**
   * Exports without pauses, and resolves when everything that is applied now can be restored. Rejects with the first
   * error, or when the export stops.
   */
  async flush(): Promise<void> {
    this.#signal.throwIfAborted();
    await this.#flushes.add(this.#options.log.appliedIndex());
  }

  /** Does not wait for running requests, because the store can hang. */
  stop(): void {
    this.#stopping.abort(new BackupError('unavailable', 'the export of this member has stopped: try again'));
    this.#flushes.fail(this.#signal.reason);
    this.#flushes.wake();
  }

  /** Repeats `work` with growing pauses until it succeeds. */
  async #untilStopped(part: ExportPart, work: () => Promise<void>): Promise<void> {
    const { observer } = this.#options;
    for (let failures = 1; !this.#signal.aborted; failures += 1) {
      const startedMs = performance.now();
      try {
        await work();
        observer.recovered(part);
        return;
      } catch (error) {
        if (this.#signal.aborted) return;
        observer.failed(part, error);
        if (part === 'log' || !this.#anchored) this.#flushes.fail(error);
        // After a long success, start again with a short pause.
        if (performance.now() - startedMs > RETRY_MS.last) failures = 1;
      }
      await this.#flushes.sleep(backoffMs(failures, RETRY_MS.first, RETRY_MS.last));
    }
  }

  async #session(): Promise<void> {
    const { repository, claim, nodeId, observer } = this.#options;
    const identity = await claim.verify();
    if (!this.#hasAnnounced) await this.#removeStrayWriters();
    this.#signal.throwIfAborted();
    await repository.announceWriter(this.#term, nodeId, new Date().toISOString());
    this.#hasAnnounced = true;
    const cursor = await this.#resume();
    this.#signal.throwIfAborted();
    claim.accept(identity);
    this.#tell(cursor);
    observer.recovered('log');
    this.#pruner.storeWorks();
    this.#logIsUnread = true;
    void this.#repairLoss();
    await this.#follow(cursor);
  }

  /**
   * Deletes announcements of later terms that this cluster has never had. Earlier releases let a second journal with the
   * same name announce itself, which would stop this export until its term is as high.
   */
  async #removeStrayWriters(): Promise<void> {
    const { repository, claim, leadsIn } = this.#options;
    const later = (await repository.writerTerms()).filter((term) => term > this.#term);
    if (later.length === 0 || !(await leadsIn(this.#term))) return;
    // A restored copy of this cluster can have begun to export meanwhile.
    await claim.verify();
    await repository.store.remove(later.map(writerKey));
  }

  /** Exports new entries until the export stops or fails. */
  async #follow(start: Cursor): Promise<void> {
    const { log, claim, intervalMs } = this.#options;
    let cursor = start;
    let shipDueMs = 0;
    let choresDueMs = performance.now() + CHORES_MS;
    while (!this.#signal.aborted) {
      claim.record();
      this.#snapshotIfDue();
      const nowMs = performance.now();
      const { lastIndex } = cursor;
      const endsFlush = this.#anchored && this.#flushes.endsAt(lastIndex);
      if (endsFlush || nowMs >= choresDueMs) {
        await this.#checkStore(cursor);
        this.#tell(cursor);
        if (endsFlush) this.#flushes.reached(lastIndex);
        else void this.#repairLoss();
        choresDueMs = performance.now() + CHORES_MS;
      } else if (log.appliedIndex() <= lastIndex) {
        const dueMs = Math.min(choresDueMs, this.#uploading === undefined ? this.#pruner.retryMs : Infinity);
        await this.#flushes.sleep(dueMs - nowMs).finally(log.onApplied(() => this.#flushes.wake()));
      } else if (nowMs < shipDueMs && !this.#flushes.isWaiting) {
        await this.#flushes.sleep(Math.min(shipDueMs, choresDueMs) - nowMs);
      } else {
        cursor = await this.#ship(cursor);
        this.#tell(cursor);
        const hasBacklog = cursor.lastIndex - lastIndex > 1_000 && log.appliedIndex() > cursor.lastIndex;
        shipDueMs = hasBacklog ? 0 : nowMs + intervalMs;
      }
    }
  }

  /** Checks that this member is still the writer, and that the store has the snapshot and the end of this run. */
  async #checkStore(cursor: Cursor): Promise<void> {
    const { repository } = this.#options;
    await this.#requireEnd(cursor);
    await repository.checkWriter(this.#term);
    if (!this.#anchored) return;
    const newest = (await repository.snapshots()).at(-1);
    if (newest === undefined || newest.index < cursor.runFirstIndex - 1)
      throw this.#rolledBack('its restore point');
  }

  /** Uploads a new restore point if the newest one is incomplete. The export does not wait for the search. */
  async #repairLoss(): Promise<void> {
    if (this.#searching || this.#uploading !== undefined) return;
    const { repository, clusterId, observer } = this.#options;
    const readsLog = this.#logIsUnread;
    this.#searching = true;
    this.#logIsUnread = false;
    try {
      const loss = await findLoss({ repository, clusterId, readsLog, signal: this.#signal });
      if (loss === undefined || this.#signal.aborted || this.#uploading !== undefined) return;
      this.#anchored = false;
      observer.failed('snapshot', this.#rolledBack(loss));
      this.#upload(undefined);
    } catch {
      // The export reports a store that fails, and the next check searches again.
      this.#logIsUnread ||= readsLog;
    } finally {
      this.#searching = false;
    }
  }

  /** Checks that the store still has the backup up to the cursor. The next object would otherwise leave a hole. */
  async #requireEnd({ key }: Cursor): Promise<void> {
    const { repository, claim } = this.#options;
    const [, isThere] = await Promise.all([claim.confirm(), key === undefined || repository.has(key)]);
    if (!isThere) throw this.#rolledBack('its newest entries');
  }

  /** Deletes the object `written` if the store was exchanged during its upload, so that it follows a hole. */
  async #undoIfStray(written: string, { key, lastIndex }: Cursor): Promise<void> {
    const { repository } = this.#options;
    if (key === undefined || (await repository.has(key))) return;
    const [oldest] = await repository.snapshots();
    // Retention deletes the objects before the oldest snapshot.
    if (oldest !== undefined && oldest.index >= lastIndex) return;
    await repository.store.remove([written]);
    throw this.#rolledBack('its newest entries');
  }

  #rolledBack(what: string): BackupError {
    return new BackupError(
      'rolledBack',
      `${this.#options.repository.url} has lost ${what}, possibly because it is an old copy or an incomplete one: the missing data is exported again`,
    );
  }

  /** Returns where to continue. If the log no longer contains that entry, a snapshot replaces the missing ones. */
  async #resume(): Promise<Cursor> {
    const { log, repository } = this.#options;
    const last = await this.#lastBatch();
    if (last !== undefined) this.#requireSameHistory(last);
    const continues = last !== undefined && log.firstIndex() <= last.lastIndex + 1;
    // The snapshot that is being uploaded can be the place to continue.
    if (!continues) await this.#uploading;
    const newest = await repository.newestSnapshot();
    if (continues) {
      this.#goOnFrom(newest, last.runFirstIndex);
      return cursorAfter(last);
    }
    if (last !== undefined) this.#options.observer.gap(last.lastIndex);
    const first = await this.#firstLeadingOn(last?.lastIndex ?? 0);
    if (newest === undefined || first === undefined) return this.#startRun();
    for (const record of [first, newest]) this.#requireSameState(record);
    this.#goOnFrom(newest, first.index + 1);
    return { lastIndex: first.index, sha256: null, runFirstIndex: first.index + 1 };
  }

  /** Returns the first snapshot after an index to which the log of this member connects. */
  async #firstLeadingOn(after: number): Promise<BackupSnapshotRecord | undefined> {
    const { log, repository, clusterId } = this.#options;
    const first = (await repository.snapshots()).find(
      ({ index }) => index > after && log.firstIndex() <= index + 1,
    );
    return first === undefined ? undefined : repository.snapshot(first.key, clusterId);
  }

  #goOnFrom(newest: BackupSnapshotRecord | undefined, runFirstIndex: number): void {
    this.#anchored = newest !== undefined && newest.index >= runFirstIndex - 1;
    const ageMs = newest === undefined ? Infinity : Date.now() - Date.parse(newest.createdAt);
    // If the clocks differ, delay the next snapshot by at most one interval.
    const leftMs = this.#options.snapshotIntervalMs - Math.max(0, ageMs);
    this.#snapshotDueMs = this.#anchored ? performance.now() + leftMs : 0;
  }

  /** Starts a run with a snapshot of the present state. The log is exported while it uploads. */
  async #startRun(): Promise<Cursor> {
    const stored = await this.#options.take();
    this.#anchored = false;
    const { index } = stored.meta;
    const cursor = { lastIndex: index, sha256: null, runFirstIndex: index + 1 };
    this.#upload(stored);
    return cursor;
  }

  /** Returns the last log object. It searches from the newest snapshot, because the log can be long. */
  async #lastBatch(): Promise<LogBatch | undefined> {
    const { repository, clusterId } = this.#options;
    const from = (await repository.snapshots()).map(({ index }) => index).toReversed();
    for (const index of [...from, 0]) {
      let last: string | undefined;
      for await (const { key } of repository.batches(index)) last = key;
      if (last !== undefined) return repository.batch(last, clusterId);
    }
    return undefined;
  }

  /**
   * Throws if the backup contains another history. A restored cluster with its old id must not write to the old backup.
   */
  #requireSameHistory({ lastIndex, entries }: LogBatch): void {
    const { log, repository } = this.#options;
    if (lastIndex > log.appliedIndex() || contradicts(log, entries))
      throw anotherHistory(repository.url, lastIndex);
  }

  /** Does the same check for a snapshot, with its digest. */
  #requireSameState(record: BackupSnapshotRecord): void {
    const { log, repository } = this.#options;
    if (!couldHaveState(log, record)) throw anotherHistory(repository.url, record.index);
  }

  async #ship(cursor: Cursor): Promise<Cursor> {
    const { log, clusterId, nodeId, observer, refusal } = this.#options;
    await this.#requireEnd(cursor);
    this.#signal.throwIfAborted();
    const reason = refusal();
    if (reason !== undefined) throw new BackupError('diverged', reason);
    const firstIndex = cursor.lastIndex + 1;
    if (log.firstIndex() > firstIndex) {
      throw new BackupError(
        'unavailable',
        `the log was compacted up to ${String(log.firstIndex() - 1)} before entry ${String(firstIndex)} was exported: a snapshot replaces the missing entries, and you cannot restore the points between them`,
      );
    }
    const { entries, checkpoint } = this.#take(firstIndex);
    const lastIndex = firstIndex + entries.length - 1;
    const { bytes, sha256 } = encodeBatch(
      {
        clusterId,
        nodeId,
        writerTerm: this.#term,
        firstIndex,
        lastIndex,
        runFirstIndex: cursor.runFirstIndex,
        previous: cursor.sha256,
        checkpoint,
      },
      entries,
    );
    const key = logKey(firstIndex);
    try {
      await this.#create(key, bytes, cursor);
    } catch (error) {
      if (!isBackupError(error, 'exists')) throw error;
      return this.#adopt(key);
    }
    observer.sent(bytes.length);
    await this.#undoIfStray(key, cursor);
    return { ...cursor, lastIndex, sha256, key };
  }

  /**
   * Creates the object after the cursor. Two writers usually compete for the same key, and only one succeeds. That is
   * not enough if the store lets both succeed, or if one of them starts a run, at its own snapshot and so with another
   * key. A replaced leader, which flushes, cannot know whether its successor does that.
   *
   * In these cases, this checks for a later writer before and after. The check before protects the objects of that
   * writer. The check after prevents a report of an object that the later writer has not seen.
   */
  async #create(key: string, bytes: Uint8Array, cursor: Cursor): Promise<void> {
    const { repository } = this.#options;
    const keyDecides = repository.store.exclusive && cursor.key !== undefined && !this.#flushes.isWaiting;
    const checkWriter = async (): Promise<void> => {
      if (!keyDecides) await repository.checkWriter(this.#term);
    };
    await checkWriter();
    await repository.store.create(key, bytes, this.#signal);
    await checkWriter();
  }

  /**
   * Continues after an object that this member did not expect. It wrote the object itself but got no response, or
   * another leader wrote it.
   */
  async #adopt(key: string): Promise<Cursor> {
    const { repository, clusterId } = this.#options;
    await repository.checkWriter(this.#term);
    const batch = await repository.batch(key, clusterId);
    this.#requireSameHistory(batch);
    return cursorAfter(batch);
  }

  /** Returns the entries for one object. They end at a recorded state, so that a reader can verify them. */
  #take(firstIndex: number): {
    readonly entries: readonly Entry[];
    readonly checkpoint: {
      readonly digest: string;
      readonly headHash: string;
      readonly entries: number;
    } | null;
  } {
    const { log } = this.#options;
    const entries = log.entries(firstIndex, log.appliedIndex() + 1, BATCH_RAW_SIZE_BYTES);
    const known = log.checkpoint(firstIndex + entries.length - 1);
    if (known === undefined) return { entries, checkpoint: null };
    const after = entries.slice(Math.max(0, known.index - firstIndex + 1));
    // Entries without a command do not change the state.
    if (after.every(({ type, data }) => type !== 'normal' || data.length === 0))
      return { entries, checkpoint: known };
    if (known.index < firstIndex) return { entries, checkpoint: null };
    return { entries: entries.slice(0, known.index - firstIndex + 1), checkpoint: known };
  }

  #tell({ lastIndex }: Cursor): void {
    this.#shippedIndex = lastIndex;
    if (this.#anchored) this.#options.observer.exported(lastIndex);
  }

  #snapshotIfDue(): void {
    if (this.#uploading !== undefined) return;
    if (performance.now() >= this.#snapshotDueMs) this.#upload(undefined);
    else if (performance.now() >= this.#pruner.retryMs) this.#pruneAfter(Promise.resolve());
  }

  /** Uploads a snapshot in parallel with the log, and repeats failed uploads. */
  #upload(given: StoredSnapshot | undefined): void {
    const { uploader, observer, snapshotIntervalMs } = this.#options;
    let stored = given;
    const uploading = this.#untilStopped('snapshot', async () => {
      const { record, sentBytes } = await uploader.upload(stored, this.#signal).catch((error: unknown) => {
        // The snapshot was possibly deleted in the meantime. A later one is just as good.
        stored = undefined;
        throw error;
      });
      this.#snapshotDueMs = performance.now() + snapshotIntervalMs;
      this.#anchored = true;
      observer.snapshot(record.index, sentBytes);
      // The log that was exported in the meantime can be restored only now.
      observer.exported(Math.max(record.index, this.#shippedIndex));
      if (this.#flushes.isWaiting) this.#flushes.wake();
    });
    this.#pruneAfter(uploading);
  }

  #pruneAfter(uploading: Promise<void>): void {
    this.#uploading = uploading.then(async () => {
      if (!this.#signal.aborted) await this.#pruner.run();
      this.#uploading = undefined;
      if (this.#pruner.retryMs !== Infinity) this.#flushes.wake();
    });
  }
}

function cursorAfter({ firstIndex, lastIndex, sha256, runFirstIndex }: LogBatch): Cursor {
  return { lastIndex, sha256, key: logKey(firstIndex), runFirstIndex };
}
