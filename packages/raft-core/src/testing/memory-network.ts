import { SeededRandom } from '../core/random.ts';
import type { Message, NodeId } from '../core/types.ts';
import type { Clock, Transport, TransportHandler } from '../runtime/interfaces.ts';
import { messageSizeBytes } from '../runtime/peers/message-size.ts';
import { MemoryTransport, type MemoryFabric } from './memory-transport.ts';

/** Faults on every link. Probabilities are from 0 to 1, per message. */
export interface NetworkFaults {
  /** Probability that a message is lost. */
  readonly dropProbability: number;
  /** Probability that a message arrives twice. */
  readonly duplicateProbability: number;
  /** Minimum delay of a message, in milliseconds. Delays are uniformly distributed. */
  readonly latencyMsMin: number;
  /** Maximum delay of a message, in milliseconds. */
  readonly latencyMsMax: number;
  /**
   * Probability that a message is delayed by up to another `latencyMsMax` (at least 1 ms), so that later ones overtake
   * it.
   */
  readonly reorderProbability: number;
  /** Probability that one read of a snapshot transfer fails. */
  readonly transferFailureProbability: number;
}

/** No faults: all messages arrive at once and in order. */
export const NO_FAULTS: NetworkFaults = {
  dropProbability: 0,
  duplicateProbability: 0,
  latencyMsMin: 0,
  latencyMsMax: 0,
  reorderProbability: 0,
  transferFailureProbability: 0,
};

/** Options of a {@link MemoryNetwork}. */
export interface MemoryNetworkOptions {
  /** The clock for delays. */
  readonly clock: Clock;
  /** The seed for all faults. Default 1. */
  readonly randomSeed?: number;
  /** The initial faults. Default: none. */
  readonly faults?: Partial<NetworkFaults>;
  /** Limit on the bytes in flight from one node to another. More are dropped. Default 64 MiB. */
  readonly queueMaxBytes?: number;
}

/** Counters of one direction between two nodes. */
export interface LinkStats {
  /** Messages that arrived. */
  sentMessages: number;
  /** Bytes that arrived. */
  sentBytes: number;
  /** Messages that were lost. */
  droppedMessages: number;
  /** Bytes in flight. */
  queuedBytes: number;
}

interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly stats: LinkStats;
  /** Drops all messages. The sender gets no error. */
  blocked: boolean;
  /** Keeps messages in the sender's queue. */
  stalled: boolean;
  queue: Message[];
  flushing: boolean;
  /** Arrival time of the last message that was not reordered. */
  lastArrival: number;
}

/** Connects {@link MemoryTransport}s. With a manual clock, the same seed gives the same run. */
export class MemoryNetwork implements MemoryFabric {
  /** The clock for delays. */
  readonly clock: Clock;
  readonly #random: SeededRandom;
  readonly #queueMaxBytes: number;
  readonly #handlers = new Map<number, TransportHandler>();
  readonly #links = new Map<number, Map<number, Link>>();
  #faults: NetworkFaults;
  #filter: ((message: Message) => boolean) | undefined;

  constructor(options: MemoryNetworkOptions) {
    this.clock = options.clock;
    this.#random = new SeededRandom(options.randomSeed ?? 1);
    this.#queueMaxBytes = options.queueMaxBytes ?? 64 * 1024 * 1024;
    this.#faults = { ...NO_FAULTS, ...options.faults };
  }

  /** Returns a transport for node `id`. Only one per node may be started at a time. */
  transport(id: number): Transport {
    return new MemoryTransport(this, id as NodeId);
  }

  /** Changes the given faults and keeps the others. */
  setFaults(faults: Partial<NetworkFaults>): void {
    this.#faults = { ...this.#faults, ...faults };
  }

  /** Drops every message for which `keep` returns false. Undefined removes the filter. */
  setFilter(keep: ((message: Message) => boolean) | undefined): void {
    this.#filter = keep;
  }

  /** Blocks one direction. The sender gets no error. */
  block(from: number, to: number): void {
    this.#link(from, to).blocked = true;
  }

  /** Unblocks one direction. */
  unblock(from: number, to: number): void {
    this.#link(from, to).blocked = false;
  }

  /** Blocks all connections of a node in both directions. */
  isolate(id: number): void {
    for (const other of this.#handlers.keys()) {
      if (other === id) continue;
      this.block(id, other);
      this.block(other, id);
    }
  }

  /** Lets only nodes of the same group communicate. */
  partition(...groups: readonly (readonly number[])[]): void {
    const groupOf = new Map(groups.flatMap((group, index) => group.map((id) => [id, index] as const)));
    for (const from of this.#handlers.keys()) {
      for (const to of this.#handlers.keys()) {
        if (from === to) continue;
        const together = groupOf.has(from) && groupOf.get(from) === groupOf.get(to);
        this.#link(from, to).blocked = !together;
      }
    }
  }

  /** Keeps messages of this direction in the sender's queue, up to its limit. */
  stall(from: number, to: number): void {
    this.#link(from, to).stalled = true;
  }

