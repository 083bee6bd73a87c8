/** `pact-journal node status`: shows how many nodes have booted, and which ones need attention. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { journal as wire } from '@pact-journal/journal-proto';
import { foldNames } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { requireNodes } from '../../input/known-nodes.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { parseSince } from '../../input/parse.ts';
import { sinceWords, warnAboutSilentMembers } from '../../output/node-explanation.ts';
import { formatCount } from '../../output/tables.ts';
import { addWatchOption, printOrWatch, type WatchFlags } from '../../output/watching.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

const CONDITIONS = ['current', 'outdated', 'drifted', 'failed', 'silent'];

interface StatusFlags extends WatchFlags {
  readonly since?: Date;
}

interface FleetStatus {
  readonly total: number;
  readonly booted: number;
  /** The silent nodes as a host list. */
  readonly missing: string;
  readonly conditions: readonly {
    readonly condition: string;
    readonly reason: string;
    /** When the longest wait among these nodes began. */
    readonly since: string | undefined;
    readonly count: number;
    readonly nodes: string;
  }[];
  readonly silent_members: readonly number[];
}

export function registerStatus(node: Command, context: CliContext): void {
  const status = node
    .command('status')
    .description(
      'Show how many nodes have booted, and which are current, outdated, drifted, failed or silent.',
    )
    .argument('[nodes]', `${NODES_HELP} (default all)`, parseNodes)
    .option(
      '--since <time>',
      'a node without pact-node is silent if it has not booted or reported since then (default 2h)',
      parseSince('--since'),
    );
  addWatchOption(status).action((names: readonly string[] | undefined, flags: StatusFlags) =>
    withJournal(context, async (journal) => {
      const nodes = names === undefined ? [] : await expandNodes(context, journal, names);
      if (names?.some((name) => !name.startsWith('@')) === true) await requireNodes(journal, nodes);
      await printOrWatch(
        context,
        flags,
        () => readStatus(journal, nodes, flags.since),
        (found) => printStatus(context, found),
      );
    }),
  );
}

/** The request can have 64 KiB. For a longer list, the command selects from all nodes. */
const SENT_NAMES_BYTES_MAX = 60 * 1024;

async function readStatus(
  journal: JournalClient,
  nodeIds: readonly string[],
  since: Date | undefined,
): Promise<FleetStatus> {
  const withinMs = since && Math.max(0, Date.now() - since.getTime());
  const found = new Map<string, wire.NodesInCondition>();
  const wanted = new Set(nodeIds);
  const silent = new Set<number>();
  for await (const { nodes, silentMembers } of journal.fleet.conditions({
    nodeIds: Buffer.byteLength(JSON.stringify(nodeIds)) > SENT_NAMES_BYTES_MAX ? [] : [...nodeIds],
    withinMs,
  })) {
    for (const id of silentMembers) silent.add(id);
    for (const each of nodes) {
      const key = `${each.condition} ${each.reason}`;
      const same: wire.NodesInCondition = found.get(key) ?? { ...each, nodeIds: [] };
      same.since = [same.since, each.since].sort()[0];
      for (const id of each.nodeIds) if (wanted.size === 0 || wanted.has(id)) same.nodeIds.push(id);
      if (same.nodeIds.length > 0) found.set(key, same);
    }
  }
  const all = CONDITIONS.flatMap((name) => [...found.values()].filter(({ condition }) => condition === name));
  const total = all.reduce((sum, each) => sum + each.nodeIds.length, 0);
  const missing = all.flatMap((each) => (each.condition === 'silent' ? each.nodeIds : []));
  return {
    total,
    booted: total - missing.length,
    missing: foldNames(missing),
    conditions: all.map(({ condition, reason, since: began, nodeIds: ids }) => ({
      condition,
      reason,
      since: began,
      count: ids.length,
      nodes: foldNames(ids),
    })),
    silent_members: [...silent],
  };
}

/** Host lists stay on one line, so that people can copy them. */
function printStatus(context: CliContext, status: FleetStatus): void {
  const { globals, out } = context;
  if (globals.json) return out.json(status);
  const { total, booted, conditions } = status;
  out.line(`${formatCount(booted)} of ${formatCount(total)} booted`);
  for (const { condition, reason, count, nodes, since } of conditions) {
    const number = formatCount(count).padStart(formatCount(total).length);
    out.line(
      `  ${number} ${condition.padEnd(8)}  ${nodes}${reason === '' ? '' : `  (${inSiteWords(reason)})`}${sinceWords(since)}`,
    );
  }
  if (conditions.filter(({ condition }) => condition === 'silent').length > 1)
    out.line(`not booted: ${status.missing}`);
  warnAboutSilentMembers(context, status.silent_members);
}
