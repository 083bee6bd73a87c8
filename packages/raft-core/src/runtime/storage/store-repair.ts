import type { LogIndex } from '../../core/types.ts';
import type { StoredSnapshot } from '../interfaces.ts';
import type { NodeParts } from '../node-parts.ts';

/** The pause after a scrub is `factor` times as long as the scrub took, within these limits. */
const SCRUB_PAUSE = { factor: 1_000, minMs: 10_000, maxMs: 3_600_000 };
/** Delay after a repair that has not ended the damage, for example because the disk is full. */
const RETRY_MS = 5_000;

type Node = Pick<NodeParts<unknown>, 'options' | 'snapshotter' | 'appendWorker' | 'running'>;

/**
 * Replaces files that were damaged or deleted while the node runs. The node has the right data in memory, but a peer or
 * the next start needs the files. Stores find damage when they read, and in scrubs: regularly, and when the node stops.
 */
export class StoreRepair {
  readonly #node: Node;
  #scrubAtMs: number;
  #repairAtMs = 0;
  #isFinishing = false;

  constructor(node: Node) {
    this.#node = node;
    node.options.logStore.tolerateDamage?.();
    this.#scrubAtMs = node.options.clock.now() + SCRUB_PAUSE.minMs;
  }

  tick(): void {
    const { clock } = this.#node.options;
    const startedMs = clock.now();
    if (this.#isDamaged && startedMs >= this.#repairAtMs) {
      this.#repairAtMs = Infinity;
      void this.#repair().then(() => (this.#repairAtMs = this.#isDamaged ? clock.now() + RETRY_MS : 0));
    }
    if (startedMs < this.#scrubAtMs) return;
    this.#scrubAtMs = Infinity;
    void this.#scrub().then(() => {
      const { factor, minMs, maxMs } = SCRUB_PAUSE;
      this.#scrubAtMs = clock.now() + Math.min(Math.max(factor * (clock.now() - startedMs), minMs), maxMs);
    });
  }

  /** Like `Snapshotter.take`, but verifies a snapshot that was saved earlier. */
  async takeSnapshot(): Promise<StoredSnapshot> {
    const { snapshotStore } = this.#node.options;
    const earlier = snapshotStore.latest();
    const stored = await this.#node.snapshotter.take();
    if (stored !== earlier || snapshotStore.scrub === undefined) return stored;
    await snapshotStore.scrub();
    await this.#saveIf(() => snapshotStore.isDamaged === true);
    return snapshotStore.latest() ?? stored;
  }

  /** Leaves files that the next start accepts. Call it after the last append of a node that has not failed. */
  async finish(): Promise<void> {
    this.#isFinishing = true;
    await this.#scrub();
    if (this.#isDamaged) await this.#repair();
  }

  /** True while `finish` replaces damaged files. */
  get isFinishing(): boolean {
    return this.#isFinishing && this.#isDamaged;
  }

  get #isDamaged(): boolean {
    const { logStore, snapshotStore } = this.#node.options;
    return logStore.isDamaged === true || snapshotStore.isDamaged === true;
  }

  /** Other errors than damage, such as a lack of file descriptors, only postpone the check. */
  async #scrub(): Promise<void> {
    const { logStore, snapshotStore } = this.#node.options;
    await Promise.allSettled([logStore.scrub?.(), snapshotStore.scrub?.()]);
  }

  /** Never rejects. A write that fails stops the node, unless the disk is only full. */
  async #repair(): Promise<void> {
    const { logStore, snapshotStore } = this.#node.options;
    try {
      // The log gives up entries that the snapshot contains, so the snapshot comes first.
      await this.#saveIf(() => snapshotStore.isDamaged === true);
      await this.#rewriteLog();
      await this.#saveIf(() => logStore.isDamaged === true);
      await this.#rewriteLog();
    } catch {
      // The snapshotter has handled the error.
    }
  }

  /** The state machine of a failed node can be in the middle of an entry. */
  #saveIf(isNeeded: () => boolean): Promise<boolean> {
    return this.#node.snapshotter.saveIf(() => (this.#node.running || this.#isFinishing) && isNeeded());
  }

  async #rewriteLog(): Promise<void> {
    const { logStore, snapshotStore } = this.#node.options;
    if (logStore.isDamaged !== true) return;
    const rewrite = async (): Promise<void> =>
      await logStore.rewrite?.(snapshotStore.latest()?.meta.index ?? (0 as LogIndex));
    if (this.#isFinishing) return await rewrite();
    await new Promise<void>((resolve) =>
      this.#node.appendWorker.enqueueJob(() => rewrite().finally(resolve)),
    );
  }
}
