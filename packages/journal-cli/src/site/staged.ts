/** Lets `apply` treat the changes of uncommitted rollouts as present, so that applying a site again is no conflict. */
import type { JournalClient } from '@pact-journal/journal-client';
import {
  entrySeq,
  formatScope,
  type ConfigEntry,
  type Declaration,
  type DeltaItem,
} from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import { itemsIn, nameOfKey, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import { ifUnimplemented } from '../connection/endpoint-errors.ts';
import type { ChangedScope } from '../input/present-files.ts';

/** Returns the first entries of the uncommitted rollouts, the oldest first, each with what is left of its change. */
export async function openEntries(journal: JournalClient): Promise<readonly ConfigEntry[]> {
  // A journal of the library has no rollouts.
  const listed = await journal.changes.rollouts.list({}).catch(ifUnimplemented([]));
  return Promise.all(
    listed
      .filter(({ ended_by }) => ended_by === undefined)
      .reverse()
      .map(async ({ revised_by, sequence }) => {
        const start = await journal.entry(entrySeq(sequence));
        const { change } = revised_by === undefined ? start : await journal.entry(entrySeq(revised_by));
        return { ...start, ...(change && { change }) };
      }),
  );
}

/** A rollout with a TTL declares nothing that lasts. A strict one counts only if the site can replace it as its own. */
export async function stagedEntries(
  journal: JournalClient,
  site: string | undefined,
): Promise<readonly ConfigEntry[]> {
  const entries = await openEntries(journal);
  return entries.filter(
    (entry) => entry.ttl_seconds === null && (!isStrict(entry) || entry.policy_ref === site),
  );
}

export const isStrict = ({ rollout }: ConfigEntry): boolean =>
  rollout?.step === 'start' && rollout.plan.rolling === undefined;

export const nameOf = ({ group, scope, kind, item }: Declaration): string =>
  `${formatScope(group === undefined ? scope : { Group: group })} ${nameOfKey(kind, item.key)}`;

/** Returns what the journal will declare after the commit of a rollout. */
export function withStaged(present: Present, { author, change, policy_ref, sequence }: ConfigEntry): Present {
  if (change === undefined) return present;
  const declarations = new Map(present.declarations.map((each) => [nameOf(each), each]));
  for (const { scope, delta } of partsOf(change))
    for (const { kind, item } of itemsIn(delta)) {
      const place =
        scope !== 'Global' && 'Group' in scope ? { scope: 'Global' as const, group: scope.Group } : { scope };
      const declaration = {
        ...place,
        kind,
        item,
        origin: { author: author.principal, sequence },
        ...(policy_ref !== null && { site: policy_ref }),
      };
      if (item.action === 'Unset') declarations.delete(nameOf(declaration));
      else declarations.set(nameOf(declaration), declaration);
    }
  const groups = new Map(present.groups.map((group) => [group.name, group]));
  for (const group of change.groups) groups.set(group.name, { ...groups.get(group.name), ...group });
  const moved = change.moves.flatMap(({ nodes, to }) => nodes.map((node) => [node, to] as const));
  return {
    declarations: [...declarations.values()],
    assignments: new Map([...present.assignments, ...moved]),
    groups: [...groups.values()].filter(({ nodes }) => nodes !== null),
  };
}

/** Returns a name for each key, group and move of a plan. */
export const namesIn = ({ groups, moves, parts }: Plan): readonly string[] => [
  ...parts.flatMap(({ scope, delta }) =>
    itemsIn(delta).map(({ kind, item }) => `${nameOfKey(kind, item.key)} (${formatScope(scope)})`),
  ),
  ...groups.map(({ name }) => `group ${name}`),
  ...moves.flatMap(({ nodes }) => nodes.map((node) => `node ${node}`)),
];

/** Returns the rollouts that already contain a part of the site. `whole` ignores them, and `rest` counts them as present. */
export function rolloutsWith(staged: readonly ConfigEntry[], whole: Plan, rest: Plan): readonly number[] {
  const covered = new Set(namesIn(whole));
  for (const name of namesIn(rest)) covered.delete(name);
  return staged
    .filter(
      ({ change }) =>
        change && namesIn({ ...change, parts: [...partsOf(change)] }).some((name) => covered.has(name)),
    )
    .map(({ sequence }) => sequence);
}

/** Returns the keys that uncommitted rollouts add to these scopes, by `nameOfKey`. `unset` can take them back. */
export async function stagedKeys(
  journal: JournalClient,
  scopes: readonly Plan['parts'][number]['scope'][],
): Promise<ReadonlySet<string>> {
  const names = new Set(scopes.map(formatScope));
  const entries = await openEntries(journal);
  const parts = entries
    .flatMap(({ change }) => (change ? [...partsOf(change)] : []))
    .filter(({ scope }) => names.has(formatScope(scope)));
  return new Set(
    parts.flatMap(({ delta }) => itemsIn(delta)).map(({ kind, item }) => nameOfKey(kind, item.key)),
  );
}

/** Returns the file that an uncommitted rollout declares for good in exactly this scope. */
export async function stagedFile(
  journal: JournalClient,
  scope: ChangedScope,
  path: string,
): Promise<DeltaItem | undefined> {
  const entries = await openEntries(journal);
  return entries
    .flatMap(({ change, ttl_seconds }) => (ttl_seconds === null ? (change?.values ?? []) : []))
    .filter((part) => part.node_values === undefined && formatScope(part.scope) === formatScope(scope))
    .flatMap(({ state_delta }) => state_delta.files)
    .findLast(({ action, key }) => key === path && action === 'Add');
}
