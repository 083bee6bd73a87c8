/** Prints what an import would change, and what it leaves out. */
import { deltaSize, emptyDelta, foldNames, formatScope, nodesIn } from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import type { Omissions } from '@pact-journal/site-config/internal/import';
import type { CliContext } from '../context.ts';
import { printEffect } from '../output/effect.ts';
import { combined, printPlan } from '../output/plan.ts';
import { formatCount, shorten } from '../output/tables.ts';
import type { ImportPlan } from './plan.ts';

/** Longer lists of nodes are cut. */
const NODES_WIDTH = 60;

/** `omitted`: what the reader of the file has left out. */
export async function printImport(
  { globals, out }: CliContext,
  plan: ImportPlan,
  omitted: Omissions,
  effect: Effect | undefined,
): Promise<void> {
  const lists = [...omitted.lists, ...plan.omitted.lists];
  const { created, rehearsal } = plan;
  const { groups, moves, parts } = rehearsal.plan;
  if (globals.json) {
    const changes = combined(parts);
    const ofKind = (kind: string): typeof changes =>
      changes.filter(({ scope }) => scope !== 'Global' && kind in scope);
    const valued = new Set(ofKind('VCluster').map(({ scope }) => formatScope(scope)));
    const bare = created.map((VCluster) => ({ scope: { VCluster }, delta: emptyDelta() }));
    return out.json({
      created,
      moves,
      vclusters: [...ofKind('VCluster'), ...bare.filter(({ scope }) => !valued.has(formatScope(scope)))],
      groups,
      group_values: ofKind('Group'),
      nodes: changes.filter(({ scope }) => nodesIn(scope).length > 0),
      left_out: Object.fromEntries(lists.map(([reason, names]) => [reason, names.length])) as unknown,
      left_out_names: Object.fromEntries(lists) as unknown,
      effect,
    });
  }
  if (created.length > 0) out.line(`new virtual clusters: ${created.join(', ')}`);
  for (const { nodes, from, to } of moves) {
    const whom = `${formatCount(nodes.length)} nodes (${shorten(foldNames(nodes), NODES_WIDTH)})`;
    out.line(`assign ${whom} to ${String(to)}${from === null ? '' : `, now in ${from}`}`);
  }
  if (effect !== undefined) await printEffect(out, { ...effect, moves: [] });
  else
    await printPlan(out, {
      moves: [],
      groups,
      parts: rehearsal.shown.filter(({ delta }) => deltaSize(delta) > 0),
    });
  if (lists.length > 0) out.line('not imported:');
  for (const [reason, names] of lists)
    out.line(
      `  ${formatCount(names.length).padStart(7)}  ${reason}: ${names.length > NAMES_UNFOLDED ? foldNames(names) : names.join(', ')}`,
    );
}

/** A longer list usually has the names of nodes. */
const NAMES_UNFOLDED = 50;
