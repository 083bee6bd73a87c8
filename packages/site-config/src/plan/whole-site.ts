/** Lists everything that a site declares, so that the journal can tell later whether it is still in effect. */
import { formatScope, type NodesMove } from '@pact-journal/journal-state';
import type { Site } from '../site.ts';
import { Inventory, listsOf } from './inventory.ts';
import { keepSecrets } from './kept-secrets.ts';
import { deltaFrom, itemsIn, type PlanOptions } from './plan-site.ts';
import { byScope, nameOfKey, type Plan, type Present } from './present.ts';
import { wantedBy } from './wanted.ts';

/** `plan` is the plan of the site for `present`, with complete items. The result adds the parts that need no change. */
export function wholeSite(site: Site, present: Present, options: PlanOptions, plan: Plan): Plan {
  const inventory = new Inventory(site.members, present, options.prune, options.ownNodes);
  const [wanted, declaring] = [wantedBy(site.tables, inventory), byScope(present.declarations)];
  if (options.keptSecrets?.size) keepSecrets(wanted, declaring, options.keptSecrets);
  const parts = new Map(plan.parts.map((part) => [formatScope(part.scope), part]));
  for (const [name, { items, scope }] of wanted) {
    const planned = [parts.get(name)?.delta ?? []].flat().flatMap(itemsIn);
    for (const { item, kind } of planned) items.delete(nameOfKey(kind, item.key));
    const unchanged = [...items.keys()].flatMap((key) => declaring.get(name)?.declared.get(key) ?? []);
    if (unchanged.length > 0) parts.set(name, { scope, delta: deltaFrom([...planned, ...unchanged]) });
  }
  const groups = new Map(plan.groups.map((group) => [group.name, group]));
  const moves: NodesMove[] = plan.moves.filter(({ to }) => to === null);
  for (const { nodes: names, scope, where } of site.members)
    if ('VCluster' in scope)
      for (const nodes of listsOf(inventory.nodesOf(names ?? [], where)))
        moves.push({ from: null, nodes, to: scope.VCluster });
    else if (names !== undefined && !groups.has(scope.Group))
      groups.set(
        scope.Group,
        present.groups.find(({ name }) => name === scope.Group) ?? { name: scope.Group, nodes: null },
      );
  return { groups: [...groups.values()], moves, parts: [...parts.values()] };
}
