import type { NodeId, RaftNode } from '@pact-journal/raft-core';

interface Raise {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>;
  /** Returns the level that another member has announced. */
  readonly levelOf: (member: NodeId) => number;
  readonly current: () => number;
  readonly newest: number;
  readonly propose: (level: number) => Promise<unknown>;
  /** Called once, with the members that hold the group back. */
  readonly onWait: (names: string) => void;
}

const INTERVAL_MS = 250;
const WARN_AFTER_CHECKS = 20;

/** Lets the leader raise the group to the highest version that all members can apply. Ends with the member. */
export function raiseVersion({ node, levelOf, current, newest, propose, onWait }: Raise): void {
  let checks = 0;
  const check = (): void => {
    const { lifecycle, role, members } = node.status();
    if (lifecycle !== 'running' || current() >= newest) return clearInterval(timer);
    if (role !== 'leader') return;
    const older = members.filter(({ id }) => id !== node.id && levelOf(id) < newest);
    const common = Math.min(newest, ...older.map(({ id }) => levelOf(id)));
    if (common > current()) propose(common).catch(() => undefined);
    else if ((checks += 1) === WARN_AFTER_CHECKS) onWait(older.map(({ id }) => `member ${id}`).join(' and '));
  };
  const timer = setInterval(check, INTERVAL_MS).unref();
  node.on('roleChange', check);
  check();
}
