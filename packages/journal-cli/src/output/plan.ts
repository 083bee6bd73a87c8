/** Prints the moves, groups and values that a change declares: before its commit, and if the server does not describe its effect. */
import {
  foldNames,
  formatScope,
  nodesIn,
  scopeOfNodes,
  type EntryScope,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import type { Plan } from '@pact-journal/site-config/internal/plan';
import type { Output } from './output.ts';
import { countDelta, describeScope, formatCounts, printDelta } from './render.ts';
import { formatCount, shorten } from './tables.ts';

/** Longer lists of nodes are cut. */
const NODES_WIDTH = 60;

/** Of nodes that differ only in their values, this many are shown. */
const ALIKE_SHOWN = 20;

export interface ScopeDelta {
  readonly scope: EntryScope | ChangePart['scope'];
  readonly delta: StateDelta;
}

type JsonLine =
  | { readonly move: Plan['moves'][number] }
  | { readonly group: Plan['groups'][number] }
  | ReturnType<typeof combined>[number];

/** Returns one line per move, group and scope. */
export const jsonOfPlan = ({ groups, moves, parts }: Plan): readonly JsonLine[] => [
  ...moves.map((move) => ({ move })),
  ...groups.map((group) => ({ group })),
  ...combined(parts),
];

/** `maxItems` limits the keys per kind. If it is infinite, all nodes are shown too. */
export function printPlan(out: Output, { groups, moves, parts }: Plan, maxItems?: number): void {
  const named = (nodes: readonly string[]): string =>
    shorten(foldNames(nodes), maxItems === Infinity ? Infinity : NODES_WIDTH);
  for (const { nodes, from, to } of moves)
    out.line(
      to === null
        ? `take ${named(nodes)} out of ${String(from)}`
        : `assign ${named(nodes)} to ${to}${from === null ? '' : `, now in ${from}`}`,
    );
  for (const { name, nodes, order } of groups)
    out.line(
      nodes === null
        ? `remove group ${name}`
        : `group ${name} has ${named(nodes)}${order === undefined ? '' : `, order ${String(order)}`}`,
    );
  const alike = new Map<string, { shown: number; hidden: number }>();
  for (const { scope, delta } of combined(parts)) {
    const shape =
      nodesIn(scope).length === 0
        ? formatScope(scope)
        : JSON.stringify(Object.values(delta).map((items) => items.map(({ key }) => key)));
    const counts = alike.get(shape) ?? { shown: 0, hidden: 0 };
    alike.set(shape, counts);
    if (counts.shown >= ALIKE_SHOWN && maxItems !== Infinity) {
      counts.hidden += nodesIn(scope).length;
      continue;
    }
    counts.shown += 1;
    out.line(`${describeScope(scope)}: ${formatCounts(countDelta(delta))}`);
    printDelta(out, delta, maxItems);
  }
  const hidden = [...alike.values()].reduce((sum, counts) => sum + counts.hidden, 0);
  if (hidden > 0)
    out.line(`other values of these keys on more nodes: ${formatCount(hidden)}; --json shows all`);
}

/** Nodes with the same delta share a list. */
export function combined(parts: readonly ChangePart[]): readonly ScopeDelta[] {
  const alike = new Map<string, ChangePart & { readonly nodes: string[] }>();
  for (const part of parts) {
    const nodes = nodesIn(part.scope);
    const text = nodes.length === 0 ? formatScope(part.scope) : JSON.stringify(part.delta);
    const known = alike.get(text) ?? { ...part, nodes: [] };
    for (const node of nodes) known.nodes.push(node);
    alike.set(text, known);
  }
  return Array.from(alike.values(), ({ scope, delta, nodes }) => ({
    scope: nodes.length === 0 ? scope : scopeOfNodes(nodes),
    delta,
  }));
}
