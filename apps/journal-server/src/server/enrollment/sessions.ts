/** The connections of compute nodes. */
import { journal } from '@pact-journal/journal-proto';
import { otherMembers, type OtherMembersOptions } from './other-members.ts';

/** The number of open subscriptions per node. A node that was connected a short time ago can have 0. */
export type SessionCounts = ReadonlyMap<string, number>;

/** A node counts as connected until this time after its last request or subscription. With the leader's next check, that is 5 minutes. */
export const RECENT_MS = 290_000;

export class Sessions {
  readonly #options: OtherMembersOptions;
  readonly #counts = new Map<string, number>();
  /** When each node sent its last request, in the order of these times. */
  readonly #requestMs = new Map<string, number>();

  constructor(options: OtherMembersOptions) {
    this.#options = options;
  }

  /** Returns the connections of this member. With a node, returns only its connections, at the same cost for any number of nodes. */
  own(onlyNode = ''): SessionCounts {
    if (onlyNode !== '') {
      const isRecent = (this.#requestMs.get(onlyNode) ?? -Infinity) >= performance.now() - RECENT_MS;
      const count = this.#counts.get(onlyNode) ?? (isRecent ? 0 : undefined);
      return new Map(count === undefined ? [] : [[onlyNode, count]]);
    }
    const recentMs = performance.now() - RECENT_MS;
    const counts = new Map<string, number>();
    for (const [nodeId, sentMs] of this.#requestMs) {
      if (sentMs < recentMs) this.#requestMs.delete(nodeId);
      else counts.set(nodeId, 0);
    }
    for (const [nodeId, count] of this.#counts) counts.set(nodeId, count);
    return counts;
  }

  /** Call it for each request of a node that has proven its identity. */
  requested(nodeId: string): void {
    this.#requestMs.delete(nodeId);
    this.#requestMs.set(nodeId, performance.now());
  }

  /** Counts a subscription until the returned function is called. */
  open(nodeId: string): () => void {
    this.#counts.set(nodeId, (this.#counts.get(nodeId) ?? 0) + 1);
    return () => {
      this.requested(nodeId);
      const left = (this.#counts.get(nodeId) ?? 0) - 1;
      if (left > 0) this.#counts.set(nodeId, left);
      else this.#counts.delete(nodeId);
    };
  }

  /** Returns the connections of all members. With a node, returns only its connections. Members that do not answer are left out. */
  async all(onlyNode = ''): Promise<SessionCounts> {
    const method = journal.MemberServiceDefinition.listSessions;
    const answers = await Promise.all(otherMembers(this.#options, method, { nodeId: onlyNode }));
    const counts = new Map(this.own(onlyNode));
    for (const { nodeId: name, count } of answers.flatMap((answer) => answer?.nodes ?? []))
      counts.set(name, (counts.get(name) ?? 0) + count);
    return counts;
  }
}
