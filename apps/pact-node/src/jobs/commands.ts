/** The jobs that run a command or a check. Such a job has the whole command, so it can still run after its declaration has ended. */
import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import { failedWith } from '../messages.ts';
import type { Job } from '../state/records.ts';
import type { Host } from '../system/host.ts';
import { failureOf } from '../system/programs.ts';
import { guardEnvironment, type GuardedRun } from '../units/guard-environment.ts';
import { loaderOf } from './loaders.ts';

export type TimedCommand = readonly [seconds: number, ...words: string[]];

export interface CommandFailure {
  readonly status: number;
  readonly reason: Reason;
}

const CHECK = 'check/';
/** Runs systemd-sysusers. */
export const USERS_JOB = 'system/users';

const encoded = (command: TimedCommand): string => Buffer.from(JSON.stringify(command)).toString('base64url');
const decoded = (text: string): TimedCommand =>
  JSON.parse(Buffer.from(text, 'base64url').toString()) as TimedCommand;

/** The units that it waits for follow a `=`, which ends base64. */
export const runJob = (command: TimedCommand, units: readonly string[] = []): string =>
  `run/${encoded(command)}${units.length === 0 ? '' : `=${units.join()}`}`;
export const loadJob = (path: string): string => `load/${encodeURI(path)}`;
/** A check stands among the jobs of a line, because it is no part of the item's version. */
export const checkJob = (command: TimedCommand): string => CHECK + encoded(command);

export const isCommandJob = (job: string): boolean => job.startsWith('run/') || job.startsWith('load/');
export const isUsersJob = ({ verb, target }: Job): boolean => `${verb}/${target}` === USERS_JOB;
export const awaitedUnits = ({ verb, target }: Job): readonly string[] =>
  (verb === 'run' ? target.split('=')[1]?.split(',') : undefined) ?? [];
export const waits = (job: Job): boolean => awaitedUnits(job).length > 0;
export const isCheck = (job: string): boolean => job.startsWith(CHECK);

/** Returns the command of a check for the file with this path. */
export function checkOf(job: string, path: string): TimedCommand {
  const [seconds, ...words] = decoded(job.slice(CHECK.length));
  return [seconds, ...words.map((word) => word.split('%s').join(path))];
}

/** Returns undefined if the job has nothing to do. */
export function commandOfJob(host: Host, verb: string, target: string): TimedCommand | undefined {
  if (verb === 'run') return decoded(target.replace(/=.*/u, ''));
  const words = loaderOf(decodeURI(target))?.(host, decodeURI(target));
  return words && [120, ...words];
}

/** `shown` returns what the reason can have of the output. */
export async function runCommand(
  run: GuardedRun,
  [seconds, program = '', ...args]: TimedCommand,
  what = 'command',
  shown = (output: string): string => `: ${output}`,
): Promise<CommandFailure | undefined> {
  const result = await run.host.programs.run(program, args, {
    variables: guardEnvironment(run),
    timeoutMs: 1_000 * seconds,
    onlyTail: true,
    isForSystem: true,
  });
  const { status } = result;
  if (status === 0) return undefined;
  const how =
    status === 124
      ? `did not end within ${String(seconds)} s`
      : `has ended with status ${String(status)}${shown(result.output.trim() === '' ? 'it has printed nothing' : failureOf(result))}`;
  return { status, reason: failedWith(`the ${what} ${how}`) };
}
