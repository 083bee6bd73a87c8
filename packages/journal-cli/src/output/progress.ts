/** Shows a progress bar on stderr, if it is a terminal. */
import { Presets, SingleBar } from 'cli-progress';
import type { CliContext } from '../context.ts';

export interface ProgressBar {
  update(done: number, failed: number): void;
  stop(): void;
}

const SILENT: ProgressBar = { update: () => undefined, stop: () => undefined };

export function startProgress(
  context: CliContext,
  total: number,
  describe: (done: number, failed: number) => string,
): ProgressBar {
  const text = (done: number, failed: number): string => context.out.printable(describe(done, failed));
  if (context.globals.json || !context.out.isErrorTerminal) return SILENT;
  const bar = new SingleBar(
    {
      format: '{bar} {percentage}% | {text} | {duration_formatted}',
      stream: process.stderr,
      fps: 10,
      hideCursor: true,
    },
    Presets.shades_classic,
  );
  bar.start(total, 0, { text: text(0, 0) });
  return {
    update: (done, failed) => {
      bar.update(done, { text: text(done, failed) });
    },
    stop: () => {
      bar.stop();
    },
  };
}
