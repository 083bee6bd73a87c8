import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import { listMembers } from '@pact-journal/raft-core/internal/health';

interface Raise {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status' | 'whileLeading' | 'problems'>;
  /** Returns the level that another member has announced. */
  readonly levelOf: (member: NodeId) => number;
  readonly current: () => number;
  readonly newest: number;
  readonly propose: (level: number) => Promise<unknown>;
  /** Returns what the group lacks while older members hold it back. */
  readonly describeLack: () => string;
}

const INTERVAL_MS = 250;
const WARN_AFTER_MS = 5_000;

/** Lets the leader raise the group to the highest version that all members can apply. Ends with the member. */
export function raiseVersion({ node, levelOf, current, newest, propose, describeLack }: Raise): void {
  const older = (): readonly NodeId[] =>
    node
      .status()
      .members.map(({ id }) => id)
      .filter((id) => id !== node.id && levelOf(id) < newest);
  const raise = (): void => {
    if (current() >= newest || node.status().role !== 'leader') return;
    const common = Math.min(newest, ...older().map(levelOf));
    if (common > current()) propose(common).catch(() => undefined);
  };
  // The first attempt must precede the commands that wait for a leader. On a stale state, it is only superfluous.
  node.on('roleChange', raise);
  raise();
  node.whileLeading(({ signal }) => {
    const timer = setInterval(
      () => (current() < newest ? raise() : clearInterval(timer)),
      INTERVAL_MS,
    ).unref();
    signal.addEventListener('abort', () => clearInterval(timer));
  });
  node.problems.add(({ role }) => {
    if (role !== 'leader' || current() >= newest || older().length === 0) return [];
    const key = describeLack();
    return [
      {
        key,
        message: `${key}: upgrade, start or remove ${listMembers(older())}`,
        warnAfterMs: WARN_AFTER_MS,
      },
    ];
  });
}
