/** Finds out which members the group can rely on. Only the status of a leader shows that. */
import type { NodeId } from '../../core/types.ts';
import type { MemberStatus, RaftStatus } from '../status.ts';

export interface Redundancy {
  /** How many of the working voters can fail before the group loses its quorum. */
  readonly toleratedFailures: number;
  readonly silent: readonly NodeId[];
  /** Voters that respond, but cannot acknowledge a new entry: they copy the state, or their disk hangs. */
  readonly behind: readonly NodeId[];
}

/** Returns the members that do not respond to this leader. */
export function silentMembers({ members }: Pick<RaftStatus, 'members'>): readonly MemberStatus[] {
  return members.filter(({ recentActive }) => recentActive === false);
}

/** `settledIndex` was committed some seconds ago, so that every working member has it. */
export function redundancyOf(status: RaftStatus, settledIndex: number): Redundancy {
  const silent = silentMembers(status).map(({ id }) => id);
  const behind = status.members
    .filter(({ id, role }) => role !== 'learner' && !silent.includes(id))
    .filter(({ state, matchIndex = 0 }) => state !== 'replicate' || matchIndex < settledIndex)
    .map(({ id }) => id);
  const spare = (voters: readonly NodeId[]): number =>
    voters.filter((id) => !silent.includes(id) && !behind.includes(id)).length -
    Math.floor(voters.length / 2) -
    1;
  // A joint configuration needs a quorum in both halves.
  const { voters, votersOutgoing } = status.confState;
  const least = Math.min(spare(voters), votersOutgoing.length > 0 ? spare(votersOutgoing) : Infinity);
  return { toleratedFailures: Math.max(0, least), silent, behind };
}
