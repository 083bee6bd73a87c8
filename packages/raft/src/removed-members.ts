/**
 * Keeps a member that a program has removed from joining again by itself. The group stores a counter for each such member,
 * which is odd until a new process has joined with its id.
 */
import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import { encodeProposal } from './proposal-filter.ts';
import type { ProposalFilter } from './proposal-filter.ts';

type Node = Pick<RaftNode<unknown>, 'changeMembership' | 'checkMembership' | 'proposeInOrder' | 'status'>;

/** Its proposals have the number 0, so no machine gets them. */
const senderOf = (id: NodeId): string => `raft/removed/${id}`;

export class RemovedMembers {
  readonly #node: Node;
  readonly #filter: Pick<ProposalFilter<unknown>, 'answeredBy'>;
  /** Removes a member that can join again at any time. */
  readonly dismiss: (id: NodeId) => Promise<void>;

  /** From now on, the node stores the counter before each removal. */
  constructor(node: Node, filter: Pick<ProposalFilter<unknown>, 'answeredBy'>) {
    this.#node = node;
    this.#filter = filter;
    const change = node.changeMembership.bind(node);
    this.dismiss = async (id) => {
      // An earlier removal can have failed after its counter was stored.
      if (node.status().members.some((member) => member.id === id)) await this.note(id, false);
      await change([{ type: 'remove', id }]);
    };
    node.changeMembership = async (changes) => {
      const removed = [changes]
        .flat()
        .flatMap((each) => (each?.type === 'remove' ? (each.id as NodeId) : []));
      if (removed.length > 0) await node.checkMembership(changes);
      for (const id of removed) await this.note(id, true);
      await change(changes);
    };
  }

  has(id: NodeId): boolean {
    return this.#filter.answeredBy(senderOf(id)) % 2 === 1;
  }

  /** Only the leader can do it. */
  async note(id: NodeId, isRemoved: boolean): Promise<void> {
    if (this.has(id) === isRemoved) return;
    const answered = this.#filter.answeredBy(senderOf(id)) + 1;
    await this.#node.proposeInOrder([encodeProposal({ sender: senderOf(id), number: 0, answered }, '')]);
  }
}
