/** Describes what is wrong between the members: a missing leader, a split group, and lost redundancy. */
import type { NodeId } from '../../core/types.ts';
import type { RaftStatus } from '../status.ts';
import { listMembers as list, type Problem, type ProblemHost } from './problem.ts';
import type { Redundancy } from './redundancy.ts';

/** An election takes one to two seconds. */
const LEADERLESS_MS = 5_000;
/** A restart is usually faster. */
const LASTING_MS = 15_000;

export const REMOVED: Problem = {
  message: 'this member was removed from its group: stop it, and never use its id again',
  effect: 'unready',
  warnAfterMs: LEADERLESS_MS,
};

/** Explains why a member knows no leader, and what to do. `lost` are the voters that it cannot reach. */
export function missingLeader(status: RaftStatus, lost: readonly NodeId[], host: ProblemHost): Problem {
  const { waiting, recovering, bootstrapMismatch, otherGroup } = status.participation;
  if (waiting === 'duplicate') return duplicate(otherGroup, host);
  const exclusion = host.whyExcluded?.();
  if (exclusion !== undefined) return { message: exclusion, effect: 'unready' };
  const { voters } = status.confState;
  const unresponsive = status.participation.unresponsive.filter((id) => host.isRefusedBy?.(id) !== true);
  const isLost = waiting === 'dataLost';
  const emptied = [isLost && 'this member', recovering.length > 0 && list(recovering)].filter(Boolean);
  const isOutside =
    waiting !== 'bootstrapping' && !isLost && !status.members.some(({ id }) => id === status.id);
  const without = host.restoreOption === undefined ? '' : ` without the option ${host.restoreOption}`;
  const reasons = [
    'there is no leader',
    bootstrapMismatch.length > 0 && `${list(bootstrapMismatch)} ${mismatch(host)}`,
    otherGroup.length > 0 &&
      `the data of ${list(otherGroup)} belongs to another group; use another directory, or an empty one${without}`,
    emptied.length > 0 && `${emptied.join(' and ')} lost the data, and too few others have it`,
    unresponsive.length > 0 &&
      `${waiting === 'bootstrapping' ? 'a new group starts when all members run; ' : ''}start ${list(unresponsive)}, or check the address${host.isRefusedBy ? '' : ', the cluster id and the credentials'}`,
    emptied.length > 0 &&
      unresponsive.length === 0 &&
      `if the data is lost for ever, call node.acceptDataLoss() on ${isLost ? 'a member that has data' : 'this member'}`,
    lost.length > 0 &&
      2 * lost.length >= voters.length &&
      `${lost.length} of ${voters.length} voters are unreachable, so there is no majority: bring back ${list(lost)}, for example by scaling up again; ` +
        'if their directories are gone, start them with empty ones, and then call node.acceptDataLoss() on a member that has data',
    ...(host.whyNoLeader?.(status) ?? [
      isOutside &&
        'this member is not in a group: call addLearner on the leader, or pass bootstrap to start a new group',
    ]),
  ].filter(Boolean);
  if (reasons.length === 1) reasons.push('try again after an election');
  return { key: 'noLeader', message: reasons.join('; '), effect: 'unready', warnAfterMs: LEADERLESS_MS };
}

/** Describes a split group, and what can lead to one. The group can have a leader meanwhile. */
export function participationProblems(status: RaftStatus, host: ProblemHost): readonly Problem[] {
  const { waiting, otherGroup, conflicting, recovering, bootstrapMismatch } = status.participation;
  if (waiting === 'duplicate') return [duplicate(otherGroup, host)];
  const repair = `stop the member that is wrong, move its directory away, and start it with all members in the option ${host.optionNames.members}`;
  const recovers = 'has lost data, and does not vote until it has recovered it from the others';
  const each = (ids: readonly NodeId[], problem: string): string[] =>
    ids.map((id) => `member ${id} ${problem}`);
  return [
    ...each(otherGroup, `has the data of another group, so this member ignores it: ${repair}`),
    ...each(
      conflicting,
      `has committed other entries than this member, because a member ran with an old copy of its data: ${repair}`,
    ),
    ...each(recovering, recovers),
    ...each(bootstrapMismatch, mismatch(host)),
    ...(waiting === 'dataLost' ? [`this member ${recovers}`] : []),
    ...(waiting === 'replaced'
      ? ['this member does not vote, because a restored group has replaced its group']
      : []),
  ].map((message) => ({ message }));
}

/** Operators restart the next member when this one is ready, and then its vote is needed. */
export function joiningProblems({ id, leaderId, members }: RaftStatus): readonly Problem[] {
  if (leaderId === 0 || members.some((member) => member.id === id && !member.promoting)) return [];
  const message = 'this member is joining the group, and does not vote yet';
  return [{ message, effect: 'unready', warnAfterMs: Infinity }];
}

export function redundancyProblems(
  { toleratedFailures, silent, behind }: Redundancy,
  voters: readonly NodeId[],
): readonly Problem[] {
  const failed = [...silent, ...behind];
  if (failed.length === 0) return [];
  const describe = (id: NodeId): string =>
    silent.includes(id)
      ? `no response from ${list(silent)}: start, replace or remove each lost member`
      : `member ${id} responds, but does not store new entries: unless it is catching up, check its disk`;
  const rest =
    toleratedFailures === 0
      ? 'the group has no redundancy: it stops if another voter fails'
      : `the group tolerates ${toleratedFailures} more ${toleratedFailures === 1 ? 'failure' : 'failures'}`;
  const common: Partial<Problem> = {
    warning: [...new Set(failed.map(describe)), rest].join('; '),
    warnAfterMs: LASTING_MS,
    effect: 2 * voters.filter((id) => failed.includes(id)).length >= voters.length ? 'delay' : undefined,
  };
  return [
    ...failed.map((id) => ({ ...common, key: `failed ${id}`, message: describe(id) })),
    { message: rest, warnAfterMs: Infinity },
  ];
}

function mismatch({ optionNames }: ProblemHost): string {
  return `started with another option ${optionNames.founding}; use the same everywhere`;
}

function duplicate(olderGroup: readonly NodeId[], { optionNames }: ProblemHost): Problem {
  const message =
    `this member has stopped serving: it is in a second group that began with an empty directory, and the older group of ${list(olderGroup)} still exists; ` +
    `stop it, move its directory away, list all members in the option ${optionNames.members}, and start it again; the directory keeps the writes of the second group`;
  return { message, effect: 'unready' };
}
