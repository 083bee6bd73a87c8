/** Finds the nodes that do not get a change of an account, because a narrower scope declares the account too. */
import { foldNames, formatScope } from '@pact-journal/journal-state';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import { accountAt, type PartScope, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import { shorten } from '../output/tables.ts';

const LIST_WIDTH = 200;

/** Returns one warning per hidden account. */
export function hiddenAccounts(
  { assignments, declarations, groups }: Present,
  parts: Plan['parts'],
): readonly string[] {
  const ordered = groups.toSorted((a, b) => (a.order ?? 0) - (b.order ?? 0));
  const rankOf = (scope: PartScope): number => {
    if (scope === 'Global' || 'VCluster' in scope) return scope === 'Global' ? -3 : -2;
    return 'Node' in scope ? Infinity : ordered.findIndex(({ name }) => name === scope.Group);
  };
  const nodesOf = (scope: PartScope): readonly string[] => {
    if (scope === 'Global' || 'VCluster' in scope)
      return [...assignments].flatMap(([node, to]) =>
        scope === 'Global' || to === scope.VCluster ? node : [],
      );
    return 'Node' in scope ? [scope.Node] : (ordered[rankOf(scope)]?.nodes ?? []);
  };
  const declaring = new Map<string, PartScope[]>();
  for (const { group, item, kind, scope } of declarations) {
    if (kind !== 'files' || accountAt(item.key) === undefined) continue;
    const scopes = declaring.get(item.key) ?? [];
    scopes.push(group === undefined ? scope : { Group: group });
    declaring.set(item.key, scopes);
  }
  return parts
    .filter(({ scope }) => rankOf(scope) < Infinity)
    .flatMap(({ scope, delta }) =>
      delta.files.flatMap(({ key }) => {
        const narrower = declaring.get(key)?.filter((each) => rankOf(each) > rankOf(scope)) ?? [];
        const reached = new Set(narrower.length === 0 ? [] : nodesOf(scope));
        const hiding = narrower.filter((each) => nodesOf(each).some((node) => reached.has(node)));
        const nodes = [...new Set(hiding.flatMap(nodesOf))].filter((node) => reached.has(node)).sort();
        return nodes.length === 0
          ? []
          : `${inSiteWords(key)}: this change has no effect on ${shorten(foldNames(nodes), LIST_WIDTH)}: change or unset the account in ${shorten(hiding.map(formatScope).join(', '), LIST_WIDTH)} too`;
      }),
    );
}
