/** Merges the fields of policies. A change names some fields, and all others keep the value that they have at its commit. */
import { canonicalJson } from '../canonical.ts';
import { fieldsOfPolicy } from '../parse/intent.ts';
import { defaultPolicy, parsePolicy } from '../parse/policy.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, VClusterId, VClusterPolicy } from '../types.ts';
import type { PolicyFields } from '../intent-types.ts';
import { conflict } from './conflict.ts';

/** The journal numbers each version of a policy, unless its author has chosen an ID. */
const chosenId = ({ policy_id, vcluster_id }: VClusterPolicy): string =>
  policy_id.replace(/@\d+$/u, '@') === `${vcluster_id}@` ? '' : policy_id;

export const withFields = (policy: VClusterPolicy, fields: PolicyFields['fields']): VClusterPolicy =>
  parsePolicy({ ...policy, policy_id: chosenId(policy), ...fields });

/** Returns the policy as it will be after a change. */
export function policyAfter(policy: VClusterPolicy, { policies }: Pick<Change, 'policies'>): VClusterPolicy {
  const changed = policies?.find(({ vcluster_id }) => vcluster_id === policy.vcluster_id);
  return changed === undefined ? policy : withFields(policy, changed.fields);
}

export function differingFields(a: VClusterPolicy, b: VClusterPolicy): readonly string[] {
  const textOf = (policy: VClusterPolicy, name: keyof VClusterPolicy): string =>
    name === 'policy_id' ? chosenId(policy) : canonicalJson(policy[name] ?? null);
  return (Object.keys({ ...a, ...b }) as (keyof VClusterPolicy)[]).filter(
    (name) => name !== 'updated_at' && textOf(a, name) !== textOf(b, name),
  );
}

const policySetBy = ({ entries }: Tables, id: VClusterId, sequence: number | undefined): VClusterPolicy =>
  (sequence === undefined ? undefined : entries.get(sequence).policy) ?? defaultPolicy(id);

/** Returns the policy right after an entry. */
export const policyAt = (tables: Tables, id: VClusterId, sequence: number): VClusterPolicy =>
  policySetBy(
    tables,
    id,
    tables.policies.history(id).findLast((each) => each <= sequence),
  );

/** Returns the entries that have named or changed each field, the newest first. */
export function fieldHistory(
  tables: Tables,
  id: VClusterId,
  after = -1,
): ReadonlyMap<string, readonly number[]> {
  const found = new Map<string, number[]>();
  let before = policyAt(tables, id, after);
  for (const sequence of tables.policies.history(id).filter((each) => each > after)) {
    const { intent, policy = before } = tables.entries.get(sequence);
    for (const name of intent?.fields ?? differingFields(before, policy))
      found.set(name, [sequence, ...(found.get(name) ?? [])]);
    before = policy;
  }
  return found;
}

/** @throws JournalStateError `previousChanged` if an entry after `base` has given one of the fields another value */
export function checkPolicyBase(tables: Tables, { fields, vcluster_id }: PolicyFields, base: number): void {
  const present = tables.policies.get(vcluster_id);
  const history = fieldHistory(tables, vcluster_id, base);
  for (const name of differingFields(present, withFields(present, fields))) {
    const newest = history.get(name)?.[0];
    if (newest !== undefined) throw conflict(tables, `policy ${name} (vcluster ${vcluster_id})`, newest);
  }
}

/** Returns what the fields were before a change. The entries of its policies come right before its own. */
export const policiesBefore = (
  tables: Tables,
  policies: readonly PolicyFields[],
  sequence: number,
): readonly PolicyFields[] =>
  policies.map(({ fields, vcluster_id }) => ({
    fields: fieldsOfPolicy(
      withFields(policyAt(tables, vcluster_id, sequence - policies.length - 1), {}),
      Object.keys(fields),
    ),
    vcluster_id,
  }));

export const setSamePolicyField = ({ policies = [] }: Change, other: Change): boolean =>
  policies.some(({ fields, vcluster_id }) =>
    other.policies?.some(
      (each) => each.vcluster_id === vcluster_id && Object.keys(fields).some((name) => name in each.fields),
    ),
  );
