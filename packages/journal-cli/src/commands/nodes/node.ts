/** `pact-journal node`: shows and changes compute nodes. */
import {
  CONFIG_STATES,
  nodesIn,
  scopeOfNodes,
  type ConfigState,
  type NewConfigEntry,
  type NodeSummary,
} from '@pact-journal/journal-state';
import { mapKinds } from '@pact-journal/journal-state/internal/config';
import { Argument, Option, type Command } from 'commander';
import { oneHost } from '@pact-journal/site-config/internal/host-list';
import type { CliContext } from '../../context.ts';
import type { JournalClient } from '@pact-journal/journal-client';
import { changeEach } from '../../input/each-node.ts';
import { CliError } from '../../errors.ts';
import { declaredKeys } from '../../input/declared.ts';
import { checkNodes, requireNodes } from '../../input/known-nodes.ts';
import { moveNodes } from '../../input/assign-nodes.ts';
import { commitEntry } from '../../input/new-entry.ts';
import { expandNodes, NODES_HELP, parseNodes, scopeOfNames } from '../../input/nodes.ts';
import { warnAboutMove } from '../../site/addresses.ts';
import { warnAboutNode } from '../../site/omissions.ts';
import { groupsOfNode } from '../../site/present.ts';
import { withJournal } from '../../connection/journal.ts';
import { authorOf } from '../../options.ts';
import { parseChoice, parseCount } from '../../input/parse.ts';
import { printDelta } from '../../output/render.ts';
import {
  explain,
  explanationFields,
  explanationJson,
  printSpecialKeys,
  warnAboutSilentMembers,
} from '../../output/node-explanation.ts';
import { REPORT_COLUMNS, reportCells, reportFields } from '../../output/node-reports.ts';
import { formatCount, printFields, printTable } from '../../output/tables.ts';
import { addWatchOption, printOrWatch, type WatchFlags } from '../../output/watching.ts';
import { checkNewNames } from '../../input/new-names.ts';
import { checkVCluster, createVCluster, remarkVCluster } from '../../input/unknown-vcluster.ts';
import { registerAdopt } from './adopt.ts';
import { registerCommit } from './commit.ts';
import { registerFacts } from './facts.ts';
import { registerImport } from './import.ts';
import { registerRegistry } from './registry.ts';
import { registerRemove } from './remove.ts';
import { registerStatus } from './status.ts';
import { addWayOptions, carryOut, changeOfEntries, type WayFlags } from '../../site/carry-out.ts';

interface ListFlags extends WatchFlags {
  readonly vcluster?: string;
  readonly state?: ConfigState;
  readonly deviating?: boolean;
  readonly outdated?: boolean;
  readonly limit?: number;
}

interface AssignFlags extends WayFlags {
  readonly create?: boolean;
  readonly none?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const node = program
    .command('node')
    .description('Show compute nodes, set their state, and assign them to virtual clusters.');

  const list = node
    .command('list')
    .description('List compute nodes by name.')
    .option('--vcluster <name>', 'only nodes of this virtual cluster')
    .option('--state <state>', `one of ${CONFIG_STATES.join(', ')}`, parseChoice('--state', CONFIG_STATES))
    .option('--deviating', 'only nodes that differ from their virtual cluster')
    .option('--outdated', 'only nodes whose configuration has changed since they booted')
    .option('-n, --limit <n>', 'only the first n', parseCount('--limit', 1, 0xffff_ffff));
  addWatchOption(list).action((flags: ListFlags) =>
    withJournal(context, (journal) =>
      printOrWatch(
        context,
        flags,
        () => listNodes(context, journal, flags),
        (rows) => printNodes(context, rows),
      ),
    ),
  );

  registerStatus(node, context);

  node
    .command('show')
    .description(
      'Show a compute node: its condition, its own values, the keys of its groups, and their TTLs.',
    )
    .argument('<node>', 'the node', oneHost('node'))
    .action((name: string) =>
      withJournal(context, async (journal) => {
        const detail = await journal.node(name);
        const explanation = await explain(journal, name);
        if (context.globals.json)
          return context.out.json({ ...detail, ...(explanation && explanationJson(explanation)) });
        if (explanation?.emergencies.length) await context.out.names.load(journal);
        const groups = explanation?.groups ?? (await groupsOfNode(journal, name));
        printFields(context.out, [
          ['node', detail.node_id],
          ['vcluster', detail.vcluster_id ?? '-'],
          ...(groups.length === 0 ? [] : [['groups', groups.join(', ')] as const]),
          ...(explanation === undefined ? [] : explanationFields(context.out, explanation)),
          ['state', detail.config_state],
          ...(detail.enrollment_state === undefined
            ? []
            : [['enrollment', detail.enrollment_state] as const]),
          ['own entries up to', detail.delta_version === null ? '-' : String(detail.delta_version)],
          ['own values', String(detail.deviations)],
          ...reportFields(detail),
        ]);
        context.out.line('');
        await printDelta(context.out, detail.delta);
        if (explanation !== undefined) printSpecialKeys(context.out, explanation);
        warnAboutSilentMembers(context, explanation?.silentMembers ?? []);
        await warnAboutNode(context, journal, name);
      }),
    );

  node
    .command('set-state')
    .description('Set the state of compute nodes.')
    .argument('<nodes>', NODES_HELP, parseNodes)
    .addArgument(
      new Argument('<state>', CONFIG_STATES.join(', ')).argParser(parseChoice('state', CONFIG_STATES)),
    )
    .action((names: readonly string[], state: ConfigState) => setStates(context, names, state));

