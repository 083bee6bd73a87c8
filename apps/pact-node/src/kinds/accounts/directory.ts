/** Questions to a directory service whose answers a run can do without. A server that hangs must not delay each run. */
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';

const LIMIT_MS = { first: 10_000, perName: 100 };
const PAUSE_SECONDS = 600;
const NO_ANSWER: ProgramResult = { status: 124, stdout: '', output: '' };

/** The uptime until which the service is not asked. */
const silentUntil = new WeakMap<Host['programs'], number>();

export async function askDirectory(
  { programs, clock }: Host,
  program: string,
  args: readonly string[],
): Promise<ProgramResult> {
  if (clock.uptime() < (silentUntil.get(programs) ?? 0)) return NO_ANSWER;
  const timeoutMs = LIMIT_MS.first + LIMIT_MS.perName * args.length;
  const result = await programs.run(program, args, { timeoutMs });
  if (result.status === NO_ANSWER.status) silentUntil.set(programs, clock.uptime() + PAUSE_SECONDS);
  return result;
}
