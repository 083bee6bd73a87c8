import type { Message, NodeId, Term } from '../../core/types.ts';
import type { Clock } from '../interfaces.ts';

/** Records when each peer was last heard from. */
export class PeerActivity {
  readonly #clock: Clock;
  readonly #self: NodeId;
  readonly #silentAfterMs: number;
  readonly #heardAt = new Map<NodeId, number>();
  readonly #lost = new Set<NodeId>();
  /** The term for which each peer has last asked for a pre-vote. */
  readonly #campaigns = new Map<NodeId, Term>();

  constructor(clock: Clock, self: NodeId, silentAfterMs: number) {
    this.#clock = clock;
    this.#self = self;
    this.#silentAfterMs = silentAfterMs;
  }

  heard(peer: NodeId): void {
    this.#heardAt.set(peer, this.#clock.now());
    this.#lost.delete(peer);
  }

  lost(peer: NodeId): void {
    this.#heardAt.delete(peer);
    this.#lost.add(peer);
  }

  observe({ from, term, type }: Message): void {
    if (type === 'MsgPreVote') this.#campaigns.set(from, term);
  }

  /** Returns true if the leader of `term` still responds as such. A member that cannot campaign keeps it in mind after it has stepped down. */
  stillLeads(leader: NodeId, term: Term): boolean {
    return this.responds(leader) && (this.#campaigns.get(leader) ?? 0) <= term;
  }

  /** Returns true if the transport has reported a failure since the peer's last message. */
  isLost(peer: NodeId): boolean {
    return this.#lost.has(peer);
  }

  /** Returns true for this node, and for peers that were heard from within `withinMs`, by default an election timeout. */
  responds(peer: NodeId, withinMs: number = this.#silentAfterMs): boolean {
    if (peer === this.#self) return true;
    const at = this.#heardAt.get(peer);
    return at !== undefined && this.#clock.now() - at <= withinMs;
  }
}
