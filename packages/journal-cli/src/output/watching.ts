/** Shows the output of a command again and again, for `--watch`. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { describeFailure } from '../errors.ts';
import { untilInterrupted } from '../interruption.ts';

const INTERVAL_MS = 2_000;
const CLEAR_SCREEN = '\u001B[H\u001B[2J';

export interface WatchFlags {
  readonly watch?: boolean;
}

export function addWatchOption(command: Command): Command {
  return command.option('--watch', 'show it again every 2 seconds until you press Ctrl-C');
}

/**
 * Reads and prints once. With `--watch`, repeats this until Ctrl-C, and continues after errors. On a terminal, each output
 * replaces the one before.
 */
export async function printOrWatch<Shown>(
  { globals, out }: CliContext,
  { watch }: WatchFlags,
  read: () => Promise<Shown>,
  print: (shown: Shown) => void,
): Promise<void> {
  if (watch !== true) return print(await read());
  const clear = (): void => {
    if (out.isTerminal && !globals.json) out.raw(CLEAR_SCREEN);
  };
  await untilInterrupted(async (signal) => {
    while (!signal.aborted) {
      try {
        const shown = await read();
        clear();
        print(shown);
      } catch (error) {
        out.failure(describeFailure(error).message);
      }
      await delay(INTERVAL_MS, undefined, { signal });
    }
  });
}
