import type { Member, NodeId, RaftNode } from '@pact-journal/raft-core';
import { Durations, silentMembers } from '@pact-journal/raft-core/internal/health';

export interface GroupMembershipHost {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'remove'>;
  /** The configured members. */
  readonly members: readonly Member[];
  /** True if `members` are the founders of replicas. They always stay, and all others can be removed. */
  readonly hasReplicas?: boolean;
  /** See {@link StartRaftOptions.removeLostAfterMs}. */
  readonly removeLostAfterMs: number;
  /** Asks a member to add this one to the group. */
  readonly askToJoin: (member: NodeId) => Promise<void>;
  /** Returns monotonic milliseconds. */
  readonly now: () => number;
}

/** Fewer voters cannot lose one without stopping. */
const VOTERS_MIN = 3;

/**
 * Keeps the list of members up to date. A new or removed member asks to join. The leader removes members that are gone,
 * if the others are a safe majority.
 */
export class GroupMembership {
  readonly #host: GroupMembershipHost;
  #silences = new Durations<NodeId>();
  #busy = false;

  constructor(host: GroupMembershipHost) {
    this.#host = host;
  }

  /** Call it about once per second. */
  async tick(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    try {
      const { node } = this.#host;
      const { role, members, leaderId } = node.status();
      if (role === 'leader') await this.#removeLost();
      else {
        this.#silences = new Durations();
        // A removed member may not know it: the others no longer answer it. A learner even keeps its last leader.
        const hasJoined = members.some(({ id, promoting }) => id === node.id && !promoting);
        if (!hasJoined || leaderId === 0) await this.#join();
      }
    } catch {
      // The next tick tries again.
    } finally {
      this.#busy = false;
    }
  }

  async #join(): Promise<void> {
    const { node, members, askToJoin } = this.#host;
    const known = [...members, ...node.status().members].map(({ id }) => id);
    const others = [...new Set(known)].filter((id) => id !== node.id);
    await Promise.allSettled(others.map((id) => askToJoin(id)));
  }

  async #removeLost(): Promise<void> {
    const { node, members: founders, hasReplicas = false, removeLostAfterMs, now } = this.#host;
    const status = node.status();
    const silent = silentMembers(status);
    const lost = this.#silences.lasting(
      silent.map(({ id }) => id),
      now(),
      removeLostAfterMs,
    );
    const staying = status.members.filter(({ id, role }) => !lost.has(id) && role === 'voter');
    const areOthersSafe = staying.length >= VOTERS_MIN && staying.every((member) => !silent.includes(member));
    const removable = silent.find(
      ({ id, role }) =>
        lost.has(id) &&
        (hasReplicas ? founders.every((founder) => founder.id !== id) : role === 'learner' || areOthersSafe),
    );
    if (removable !== undefined) await node.remove(removable.id);
  }
}
