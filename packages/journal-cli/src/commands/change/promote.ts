/** `pact-journal promote`: gives the changes of one node to its whole virtual cluster. */
import {
  deltaSize,
  emptyDelta,
  entrySeq,
  formatScope,
  scopeOfNodes,
  type ComputeNodeId,
  type StateDelta,
} from '@pact-journal/journal-state';
import { inherits } from '@pact-journal/journal-state/internal/config';
import type { JournalClient } from '@pact-journal/journal-client';
import { Option, type Command } from 'commander';
import { documentOf, toPactTables, writeDocument } from '@pact-journal/site-config/internal/files';
import {
  deltaFrom,
  FACTS_PATH,
  itemsIn,
  mergedInterface,
  nameOfKey,
  storedInterface,
} from '@pact-journal/site-config/internal/plan';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { countsOf } from '../../input/change.ts';
import { declaredItems } from '../../input/declared.ts';
import { commitEntry } from '../../input/new-entry.ts';
import { checkedPreview, NEEDS_APPROVAL, printPreview } from '../../output/preview.ts';
import { countDelta, describeScope, formatCounts, printDelta } from '../../output/render.ts';
import { printPending } from '../../policy/approvals.ts';
import {
  CONFLICT_CHOICES,
  describeConflict,
  findConflicts,
  overwritten,
  type Conflict,
  type ConflictChoice,
} from '../../promote/conflicts.ts';
import { groupKeysOf } from '../../site/present.ts';
import { addWayOptions, carryOut, wordsOf, type WayFlags } from '../../site/carry-out.ts';
import { entryStep, wholeStep } from '../../site/commit-plan.ts';
import type { Sender } from '../../site/sender.ts';

interface PromoteFlags extends WayFlags {
  readonly commit?: boolean;
  readonly conflicts?: ConflictChoice;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('promote')
    .description(
      'Print the changes of a node as a site file for its virtual cluster, for "apply". With --commit, commit them to the ' +
        'virtual cluster at once. The node then gets them from there.',
    )
    .argument('<node>', 'the node on which the changes were tried')
    .option('--commit', 'commit the changes to the virtual cluster')
    .addOption(
      new Option(
        '--conflicts <decision>',
        'what happens to other values that nodes have declared themselves (default: ask)',
      ).choices(CONFLICT_CHOICES),
    );
  addWayOptions(command, 'show the changes and the nodes with other values; commit nothing');
  command.action((node: string, flags: PromoteFlags) =>
    withJournal(context, (journal) => promote(context, journal, node, flags)),
  );
}

