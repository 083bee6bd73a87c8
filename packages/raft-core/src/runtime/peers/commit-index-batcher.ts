import type { Message, NodeId, Term } from '../../core/types.ts';
import type { Clock } from '../interfaces.ts';

/** The end of the last append to a peer, and the commit index in it. */
interface Position {
  readonly term: Term;
  readonly index: number;
  readonly commit: number;
}

/** Up to this many newly committed entries, a follower can wait for the next append before it applies them. */
const FEW_ENTRIES = 64;
/** Divides the delay if more entries were committed. */
const HURRY = 5;
/** Multiplies the delay while appends arrive in time to replace the held message. */
const PATIENCE = 2;
/** Replaces a delay of 0 for a peer that does not wait for the entries. */
const UNAWAITED_MS = 5;

/**
 * Delays append messages that contain only a new commit index. If the next entries follow soon, their message includes
 * the commit index too, and the held message is dropped. This halves the messages per commit on a busy group. Raft
 * tolerates the loss of any message, so dropping is safe.
 */
export class CommitIndexBatcher {
  /** The open calls of `proposeInOrder`. Without a waiter, any peer can be waiting for the result. */
  readonly batches = new Set<{ readonly waiter: NodeId | undefined }>();
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #release: (notice: Message) => void;
  readonly #ends = new Map<NodeId, Position>();
  readonly #held = new Map<NodeId, Message>();
  #cancel: (() => void) | undefined;
  #dueMs = Infinity;
  /** True if the last held message was replaced by an append. */
  #inRhythm = false;

  /** `release` sends a held message that no append has replaced within `delayMs`. */
  constructor(clock: Clock, delayMs: number, release: (notice: Message) => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#release = release;
  }

  /** Returns true if the message is held and must not be sent now. */
  holds(message: Message): boolean {
    const { type, to, term, index, entries, commit } = message;
    if (type !== 'MsgApp') {
      // The reader waits until it has applied the index in this response, so it needs the commit index now.
      if (type === 'MsgReadIndexResp') this.#releaseTo(to);
      // The end of the peer's log is unknown after a snapshot.
      if (type === 'MsgSnap') this.#forget(to);
      return false;
    }
    const end = this.#ends.get(to);
    const isNotice = entries.length === 0 && end?.term === term && end.index === index;
    if (!isNotice || (this.#delayMs === 0 && this.#isAwaitedBy(to))) {
      this.#ends.set(to, { term, index: index + entries.length, commit });
      if (this.#held.delete(to)) this.#notNeeded();
      return false;
    }
    this.#held.set(to, message);
    this.#releaseIn(this.#delayFor(commit - end.commit));
    return true;
  }

  #isAwaitedBy(peer: NodeId): boolean {
    return this.batches.size === 0 || [...this.batches].some(({ waiter = peer }) => waiter === peer);
  }

  #delayFor(entries: number): number {
    const delayMs = this.#delayMs || UNAWAITED_MS;
    if (entries > FEW_ENTRIES) return delayMs / HURRY;
    return this.#inRhythm ? delayMs * PATIENCE : delayMs;
  }

  #releaseIn(delayMs: number): void {
    const dueMs = this.#clock.now() + delayMs;
    if (dueMs >= this.#dueMs) return;
    this.#cancel?.();
    this.#dueMs = dueMs;
    this.#cancel = this.#clock.setTimer(delayMs, () => {
      this.#dueMs = Infinity;
      this.#inRhythm = false;
      this.flush();
    });
  }

  #notNeeded(): void {
    this.#inRhythm = true;
    if (this.#held.size > 0) return;
    this.#cancel?.();
    this.#dueMs = Infinity;
  }

  /** Sends all held messages. */
  flush(): void {
    for (const peer of [...this.#held.keys()]) this.#releaseTo(peer);
  }

  #releaseTo(peer: NodeId): void {
    const notice = this.#held.get(peer);
    if (notice === undefined) return;
    this.#held.delete(peer);
    const { term, index, commit } = notice;
    this.#ends.set(peer, { term, index, commit });
    this.#release(notice);
  }

  /** Drops all held messages. */
  stop(): void {
    this.#cancel?.();
    this.#held.clear();
  }

  #forget(peer: NodeId): void {
    this.#ends.delete(peer);
    this.#held.delete(peer);
  }
}
