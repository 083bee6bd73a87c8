/** `pact-journal capture`: prints the configuration of this machine as a state delta. */
import { stat, writeFile } from 'node:fs/promises';
import { DELTA_KINDS, type DeltaKind, type StateDelta } from '@pact-journal/journal-state';
import { Option, type Command } from 'commander';
import { visibleJson } from '@pact-journal/site-config/internal/text';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { parseCount, parseKinds } from '../../input/parse.ts';

interface CaptureFlags {
  readonly include?: readonly DeltaKind[];
  readonly etcMaxBytes?: number;
  readonly root: string;
  readonly output?: string;
  readonly identity?: true;
  readonly splitHost?: string;
}

export function register(program: Command, context: CliContext): void {
  program
    .command('capture')
    .description(
      'Print the current configuration of this machine as a state delta: mounts, files in /etc, network interfaces, services, ' +
        'sysctls, packages and GPUs. Unreadable, volatile and secret items are skipped, and counted on stderr. So are ' +
        "the host's own items: names, ids and addresses that no other machine may have.",
    )
    .option(
      '--include <kinds>',
      `comma-separated list of ${DELTA_KINDS.join(', ')} (default all)`,
      parseKinds('--include', DELTA_KINDS),
    )
    .option('--etc-max-bytes <n>', 'skip larger files (default 1048576)', parseCount('--etc-max-bytes', 0))
    .option('--root <dir>', 'capture the system in this directory', '/')
    .option('--identity', "include the host's own items, for a commit to this node only")
    .addOption(
      new Option(
        '--split-host <file>',
        "write the host's own items to this file, for a commit to this node",
      ).conflicts('identity'),
    )
    .option('-o, --output <file>', 'write to this file instead of stdout')
    .action(async (flags: CaptureFlags) => {
      await checkRoot(flags.root);
      const { captureHost, completeDelta } = await import('@pact-journal/host-capture');
      const capture = await captureHost({
        root: flags.root,
        ...(flags.include === undefined ? {} : { include: flags.include }),
        ...(flags.etcMaxBytes === undefined ? {} : { etcMaxBytes: flags.etcMaxBytes }),
      });
      const delta = flags.identity === true ? completeDelta(capture) : capture.delta;
      if (flags.splitHost !== undefined) await write(flags.splitHost, formatDelta(capture.hostDelta));
      const text = formatDelta(delta);
      if (flags.output === undefined) context.out.raw(text);
      else await write(flags.output, text);
      const counts = DELTA_KINDS.filter((kind) => delta[kind].length > 0).map(
        (kind) => `${String(delta[kind].length)} ${kind}`,
      );
      context.out.note(
        `captured ${String(itemCount(delta))} ${itemCount(delta) === 1 ? 'item' : 'items'}: ${counts.join(', ')}`,
      );
      const skipped = capture.leftOut.map((part) => `${String(part.count)} ${part.kind} (${part.reason})`);
      const hostItems = `${String(itemCount(capture.hostDelta))} host's own`;
      if (flags.splitHost !== undefined) context.out.note(`wrote ${hostItems} to ${flags.splitHost}`);
      else if (flags.identity !== true && itemCount(capture.hostDelta) > 0) skipped.unshift(hostItems);
      if (skipped.length > 0) context.out.note(`skipped: ${skipped.join(', ')}`);
    });
}

function itemCount(delta: StateDelta): number {
  return DELTA_KINDS.reduce((sum, kind) => sum + delta[kind].length, 0);
}

/** Checks that the root exists. Otherwise the capture would be empty, like a machine without configuration. */
async function checkRoot(root: string): Promise<void> {
  let reason = 'is not a directory';
  try {
    if ((await stat(root)).isDirectory()) return;
  } catch (error) {
    reason = `cannot be read (${error instanceof Error ? error.message : String(error)})`;
  }
  throw new CliError('usage', `--root: ${root} ${reason}: give the directory that contains the system's etc`);
}

/** Formats JSON with one item per line, so that captures can be compared with `diff`. */
export function formatDelta(delta: StateDelta): string {
  const kinds = DELTA_KINDS.map((kind) => {
    const items = delta[kind].map((item) => visibleJson(JSON.stringify(item)));
    return `${JSON.stringify(kind)}:[${items.length === 0 ? '' : `\n${items.join(',\n')}\n`}]`;
  });
  return `{${kinds.join(',\n')}}\n`;
}

async function write(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text);
  } catch (error) {
    throw new CliError(
      'failed',
      `cannot write the capture to ${path}: ${error instanceof Error ? error.message : String(error)}`,
      {
        cause: error,
      },
    );
  }
}
