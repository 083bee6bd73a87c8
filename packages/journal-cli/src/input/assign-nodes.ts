/** Moves compute nodes to a virtual cluster: with one entry if all of them come from the same one. */
import { type ComputeNodeId, type VClusterId } from '@pact-journal/journal-state';
import type { AssignReceipt, JournalClient } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { authorOf, type AuthorFlags } from '../options.ts';
import { printPending } from '../policy/approvals.ts';
import {
  DRY_RUN,
  effectOfPlan,
  NEEDS_APPROVAL,
  previewOfPlan,
  printPreview,
  type PreviewFlags,
} from '../output/preview.ts';
import { formatCount } from '../output/tables.ts';
import { checkSteps, stepsOf } from '../site/commit-plan.ts';
import { levelOf } from '../site/present.ts';
import { entrySizedLists } from './entry-sized.ts';
import { knownNodes } from './known-nodes.ts';

type Options = Parameters<JournalClient['assignNode']>[2];

interface Move {
  readonly nodes: readonly ComputeNodeId[];
  readonly receipt: AssignReceipt;
}

/** Moves the nodes, and prints what was done. */
export async function assignNodes(
  context: CliContext,
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  vcluster: VClusterId | null,
  options: Options,
): Promise<void> {
  const moves = await moveAll(journal, nodes, vcluster, options);
  if (context.globals.json) {
    for (const { nodes: node_ids, receipt } of moves)
      context.out.json(moves.length === 1 ? receipt : { node_ids, ...receipt });
    return;
  }
  for (const { receipt } of moves)
    if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
  const moved = moves.filter(({ receipt }) => receipt.pending_approval !== true);
  const [first, ...others] = moved.flatMap((move) => move.nodes);
  if (first === undefined) return;
  const whom = others.length === 0 ? `${first} belongs` : `${formatCount(others.length + 1)} nodes belong`;
  const why =
    entrySizedLists(nodes, options).length === 1
      ? 'one per former virtual cluster'
      : 'because the names are too long for one entry';
  const steps = moves.length === 1 ? '' : ` (in ${String(moves.length)} steps, ${why})`;
  context.out.line(`${whom} to ${vcluster ?? 'no virtual cluster'}${steps}`);
}

async function moveAll(
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  vcluster: VClusterId | null,
  options: Options,
): Promise<readonly Move[]> {
  try {
    if (entrySizedLists(nodes, options).length === 1)
      return [await moveTogether(journal, nodes, vcluster, options)];
  } catch (error) {
    if (nodes.length === 1 || !isFromSeveral(error)) throw error;
  }
  const moves: Move[] = [];
  for (const group of groupByVCluster(nodes, await knownNodes(journal, nodes)))
    for (const part of entrySizedLists(group, options))
      moves.push(await moveTogether(journal, part, vcluster, options));
  return moves;
}

async function moveTogether(
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  vcluster: VClusterId | null,
  options: Options,
): Promise<Move> {
  const [only = ''] = nodes;
  const receipt =
    nodes.length === 1
      ? await journal.assignNode(only, vcluster, options)
      : await journal.assignNodes(nodes, vcluster, options);
  return { nodes, receipt };
}

/** The journal refuses one entry for nodes of different virtual clusters. */
const isFromSeveral = (error: unknown): boolean =>
  error instanceof Error && 'validationCode' in error && error.validationCode === 'nodeChanged';

export function groupByVCluster(
  nodes: Iterable<ComputeNodeId>,
  known: ReadonlyMap<ComputeNodeId, VClusterId | null>,
): Iterable<readonly ComputeNodeId[]> {
  const groups = new Map<VClusterId | null, ComputeNodeId[]>();
  for (const node of nodes) {
    // An unknown node belongs to no virtual cluster.
    const vcluster = known.get(node) ?? null;
    const group = groups.get(vcluster);
    if (group === undefined) groups.set(vcluster, [node]);
    else group.push(node);
  }
  return groups.values();
}

/** Prints the nodes that `assignNodes` would move. Throws if the journal would refuse it. */
export async function previewMoves(
  context: CliContext,
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  to: VClusterId | null,
  flags: AuthorFlags & PreviewFlags,
): Promise<void> {
  const known = await knownNodes(journal, nodes);
  const moves = [...groupByVCluster(nodes, known)]
    .map((node_ids) => ({ node_ids, from: known.get(node_ids[0] ?? '') ?? null, to }))
    .filter(({ from }) => from !== to);
  const plan = {
    groups: [],
    parts: [],
    moves: moves.map(({ node_ids, from }) => ({ from, nodes: node_ids.toSorted(), to })),
  };
  const effect = await effectOfPlan(journal, plan);
  // A server that does not describe the moves to this caller does not check them either.
  const isWaiting =
    effect !== undefined &&
    (await checkSteps(stepsOf(journal, plan, { author: authorOf(flags) }, await levelOf(journal))));
  const notes = [
    ...(moves.length === 0 ? ['nothing would change'] : []),
    DRY_RUN,
    ...(isWaiting ? [NEEDS_APPROVAL] : []),
  ];
  const preview = previewOfPlan(context, plan, effect, notes);
  printPreview(context, flags, {
    ...preview,
    json: () => context.out.json({ dry_run: true, moves, effect: preview.effect }),
  });
}
