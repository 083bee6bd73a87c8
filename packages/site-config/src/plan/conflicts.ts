/** Finds declarations that are valid alone, but conflict on a node. */
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import { formatScope, type DeltaItem, type Scope } from '@pact-journal/journal-state';
import { accountIn } from '../input/accounts.ts';
import type { Draft, KnownContent } from './draft.ts';
import type { Plan } from './present.ts';

interface Holder extends Pick<DeltaItem, 'key' | 'value'> {
  readonly name: string;
  readonly where: string;
}

/** Returns the accounts by ID, for each ID that several names have in any scopes. */
export function repeatedIds(
  files: readonly DeltaItem[],
  contents: ReadonlyMap<string, KnownContent>,
): ReadonlyMap<string, readonly Holder[]> {
  const byId = new Map<string, Holder[]>();
  for (const { key, value } of new Map(
    files.map((item) => [`${String(item.value)} ${item.key}`, item]),
  ).values()) {
    const { content, where } = contents.get(value ?? '') ?? {};
    const { table = '', name = '', fields = {} } = accountIn(key, content) ?? {};
    const field = table === 'users' ? 'uid' : 'gid';
    if (typeof fields[field] !== 'number' || fields['absent'] === true) continue;
    const [id, named] = [`${field}: ${String(fields[field])}`, `${table} ${name}`];
    byId.set(id, [
      ...(byId.get(id) ?? []),
      { key, value, name, where: where?.endsWith(named) ? where : named },
    ]);
  }
  return new Map([...byId].filter(([, holders]) => holders.some(({ key }) => key !== holders[0]?.key)));
}

/** Returns one objection per set of accounts that have the same ID in one of the scopes. */
export function sharedIds(
  draft: Draft,
  repeated: ReturnType<typeof repeatedIds>,
  scopes: readonly Scope[],
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [id, holders] of repeated)
    for (const scope of scopes) {
      const active = holders.filter(
        ({ key, value }) => draft.effectiveItem(scope, 'files', key)?.value === value,
      );
      const [first, last] = [active[0], active.at(-1)];
      const name = [id, ...active.map(({ key }) => key).sort()].join();
      if (first && last && first !== last && !found.has(name))
        found.set(name, `${last.where}: ${id} is also the ID of ${first.name} in ${formatScope(scope)}`);
    }
  return found;
}

/** An edit changes the file of the image. So it hides the file of a wider scope, and does not change it. */
export function hiddenFiles(draft: Draft, { parts }: Plan): readonly string[] {
  return parts.flatMap(({ scope, delta }) => {
    const edits = delta.files.filter((item) => fileSpecOf(item).edit !== undefined);
    if (scope === 'Global' || edits.length === 0) return [];
    const vclusters = new Set(Array.from(draft.nodesIn(scope), (node) => draft.assignment(node)));
    const wider: readonly Scope[] =
      'VCluster' in scope
        ? ['Global']
        : Array.from(vclusters, (VCluster) => (VCluster ? { VCluster } : 'Global'));
    return edits
      .filter(({ key }) =>
        wider
          .map((each) => draft.effectiveItem(each, 'files', key))
          .some((item) => item?.value && !fileSpecOf(item).edit),
      )
      .map(
        ({ key }) =>
          `${formatScope(scope)} would lose the declared content of ${key}, because an edit changes the file of the image: declare the whole file`,
      );
  });
}