async function promote(
  context: CliContext,
  journal: JournalClient,
  node: ComputeNodeId,
  flags: PromoteFlags,
): Promise<void> {
  const onlyPrints = flags.commit !== true && flags.dryRun !== true;
  if (onlyPrints && (flags.rollout ?? flags.wait ?? flags.waitTimeout) !== undefined)
    throw new CliError('usage', '--rollout and --wait need a commit: add --commit');
  const { vcluster_id: vcluster } = await journal.node(node);
  if (vcluster === null)
    throw new CliError(
      'refused',
      `${node} belongs to no virtual cluster: assign it with "pact-journal node assign ${node} VCLUSTER"`,
    );
  const declaring = await declaredItems(journal);
  const all = declaring.get(formatScope({ Node: node }))?.items ?? emptyDelta();
  const own = { ...all, files: all.files.filter(({ key }) => key !== FACTS_PATH) };
  if (deltaSize(own) === 0) throw new CliError('refused', `${node} has no own changes`);
  const members = new Set<ComputeNodeId>();
  for await (const { node_id } of journal.nodes({ vcluster_id: vcluster, deviating_only: false }))
    if (node_id !== node) members.add(node_id);
  const conflicts = findConflicts(own, declaring.values(), members);
  const delta = withInterfacesOf(
    declaring.get(formatScope({ VCluster: vcluster }))?.items ?? emptyDelta(),
    own,
  );

  if (onlyPrints) {
    const site = { vcluster: { [vcluster]: toPactTables(documentOf(delta)) } };
    context.out.raw(writeDocument(site, context.globals.json ? 'json' : 'toml'));
    for (const conflict of conflicts) context.out.note(`${describeConflict(conflict)}, and keeps it`);
    return;
  }
  const reason = { ...wordsOf(flags), message: flags.message ?? `promoted from ${node}` };
  const scope = { VCluster: vcluster };
  const entry = commitEntry({ scope, delta, ...reason });
  const lost = await overwritten(
    context,
    conflicts,
    flags.conflicts ?? (flags.dryRun === true ? 'keep' : undefined),
  );
  const unsets = await keysToUnset(context, journal, node, delta, lost);
  const byNode = new Map<ComputeNodeId, ReturnType<typeof itemsIn>>();
  for (const [names, keys] of unsets)
    for (const name of names) byNode.set(name, [...(byNode.get(name) ?? []), ...itemsIn(keys)]);
  const parts = [
    { scope, delta },
    ...Array.from(byNode, ([Node, items]) => ({ scope: { Node }, delta: deltaFrom(items) })),
  ];
  const supersedes = flags.queue !== true;
  await carryOut(context, journal, flags, {
    steps: [entryStep(entry)],
    whole: wholeStep({ groups: [], moves: [], parts }, reason),
    plan: async ({ effect, rollout }) => {
      const preview = await checkedPreview(journal, entry, { rollout, supersedes });
      await printPreview(context, flags, {
        effect,
        json: () => context.out.json({ dry_run: true, vcluster_id: vcluster, delta, conflicts, effect }),
        declared: () => printDelta(context.out, delta),
        notes: [
          `would commit to vcluster ${vcluster}: ${formatCounts(countDelta(preview.delta)) || 'no changes'}`,
          ...conflicts.map(describeConflict),
          ...(preview.wants_approval ? [NEEDS_APPROVAL] : []),
        ],
      });
    },
    commit: async (sender) => {
      // After an approval, the virtual cluster has the values already.
      if (deltaSize((await checkedPreview(journal, entry, { supersedes })).delta) > 0)
        await commit(context, journal, sender, entry);
      const { pending_approval, rollout } = sender.receipts[0] ?? {};
      if ((pending_approval ?? rollout) !== undefined)
        context.out.note(
          `after ${rollout ?? 'the approval'}, run this again: ${node} keeps its own values until then`,
        );
      else
        for (const [names, state_delta] of unsets)
          await commit(context, journal, sender, { ...entry, scope: scopeOfNodes(names), state_delta });
    },
  });
}

/** An interface that inherits has only some attributes, so the virtual cluster keeps its other ones. */
function withInterfacesOf(vcluster: StateDelta, own: StateDelta): StateDelta {
  const network = own.network.map((item) => {
    const wider = vcluster.network.find(({ key }) => key === item.key);
    return wider === undefined || item.value === null || !inherits(item.value)
      ? item
      : { ...item, value: storedInterface(mergedInterface(wider.value, item.value), inherits(wider.value)) };
  });
  return { ...own, network };
}

type Entry = ReturnType<typeof commitEntry>;

async function commit(
  context: CliContext,
  journal: JournalClient,
  sender: Sender,
  entry: Entry,
): Promise<void> {
  const receipt = await sender.send(entryStep(entry));
  if (receipt?.sequence === undefined) return;
  const { globals, out } = context;
  if (globals.json) out.json({ scope: entry.scope, ...receipt });
  else if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
  else
    out.line(
      `committed ${String(receipt.sequence)} to ${describeScope(entry.scope)}: ${await countsOf(journal, entrySeq(receipt.sequence), entry.state_delta ?? emptyDelta())}`,
    );
}

/** The promoted node, and nodes whose values are overwritten, get the values of the virtual cluster. */
async function keysToUnset(
  { out }: CliContext,
  journal: JournalClient,
  node: ComputeNodeId,
  promoted: StateDelta,
  lost: readonly Conflict[],
): Promise<readonly (readonly [readonly ComputeNodeId[], StateDelta])[]> {
  const ofGroups = await groupKeysOf(journal, node);
  const own = itemsIn(promoted).flatMap(({ kind, item: { key } }) => {
    if (!ofGroups.has(nameOfKey(kind, key))) return { kind, item: unset(key) };
    out.note(
      `${kind} ${key}: ${node} keeps its own value, because one of its groups overrides the virtual cluster`,
    );
    return [];
  });
  const others = lost.map(
    ({ key, kind, node_ids }) => [node_ids, deltaFrom([{ kind, item: unset(key) }])] as const,
  );
  return own.length === 0 ? others : [[[node], deltaFrom(own)], ...others];
}

const unset = (key: string) => ({ action: 'Unset', key, value: null, previous: null }) as const;
