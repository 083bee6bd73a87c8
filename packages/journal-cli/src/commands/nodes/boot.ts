/** `pact-journal boot`: boots like a compute node. */
import { DELTA_KINDS } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { oneHost } from '@pact-journal/site-config/internal/host-list';
import type { BootReport } from '../../boots/boot.ts';
import { withLocalReads } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { parseCount } from '../../input/parse.ts';
import { WHOLE, wordingFor } from '../../output/effect.ts';
import {
  describeItem,
  isFileTable,
  SITE_KINDS,
  siteKey,
  wantedContents,
  type StoredItem,
} from '@pact-journal/journal-state/internal/effect';
import { withVCluster } from '../../input/unknown-vcluster.ts';
import { formatBytes, printFields } from '../../output/tables.ts';

interface BootFlags {
  readonly vcluster?: string;
  readonly out?: string;
  readonly minSequence?: number;
  readonly full?: boolean;
}

/** Number of keys per kind that are shown without `--full`. */
const SHOWN_KEYS = 10;

export function register(program: Command, context: CliContext): void {
  program
    .command('boot')
    .description(
      "Boot like a compute node: receive the overlay and the node's delta, verify the checksums, and print or write the " +
        'resulting configuration.',
    )
    .argument('<node>', "the node's name", oneHost('node'))
    .option(
      '--vcluster <name>',
      'boot into this virtual cluster (default: the one that the node is assigned to)',
    )
    .option('--out <dir>', 'write one JSON file per kind, and boot.json, to this directory')
    .option('--min-sequence <n>', 'wait until the server has this entry', parseCount('--min-sequence', 0))
    .option('--full', `print all keys, not only the first ${String(SHOWN_KEYS)} of each kind`)
    .action(async (node: string, flags: BootFlags) => {
      const { bootNode, writeBoot } = await import('../../boots/boot.ts');
      const request = { nodeId: node, vclusterId: flags.vcluster, minSequence: flags.minSequence };
      const boot = (): ReturnType<typeof bootNode> => bootNode(context, request);
      const report = await (flags.vcluster === undefined
        ? boot()
        : withVCluster(context, flags.vcluster, boot));
      const { config, ...summary } = report;
      if (flags.out !== undefined) await writeBoot(flags.out, report);
      if (context.globals.json)
        return context.out.json(flags.out === undefined ? { ...summary, config } : summary);
      const items = DELTA_KINDS.flatMap((kind) =>
        Object.entries(config[kind]).map(([key, item]) => ({ ...item, kind, key })),
      );
      printSummary(context, report, items);
      if (flags.out === undefined)
        await printConfig(context, items, flags.full === true ? Number.POSITIVE_INFINITY : SHOWN_KEYS);
      else context.out.line(`written to ${flags.out}`);
      // Only an assigned node has an archive.
      if (flags.vcluster !== undefined) return;
      const { warnAboutNode } = await import('../../site/omissions.ts');
      await withLocalReads(context, (journal) => warnAboutNode(context, journal, node, flags.full));
    });
}

function printSummary(context: CliContext, report: BootReport, items: readonly StoredItem[]): void {
  const counts = SITE_KINDS.flatMap((kind) => {
    const { length } = items.filter((item) => siteKey(item).kind === kind);
    return length === 0 && isFileTable(kind) ? [] : `${String(length)} ${kind}`;
  });
  printFields(context.out, [
    ['node', report.node_id],
    ['vcluster', report.vcluster_id],
    ['versions', `overlay ${String(report.base_version)}, node ${String(report.node_version)}`],
    ['overlay', `${formatBytes(report.overlay_size_bytes)}, ${report.overlay_checksum}`],
    ['node delta', formatBytes(report.delta_size_bytes)],
    ['duration', `${String(report.duration_ms)} ms`],
    ['configuration', counts.join(', ')],
  ]);
}

async function printConfig(
  context: CliContext,
  items: readonly StoredItem[],
  maxKeys: number,
): Promise<void> {
  const { globals, out } = context;
  // A compute node cannot read contents by their hashes, and the server would log the refusal.
  const wording =
    globals.tls?.cert !== undefined || wantedContents(items).length === 0
      ? WHOLE
      : await withLocalReads(context, (journal) => {
          out.contents.journal = journal;
          return wordingFor(out, items);
        });
  for (const kind of SITE_KINDS) {
    const own = items.filter((item) => siteKey(item).kind === kind);
    if (own.length === 0) continue;
    out.line('');
    out.line(out.colors.bold(`${kind} (${String(own.length)})`));
    for (const item of own.slice(0, maxKeys)) out.line(`  ${describeItem(item, wording)}`);
    if (own.length > maxKeys) out.line(out.colors.dim(`  … ${String(own.length - maxKeys)} more (--full)`));
  }
}