  registerFacts(node, context);
  registerAdopt(node, context);
  registerCommit(node, context);
  registerImport(node, context);
  registerRemove(node, context);
  registerRegistry(node, context);

  const reset = node
    .command('reset')
    .description(
      'Remove all values of compute nodes, for example for new machines. They then get them from their virtual cluster.',
    )
    .argument('<nodes>', NODES_HELP, parseNodes);
  addWayOptions(reset).action((names: readonly string[], flags: WayFlags) =>
    withJournal(context, async (journal) => {
      const entry = await resetEntry(context, journal, names, flags);
      await carryOut(
        context,
        journal,
        flags,
        changeOfEntries(context, journal, flags, {
          entries: [entry],
          describe: ({ scopes }) => `reset ${scopes}`,
        }),
      );
    }),
  );

  const assign = node
    .command('assign')
    .description('Assign compute nodes to a virtual cluster, or remove them from it.')
    .argument('<nodes>', NODES_HELP, parseNodes)
    .argument('[vcluster]', 'the virtual cluster')
    .addOption(new Option('--none', 'remove them from their virtual cluster'))
    .option('--create', 'create the virtual cluster if it does not exist, and accept new nodes');
  addWayOptions(assign).action(
    (names: readonly string[], vcluster: string | undefined, flags: AssignFlags) => {
      if ((vcluster === undefined) === (flags.none !== true)) {
        throw new CliError('usage', 'missing virtual cluster: pass its name, or --none');
      }
      return withJournal(context, async (journal) => {
        if (vcluster !== undefined && flags.create !== true) await checkVCluster(journal, vcluster);
        const nodes = await expandNodes(context, journal, names);
        await checkNewNames(journal, [scopeOfNodes(nodes)], flags);
        await warnAboutMove(context, journal, nodes, vcluster ?? null);
        if (vcluster !== undefined && flags.create === true && flags.dryRun !== true)
          await createVCluster(journal, vcluster, authorOf(flags));
        await moveNodes(context, journal, nodes, vcluster ?? null, flags);
      });
    },
  );
}

/** Returns an entry that unsets all that the nodes declare themselves. */
async function resetEntry(
  context: CliContext,
  journal: JournalClient,
  names: readonly string[],
  flags: AssignFlags,
): Promise<NewConfigEntry> {
  const scope = await scopeOfNames(context, journal, names);
  await requireNodes(journal, nodesIn(scope));
  const keys = await declaredKeys(journal, scope);
  const delta = mapKinds((kind) =>
    Array.from(keys[kind], (key) => ({ action: 'Unset', key, previous: null, value: null }) as const),
  );
  return commitEntry({ scope, delta, author: authorOf(flags), message: flags.message });
}

/** Sets the state of each node, and prints the number of changed nodes. */
async function setStates(context: CliContext, names: readonly string[], state: ConfigState): Promise<void> {
  await withJournal(context, async (journal) => {
    const nodes = await expandNodes(context, journal, names);
    await checkNodes(
      journal,
      nodes,
      ': if it is new, first run "pact-journal node assign NODE VCLUSTER --create"',
    );
    const { done, failure } = await changeEach(
      nodes,
      (name) => name,
      (name) => journal.setNodeState(name, state),
    );
    if (context.globals.json) {
      for (const { item, result } of done)
        context.out.json(nodes.length === 1 ? result : { node_id: item, ...result });
    } else {
      const [first] = done;
      if (done.length > 1) context.out.line(`${formatCount(done.length)} nodes are ${state}`);
      else if (first !== undefined) context.out.line(`${first.item} is ${state}`);
    }
    if (failure !== undefined) throw failure;
  });
}

/** Returns the matching nodes. With `--json`, prints each one at once instead. */
async function listNodes(
  context: CliContext,
  journal: JournalClient,
  flags: ListFlags,
): Promise<readonly NodeSummary[]> {
  const rows: NodeSummary[] = [];
  const filter = {
    ...(flags.vcluster === undefined ? {} : { vcluster_id: flags.vcluster }),
    ...(flags.state === undefined ? {} : { config_state: flags.state }),
    ...(flags.limit === undefined ? {} : { limit: flags.limit }),
    deviating_only: flags.deviating === true,
    outdated_only: flags.outdated === true,
  };
  for await (const summary of journal.nodes(filter)) {
    if (context.globals.json) context.out.json(summary);
    else rows.push(summary);
  }
  if (rows.length === 0 && flags.vcluster !== undefined && !context.globals.json)
    await remarkVCluster(context, journal, flags.vcluster);
  return rows;
}

function printNodes({ globals, out }: CliContext, rows: readonly NodeSummary[]): void {
  if (globals.json) return;
  const collator = new Intl.Collator('en', { numeric: true });
  const sorted = rows.toSorted((a, b) => collator.compare(a.node_id, b.node_id));
  const hasEnrollments = rows.some(({ enrollment_state }) => enrollment_state !== undefined);
  const hasReports = rows.some(({ booted_version, drift }) => (booted_version ?? drift) !== undefined);
  printTable(
    out,
    [
      ...['NODE', 'VCLUSTER', 'STATE', 'OWN VALUES'],
      ...(hasEnrollments ? ['ENROLLMENT'] : []),
      ...(hasReports ? REPORT_COLUMNS : []),
    ],
    sorted.map((row) => [
      ...[row.node_id, row.vcluster_id ?? '-', row.config_state, String(row.deviations)],
      ...(hasEnrollments ? [row.enrollment_state ?? '-'] : []),
      ...(hasReports ? reportCells(row) : []),
    ]),
  );
}