  /** Reverts `block`, `isolate`, `partition` and `stall`. Faults stay. */
  heal(): void {
    for (const links of this.#links.values()) {
      for (const link of links.values()) {
        link.blocked = false;
        if (link.stalled) {
          link.stalled = false;
          this.#scheduleFlush(link);
        }
      }
    }
  }

  /** Returns the counters of one direction. */
  linkStats(from: number, to: number): Readonly<LinkStats> {
    return this.#link(from, to).stats;
  }

  /** Registers the handler of a started transport. */
  attach(id: NodeId, handler: TransportHandler): void {
    if (this.#handlers.has(id))
      throw new Error(`starting the transport of node ${id}: one is started already`);
    this.#handlers.set(id, handler);
  }

  /** Removes the handler of a stopped transport. Messages in flight to it are lost. */
  detach(id: NodeId, handler: TransportHandler): void {
    if (this.#handlers.get(id) === handler) this.#handlers.delete(id);
  }

  /** Returns true if both directions are open. */
  reachable(from: number, to: number): boolean {
    return this.#handlers.has(to) && !this.#link(from, to).blocked && !this.#link(to, from).blocked;
  }

  /** Returns the peer's handler for a snapshot transfer. Throws if the peer is unreachable or a fault occurs. */
  peer(from: NodeId, to: NodeId): TransportHandler {
    const handler = this.#handlers.get(to);
    if (handler === undefined || !this.reachable(from, to))
      throw new Error(`calling node ${to} from node ${from}: not reachable`);
    if (this.#chance(this.#faults.transferFailureProbability))
      throw new Error(`calling node ${to} from node ${from}: connection lost`);
    return handler;
  }

  /** Queues messages to a peer. */
  send(from: NodeId, to: NodeId, messages: readonly Message[]): void {
    const link = this.#link(from, to);
    if (!this.#handlers.has(to)) {
      link.stats.droppedMessages += messages.length;
      this.clock.defer(() => this.#handlers.get(from)?.unreachable(to));
      return;
    }
    for (const message of messages) {
      const bytes = messageSizeBytes(message);
      if (
        (link.queue.length > 0 && link.stats.queuedBytes + bytes > this.#queueMaxBytes) ||
        this.#filter?.(message) === false ||
        this.#chance(this.#faults.dropProbability)
      ) {
        link.stats.droppedMessages++;
        continue;
      }
      link.stats.queuedBytes += bytes;
      link.queue.push(message);
    }
    this.#scheduleFlush(link);
  }

  #scheduleFlush(link: Link): void {
    if (link.flushing || link.stalled || link.queue.length === 0) return;
    link.flushing = true;
    this.clock.defer(() => {
      link.flushing = false;
      this.#flush(link);
    });
  }

  #flush(link: Link): void {
    if (link.stalled) return;
    const messages = link.queue;
    link.queue = [];
    const { latencyMsMax, duplicateProbability, reorderProbability } = this.#faults;
    if (latencyMsMax === 0 && duplicateProbability === 0 && reorderProbability === 0) {
      this.#arrive(link, messages);
      return;
    }
    for (const message of messages) {
      this.#dispatch(link, message);
      if (this.#chance(duplicateProbability)) {
        link.stats.queuedBytes += messageSizeBytes(message);
        this.#dispatch(link, message);
      }
    }
  }

  #dispatch(link: Link, message: Message): void {
    const { latencyMsMin, latencyMsMax, reorderProbability } = this.#faults;
    const now = this.clock.now();
    const latency = latencyMsMin + this.#random.nextFloat() * (latencyMsMax - latencyMsMin);
    let arrival: number;
    if (this.#chance(reorderProbability)) {
      arrival = now + latency + this.#random.nextFloat() * Math.max(1, latencyMsMax);
    } else {
      arrival = Math.max(now + latency, link.lastArrival);
      link.lastArrival = arrival;
    }
    this.clock.setTimer(arrival - now, () => this.#arrive(link, [message]));
  }

  #arrive(link: Link, messages: readonly Message[]): void {
    let bytes = 0;
    for (const message of messages) bytes += messageSizeBytes(message);
    link.stats.queuedBytes -= bytes;
    const handler = this.#handlers.get(link.to);
    if (handler === undefined || link.blocked) {
      link.stats.droppedMessages += messages.length;
      return;
    }
    link.stats.sentMessages += messages.length;
    link.stats.sentBytes += bytes;
    handler.receive(link.from, messages);
  }

  #link(from: number, to: number): Link {
    let links = this.#links.get(from);
    if (links === undefined) this.#links.set(from, (links = new Map<number, Link>()));
    let link = links.get(to);
    if (link === undefined) {
      const stats = { sentMessages: 0, sentBytes: 0, droppedMessages: 0, queuedBytes: 0 };
      const ends = { from: from as NodeId, to: to as NodeId };
      link = { ...ends, stats, blocked: false, stalled: false, queue: [], flushing: false, lastArrival: 0 };
      links.set(to, link);
    }
    return link;
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.nextFloat() < probability;
  }
}
