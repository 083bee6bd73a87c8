import type { SnapshotMetadata } from '../../core/types.ts';
import { describeError, RaftError } from '../errors.ts';
import type { Clock, Member, SnapshotMeta, SnapshotStore, StoredSnapshot } from '../interfaces.ts';
import { isTemporary } from '../refusal.ts';
import type { ApplyWorker } from './apply-worker.ts';
import { usingSnapshot, watchRecords } from './machine-snapshot.ts';

type Source = Pick<ApplyWorker<unknown>, 'snapshot' | 'betweenBatches'>;

/** Delay after a snapshot failed because the disk was full. */
const RETRY_MS = 10_000;

/** Position and membership of a snapshot. */
export interface SnapshotPoint extends SnapshotMetadata, Pick<SnapshotMeta, 'duplicateOf'> {
  readonly members: readonly Member[];
  readonly groupId: string;
}

/** A pending batch still moves the point, so the metadata is chosen when the state is captured. */
type MetaAt = (point: SnapshotPoint) => SnapshotMeta;

export interface SnapshotterHooks {
  /** Returns the last applied entry and the membership at it. */
  point(): SnapshotPoint;
  /** Returns true while the state machine is ahead of `point`. */
  isReplaying(): boolean;
  onSaved(snapshot: StoredSnapshot, durationMs: number): void;
  /** Called once, and the node stops. Not called if only the disk is full. */
  onFailure(error: unknown): void;
}

/** Saves snapshots of the state machine: after enough applied entries or bytes, and after each membership change. */
export class Snapshotter {
  readonly #store: SnapshotStore;
  readonly #source: Source;
  readonly #clock: Clock;
  readonly #intervals: { readonly entries: number; readonly bytes: number };
  readonly #hooks: SnapshotterHooks;
  #entries = 0;
  #bytes = 0;
  #wanted = false;
  #notBefore = 0;
  /** The current save or installation. They exclude each other. */
  #busy: Promise<void> | undefined;
  #stopped = false;
  #obstacle: string | undefined;

  constructor(
    store: SnapshotStore,
    source: Source,
    clock: Clock,
    intervals: { readonly entries: number; readonly bytes: number },
    hooks: SnapshotterHooks,
  ) {
    this.#store = store;
    this.#source = source;
    this.#clock = clock;
    this.#intervals = intervals;
    this.#hooks = hooks;
  }

  /** Returns the last applied entry and the membership at it. */
  point(): SnapshotPoint {
    return this.#hooks.point();
  }

  /** Why the last attempt has failed, while a snapshot waits for its retry. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  noteApplied(entries: number, bytes: number): void {
    this.#entries += entries;
    this.#bytes += bytes;
  }

  /**
   * Requests a snapshot. After a restart the membership comes from the newest snapshot, because the commit index on
   * disk may be too old to show the latest change.
   */
  noteMembershipChange(): void {
    this.#wanted = true;
  }

