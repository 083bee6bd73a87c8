/** Keeps a member from booting compute nodes if most others have another journal. */
import type { CommandResult } from '@pact-journal/journal-state';
import type { Participation, RaftNode } from '@pact-journal/raft-core';
import { section } from '../alarms/runbook.ts';

/**
 * Returns why this member must not boot compute nodes: another member has a different journal, and no leader confirms that this
 * one is right. The answer can change at the events `participationChange` and `leaderChange`.
 */
export function watchIsolation(node: RaftNode<CommandResult>): () => string | undefined {
  const { participation, leaderId } = node.status();
  const now: { others: readonly number[]; leaderId: number } = { others: differing(participation), leaderId };
  node.on('participationChange', (changed) => {
    now.others = differing(changed);
  });
  node.on('leaderChange', (changed) => {
    now.leaderId = changed.leaderId;
  });
  return () =>
    now.others.length > 0 && (now.leaderId === 0 || now.others.includes(now.leaderId))
      ? `other members have a different journal than this member: see ${section('A member has another journal')}`
      : undefined;
}

const differing = ({ conflicting, otherGroup }: Participation): readonly number[] => [
  ...conflicting,
  ...otherGroup,
];
