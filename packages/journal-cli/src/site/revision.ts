/** Completes the plan of a site that replaces its own open rollouts. */
import { deltaSize, formatScope, type ConfigEntry } from '@pact-journal/journal-state';
import type { Site } from '@pact-journal/site-config/internal/files';
import {
  deltaFrom,
  itemsIn,
  nameOfKey,
  planSite,
  type Plan,
  type Present,
} from '@pact-journal/site-config/internal/plan';
import type { Checkout } from './checkout.ts';
import { nameOf } from './staged.ts';

/** Returns the rollouts that come from a Git commit of this checkout. Without Git, the other copy of the site could be the newer one. */
export async function earlierRevisions(
  staged: readonly ConfigEntry[],
  site: Site,
  checkout: Checkout | undefined,
): Promise<readonly ConfigEntry[]> {
  const earlier = [];
  for (const entry of staged) {
    const { intent, policy_ref } = entry;
    if (policy_ref === site.id && intent?.git_commit !== undefined && (await checkout?.contains(intent)))
      earlier.push(entry);
  }
  return earlier;
}

/** Takes back the keys, groups and nodes that only the `earlier` rollouts add, and that the site no longer has. They were never committed, so this needs no `--prune`. */
export function withdrawals(
  site: Site,
  committed: Present,
  expected: Present,
  earlier: readonly ConfigEntry[],
): Plan {
  const known = new Set(earlier.length === 0 ? [] : committed.declarations.map(nameOf));
  const declarations = expected.declarations.filter(
    (each) => earlier.some(({ sequence }) => sequence === each.origin?.sequence) && !known.has(nameOf(each)),
  );
  const ownGroups = new Set(earlier.flatMap(({ change }) => change?.groups ?? []).map(({ name }) => name));
  for (const { name } of committed.groups) ownGroups.delete(name);
  const ownNodes = new Set(
    earlier
      .flatMap(({ change }) => change?.moves ?? [])
      .flatMap(({ from, nodes }) => (from === null ? nodes : [])),
  );
  if (declarations.length + ownGroups.size + ownNodes.size === 0) return { groups: [], moves: [], parts: [] };
  const { groups, moves, parts } = planSite(
    { ...site, isComplete: true },
    { ...expected, declarations },
    { prune: false, ownGroups, ownNodes },
  );
  const unsets = parts.map(({ scope, delta }) => ({
    scope,
    delta: deltaFrom(itemsIn(delta).filter(({ item }) => item.action === 'Unset')),
  }));
  return {
    groups: groups.filter(({ nodes }) => nodes === null),
    moves: moves.filter(({ to }) => to === null),
    parts: unsets.filter(({ delta }) => deltaSize(delta) > 0),
  };
}

/** Joins plans of one site. Each move starts where the node is committed, also if it only takes back the move of a rollout. */
export function joinedPlan(plans: readonly Plan[], { assignments }: Present): Plan {
  const parts = new Map<string, Plan['parts'][number]>();
  for (const { scope, delta } of plans.flatMap((plan) => plan.parts)) {
    const items = [parts.get(formatScope(scope))?.delta ?? [], delta].flat().flatMap(itemsIn);
    parts.set(formatScope(scope), {
      scope,
      delta: deltaFrom(new Map(items.map((each) => [nameOfKey(each.kind, each.item.key), each])).values()),
    });
  }
  const moves = new Map<string, Plan['moves'][number] & { readonly nodes: string[] }>();
  const targets = new Map(
    plans.flatMap((plan) => plan.moves).flatMap(({ nodes, to }) => nodes.map((node) => [node, to] as const)),
  );
  for (const [node, to] of targets) {
    const from = assignments.get(node) ?? null;
    const name = JSON.stringify([from, to]);
    if (!moves.has(name)) moves.set(name, { from, nodes: [], to });
    moves.get(name)?.nodes.push(node);
  }
  return {
    groups: [...new Map(plans.flatMap((plan) => plan.groups).map((group) => [group.name, group])).values()],
    moves: Array.from(moves.values(), (move) => ({ ...move, nodes: move.nodes.toSorted() })),
    parts: [...parts.values()],
  };
}
