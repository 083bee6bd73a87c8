/** `pact-journal node facts`: shows the hardware that nodes report, and the nodes that differ from their group. */
import {
  changedFacts,
  FACT_NAMES,
  factsIn,
  isSameFact,
  type FactName,
  type HardwareFacts,
} from '@pact-journal/host-capture/internal/readers';
import type { JournalClient } from '@pact-journal/journal-client';
import { foldNames } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { requireNodes } from '../../input/known-nodes.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { printTable } from '../../output/tables.ts';
import { all } from '../../site/present.ts';

type FactsByNode = ReadonlyMap<string, HardwareFacts>;

export function registerFacts(node: Command, context: CliContext): void {
  node
    .command('facts')
    .description('Show the CPUs, memory, GPUs, interfaces, kernel and image that nodes have reported.')
    .argument('[nodes]', `${NODES_HELP} (default all)`, parseNodes)
    .option(
      '--differing',
      'only what differs from most of these nodes; without nodes, from the groups of each node',
    )
    .action((names: readonly string[] | undefined, { differing }: { readonly differing?: boolean }) =>
      withJournal(context, async (journal) => {
        const { globals, out } = context;
        const known = await readFacts(context, journal, names);
        if (known.size === 0) return out.note('no node has reported its hardware: this needs pact-node');
        if (differing === true)
          return printDiffering(
            context,
            known,
            names ? new Map([['these nodes', [...known.keys()]]]) : await peersIn(journal),
          );
        for (const { facts, nodes } of modelsOf(known)) {
          if (globals.json) out.json({ nodes: foldNames(nodes), count: nodes.length, facts });
          else
            for (const line of [
              foldNames(nodes),
              ...FACT_NAMES.map((name) => `  ${name.padEnd(18)}${String(facts[name])}`),
            ])
              out.line(line);
        }
      }),
    );
}

/** Warns about named nodes without facts. */
export async function readFacts(
  context: CliContext,
  journal: JournalClient,
  names: readonly string[] | undefined,
): Promise<FactsByNode> {
  const wanted = names && new Set(await expandNodes(context, journal, names));
  const known = new Map<string, HardwareFacts>();
  for await (const group of journal.fleet.facts()) {
    const facts = factsIn(group.facts);
    for (const nodeId of group.nodeIds) if (facts && wanted?.has(nodeId) !== false) known.set(nodeId, facts);
  }
  const missing = [...(wanted ?? [])].filter((nodeId) => !known.has(nodeId));
  if (missing.length > 0) {
    await requireNodes(journal, missing);
    context.out.warn(`${foldNames(missing.sort())}: no facts: never started, or needs a newer pact-node`);
  }
  return known;
}

/** Joins the nodes with the same hardware, under the lowest memory among them. */
export function modelsOf(
  known: FactsByNode,
): readonly { readonly facts: HardwareFacts; readonly nodes: readonly string[] }[] {
  const models: { facts: HardwareFacts; nodes: string[] }[] = [];
  const largest = new Map<string, (typeof models)[number]>();
  for (const [nodeId, facts] of [...known].sort(([, a], [, b]) => a.memory_mib - b.memory_mib)) {
    const key = JSON.stringify({ ...facts, memory_mib: 0 });
    let model = largest.get(key);
    if (model === undefined || changedFacts(model.facts, facts).length > 0)
      models.push((model = { facts, nodes: [] }));
    largest.set(key, model);
    model.nodes.push(nodeId);
  }
  for (const { nodes } of models) nodes.sort();
  return models.sort((a, b) => (String(a.nodes[0]) < String(b.nodes[0]) ? -1 : 1));
}

/** Returns the groups. The nodes without one are compared within their virtual cluster. */
async function peersIn(journal: JournalClient): Promise<ReadonlyMap<string, readonly string[]>> {
  const peers = new Map(
    (await all(journal.groups())).map(({ name, nodes }) => [`group ${name}`, [...nodes]]),
  );
  const grouped = new Set([...peers.values()].flat());
  for await (const { node_id, vcluster_id } of journal.nodes()) {
    const name = vcluster_id === null ? 'no vcluster' : `vcluster ${vcluster_id}`;
    if (!grouped.has(node_id) && peers.get(name)?.push(node_id) === undefined) peers.set(name, [node_id]);
  }
  return peers;
}

/** Returns the nodes by their value of a fact, the most frequent first. In a tie, the larger value wins, because hardware gets lost. */
function valuesOf(
  fact: FactName,
  nodes: readonly string[],
  known: FactsByNode,
): readonly (readonly [number | string, readonly string[]])[] {
  const byValue = new Map<number | string, string[]>();
  for (const nodeId of nodes) {
    const own = known.get(nodeId)?.[fact];
    const value =
      typeof own === 'number'
        ? ([...byValue.keys()].find((each) => isSameFact(fact, each, own)) ?? own)
        : own;
    if (value !== undefined && byValue.get(value)?.push(nodeId) === undefined) byValue.set(value, [nodeId]);
  }
  return [...byValue].sort(
    ([a, some], [b, others]) =>
      others.length - some.length || (a === 'none' || (b !== 'none' && a < b) ? 1 : -1),
  );
}

function printDiffering(
  { globals, out }: CliContext,
  known: FactsByNode,
  peers: ReadonlyMap<string, readonly string[]>,
): void {
  // A rack can mix models, so each node is compared with its group that has the fewest differences per node.
  const groups = [...peers]
    .map(([group, members]) => {
      const nodes = members.filter((nodeId) => known.has(nodeId));
      const odd = FACT_NAMES.flatMap((fact) => {
        const [most, ...others] = valuesOf(fact, nodes, known);
        return others.map(([value, alike]) => ({ alike, fact, value, usual: most?.[0], group }));
      });
      return { nodes, odd, share: odd.reduce((sum, { alike }) => sum + alike.length, 0) / nodes.length };
    })
    .filter(({ nodes }) => nodes.length > 1)
    .sort((a, b) => a.share - b.share);
  const judged = new Set<string>();
  const rows = groups.flatMap(({ nodes, odd }) => {
    const found = odd.map(({ alike, ...row }) => ({
      nodes: foldNames(alike.filter((nodeId) => !judged.has(nodeId)).sort()),
      ...row,
    }));
    for (const nodeId of nodes) judged.add(nodeId);
    return found.filter((row) => row.nodes !== '');
  });
  if (globals.json) for (const row of rows) out.json(row);
  else if (rows.length === 0) out.line('no node differs');
  else
    printTable(
      out,
      ['NODES', 'FACT', 'VALUE', 'USUAL', 'AMONG'],
      rows.map((row) => Object.values(row).map(String)),
    );
}
