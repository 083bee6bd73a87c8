/** Warns of a split group, and of what can lead to one. The group can have a leader meanwhile, so no call needs to fail. */
import type { Member, MemberRole, NodeId, Participation, RaftNode } from '@pact-journal/raft-core';
import { explainDuplicate, list } from './missing-leader.ts';

type WatchedNode = Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>;

/** Reports each problem in `status().participation` when it begins. */
export function reportParticipation(node: WatchedNode, warn: (message: string) => void): void {
  let reported: readonly string[] = [];
  const report = (participation: Participation): void => {
    const problems = participationProblems(participation);
    for (const problem of problems) if (!reported.includes(problem)) warn(problem);
    reported = problems;
  };
  node.on('participationChange', report);
  report(node.status().participation);
}

export function participationProblems({
  waiting,
  otherGroup,
  conflicting,
  recovering,
  bootstrapMismatch,
}: Participation): readonly string[] {
  if (waiting === 'duplicate') return [explainDuplicate(otherGroup)];
  const repair =
    'stop the member that is wrong, move its directory away, and start it with all members in the option members, or with replicas';
  const each = (ids: readonly NodeId[], problem: string): string[] =>
    ids.map((id) => `member ${id} ${problem}`);
  return [
    ...each(otherGroup, `has the data of another group, so this member ignores it: ${repair}`),
    ...each(
      conflicting,
      `has committed other entries than this member, because a member ran with an old copy of its data: ${repair}`,
    ),
    ...each(recovering, 'has lost data, and does not vote until it has recovered it from the others'),
    ...each(bootstrapMismatch, 'started with another option members or restoreFrom; use the same everywhere'),
    ...(waiting === 'dataLost'
      ? ['this member has lost data, and does not vote until it has recovered it from the others']
      : []),
    ...(waiting === 'replaced'
      ? ['this member does not vote, because a restored group has replaced its group']
      : []),
  ];
}

/** Reports once that the group has outgrown the configured members, which could found a second group after a loss of data. */
export function reportOutdatedList(
  node: WatchedNode,
  configured: readonly Member[],
  warn: (message: string) => void,
): void {
  let isReported = false;
  const check = ({ members }: { readonly members: readonly MemberRole[] }): void => {
    const missing = members.map(({ id }) => id).filter((id) => !configured.some((each) => each.id === id));
    const isDangerous = configured.length === 1 ? missing.length > 0 : 2 * missing.length > members.length;
    if (isReported || !isDangerous) return;
    isReported = true;
    warn(
      `the option members lacks ${list(missing)}: with an empty directory, ${list(configured.map(({ id }) => id))} could found a second group; list all members before the next start`,
    );
  };
  node.on('membershipChange', check);
  check(node.status());
}
