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
): Promise<readonly number[]> {
  const earlier = [];
  for (const { intent, policy_ref, sequence } of staged)
    if (policy_ref === site.id && intent?.git_commit !== undefined && (await checkout?.contains(intent)))
      earlier.push(sequence);
  return earlier;
}

/** Takes back the keys that only the `earlier` rollouts add, and that the site no longer has. They were never committed, so this needs no `--prune`. */
export function withdrawals(
  site: Site,
  committed: Present,
  expected: Present,
  earlier: readonly number[],
): Plan {
  const known = new Set(earlier.length === 0 ? [] : committed.declarations.map(nameOf));
  const declarations = expected.declarations.filter(
    (each) => earlier.includes(each.origin?.sequence ?? -1) && !known.has(nameOf(each)),
  );
  const { parts = [] } =
    declarations.length === 0
      ? {}
      : planSite(
          { ...site, isComplete: true },
          { ...expected, declarations },
          { prune: false, hasSites: true },
        );
  const unsets = parts.map(({ scope, delta }) => ({
    scope,
    delta: deltaFrom(itemsIn(delta).filter(({ item }) => item.action === 'Unset')),
  }));
  return { groups: [], moves: [], parts: unsets.filter(({ delta }) => deltaSize(delta) > 0) };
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
