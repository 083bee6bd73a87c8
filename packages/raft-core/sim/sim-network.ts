import type { LogIndex, Message, NodeId, SeededRandom, Term } from '../src/core/index.ts';
import type {
  Member,
  SnapshotSource,
  StoredSnapshot,
  Transport,
  TransportHandler,
  TransportPeerStats,
} from '../src/runtime/interfaces.ts';
import type { FaultCounts } from './faults.ts';
import type { NodeClock, SimClock } from './sim-clock.ts';

/** Probabilities are per message, from 0 to 1. */
export interface NetworkQuality {
  readonly loss: number;
  readonly duplication: number;
  readonly reordering: number;
  readonly delayMsMax: number;
}

interface Endpoint {
  readonly clock: NodeClock;
  readonly handler: TransportHandler;
}

/** The time per byte of a slow transfer. */
const TRICKLE_MS = 100;
const MISSING_SIGNALS = 0.15;

const nothing = (): boolean => false;

export const NO_FAULTS: NetworkQuality = { loss: 0, duplication: 0, reordering: 0, delayMsMax: 1 };

/** Delivers messages between nodes. It can lose, delay, duplicate and reorder them. */
export class SimNetwork {
  readonly #world: SimClock;
  readonly #random: SeededRandom;
  readonly #faults: FaultCounts;
  readonly #endpoints = new Map<NodeId, Endpoint>();
  readonly #cut = new Set<string>();
  /** Messages for which this returns true are always lost. */
  loses: (message: Message) => boolean = nothing;
  quality = NO_FAULTS;
  /** False for a transport that cannot tell when a process has ended. */
  signalsEnds = false;
  /** Called for every sent message. */
  onSend: (message: Message) => void = () => undefined;
  /** Called for every received message. */
  onArrival: (message: Message) => void = () => undefined;

  constructor(world: SimClock, random: SeededRandom, faults: FaultCounts) {
    this.#world = world;
    this.#random = random;
    this.#faults = faults;
  }

  /** Cuts one direction of a link, or restores it. */
  setCut(from: NodeId, to: NodeId, cut: boolean): void {
    if (cut) this.#cut.add(`${from}>${to}`);
    else this.#cut.delete(`${from}>${to}`);
  }

  /** Restores all links. */
  heal(): void {
    this.loses = nothing;
    this.#cut.clear();
  }

  attach(id: NodeId, endpoint: Endpoint): void {
    this.#endpoints.set(id, endpoint);
  }

  detach(id: NodeId): void {
    if (this.#endpoints.delete(id)) this.signalEnd(id);
  }

  /** Tells most other nodes that the process of `id` has ended, whether it has or not. */
  signalEnd(id: NodeId): void {
    if (!this.signalsEnds) return;
    this.#faults.count(this.#endpoints.has(id) ? 'end_signal_false' : 'end_signal');
    for (const [other, { clock, handler }] of this.#endpoints) {
      if (other === id) continue;
      if (this.#chance(MISSING_SIGNALS)) this.#faults.count('end_signal_missing');
      else this.#world.schedule(this.delayMs(), () => clock.run(() => handler.unreachable(id, 'ended')));
    }
  }

  passes(from: NodeId, to: NodeId): boolean {
    return !this.#cut.has(`${from}>${to}`);
  }

  /** Returns the handler of another node for a request. Throws if the request or its response would be lost. */
  peer(from: NodeId, to: NodeId): TransportHandler {
    const endpoint = this.#endpoints.get(to);
    const lost = this.#chance(this.quality.loss);
    if (endpoint === undefined || lost || !this.passes(from, to) || !this.passes(to, from)) {
      throw new Error(`node ${to} does not respond to node ${from}`);
    }
    return endpoint.handler;
  }

  send(message: Message): void {
    this.onSend(message);
    if (this.loses(message) || this.#chance(this.quality.loss)) {
      this.#faults.count('loss');
      return;
    }
    this.#deliver(message, this.delayMs());
    if (this.#chance(this.quality.duplication)) {
      this.#faults.count('duplicate');
      // Delay duplicate snapshots longer, because old snapshots find more bugs.
      this.#deliver(message, message.type === 'MsgSnap' ? this.#random.nextInt(1000) : this.delayMs());
    }
  }

  /** Returns a random delay. */
  delayMs(): number {
    const { delayMsMax, reordering } = this.quality;
    if (this.#chance(reordering)) {
      this.#faults.count('reorder');
      return this.#random.nextInt(delayMsMax * 10 + 1);
    }
    if (delayMsMax > 3) this.#faults.count('delay');
    return 1 + this.#random.nextInt(delayMsMax);
  }

  #deliver(message: Message, delayMs: number): void {
    this.#world.schedule(delayMs, () => {
      if (!this.passes(message.from, message.to)) return;
      const endpoint = this.#endpoints.get(message.to);
      if (endpoint === undefined) {
        // The receiver is down, so the connection is refused and the sender is notified. With a cut link, it is not.
        const sender = this.#endpoints.get(message.from);
        sender?.clock.run(() => sender.handler.unreachable(message.to));
        return;
      }
      endpoint.clock.run(() => {
        this.onArrival(message);
        endpoint.handler.receive(message.from, [message]);
      });
    });
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.nextFloat() < probability;
  }
}

/** The transport of one process. */
export class SimTransport implements Transport {
  readonly #network: SimNetwork;
  readonly #id: NodeId;
  readonly #clock: NodeClock;
  readonly #transferDelayMs: () => number;

  /** `transferDelayMs` returns how long the next transfer only trickles. */
  constructor(network: SimNetwork, id: NodeId, clock: NodeClock, transferDelayMs: () => number) {
    this.#transferDelayMs = transferDelayMs;
    this.#network = network;
    this.#id = id;
    this.#clock = clock;
  }

  start(handler: TransportHandler): Promise<void> {
    this.#network.attach(this.#id, { clock: this.#clock, handler });
    return Promise.resolve();
  }

  setPeers(_peers: readonly Member[]): void {
    return;
  }

  send(_to: NodeId, messages: readonly Message[]): void {
    for (const message of messages) this.#network.send(message);
  }

  async fetchSnapshot(
    from: NodeId,
    index: LogIndex,
    term: Term,
    signal: AbortSignal,
  ): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource }> {
    await this.#clock.sleep(this.#network.delayMs());
    signal.throwIfAborted();
    const stored = this.#network.peer(this.#id, from).describeSnapshot(index, term);
    if (stored === undefined) throw new Error(`node ${from} has no snapshot at ${index}`);
    const slowUntil = this.#clock.now() + this.#transferDelayMs();
    const read: SnapshotSource['read'] = async (sha256, offset, maxBytes) => {
      const isSlow = this.#clock.now() < slowUntil;
      await this.#clock.sleep(isSlow ? TRICKLE_MS : this.#network.delayMs());
      signal.throwIfAborted();
      // Use small chunks, so that faults interrupt transfers.
      return this.#network
        .peer(this.#id, from)
        .readSnapshot(sha256, offset, Math.min(maxBytes, isSlow ? 1 : 512));
    };
    return { stored, source: { read } };
  }

  stats(_peer: NodeId): TransportPeerStats | undefined {
    return undefined;
  }

  stop(): Promise<void> {
    this.#network.detach(this.#id);
    return Promise.resolve();
  }
}
