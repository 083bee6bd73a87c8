/** The connections of compute nodes. */
import { journal } from '@pact-journal/journal-proto';
import { otherMembers, type OtherMembersOptions } from '../requests/other-members.ts';
import { nextTurn, type Timers } from '../timers.ts';

/** The number of open subscriptions per node. A node that was connected a short time ago can have 0. */
export type SessionCounts = ReadonlyMap<string, number>;

/** A node counts as connected until this time after its last request or subscription. With the leader's next check, that is 5 minutes. */
export const RECENT_MS = 290_000;

/** More nodes in one step would delay commits. */
export const NODES_PER_PAGE = 1_000;

interface NodeActivity {
  readonly nodeId: string;
  subscriptions: number;
  /** A time of `timers.now`. */
  requestMs: number;
}

export interface SessionsOptions extends OtherMembersOptions {
  readonly timers: Timers;
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #byName = new Map<string, NodeActivity>();
  /** Only grows, so that a node keeps its page. */
  readonly #nodes: NodeActivity[] = [];

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  /** Returns the connections of this member. The cost does not depend on the number of nodes. */
  list({ nodeId, page = 0 }: journal.ListSessionsRequest): journal.ListSessionsResponse {
    const nowMs = this.#options.timers.now();
    if (nodeId !== '') return { nodes: connectedOf([this.#byName.get(nodeId)], nowMs) };
    const end = (page + 1) * NODES_PER_PAGE;
    return {
      nodes: connectedOf(this.#nodes.slice(end - NODES_PER_PAGE, end), nowMs),
      hasMore: end < this.#nodes.length,
    };
  }

  /** Call it for each request of a node that has proven its identity. */
  requested(nodeId: string): void {
    this.#activityOf(nodeId).requestMs = this.#options.timers.now();
  }

  /** Counts a subscription until the returned function is called. */
  open(nodeId: string): () => void {
    const activity = this.#activityOf(nodeId);
    activity.subscriptions += 1;
    return () => {
      this.requested(nodeId);
      activity.subscriptions -= 1;
    };
  }

  /** Returns the connections of all members. With a node, returns only its connections. Members that do not answer are left out. */
  async all(nodeId = ''): Promise<SessionCounts> {
    const counts = new Map<string, number>();
    const collect = async (
      list: (request: journal.ListSessionsRequest) => Promise<journal.ListSessionsResponse | undefined>,
    ): Promise<void> => {
      for (let page = 0; ; page += 1) {
        const answer = await list({ nodeId, page });
        for (const { nodeId: name, count } of answer?.nodes ?? [])
          counts.set(name, (counts.get(name) ?? 0) + count);
        if (answer?.hasMore !== true) return;
        await nextTurn(this.#options.timers);
      }
    };
    const method = journal.MemberServiceDefinition.listSessions;
    await Promise.all([
      collect((request) => Promise.resolve(this.list(request))),
      ...otherMembers(this.#options).map((ask) => collect((request) => ask(method, request))),
    ]);
    return counts;
  }

  #activityOf(nodeId: string): NodeActivity {
    const known = this.#byName.get(nodeId);
    if (known !== undefined) return known;
    const activity = { nodeId, subscriptions: 0, requestMs: -Infinity };
    this.#byName.set(nodeId, activity);
    this.#nodes.push(activity);
    return activity;
  }
}

function connectedOf(nodes: readonly (NodeActivity | undefined)[], nowMs: number): journal.NodeSessions[] {
  const recentMs = nowMs - RECENT_MS;
  return nodes.flatMap((node) =>
    node !== undefined && (node.subscriptions > 0 || node.requestMs >= recentMs)
      ? [{ nodeId: node.nodeId, count: node.subscriptions }]
      : [],
  );
}
