/** Asks before a large change. */
import { createInterface } from 'node:readline';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';

/** Returns if the user answers yes. Throws otherwise, and without a terminal. */
export async function confirm({ out, stdin }: CliContext, question: string): Promise<void> {
  if (!out.isErrorTerminal) throw new CliError('usage', 'no terminal to ask: pass --yes, or --plan');
  out.remark(`${question} [y/N] `);
  const lines = createInterface({ input: stdin });
  for await (const answer of lines) {
    if (/^y(?:es)?$/iu.test(answer.trim())) return;
    break;
  }
  throw new CliError('failed', 'nothing was changed');
}