  /** Saves a snapshot if one is due. Called at the end of each turn. */
  maybeStart(): void {
    const due =
      this.#wanted || this.#entries >= this.#intervals.entries || this.#bytes >= this.#intervals.bytes;
    if (!due || this.#busy !== undefined || this.#stopped || this.#clock.now() < this.#notBefore) return;
    if (this.#hooks.isReplaying()) return;
    this.#save().catch(() => undefined);
  }

  /** Returns a snapshot that contains everything applied before the call. */
  async take(): Promise<StoredSnapshot> {
    const wanted = this.#hooks.point().index;
    for (;;) {
      const latest = this.#store.latest();
      if (latest !== undefined && latest.meta.index >= wanted) return latest;
      if (this.#hooks.isReplaying()) {
        const reason = 'the log is not yet replayed up to the index of the state machine; retry later';
        throw new RaftError('overloaded', `taking a snapshot: ${reason}`);
      }
      if (this.#busy === undefined) return await this.#save(undefined, true);
      await this.#busy;
    }
  }

  /** Saves the state, even if the newest snapshot has its index. `isNeeded` is called just before. Returns true if it has saved. */
  async saveIf(isNeeded: () => boolean): Promise<boolean> {
    while (this.#busy !== undefined && isNeeded()) await this.#busy;
    const [latest, point] = [this.#store.latest()?.meta, this.#hooks.point()];
    // A newer snapshot is being installed, and the state may already be its own.
    if (!isNeeded() || this.#stopped || this.#hooks.isReplaying() || (latest?.index ?? 0) > point.index)
      return false;
    await this.#save((now) => (latest?.index === now.index && now.duplicateOf === undefined ? latest : now));
    return true;
  }

  /** Runs `work` while no snapshot is being saved. */
  async exclusive(work: () => Promise<void>): Promise<void> {
    while (this.#busy !== undefined) await this.#busy;
    const running = work();
    this.#occupy(running);
    await running;
    this.#obstacle = undefined;
    this.#reset();
  }

  /** Starts `work` at once, unless a snapshot is being saved or installed. Those then wait for it. */
  runIfIdle(work: () => Promise<void>): void {
    if (this.#busy === undefined && !this.#stopped) this.#occupy(work());
  }

  /** Saves the current state with the given metadata. */
  async saveAs(meta: SnapshotMeta): Promise<StoredSnapshot> {
    let saved: StoredSnapshot | undefined;
    await this.exclusive(async () => {
      saved = await this.#write(() => meta);
    });
    if (saved === undefined) throw new Error('saving a snapshot: it was not written');
    return saved;
  }

  /** Resolves when the current snapshot is saved. No other one starts. */
  async stop(): Promise<void> {
    this.#stopped = true;
    while (this.#busy !== undefined) await this.#busy;
  }

  /** `isOptional`: the node does not need this snapshot, so it continues if the state machine cannot provide one. */
  async #save(metaAt: MetaAt = (point) => point, isOptional = false): Promise<StoredSnapshot> {
    const saving = this.#saveNow(metaAt, isOptional);
    this.#occupy(saving);
    return await saving;
  }

  async #saveNow(metaAt: MetaAt, isOptional: boolean): Promise<StoredSnapshot> {
    const [entries, bytes, wanted] = [this.#entries, this.#bytes, this.#wanted];
    this.#reset();
    let canContinue = isOptional;
    const startedAt = this.#clock.now();
    try {
      const stored = await this.#write(metaAt, isOptional ? () => (canContinue = false) : undefined);
      this.#obstacle = undefined;
      this.#hooks.onSaved(stored, this.#clock.now() - startedAt);
      return stored;
    } catch (error) {
      if (isTemporary(error)) {
        this.#obstacle = describeError(error);
        this.#wanted = true;
        this.#notBefore = this.#clock.now() + RETRY_MS;
      } else if (canContinue) {
        this.noteApplied(entries, bytes);
        this.#wanted ||= wanted;
      } else {
        this.#stopped = true;
        this.#hooks.onFailure(error);
      }
      throw error;
    }
  }

  #write(metaAt: MetaAt, onStoreError?: () => void): Promise<StoredSnapshot> {
    return this.#source.betweenBatches(() => {
      const meta = metaAt(this.#hooks.point());
      return usingSnapshot(this.#source.snapshot(), async (content) => {
        if (onStoreError === undefined) return await this.#store.save(meta, content);
        const watched = watchRecords(content);
        try {
          return await this.#store.save(meta, watched.content);
        } catch (error) {
          if (!watched.hasFailed()) onStoreError();
          throw error;
        }
      });
    });
  }

  #occupy(work: Promise<unknown>): void {
    const done = (): void => {
      this.#busy = undefined;
    };
    this.#busy = work.then(done, done);
  }

  #reset(): void {
    this.#entries = 0;
    this.#bytes = 0;
    this.#wanted = false;
  }
}
