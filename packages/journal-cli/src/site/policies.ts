/** The fields of policies that a site declares. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import { defaultPolicy, type ConfigEntry, type VClusterPolicy } from '@pact-journal/journal-state';
import { policyChanges, policyWords } from '@pact-journal/journal-state/internal/effect';
import type { Site, Table } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../context.ts';
import { all } from './present.ts';
import {
  fieldsOfPolicy,
  policyAfter,
  withFields,
  type Holding,
  type PolicyFields,
} from '@pact-journal/journal-state/internal/commands';

/** Returns the limit of recording, if the policy names a group. The nodes check the shell of root themselves. */
export const recordingNotes = ({ record_sessions }: VClusterPolicy): readonly string[] =>
  record_sessions?.some((group) => group !== 'root') === true
    ? ['ssh commands are recorded only for the login shells bash, zsh, tcsh and fish: sh and ksh leave a gap']
    : [];

export interface ChangedPolicy {
  readonly changed: PolicyFields;
  readonly present: VClusterPolicy;
  /** Lines for people. */
  readonly notes: readonly string[];
}

/**
 * Returns the policies that the site changes, on top of the `staged` rollouts. An undeclared field keeps its value, unless a complete site
 * has set it. With `held`, the site also adopts the declared fields that another command has set. It takes back the fields
 * that only its `earlier` revisions declare.
 */
export async function changedPolicies(
  journal: JournalClient,
  { id, isComplete, policies }: Site,
  staged: readonly ConfigEntry[],
  held: readonly Holding[] | undefined,
  earlier: readonly ConfigEntry[] = [],
): Promise<readonly ChangedPolicy[]> {
  const own = [
    ...(held ?? []).flatMap((each) => ('field' in each ? each : [])),
    ...staged
      .flatMap(({ change, policy_ref }) => (policy_ref === id ? (change?.policies ?? []) : []))
      .flatMap(({ fields, vcluster_id }) =>
        Object.keys(fields).map((field) => ({
          scope: { VCluster: vcluster_id },
          field,
          isOverridden: false,
        })),
      ),
  ];
  const changed = [];
  for (const vcluster of new Set([...(policies?.keys() ?? []), ...own.map(({ scope }) => scope.VCluster)])) {
    const committed = await journal.policy(vcluster);
    const withdrawn = earlier
      .flatMap(({ change }) => change?.policies ?? [])
      .flatMap((each) => (each.vcluster_id === vcluster ? Object.keys(each.fields) : []));
    const present = staged.reduce((policy, { change = {} }) => policyAfter(policy, change), committed);
    const [fields, owned] = [
      policies?.get(vcluster) ?? {},
      own.filter(({ scope }) => scope.VCluster === vcluster),
    ];
    const defaults = fieldsOfPolicy(
      defaultPolicy(vcluster),
      isComplete === true ? owned.map(({ field }) => field) : [],
    );
    const wanted = withFields(present, { ...fieldsOfPolicy(committed, withdrawn), ...defaults, ...fields });
    const changes = policyChanges(present, wanted);
    const settled = new Set(
      [...changes, ...owned.filter(({ isOverridden }) => !isOverridden)].map(({ field }) => field),
    );
    const isSet = (name: string): boolean =>
      [...owned, ...policyChanges(defaultPolicy(vcluster), present)].some(({ field }) => field === name);
    const adopted = held ? Object.keys(fields).filter((name) => !settled.has(name) && isSet(name)) : [];
    const notes = [
      `policy of ${vcluster}: ${[...changes.map(policyWords), ...adopted.map((name) => `${name} now belongs to the site`)].join(', ')}`,
      ...(changes.some(({ field }) => field === 'record_sessions') ? recordingNotes(wanted) : []),
      ...(wanted.manage_packages === true && present.manage_packages !== true
        ? [`with this policy, the nodes of ${vcluster} install and remove the declared packages`]
        : []),
    ];
    const names = [...changes.map(({ field }) => field), ...adopted];
    if (names.length > 0)
      changed.push({
        changed: { fields: fieldsOfPolicy(wanted, names), vcluster_id: vcluster },
        present,
        notes,
      });
  }
  return changed;
}

/** Returns the fields that a site declares, and those that it returns to their defaults. */
export function wantedFields({ policies }: Site, changes: readonly ChangedPolicy[]): readonly PolicyFields[] {
  const wanted = new Map(policies);
  for (const { changed } of changes)
    wanted.set(changed.vcluster_id, { ...wanted.get(changed.vcluster_id), ...changed.fields });
  return Array.from(wanted, ([vcluster_id, fields]) => ({ fields: { ...fields }, vcluster_id }));
}

/** Everyone who can read a policy can plan its change, so a plan only warns. A journal without authentication has no roles. */
export async function policyRightWarnings(
  journal: Pick<JournalClient, 'whoAmI'>,
): Promise<readonly string[]> {
  try {
    const { roles } = await journal.whoAmI();
    return roles.length === 0 || roles.some(({ role }) => role === 'pact-platform-admin')
      ? []
      : ['you cannot apply this site: changing a policy needs the role pact-platform-admin'];
  } catch (error) {
    if (!isJournalClientError(error)) throw error;
    return [`could not check whether you may change a policy: ${error.message}`];
  }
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
