/** Verifies a backup: every object, every hash and the resulting states. Changes nothing. */
import type { JournalState } from '@pact-journal/journal-state';
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { fetchBatches } from './batches.ts';
import { BackupError, isBackupError } from './errors.ts';
import {
  ARCHIVE,
  CHUNKS,
  chunkKey,
  IDENTITY_KEY,
  LOG,
  parseChunkKey,
  SNAPSHOTS,
  WRITERS,
} from './format/keys.ts';
import type { LogBatch } from './format/log-batch.ts';
import type { ListedSnapshot, Repository } from './format/repository.ts';
import { piecesOf, type BackupSnapshotRecord } from './format/snapshot-record.ts';
import { belongsTo, listArchive, verifyArchivedRange, type ArchiveObject } from './history/archive.ts';
import { CHAIN_START, HistoryCheck } from './history/chains.ts';
import { fetchSnapshot, TemporarySnapshots } from './snapshots.ts';
import { Replay } from './replay.ts';
import { isChunkIntact } from './scrub/chunks.ts';
import { listAll } from './store/object-store.ts';
import { checkOverlays } from './overlays.ts';
import { checkSuccession, readTimeline, type Timeline } from './timeline.ts';

export interface BackupFinding {
  /** The object, or the URL of the backup. */
  readonly key: string;
  readonly message: string;
}

export interface BackupVerification {
  readonly clusterId: string | undefined;
  /** Empty if there is no damage. */
  readonly findings: readonly BackupFinding[];
  readonly objects: number;
  readonly sizeBytes: number;
  readonly snapshots: number;
  readonly logObjects: number;
  /** Number of gaps in the log. A snapshot replaces the missing entries of each. */
  readonly gaps: number;
  /** The newest state in the backup. Undefined if damage prevents it. */
  readonly state: JournalState | undefined;
  readonly index: number;
  /** The `end` of each part of the archive that is in this backup and has no damage. @internal */
  readonly checkedArchiveEnds?: readonly number[];
}

export interface VerifyOptions {
  /** If false, checks only the objects and their order, and computes no states. The default is true. */
  readonly replay?: boolean;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
  /**
   * Leaves the history in a temporary directory instead of the memory, and calls this function with the newest state. The
   * state in the result then cannot read old entries. @internal
   */
  readonly inspect?: (state: JournalState) => void;
}

/** Number of parallel reads. */
const PARALLEL_READS = 4;
const ATTEMPTS_MAX = 3;

/** Rejects if the store cannot be read, or if prunes disturb every attempt. Damage is part of the result. */
export async function verifyBackup(
  repository: Repository,
  options: VerifyOptions = {},
): Promise<BackupVerification> {
  const earlier: BackupFinding[] = [];
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
    const verifier = new Verifier(repository, options);
    const result = await verifier.run();
    if (result.findings.length === 0 || !(await verifier.hasShrunk())) return result;
    // The leader prunes the backup at any time. Only real damage shows in two attempts.
    const findings = result.findings.filter(({ key }) => earlier.some((each) => each.key === key));
    if (attempt === ATTEMPTS_MAX && findings.length > 0) return { ...result, findings };
    earlier.push(...result.findings);
  }
  throw new BackupError(
    'unavailable',
    `cannot verify ${repository.url}, because objects were deleted during each of ${String(ATTEMPTS_MAX)} attempts: try again while nothing prunes it`,
  );
}

class Verifier {
  readonly #repository: Repository;
  readonly #onProgress: (doneBytes: number, totalBytes: number) => void;
  readonly #replays: boolean;
  readonly #findings: BackupFinding[] = [];
  readonly #inspect: VerifyOptions['inspect'];
  readonly #check = new HistoryCheck();
  readonly #checkedArchiveEnds: number[] = [];
  /** The objects that a prune can delete, as listed at the start. */
  #listed: readonly { readonly key: string }[] = [];
  #objects = 0;
  #doneBytes = 0;
  #totalBytes = 0;
  #gaps = 0;

