/** The fields of policies that a site declares. */
import type { JournalClient } from '@pact-journal/journal-client';
import { parsePolicy, type VClusterPolicy } from '@pact-journal/journal-state';
import { policyChanges, policyWords } from '@pact-journal/journal-state/internal/effect';
import type { Site } from '@pact-journal/site-config/internal/files';

/** Returns the limit of recording, if the policy names a group. The nodes check the shell of root themselves. */
export const recordingNotes = ({ record_sessions }: VClusterPolicy): readonly string[] =>
  record_sessions?.some((group) => group !== 'root') === true
    ? ['ssh commands are recorded only for the login shells bash, zsh, tcsh and fish: sh and ksh leave a gap']
    : [];

/** Returns the policies that the site changes, each with lines for people. */
export async function changedPolicies(
  journal: JournalClient,
  { policies }: Site,
): Promise<readonly { readonly policy: VClusterPolicy; readonly notes: readonly string[] }[]> {
  const changed = [];
  for (const [vcluster, fields] of policies ?? []) {
    const present = await journal.policy(vcluster);
    const words = policyChanges(present, parsePolicy({ ...present, ...fields })).map(policyWords);
    const policy = parsePolicy(withoutGivenId({ ...present, ...fields }, vcluster));
    const notes = [`policy of ${vcluster}: ${words.join(', ')}`, ...recordingNotes(policy)];
    if (words.length > 0) changed.push({ policy, notes });
  }
  return changed;
}

/** Removes the id that the journal assigned to this version of the policy. The next version gets a new one. */
export function withoutGivenId(
  policy: Readonly<Record<string, unknown>>,
  vcluster: string,
): Readonly<Record<string, unknown>> {
  const { policy_id: id } = policy;
  const wasGiven =
    typeof id === 'string' && id.startsWith(`${vcluster}@`) && /^\d+$/.test(id.slice(vcluster.length + 1));
  return wasGiven ? { ...policy, policy_id: '' } : policy;
}
