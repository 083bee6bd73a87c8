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
import { countDelta, describeScope, formatCounts, deltaLines } from './render.ts';
import { formatCount, shorten } from './tables.ts';
import {
  itemsOfDelta,
  line,
  SITE_KINDS,
  siteKey,
  type EffectLine,
} from '@pact-journal/journal-state/internal/effect';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import { printLines } from './effect.ts';

/** Longer lists of nodes are cut. */
const NODES_WIDTH = 60;

/** Of nodes that differ only in their values, this many are shown. */
const ALIKE_SHOWN = 20;

/** The command adds a few more lines. */
const SCREEN_LINES = 20;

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

export async function printPlan(out: Output, plan: Plan, maxItems?: number): Promise<void> {
  printLines(out, await planLines(out, plan, maxItems));
}

/** Prints the whole plan if it fits on a screen, and otherwise one line per kind. */
export async function printShortPlan(out: Output, plan: Plan): Promise<void> {
  const { groups, moves, parts } = plan;
  const keys = parts.flatMap(({ delta }) => itemsOfDelta(delta)).map(siteKey);
  const namesOf = (kind: string): readonly string[] =>
    [...new Set(keys.flatMap((each) => (each.kind === kind ? each.key : [])))].sort();
  const lists = [
    ['groups', groups.map(({ name }) => name)] as const,
    ...SITE_KINDS.map((kind) => [kind, namesOf(kind)] as const),
  ];
  const lines =
    lists.flatMap(([, names]) => names).length > SCREEN_LINES ? undefined : await planLines(out, plan);
  if (lines !== undefined && lines.length <= SCREEN_LINES) return printLines(out, lines);
  const moved = moves.flatMap(({ nodes }) => nodes);
  if (moved.length > 0)
    out.line(shorten(`assignments (${formatCount(moved.length)}): ${foldNames(moved)}`, out.columns));
  for (const [kind, names] of lists)
    if (names.length > 0)
      out.line(
        shorten(
          `${kind} (${formatCount(names.length)}): ${names.map((name) => markSpaces(name)).join(', ')}`,
          out.columns,
        ),
      );
  const counts = formatCounts(countDelta(...combined(parts).map(({ delta }) => delta)));
  out.line(`${counts === '' ? '' : `${counts}; `}--full lists everything`);
}

/** `maxItems` limits the keys per kind. If it is infinite, all nodes are shown too. */
async function planLines(
  out: Output,
  { groups, moves, parts }: Plan,
  maxItems?: number,
): Promise<readonly EffectLine[]> {
  const named = (nodes: readonly string[]): string =>
    shorten(foldNames(nodes), maxItems === Infinity ? Infinity : NODES_WIDTH);
  const lines: EffectLine[] = [];
  const say = (text: string): void => void lines.push(line(text));
  for (const { nodes, from, to } of moves)
    say(
      to === null
        ? `take ${named(nodes)} out of ${String(from)}`
        : `assign ${named(nodes)} to ${to}${from === null ? '' : `, now in ${from}`}`,
    );
  for (const { name, nodes, order } of groups)
    say(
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
    say(`${describeScope(scope)}: ${formatCounts(countDelta(delta))}`);
    for (const each of await deltaLines(out, delta, maxItems)) lines.push(each);
  }
  const hidden = [...alike.values()].reduce((sum, counts) => sum + counts.hidden, 0);
  if (hidden > 0) say(`other values of these keys on more nodes: ${formatCount(hidden)}; --json shows all`);
  return lines;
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
