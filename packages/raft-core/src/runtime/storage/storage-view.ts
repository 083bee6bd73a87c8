import { isStorageError, StorageError } from '../../core/errors.ts';
import { NO_BYTES } from '../../core/message.ts';
import type { ConfState, Entry, HardState, LogIndex, Snapshot, Storage, Term } from '../../core/types.ts';
import { describeError, RaftError } from '../errors.ts';
import type { LogStore, SnapshotStore } from '../interfaces.ts';

export interface StorageViewHooks {
  appliedIndex(): LogIndex;
  /** Called when a peer must wait for the repair of the log. */
  onUnserved(): void;
}

/**
 * Provides the two stores to the core. Snapshots have no data here, because the receiver fetches the content through
 * its transport. This keeps `MsgSnap` small.
 */
export class StorageView implements Storage {
  readonly #logStore: LogStore;
  readonly #snapshotStore: SnapshotStore;
  readonly #initial: { readonly hardState: HardState; readonly confState: ConfState };
  readonly #hooks: StorageViewHooks;

  constructor(
    logStore: LogStore,
    snapshotStore: SnapshotStore,
    hardState: HardState,
    confState: ConfState,
    hooks: StorageViewHooks,
  ) {
    this.#hooks = hooks;
    this.#logStore = logStore;
    this.#snapshotStore = snapshotStore;
    this.#initial = { hardState, confState };
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#initial;
  }

  firstIndex(): LogIndex {
    return this.#logStore.firstIndex();
  }

  lastIndex(): LogIndex {
    return this.#logStore.lastIndex();
  }

  term(index: LogIndex): Term {
    return read(() => this.#logStore.term(index), `reading the term of entry ${index}`);
  }

  entries(low: LogIndex, high: LogIndex, maxSizeBytes: number): readonly Entry[] {
    const doing = `reading entries from ${low} to ${high - 1}`;
    try {
      return read(() => this.#logStore.entries(low, high, maxSizeBytes), doing);
    } catch (error) {
      // Only a peer needs applied entries, and a snapshot can replace them.
      if (this.#logStore.isDamaged !== true || low > this.#hooks.appliedIndex()) throw error;
      throw new StorageError('compacted', `${doing}: the log is damaged`);
    }
  }

  snapshot(): Snapshot {
    if (this.#logStore.isDamaged === true) {
      this.#hooks.onUnserved();
      throw new StorageError(
        'snapshotTemporarilyUnavailable',
        'sending a snapshot: the log is being repaired',
      );
    }
    const latest = this.#snapshotStore.latest();
    if (latest === undefined) {
      throw new StorageError('snapshotTemporarilyUnavailable', 'sending a snapshot: none was taken yet');
    }
    const { index, term, confState } = latest.meta;
    return { metadata: { index, term, confState }, data: NO_BYTES };
  }
}

/** Converts other errors than StorageError, which the core handles, to `storageFailed`. */
function read<Value>(call: () => Value, doing: string): Value {
  try {
    return call();
  } catch (error) {
    if (isStorageError(error)) throw error;
    throw new RaftError('storageFailed', `${doing}: ${describeError(error)}`, error);
  }
}
