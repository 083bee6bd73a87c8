/** `pact-journal promote`: gives the changes of one node to its whole virtual cluster. */
import {
  DELTA_KINDS,
  deltaSize,
  emptyDelta,
  formatScope,
  inherits,
  scopeOfNodes,
  type ComputeNodeId,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { Option, type Command } from 'commander';
import { documentOf, toPactTables, writeDocument } from '@pact-journal/site-config/internal/files';
import {
  deltaFrom,
  itemsIn,
  mergedInterface,
  nameOfKey,
  storedInterface,
} from '@pact-journal/site-config/internal/plan';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { declaredItems, noItems } from '../../input/declared.ts';
import { commitEntry } from '../../input/new-entry.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { effectOf } from '../../output/effect.ts';
import { addMarkdownOption, checkedPreview, printPreview, type PreviewFlags } from '../../output/preview.ts';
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

interface PromoteFlags extends AuthorFlags, PreviewFlags {
  readonly commit?: boolean;
  readonly conflicts?: ConflictChoice;
  readonly dryRun?: boolean;
  readonly message?: string;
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
    .option('--dry-run', 'show the changes and the nodes with other values; commit nothing')
    .addOption(
      new Option(
        '--conflicts <decision>',
        'what happens to other values that nodes have declared themselves (default: ask)',
      ).choices(CONFLICT_CHOICES),
    )
    .option('-m, --message <text>', 'reason for the change');
  addAuthorOptions(addMarkdownOption(command)).action((node: string, flags: PromoteFlags) =>
    withJournal(context, (journal) => promote(context, journal, node, flags)),
  );
}

async function promote(
  context: CliContext,
  journal: JournalClient,
  node: ComputeNodeId,
  flags: PromoteFlags,
): Promise<void> {
  const { vcluster_id: vcluster } = await journal.node(node);
  if (vcluster === null)
    throw new CliError(
      'refused',
      `${node} belongs to no virtual cluster: assign it with "pact-journal node assign ${node} VCLUSTER"`,
    );
  const declaring = await declaredItems(journal);
  const own = declaring.get(formatScope({ Node: node }))?.items ?? emptyDelta();
  if (deltaSize(own) === 0) throw new CliError('refused', `${node} has no own changes`);
  const members = new Set<ComputeNodeId>();
  for await (const { node_id } of journal.nodes({ vcluster_id: vcluster, deviating_only: false }))
    if (node_id !== node) members.add(node_id);
  const conflicts = findConflicts(own, declaring.values(), members);
  const delta = withInterfacesOf(
    declaring.get(formatScope({ VCluster: vcluster }))?.items ?? emptyDelta(),
    own,
  );

  const message = flags.message ?? `promoted from ${node}`;
  const entry = commitEntry({ scope: { VCluster: vcluster }, delta, author: authorOf(flags), message });
  if (flags.dryRun === true) {
    await checkedPreview(journal, entry);
    const effect = await effectOf(journal, { entries: [entry] });
    return printPreview(context, flags, {
      effect,
      json: () => context.out.json({ dry_run: true, vcluster_id: vcluster, delta, conflicts, effect }),
      declared: () => printDelta(context.out, delta),
      notes: [
        `would commit to vcluster ${vcluster}: ${formatCounts(countDelta(delta))}`,
        ...conflicts.map((conflict) => describeConflict(conflict, flags.markdown)),
      ],
    });
  }
  if (flags.commit !== true) {
    const site = { vcluster: { [vcluster]: toPactTables(documentOf(delta)) } };
    context.out.raw(writeDocument(site, context.globals.json ? 'json' : 'toml'));
    for (const conflict of conflicts) context.out.note(`${describeConflict(conflict)}, and keeps it`);
    return;
  }
  const lost = await overwritten(context, conflicts, flags.conflicts);
  if (await isPending(context, journal, entry)) {
    context.out.note(`after the approval, run this again: ${node} keeps its own values until then`);
    return;
  }
  const ofGroups = await groupKeysOf(journal, node);
  const moved = itemsIn(delta).filter(({ kind, item }) => !ofGroups.has(nameOfKey(kind, item.key)));
  for (const { kind, item } of itemsIn(delta))
    if (ofGroups.has(nameOfKey(kind, item.key)))
      context.out.note(
        `${kind} ${item.key}: ${node} keeps its own value, because one of its groups overrides the virtual cluster`,
      );
  for (const [names, kept] of keysToUnset(node, deltaFrom(moved), lost)) {
    if (deltaSize(kept) === 0) continue;
    const unset = { ...entry, scope: scopeOfNodes(names), state_delta: kept };
    await commit(context, journal, unset);
  }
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

/** Commits what the virtual cluster does not declare yet. Returns true if a second person must approve it. */
async function isPending(context: CliContext, journal: JournalClient, entry: Entry): Promise<boolean> {
  const preview = await checkedPreview(journal, entry);
  return deltaSize(preview.delta) > 0 && (await commit(context, journal, entry));
}

async function commit(context: CliContext, journal: JournalClient, entry: Entry): Promise<boolean> {
  const receipt = await journal.append(entry);
  const { globals, out } = context;
  const change = formatCounts(countDelta(entry.state_delta ?? emptyDelta()));
  if (globals.json) out.json({ scope: entry.scope, ...receipt });
  else if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
  else out.line(`committed ${String(receipt.sequence)} to ${describeScope(entry.scope)}: ${change}`);
  return receipt.pending_approval === true;
}

/** The promoted node, and nodes whose values are overwritten, get the values of the virtual cluster. */
function keysToUnset(
  node: ComputeNodeId,
  promoted: StateDelta,
  lost: readonly Conflict[],
): ReadonlyMap<readonly ComputeNodeId[], StateDelta> {
  const own = noItems();
  for (const kind of DELTA_KINDS) own[kind] = promoted[kind].map(({ key }) => unset(key));
  const others = lost.map(({ key, kind, node_ids }): [readonly ComputeNodeId[], StateDelta] => [
    node_ids,
    { ...noItems(), [kind]: [unset(key)] },
  ]);
  return new Map([[[node], own], ...others]);
}

const unset = (key: string) => ({ action: 'Unset', key, value: null, previous: null }) as const;
