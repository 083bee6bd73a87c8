/** The problems in how a member is set up. They join the node's list. */
import { listMembers } from '@pact-journal/raft-core/internal/health';
import type { ProblemSource } from '@pact-journal/raft-core/internal/health';
import type { CheckedOptions } from '../options.ts';

type Setup = Pick<CheckedOptions, 'members' | 'replicas'>;

export function twoVoters({ members: configured }: Setup): ProblemSource {
  return ({ members }) => {
    const voters = members.length === 0 ? configured : members.filter(({ role }) => role !== 'learner');
    const message = 'the group has two voting members, so it stops if either of them does; use one or three';
    return voters.length === 2 ? [{ message }] : [];
  };
}

/** If the group has outgrown the configured members, they could found a second group after a loss of data. */
export function outdatedList({ members: configured, replicas }: Setup): ProblemSource {
  const listed = configured.map(({ id }) => id);
  return ({ members }) => {
    const missing = members.map(({ id }) => id).filter((id) => !listed.includes(id));
    const isDangerous = listed.length === 1 ? missing.length > 0 : 2 * missing.length > members.length;
    if (replicas !== undefined || !isDangerous) return [];
    const message = `the option members lacks ${listMembers(missing)}: with an empty directory, ${listMembers(listed)} could found a second group; list all members before the next start`;
    return [{ key: 'outdatedList', message }];
  };
}
