import type { LogIndex, Message, Snapshot } from '../../core/types.ts';
import type { RaftEvents } from '../events.ts';
import type { SnapshotSource, StoredSnapshot } from '../interfaces.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import { WatchedTransfer } from './watched-transfer.ts';

type ReceiverOptions = Pick<
  ResolvedNodeOptions<unknown>,
  'transport' | 'snapshotStore' | 'clock' | 'snapshotTimeoutMs'
>;
type TransferEvent = RaftEvents['snapshotTransfer'];

const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5_000;
/** A longer timer would fire at once. */
const TIMER_MAX_MS = 2 ** 31 - 1;
/** The number of received snapshots that stores keep. */
const RECEIVED_MAX = 3;

export interface SnapshotReceiverHooks {
  /** Older snapshots are not fetched. */
  commitIndex(): LogIndex;
  /** Called when the content is durable, so that the core may step the message. */
  onReceived(message: Message): void;
  onPhase(event: TransferEvent): void;
}

interface Transfer {
  readonly message: Message;
  readonly snapshot: Snapshot;
  readonly abort: AbortController;
}

/**
 * Fetches the content of a leader's snapshot before the core steps its `MsgSnap`. Runs one transfer at a time and
 * retries it with backoff. The store keeps received chunks, so a repeated transfer fetches only the missing ones.
 *
 * No transfer runs while a snapshot is being installed, because the leader's log usually continues after that one.
 */
