/** `pact-journal overlay`: shows, rebuilds and checks boot overlays. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import type { OverlayInfo } from '@pact-journal/journal-client';
import { withJournal } from '../../connection/journal.ts';
import { withVCluster } from '../../input/unknown-vcluster.ts';
import { formatBytes, printFields, printTable } from '../../output/tables.ts';

export function register(program: Command, context: CliContext): void {
  const overlay = program.command('overlay').description('Show, rebuild and verify boot overlays.');

  overlay
    .command('show')
    .description('Show an overlay. If it is missing or out of date, the server builds it first.')
    .argument('<vcluster>', 'the virtual cluster')
    .option('--stored', 'show the stored overlay, even if it is out of date')
    .action((vcluster: string, flags: { readonly stored?: boolean }) =>
      withJournal(context, async (journal) => {
        const shown = { stored_only: flags.stored === true };
        printOverlay(
          context,
          await withVCluster(context, vcluster, () => journal.overlayInfo(vcluster, shown)),
        );
      }),
    );

  overlay
    .command('list')
    .description('List the overlays of all virtual clusters.')
    .action(() =>
      withJournal(context, async (journal) => {
        const rows: OverlayInfo[] = [];
        for await (const info of journal.overlays()) {
          if (context.globals.json) context.out.json(info);
          else rows.push(info);
        }
        if (context.globals.json) return;
        printTable(
          context.out,
          ['VCLUSTER', 'VERSION', 'SIZE', 'RAW SIZE', 'STALE'],
          rows.map((row) => [
            row.vcluster_id,
            row.version === null ? '-' : String(row.version),
            formatBytes(row.size_bytes),
            formatBytes(row.raw_size_bytes),
            row.stale ? 'yes' : 'no',
          ]),
        );
      }),
    );

  overlay
    .command('rebuild')
    .description('Build and store a new overlay.')
    .argument('<vcluster>', 'the virtual cluster')
    .action((vcluster: string) =>
      withJournal(context, async (journal) => {
        printOverlay(context, await withVCluster(context, vcluster, () => journal.rebuildOverlay(vcluster)));
      }),
    );

  overlay
    .command('verify')
    .description('Compare an overlay with its checksum and with the configuration of the virtual cluster.')
    .argument('<vcluster>', 'the virtual cluster')
    .action(async (vcluster: string) => {
      const { verifyOverlay } = await import('../../boots/overlay-verification.ts');
      await withJournal(context, async (journal) => {
        const verified = await withVCluster(context, vcluster, () => verifyOverlay(journal, vcluster));
        if (context.globals.json) return context.out.json(verified);
        context.out.line(
          `the overlay of ${vcluster} at ${String(verified.version)} is correct: ${String(verified.keys)} ${verified.keys === 1 ? 'key' : 'keys'}, ${verified.checksum}`,
        );
      });
    });
}

function printOverlay(context: CliContext, info: OverlayInfo): void {
  if (context.globals.json) return context.out.json(info);
  printFields(context.out, [
    ['vcluster', info.vcluster_id],
    ['version', info.version === null ? '-' : String(info.version)],
    ['checksum', info.checksum === '' ? '-' : info.checksum],
    ['size', `${formatBytes(info.size_bytes)} (${formatBytes(info.raw_size_bytes)} uncompressed)`],
    ['stale', info.stale ? context.out.colors.yellow('yes') : 'no'],
  ]);
}