  constructor(repository: Repository, { onProgress, replay, inspect }: VerifyOptions) {
    this.#inspect = inspect;
    this.#replays = replay ?? true;
    this.#repository = repository;
    this.#onProgress = onProgress ?? ((): void => undefined);
  }

  async run(): Promise<BackupVerification> {
    const timeline = await this.#attempt(IDENTITY_KEY, () => readTimeline(this.#repository));
    if (timeline === undefined) return this.#report(undefined, undefined);
    const chunks = await listAll(this.#repository.store, CHUNKS);
    this.#listed = [...timeline.snapshots, ...timeline.batches, ...chunks];
    const archive = this.#replays ? await listArchive(this.#repository.store) : [];
    this.#totalBytes = [...chunks, ...archive, ...timeline.batches].reduce(
      (sum, { sizeBytes }) => sum + sizeBytes,
      0,
    );
    this.#objects = 1 + chunks.length + archive.length + timeline.batches.length + timeline.snapshots.length;
    await this.#checkWriters();
    const records = await this.#readRecords(timeline);
    await this.#checkChunks(chunks, records);
    const replay = await this.#replay(timeline, records);
    if (replay !== undefined) await this.#checkArchive(timeline, archive, replay.state);
    return this.#report(timeline, replay);
  }

  /** Returns true if an object has been deleted since `run` listed it. */
  async hasShrunk(): Promise<boolean> {
    const lists = await Promise.all(
      [SNAPSHOTS, LOG, CHUNKS].map((prefix) => listAll(this.#repository.store, prefix)),
    );
    const present = new Set(lists.flat().map(({ key }) => key));
    return this.#listed.some(({ key }) => !present.has(key));
  }

  /** Checks the parts that were archived in this backup, and those that an operator has copied into it. */
  async #checkArchive(
    { identity }: Timeline,
    objects: readonly ArchiveObject[],
    state: JournalState,
  ): Promise<void> {
    const { archive } = state.audit;
    for (const [at, part] of archive.entries()) {
      const before = archive[at - 1] ?? CHAIN_START;
      if (!belongsTo(identity.createdAt, objects, before, part)) continue;
      await this.#attempt(ARCHIVE, async () => {
        await verifyArchivedRange(this.#repository.store, objects, before, part, (sizeBytes) =>
          this.#advance(sizeBytes),
        );
        this.#checkedArchiveEnds.push(part.end);
      });
    }
  }

  #report(timeline: Timeline | undefined, replay: Replay | undefined): BackupVerification {
    return {
      clusterId: timeline?.identity.clusterId,
      findings: this.#findings,
      objects: this.#objects,
      sizeBytes: this.#doneBytes,
      snapshots: timeline?.snapshots.length ?? 0,
      logObjects: timeline?.batches.length ?? 0,
      gaps: this.#gaps,
      state: replay?.state,
      index: replay?.index ?? 0,
      checkedArchiveEnds: this.#checkedArchiveEnds,
    };
  }

  #find(key: string, message: string): void {
    if (!this.#findings.some((known) => known.key === key)) this.#findings.push({ key, message });
  }

  /** Returns the result of `work`. If it finds damage, reports it and returns undefined. */
  async #attempt<Result>(key: string, work: () => Promise<Result> | Result): Promise<Result | undefined> {
    try {
      return await work();
    } catch (error) {
      const damaged =
        isBackupError(error, 'damaged') ||
        isBackupError(error, 'foreignCluster') ||
        isBackupError(error, 'checksumMismatch');
      if (!damaged) throw error;
      this.#find(error.key ?? key, error.message);
      return undefined;
    }
  }

  #advance(sizeBytes: number): void {
    this.#doneBytes += sizeBytes;
    this.#onProgress(this.#doneBytes, this.#totalBytes);
  }

  async #checkWriters(): Promise<void> {
    const { store } = this.#repository;
    for (const { key, sizeBytes } of await listAll(store, WRITERS)) {
      this.#objects += 1;
      this.#advance(sizeBytes);
      await this.#attempt(key, () => this.#repository.writer(key));
    }
  }

  async #readRecords({ snapshots, identity }: Timeline): Promise<ReadonlyMap<string, BackupSnapshotRecord>> {
    const records = new Map<string, BackupSnapshotRecord>();
    for (const { key } of snapshots) {
      const record = await this.#attempt(key, () => this.#repository.snapshot(key, identity.clusterId));
      if (record !== undefined) records.set(key, record);
    }
    return records;
  }

  async #checkChunks(
    chunks: readonly { readonly key: string; readonly sizeBytes: number }[],
    records: ReadonlyMap<string, BackupSnapshotRecord>,
  ): Promise<void> {
    const sizes = new Map(chunks.map(({ key, sizeBytes }) => [key, sizeBytes]));
    for (const [key, record] of records) {
      for (const piece of piecesOf(record)) {
        const found = sizes.get(chunkKey(piece.sha256));
        if (found === undefined) this.#find(chunkKey(piece.sha256), `is missing, and ${key} needs it`);
        else if (found !== piece.sizeBytes)
          this.#find(
            chunkKey(piece.sha256),
            `has ${String(found)} bytes instead of ${String(piece.sizeBytes)}`,
          );
      }
    }
    const waiting = chunks.values();
    const next = async (): Promise<void> => {
      for (const { key, sizeBytes } of waiting) {
        const expected = parseChunkKey(key);
        if (expected === undefined) this.#find(key, 'is no name of a piece of a snapshot');
        else if (!(await isChunkIntact(this.#repository, { sha256: expected, sizeBytes })))
          this.#find(key, 'its content does not match the hash in its name');
        this.#advance(sizeBytes);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_READS }, next));
  }

  /** Loads every snapshot, replays the log, and compares both. Returns the newest state. */
  async #replay(
    timeline: Timeline,
    records: ReadonlyMap<string, BackupSnapshotRecord>,
  ): Promise<Replay | undefined> {
    const temporary = await TemporarySnapshots.create();
    try {
      const store = await temporary.open(timeline.identity.clusterId);
      const replay = await new Walk(timeline, records, {
        load: (record) =>
          this.#replays
            ? this.#load(store, record, record.index === timeline.snapshots.at(-1)?.index)
            : Promise.resolve(undefined),
        attempt: (key, work) => this.#attempt(key, work),
        find: (key, message) => this.#find(key, message),
        gap: () => (this.#gaps += 1),
        advance: (sizeBytes) => this.#advance(sizeBytes),
      })
        .run(this.#repository)
        .finally(() => store.close());
      if (replay === undefined) return undefined;
      for (const message of checkOverlays(replay.state)) this.#find(this.#repository.url, message);
      this.#inspect?.(replay.state);
      return replay;
    } finally {
      await temporary.remove();
    }
  }

  async #load(
    store: DirectorySnapshotStore,
    record: BackupSnapshotRecord,
    isNewest: boolean,
  ): Promise<Replay | undefined> {
    const broken = piecesOf(record).some(({ sha256 }) =>
      this.#findings.some(({ key }) => key === chunkKey(sha256)),
    );
    if (broken) return undefined;
    const options = { inMemory: this.#inspect === undefined, replay: isNewest, check: this.#check };
    return this.#attempt(chunkKey(record.manifest.sha256), async () =>
      Replay.from(
        store,
        await fetchSnapshot(this.#repository, record, store, () => undefined),
        record,
        options,
      ),
    );
  }
}

interface WalkHooks {
  readonly load: (record: BackupSnapshotRecord) => Promise<Replay | undefined>;
  readonly attempt: <Result>(
    key: string,
    work: () => Promise<Result> | Result,
  ) => Promise<Result | undefined>;
  readonly find: (key: string, message: string) => void;
  readonly gap: () => void;
  readonly advance: (sizeBytes: number) => void;
}

/** Goes through the timeline once, oldest first. */
class Walk {
  readonly #timeline: Timeline;
  readonly #records: ReadonlyMap<string, BackupSnapshotRecord>;
  readonly #hooks: WalkHooks;
  /** Snapshots after the present position, oldest first. */
  #ahead: readonly ListedSnapshot[];
  #replay: Replay | undefined;

  constructor(timeline: Timeline, records: ReadonlyMap<string, BackupSnapshotRecord>, hooks: WalkHooks) {
    this.#timeline = timeline;
    this.#records = records;
    this.#hooks = hooks;
    this.#ahead = timeline.snapshots;
  }

  async run(repository: Repository): Promise<Replay | undefined> {
    const { batches, identity, snapshots } = this.#timeline;
    const oldest = snapshots[0]?.index;
    await this.#loadUpTo(oldest ?? 0);
    let before: LogBatch | undefined;
    for await (const { listed, batch } of fetchBatches(repository, batches, identity.clusterId)) {
      const read = await this.#hooks.attempt(listed.key, () => batch);
      this.#hooks.advance(listed.sizeBytes);
      if (read === undefined) {
        before = undefined;
        this.#replay = undefined;
        continue;
      }
      const cut = before === undefined && listed !== batches[0];
      const startsRun = await this.#hooks.attempt(listed.key, () =>
        cut ? false : checkSuccession(listed.key, read, before),
      );
      const firstNeeded = (oldest ?? 0) + 1;
      if (listed === batches[0] && startsRun === false && read.firstIndex > firstNeeded)
        this.#hooks.find(listed.key, `the log before it is missing from entry ${String(firstNeeded)}`);
      before = read;
      await this.#follow(listed.key, read, startsRun === true);
    }
    await this.#loadUpTo(Infinity);
    return this.#replay;
  }

  async #follow(key: string, batch: LogBatch, startsRun: boolean): Promise<void> {
    await this.#loadUpTo(batch.firstIndex - 1);
    if (startsRun && this.#replay !== undefined && batch.firstIndex > this.#replay.index + 1) {
      this.#hooks.gap();
      this.#replay = undefined;
    }
    const replay = this.#replay;
    if (replay === undefined || replay.index + 1 < batch.firstIndex) return this.#loadUpTo(batch.lastIndex);
    const applied = await this.#hooks.attempt(key, () =>
      replay.apply(key, batch, { kind: 'end' }, (now) => this.#compare(now)),
    );
    if (applied === undefined) this.#replay = undefined;
    await this.#loadUpTo(batch.lastIndex);
  }

  /** Compares the replayed state with a snapshot at the same index. */
  #compare(replay: Replay): void {
    for (const { key, index } of this.#ahead) {
      if (index > replay.index) return;
      const record = this.#records.get(key);
      if (index !== replay.index || record === undefined) continue;
      const { state } = replay;
      if (record.digest !== state.digest() || record.entries !== state.entryCount)
        this.#hooks.find(key, 'differs from the state that the log before it results in');
    }
  }

  /** Loads each snapshot up to an index. Continues from the last one if there is a gap in the log. */
  async #loadUpTo(index: number): Promise<void> {
    for (let next = this.#ahead[0]; next !== undefined && next.index <= index; next = this.#ahead[0]) {
      this.#ahead = this.#ahead.slice(1);
      const record = this.#records.get(next.key);
      const loaded = record === undefined ? undefined : await this.#hooks.load(record);
      if (loaded === undefined) continue;
      const reached = this.#replay?.index;
      if (reached !== undefined && reached < loaded.index) this.#hooks.gap();
      if (reached === undefined || reached < loaded.index) this.#replay = loaded;
      else this.#replay?.evictInto(loaded);
    }
  }
}
