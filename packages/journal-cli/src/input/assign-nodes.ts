/** Moves compute nodes to a virtual cluster: with one entry if all of them come from the same one. */
import { scopeOfNodes, type ComputeNodeId, type VClusterId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError, EXIT_CODES, describeFailure } from '../errors.ts';
import { printPending } from '../policy/approvals.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { formatCount } from '../output/tables.ts';
import { wholeStep } from '../site/commit-plan.ts';
import { planRequests } from '../site/requests.ts';
import type { StepReceipt } from '../site/sender.ts';
import { describeScope } from '../output/render.ts';
import { entrySizedLists } from './entry-sized.ts';
import { knownNodes } from './known-nodes.ts';
import { carryOut, wordsOf, type WayFlags } from '../site/carry-out.ts';
import { unlessDenied } from '../connection/endpoint-errors.ts';

interface Move {
  readonly nodes: readonly ComputeNodeId[];
  readonly receipt: StepReceipt;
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
  (receipts: readonly StepReceipt[]) =>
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
  const [known, words] = [await knownNodes(journal, nodes), wordsOf(flags)];
  const plan = planOfMoves(nodes, known, to);
  const whole = wholeStep(plan, words);
  // One entry can only move nodes of one virtual cluster.
  const steps = [...groupByVCluster(nodes, known)]
    .flatMap((group) => entrySizedLists(group, words))
    .map((move) => ({
      where: whole?.where ?? describeScope(scopeOfNodes(move)),
      request: { ...words, move, to },
    }));
  const requests = { steps, whole: steps.length > 1 ? whole : undefined };
  // A caller who cannot read the nodes still gets the list of the moves.
  const planned =
    flags.dryRun === true &&
    ((await unlessDenied(planRequests(journal, flags, requests))) ?? { isWaiting: false });
  await carryOut(context, journal, flags, {
    ...requests,
    ...(planned && { planned }),
    plan: async ({ effect: found, isWaiting }) => {
      const effect = plan.moves.length === 0 && found?.replaces === undefined ? undefined : found;
      const moves = plan.moves.map(({ nodes: node_ids, from }) => ({ node_ids, from, to }));
      const notes = [
        ...(moves.length === 0 && effect === undefined ? ['nothing would change'] : []),
        DRY_RUN,
        ...(isWaiting ? [NEEDS_APPROVAL] : []),
      ];
      await printPreview(context, flags, {
        ...previewOfPlan(context, plan, effect, notes),
        json: () => context.out.json({ dry_run: true, moves, effect }),
      });
    },
    commit: async (sender) => {
      const moves: Move[] = [];
      for (const step of steps) {
        const receipt = await sender.send(step).catch(afterEntries(sender.receipts));
        if (receipt !== undefined) moves.push({ nodes: step.request.move, receipt });
      }
      printMoves(context, moves, to, entrySizedLists(nodes, words).length === 1);
    },
  });
}