export class SnapshotReceiver {
  readonly #options: ReceiverOptions;
  readonly #hooks: SnapshotReceiverHooks;
  #transfer: Transfer | undefined;
  /** A newer snapshot from the same leader, fetched if the current transfer fails. */
  #newer: Message | undefined;
  /** Received but not installed, oldest first. */
  #received: StoredSnapshot[] = [];
  /** The snapshot that the core has accepted, until the state machine has restored it. */
  #installing: Snapshot | undefined;
  #lastReceived: LogIndex | undefined;
  /** Each stall doubles the timeout until a transfer succeeds, so that a slow peer still gets through. */
  #stalls = 0;
  #running: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(options: ReceiverOptions, hooks: SnapshotReceiverHooks) {
    this.#options = options;
    this.#hooks = hooks;
  }

  get active(): boolean {
    return this.#transfer !== undefined;
  }

  /** Handles a `MsgSnap`. Ignores it if the current transfer is as good. */
  offer(message: Message): void {
    const { snapshot } = message;
    if (snapshot === undefined || this.#stopped) return;
    if (snapshot.metadata.index <= this.#hooks.commitIndex()) {
      // The core responds to an old snapshot with its commit index.
      this.#hooks.onReceived(message);
      return;
    }
    if (this.#installing !== undefined) {
      // The core acknowledges this one when it is restored. The leader then sends its log, or another offer.
      this.#hooks.onReceived({ ...message, snapshot: this.#installing });
      return;
    }
    if (this.#transfer?.abort.signal.aborted === false) {
      // The current snapshot is new enough to continue with the leader's log after it.
      if (message.term <= this.#transfer.message.term) {
        this.#newer = message;
        return;
      }
      this.#transfer.abort.abort(new Error('a new leader has sent another snapshot'));
    }
    this.#begin(message, snapshot);
  }

  #begin(message: Message, snapshot: Snapshot): void {
    const transfer: Transfer = { message, snapshot, abort: new AbortController() };
    this.#transfer = transfer;
    this.#newer = undefined;
    const commit = this.#hooks.commitIndex();
    this.#report(transfer, { phase: 'started', ...(commit === this.#lastReceived && { skipsFrom: commit }) });
    this.#running = this.#running.then(() => this.#run(transfer));
  }

  #report({ message, snapshot }: Transfer, event: Omit<TransferEvent, 'from' | 'index'>): void {
    this.#hooks.onPhase({ from: message.from, index: snapshot.metadata.index, ...event });
  }

  /** Records that the core has accepted a snapshot, and cancels a transfer that began just before. */
  noteInstalling(snapshot: Snapshot): void {
    this.#installing = snapshot;
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    this.#transfer = undefined;
    transfer.abort.abort(new Error('another snapshot is being installed'));
    this.offer(transfer.message);
  }

  noteInstalled(index: LogIndex): void {
    if (this.#installing?.metadata.index === index) this.#installing = undefined;
  }

  /** Returns the content of a snapshot that the core wants to install. */
  take(snapshot: Snapshot): StoredSnapshot {
    const { index, term } = snapshot.metadata;
    const stored = this.#received.find(({ meta }) => meta.index === index && meta.term === term);
    if (stored === undefined)
      throw new Error(`installing the snapshot at ${index}: its content was not received`);
    this.#received = this.#received.filter(({ meta }) => meta.index > index);
    return stored;
  }

  /** Adds a snapshot that was saved on this node, so that it can be installed. */
  adopt(stored: StoredSnapshot): void {
    this.#received = [...this.#received, stored];
  }

  /** Cancels the transfer if the log has reached the snapshot's index. */
  noteCommit(index: LogIndex): void {
    if (this.#transfer !== undefined && this.#transfer.snapshot.metadata.index <= index) {
      this.#transfer.abort.abort(new Error('the log has caught up'));
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#transfer?.abort.abort(new Error('the node is stopping'));
    await this.#running;
  }

  async #run(transfer: Transfer): Promise<void> {
    const { message, abort } = transfer;
    let delayMs = RETRY_MIN_MS;
    while (!abort.signal.aborted && !this.#stopped) {
      try {
        const stored = await this.#pull(transfer);
        this.#transfer = undefined;
        this.#received = [...this.#received, stored].slice(-RECEIVED_MAX);
        this.#lastReceived = stored.meta.index;
        this.#stalls = 0;
        this.#report(transfer, { phase: 'received' });
        const { index, term, confState } = stored.meta;
        this.#hooks.onReceived({
          ...message,
          snapshot: { ...transfer.snapshot, metadata: { index, term, confState } },
        });
        return;
      } catch (error) {
        this.#report(transfer, { phase: 'failed', error });
        if (this.#replaced(transfer)) return;
        await this.#pause(delayMs, abort.signal);
        delayMs = Math.min(RETRY_MAX_MS, 2 * delayMs);
      }
    }
    if (this.#transfer === transfer) this.#transfer = undefined;
  }

  /** Replaces a failed transfer if the leader has offered a newer snapshot. Returns true in that case. */
  #replaced(transfer: Transfer): boolean {
    const newer = this.#newer;
    if (newer?.snapshot === undefined || this.#transfer !== transfer || this.#stopped) return false;
    if (newer.snapshot.metadata.index <= transfer.snapshot.metadata.index) return false;
    this.#begin(newer, newer.snapshot);
    return true;
  }

  async #pull({ message, snapshot, abort }: Transfer): Promise<StoredSnapshot> {
    const { index, term } = snapshot.metadata;
    const { transport, snapshotStore, clock, snapshotTimeoutMs } = this.#options;
    const timeoutMs = Math.min(snapshotTimeoutMs * 2 ** this.#stalls, TIMER_MAX_MS);
    const attempt = new WatchedTransfer(clock, timeoutMs, abort.signal);
    const { signal } = attempt;
    try {
      const { stored, source } = await attempt.watch(
        transport.fetchSnapshot(message.from, index, term, signal),
      );
      const read: SnapshotSource['read'] = (...range) => attempt.watch(source.read(...range));
      await snapshotStore.receive(stored, { read }, signal);
      signal.throwIfAborted();
      return stored;
    } catch (error) {
      if (attempt.stall === undefined) throw error;
      this.#stalls += 1;
      throw attempt.stall;
    } finally {
      attempt.close();
    }
  }

  #pause(delayMs: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const finish = (): void => {
        cancel();
        signal.removeEventListener('abort', finish);
        resolve();
      };
      const cancel = this.#options.clock.setTimer(delayMs, finish);
      signal.addEventListener('abort', finish, { once: true });
    });
  }
}
