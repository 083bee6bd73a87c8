import type { AsyncStateMachine, RaftNode } from '@pact-journal/raft-core';

/** The result of {@link RaftMember.health}. */
export interface MemberHealth {
  /** True if this member can serve: it has joined, a majority responds, and its state is current. Use it for a readiness probe. */
  readonly isReady: boolean;
  /** How many more voters can fail before the group stops. It is 0 if the leader does not report it, and `problems` then says why. */
  readonly toleratedFailures: number;
  /** What is wrong with this member or its group, and what to do. A member can be ready although its group has problems. */
  readonly problems: readonly string[];
}

/** A working member applies an entry much faster. */
const STALLED_MS = 5_000;

/** Returns the health of a node that asks its leader for the redundancy. */
export async function healthOf(node: Pick<RaftNode<unknown>, 'health' | 'status'>): Promise<MemberHealth> {
  const { isReady, toleratedFailures, problems } = await node.health();
  if (toleratedFailures !== undefined) return { isReady, toleratedFailures, problems };
  const unknown = `the redundancy is unknown, because the leader does not report it; check or upgrade member ${node.status().leaderId}`;
  return { isReady, toleratedFailures: 0, problems: isReady ? [...problems, unknown] : problems };
}

/** Warns after an `apply` that has blocked the process. No timer can run meanwhile, so the node does not see it. */
export function reportBlockingApply<Result>(
  machine: AsyncStateMachine<Result>,
  warn: (message: string) => void,
): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (entries) => {
    const startedAt = performance.now();
    const results = apply(entries);
    const tookMs = performance.now() - startedAt;
    if (tookMs >= STALLED_MS)
      warn(
        `apply has blocked this member for ${Math.round(tookMs / 1000)} seconds, from entry ${entries[0]?.index ?? 0} on`,
      );
    return results;
  };
}
