/** `pact-journal storm`: boots many nodes at once and measures the time. */
import type { Command } from 'commander';
import { lowerPriority } from '@pact-journal/utilities/internal/system';
import { bootEndpoints, type CliContext } from '../../context.ts';
import { tokenSourceOf } from '../../connection/token.ts';
import { tlsOptions } from '../../connection/channel.ts';
import { CliError } from '../../errors.ts';
import { parseCount, parseDuration } from '../../input/parse.ts';
import type { StormReport } from '../../boots/storm/statistics.ts';
import { formatCount, printFields } from '../../output/tables.ts';

interface StormFlags {
  readonly vcluster: string;
  readonly nodes: number;
  readonly concurrency: number;
  readonly nodePrefix: string;
  readonly timeout: number;
  readonly niceness: number;
}

export function register(program: Command, context: CliContext): void {
  program
    .command('storm')
    .description(
      'Boot many nodes at once, verify every payload, and print throughput and latencies. Simultaneous boots use separate ' +
        'connections. With several --endpoint, the connections are spread over them.',
    )
    .requiredOption('--vcluster <name>', 'boot into this virtual cluster')
    .option('--nodes <n>', 'total number of boots', parseCount('--nodes', 1, 10_000_000), 10_000)
    .option('--concurrency <n>', 'simultaneous boots', parseCount('--concurrency', 1, 100_000), 1000)
    .option('--node-prefix <text>', "prefix of the nodes' names; a number follows", 'storm-')
    .option('--timeout <duration>', 'time limit for one boot', parseDuration('--timeout'), 30)
    .option(
      '--niceness <n>',
      'lowers the CPU priority of the storm, as nice(1) does, so that it does not slow down a server on the same machine',
      parseCount('--niceness', 0, 19),
      5,
    )
    .action(async (flags: StormFlags) => {
      lowerPriority(flags.niceness);
      const [{ runStorm }, { decodeOverlay }, { startProgress }] = await Promise.all([
        import('../../boots/storm/storm.ts'),
        import('../../boots/boot.ts'),
        import('../../output/progress.ts'),
      ]);
      const progress = startProgress(context, flags.nodes, (done, failed) =>
        failed === 0
          ? `${formatCount(done)} booted`
          : `${formatCount(done - failed)} booted, ${formatCount(failed)} failed`,
      );
      const { report, examples } = await runStorm({
        endpoints: bootEndpoints(context.globals),
        token: await tokenSourceOf(context),
        tls: await tlsOptions(context.globals.tls),
        vcluster: flags.vcluster,
        nodes: flags.nodes,
        concurrency: flags.concurrency,
        nodePrefix: flags.nodePrefix,
        timeoutMs: flags.timeout * 1000,
        decode: decodeOverlay,
        onProgress: (statistics) => {
          progress.update(statistics.done, statistics.failed);
        },
      });
      progress.stop();
      if (context.globals.json) context.out.json(report);
      else printReport(context, report);
      if (report.failed > 0) throw failure(report, examples);
    });
}

function printReport(context: CliContext, report: StormReport): void {
  printFields(context.out, [
    ['boots', `${formatCount(report.succeeded)} of ${formatCount(report.nodes)}`],
    ['duration', `${String(report.duration_s)} s`],
    ['boots/s', formatCount(report.boots_per_s)],
    ['MB/s', String(report.mb_per_s)],
    ['p50', `${String(report.p50_ms)} ms`],
    ['p99', `${String(report.p99_ms)} ms`],
    ['max', `${String(report.max_ms)} ms`],
    ...Object.entries(report.failures).map(([code, count]): [string, string] => [code, formatCount(count)]),
  ]);
}

/** If all boots failed, the exit status gives the reason: unreachable, refused or damaged. */
function failure(report: StormReport, examples: ReadonlyMap<string, string>): CliError {
  const [code, example] = [...examples][0] ?? ['UNKNOWN', ''];
  const message = `${formatCount(report.failed)} of ${formatCount(report.nodes)} boots failed, the first with ${code}: ${example}`;
  if (report.failures['CORRUPT'] !== undefined) return new CliError('damaged', message);
  if (report.succeeded > 0) return new CliError('failed', message);
  return new CliError(UNREACHABLE.has(code) ? 'unreachable' : 'refused', message);
}

const UNREACHABLE: ReadonlySet<string> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED']);
