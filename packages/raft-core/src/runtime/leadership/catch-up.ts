/**
 * The leader's side of catching up. No step has a deadline, because only the follower can tell how long its restore takes.
 *
 * The leader repeats an offer once per election timeout, because it or its acknowledgement can be lost. That is idempotent: a busy
 * follower continues, a restarted one resumes the transfer, and a finished one acknowledges again. An offer fails if it makes no
 * progress for `snapshotTimeoutMs`, and the core then offers the newest snapshot.
 *
 * Requests and reads do not name the follower, so they count for every offer that they fit. A wrong guess is harmless:
 * both outcomes send an offer, and the log stays until the follower has caught up.
 */
import type { RawNode } from '../../core/rawnode.ts';
import type { ProgressStatus } from '../../core/tracker/progress.ts';
import type { LogIndex, Message, NodeId } from '../../core/types.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import type { Outbox } from '../peers/outbox.ts';
import type { PeerActivity } from '../peers/peer-activity.ts';

interface CatchUpContext {
  readonly options: Pick<
    ResolvedNodeOptions<unknown>,
    | 'id'
    | 'clock'
    | 'logStore'
    | 'snapshotStore'
    | 'transport'
    | 'snapshotTimeoutMs'
    | 'electionTicks'
    | 'tickIntervalMs'
  >;
  readonly core: RawNode;
  readonly peers: PeerActivity;
  readonly outbox: Pick<Outbox, 'describeSnapshot'>;
}

interface Offer {
  readonly message: Message;
  readonly index: LogIndex;
  /** The highest offset that was read, by hash of the file. */
  readonly offsets: Map<string, number>;
  isRequested: boolean;
  /** The state of the transfer in this period. `retrying`: it was requested again, but nothing new was read. */
  transfer: 'idle' | 'retrying' | 'advancing';
  /** Set by the first tick after the offer was sent. */
  period?: { readonly sinceMs: number; readonly match: LogIndex } | undefined;
  sentMs: number;
  wasDisconnected: boolean;
}

export class CatchUp {
  readonly #node: CatchUpContext;
  readonly #offers = new Map<NodeId, Offer>();
  /** The followers that are catching up, with the index of the snapshot that they began with. */
  readonly #bases = new Map<NodeId, LogIndex>();

  constructor(node: CatchUpContext) {
    this.#node = node;
  }

  /** Records a `MsgSnap` that the core sends. */
  noteOffer(message: Message): void {
    if (message.snapshot === undefined) return;
    this.#offers.set(message.to, {
      message,
      index: message.snapshot.metadata.index,
      offsets: new Map(),
      isRequested: false,
      transfer: 'idle',
      sentMs: this.#node.options.clock.now(),
      wasDisconnected: false,
    });
  }

  /** Records that a peer begins or retries the transfer of a snapshot. */
  noteRequest(index: LogIndex): void {
    for (const [peer, offer] of this.#offers) {
      if (offer.index !== index) continue;
      if (offer.transfer === 'idle') offer.transfer = offer.isRequested ? 'retrying' : 'advancing';
      offer.isRequested = true;
      const base = this.#bases.get(peer);
      if (base === undefined || !this.#hasLogAfter(base)) this.#bases.set(peer, index);
    }
  }

  noteRead(sha256: string, offset: number): void {
    for (const offer of this.#offers.values()) {
      if (!offer.isRequested || offset <= (offer.offsets.get(sha256) ?? -1)) continue;
      offer.offsets.set(sha256, offset);
      offer.transfer = 'advancing';
    }
  }

  /** The peer may have restarted and lost its offer, or its restore may only block its event loop. */
  noteUnreachable(peer: NodeId): void {
    const offer = this.#offers.get(peer);
    if (offer?.isRequested === true) offer.wasDisconnected = true;
    else this.#node.core.reportSnapshot(peer, 'failed');
  }

  tick(progress: ReadonlyMap<NodeId, ProgressStatus>): void {
    for (const [peer, offer] of this.#offers) {
      const follower = progress.get(peer);
      if (follower?.state === 'snapshot') this.#watch(peer, offer, follower.match);
      else this.#offers.delete(peer);
    }
    const newest = this.#node.options.snapshotStore.latest()?.meta.index ?? 0;
    for (const peer of this.#bases.keys())
      if ((progress.get(peer)?.match ?? Infinity) >= newest) this.#bases.delete(peer);
  }

  /** Returns the lowest index from `floor` on after which a follower needs the log, or Infinity. */
  neededAfter(floor: number): number {
    const { core, peers, options } = this.#node;
    const needed: number[] = [];
    for (const [peer, { match, pendingSnapshot }] of core.status().progress) {
      const base = this.#bases.get(peer);
      if (peer === options.id || (base === undefined && !peers.responds(peer))) continue;
      needed.push(Math.max(match, base ?? 0), pendingSnapshot);
    }
    return Math.min(...needed.filter((index) => index > 0 && index >= floor && this.#hasLogAfter(index)));
  }

  #watch(peer: NodeId, offer: Offer, match: LogIndex): void {
    const { core, peers, outbox, options } = this.#node;
    // The core keeps waiting if the log was compacted beyond the acknowledged snapshot.
    if (match >= offer.index) return core.reportSnapshot(peer, 'finished');
    const isGone = outbox.describeSnapshot(offer.index)?.meta.index !== offer.index;
    const isAbandoned = !peers.responds(peer) && !this.#hasLogAfter(offer.index);
    if (isGone || (offer.isRequested && isAbandoned)) return core.reportSnapshot(peer, 'failed');

    const nowMs = options.clock.now();
    offer.period ??= { sinceMs: nowMs, match };
    const isOverdue = nowMs - offer.period.sinceMs >= options.snapshotTimeoutMs;
    // A follower ignores offers until it has acknowledged its previous snapshot.
    const isReadyAgain = match > offer.period.match || (offer.wasDisconnected && peers.responds(peer));
    if (!isOverdue && !isReadyAgain) {
      const mayBeLost = nowMs - offer.sentMs >= options.electionTicks * options.tickIntervalMs;
      if (mayBeLost && peers.responds(peer)) this.#repeat(offer);
      return;
    }
    const isStalled = !offer.isRequested || (isOverdue && offer.transfer === 'retrying');
    if (isStalled) return core.reportSnapshot(peer, 'failed');
    this.#repeat(offer);
    offer.period = undefined;
    offer.transfer = 'idle';
    offer.wasDisconnected &&= !peers.responds(peer);
  }

  #repeat(offer: Offer): void {
    const { clock, transport } = this.#node.options;
    transport.send(offer.message.to, [offer.message]);
    offer.sentMs = clock.now();
  }

  #hasLogAfter(index: number): boolean {
    return index + 1 >= this.#node.options.logStore.firstIndex();
  }
}
