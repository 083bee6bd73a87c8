/** The fields of policies that a site declares. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import { defaultPolicy, parsePolicy, type VClusterPolicy } from '@pact-journal/journal-state';
import { policyChanges, policyWords } from '@pact-journal/journal-state/internal/effect';
import type { Site, Table } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../context.ts';
import { all } from './present.ts';

/** Returns the limit of recording, if the policy names a group. The nodes check the shell of root themselves. */
export const recordingNotes = ({ record_sessions }: VClusterPolicy): readonly string[] =>
  record_sessions?.some((group) => group !== 'root') === true
    ? ['ssh commands are recorded only for the login shells bash, zsh, tcsh and fish: sh and ksh leave a gap']
    : [];

interface ChangedPolicy {
  readonly present: VClusterPolicy;
  readonly wanted: VClusterPolicy;
  /** Lines for people. */
  readonly notes: readonly string[];
}

/** Returns the policies that the site changes. A field that it does not declare keeps its value. */
export async function changedPolicies(
  journal: JournalClient,
  { policies }: Site,
): Promise<readonly ChangedPolicy[]> {
  const changed = [];
  for (const [vcluster, fields] of policies ?? []) {
    const present = await journal.policy(vcluster);
    const wanted = parsePolicy(withoutGivenId({ ...present, ...fields }, vcluster));
    const changes = policyChanges(present, wanted);
    const notes = [
      `policy of ${vcluster}: ${changes.map(policyWords).join(', ')}`,
      ...(changes.some(({ field }) => field === 'record_sessions') ? recordingNotes(wanted) : []),
      // The effect of the values is computed with the present policy.
      ...(wanted.manage_packages === true && present.manage_packages !== true
        ? [`with this policy, the nodes of ${vcluster} install and remove the declared packages`]
        : []),
    ];
    if (changes.length > 0) changed.push({ present, wanted, notes });
  }
  return changed;
}

/**
 * Returns the policies to set before and after the values of the site. The values were checked against the present rules for
 * approvals and rollouts, so new rules begin after them.
 */
export function aroundValues(
  changed: readonly ChangedPolicy[],
): readonly [before: readonly VClusterPolicy[], after: readonly VClusterPolicy[]] {
  const steps = changed.map(({ present, wanted }) => {
    const { required_rollout, two_person_approval } = present;
    const first = two_person_approval
      ? wanted
      : parsePolicy({ ...wanted, required_rollout, two_person_approval });
    return {
      before: policyChanges(present, first).length > 0 ? [first] : [],
      after: policyChanges(first, wanted).length > 0 ? [wanted] : [],
    };
  });
  return [steps.flatMap(({ before }) => before), steps.flatMap(({ after }) => after)];
}

/** Returns the fields that differ from their defaults, by virtual cluster. */
export async function declaredPolicies(
  { out }: CliContext,
  journal: JournalClient,
): Promise<ReadonlyMap<string, Table>> {
  const policies = new Map<string, Table>();
  for (const { vcluster_id: name } of await all(journal.overlays())) {
    const policy = await journal.policy(name).catch((error: unknown) => {
      if (!isJournalClientError(error, 'refused')) throw error;
      out.warn(`left out the policy of ${name}: ${error.message}`);
      return defaultPolicy(name);
    });
    const changes = policyChanges(defaultPolicy(name), policy);
    if (changes.length > 0)
      policies.set(name, Object.fromEntries(changes.map(({ field, to }) => [field, to])));
  }
  return policies;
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
