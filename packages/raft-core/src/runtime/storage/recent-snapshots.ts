import type { LogIndex } from '../../core/types.ts';
import type { SnapshotStore, StoredSnapshot } from '../interfaces.ts';

/** The number of snapshots that stores usually keep. */
const KEPT = 3;

/** Remembers the snapshots that were offered to peers. A peer may request one after a newer one was saved. */
export class RecentSnapshots {
  readonly #store: SnapshotStore;
  #sent: StoredSnapshot[] = [];

  constructor(store: SnapshotStore) {
    this.#store = store;
  }

  /** Records that the newest snapshot is offered to a peer, and returns it. */
  remember(): StoredSnapshot | undefined {
    const latest = this.#store.latest();
    if (latest !== undefined && this.#sent.at(-1)?.meta.index !== latest.meta.index) {
      this.#sent = [...this.#sent.slice(1 - KEPT), latest];
    }
    return latest;
  }

  /** Forgets the snapshots with a file that cannot be read. Returns true if the newest one has it. */
  withdraw(sha256: string): boolean {
    const has = ({ manifest, chunks }: StoredSnapshot): boolean =>
      manifest.sha256 === sha256 || chunks.some((chunk) => chunk.sha256 === sha256);
    this.#sent = this.#sent.filter((stored) => !has(stored));
    const latest = this.#store.latest();
    return latest !== undefined && has(latest);
  }

  /** Returns the snapshot at `index`, or the newest one if that is gone. */
  find(index: LogIndex): StoredSnapshot | undefined {
    const latest = this.#store.latest();
    if (latest === undefined || latest.meta.index < index) return undefined;
    return this.#sent.find((stored) => stored.meta.index === index) ?? latest;
  }
}
