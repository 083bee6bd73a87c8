/** Moves compute nodes to a virtual cluster: with one entry if all of them come from the same one. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import type { AssignReceipt, JournalClient } from '@pact-journal/journal-client';
import type { Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError, EXIT_CODES, describeFailure } from '../errors.ts';
import { printPending } from '../policy/approvals.ts';
import { DRY_RUN, effectOfPlan, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { formatCount } from '../output/tables.ts';
import { checkSteps, stepsOf, type Step } from '../site/commit-plan.ts';
import { levelOf } from '../site/present.ts';
import { entrySizedLists } from './entry-sized.ts';
import { knownNodes } from './known-nodes.ts';
import { carryOut, reasonIn, wordsOf, type WayFlags } from '../site/carry-out.ts';
import { withDelivery } from '../site/delivery.ts';

type Options = Parameters<JournalClient['assignNode']>[2];

interface Move {
  readonly nodes: readonly ComputeNodeId[];
  readonly receipt: AssignReceipt;
}

function printMoves(
  context: CliContext,
  moves: readonly Move[],
  vcluster: VClusterId | null,
  fitsEntry: boolean,
): void {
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
  const why = fitsEntry ? 'one per former virtual cluster' : 'because the names are too long for one entry';
  const steps = moves.length === 1 ? '' : ` (in ${String(moves.length)} steps, ${why})`;
  context.out.line(`${whom} to ${vcluster ?? 'no virtual cluster'}${steps}`);
}

/** The status of a refusal means that nothing has changed, so it is wrong after an earlier entry of the same command. */
export const afterEntries =
  (receipts: readonly AssignReceipt[]) =>
  (cause: unknown): never => {
    const { message, exitCode } = describeFailure(cause);
    if (receipts.length === 0 || exitCode !== EXIT_CODES.refused) throw cause;
    const entries = receipts.map(({ sequence }) => String(sequence)).join(', ');
    throw new CliError(
      'failed',
      `${message}. The command has already appended entry ${entries}: run it again for the other nodes`,
      { cause },
    );
  };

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
      moves.push(
        await moveTogether(journal, part, vcluster, options).catch(
          afterEntries(moves.map(({ receipt }) => receipt)),
        ),
      );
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

/** Leaves out the nodes that are already there. */
export function planOfMoves(
  nodes: Iterable<ComputeNodeId>,
  known: ReadonlyMap<ComputeNodeId, VClusterId | null>,
  to: VClusterId | null,
): Plan {
  const moves = [...groupByVCluster(nodes, known)]
    .map((group) => ({ from: known.get(group[0] ?? '') ?? null, nodes: group.toSorted(), to }))
    .filter(({ from }) => from !== to);
  return { groups: [], parts: [], moves };
}

export async function moveNodes(
  context: CliContext,
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
  to: VClusterId | null,
  flags: WayFlags,
): Promise<void> {
  const plan = planOfMoves(nodes, await knownNodes(journal, nodes), to);
  const decided = await withDelivery(journal, flags, { plan });
  const steps = async (): Promise<readonly Step[]> =>
    stepsOf(journal, plan, reasonIn(decided), await levelOf(journal));
  await carryOut(context, journal, decided, {
    steps,
    plan: async () => {
      const effect = await effectOfPlan(journal, plan, [], decided);
      // A server that does not describe the moves to this caller does not check them either.
      const isWaiting = effect !== undefined && (await checkSteps(await steps()));
      const moves = plan.moves.map(({ nodes: node_ids, from }) => ({ node_ids, from, to }));
      const notes = [
        ...(moves.length === 0 ? ['nothing would change'] : []),
        DRY_RUN,
        ...(isWaiting ? [NEEDS_APPROVAL] : []),
      ];
      await printPreview(context, decided, {
        ...previewOfPlan(context, plan, effect, notes),
        json: () => context.out.json({ dry_run: true, moves, effect }),
      });
    },
    commit: async () => {
      const moves = await moveAll(journal, nodes, to, wordsOf(decided));
      printMoves(context, moves, to, entrySizedLists(nodes, wordsOf(decided)).length === 1);
      return moves.map(({ receipt }) => receipt);
    },
  });
}
