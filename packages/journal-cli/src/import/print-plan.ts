/** Prints what an import would change. */
import { deltaSize, foldNames, formatScope, nodesIn, type StateDelta } from '@pact-journal/journal-state';
import type { Omissions } from '@pact-journal/site-config/internal/import';
import type { CliContext } from '../context.ts';
import { countDelta, formatCounts, printDelta } from '../output/render.ts';
import { counted, formatCount, shorten } from '../output/tables.ts';
import type { Change, Plan } from './plan.ts';

/** Longer lists of nodes are cut. */
const NODES_WIDTH = 60;

export function printPlan({ globals, out }: CliContext, plan: Plan, omitted: Omissions): void {
  if (globals.json) {
    const left_out = Object.fromEntries(omitted.counts) as unknown;
    out.json({ ...plan, left_out });
    return;
  }
  if (plan.created.length > 0) out.line(`new virtual clusters: ${plan.created.join(', ')}`);
  for (const { nodes, from, to } of plan.moves) {
    const whom = `${counted(nodes.length, 'nodes')} (${shorten(foldNames(nodes), NODES_WIDTH)})`;
    out.line(`assign ${whom} to ${to}${from === null ? '' : `, now in ${from}`}`);
  }
  for (const { scope, delta } of plan.vclusters.filter((change) => deltaSize(change.delta) > 0)) {
    out.line(`${formatScope(scope)}: ${formatCounts(countDelta(delta))}`);
    printDelta(out, delta);
  }
  printNodes(out, plan.nodes);
  if (omitted.counts.length > 0) out.line('not imported:');
  for (const [reason, count] of omitted.counts) out.line(`  ${formatCount(count).padStart(7)}  ${reason}`);
}

/** Prints the values of one node as an example for all nodes with as many values. */
function printNodes(out: CliContext['out'], changes: readonly Change[]): void {
  const alike = new Map<string, Change[]>();
  for (const change of changes) {
    const shape = shapeOf(change.delta);
    const group = alike.get(shape) ?? [];
    group.push(change);
    alike.set(shape, group);
  }
  for (const group of alike.values()) {
    const [first] = group;
    if (first === undefined) continue;
    const others = group.slice(1).reduce((count, { scope }) => count + nodesIn(scope).length, 0);
    const more = others === 0 ? '' : `, and other values of these keys on ${counted(others, 'nodes')}`;
    const name = shorten(formatScope(first.scope), NODES_WIDTH);
    out.line(`${name}: ${formatCounts(countDelta(first.delta))}${more}`);
    printDelta(out, first.delta);
  }
}

const shapeOf = (delta: StateDelta): string =>
  JSON.stringify(Object.values(delta).map((items) => items.map(({ key }) => key)));
