/** The hooks with which a rollout asks for a node's jobs, drains the node, and returns it to service. */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { SERVICE_CHECKS, summaryOf, uncheckedLinesIn } from '@pact-journal/boot-files/internal/protocol';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { messageOf, say } from '../messages.ts';
import { callHook, failureOf, hasSiteHook, pathOf, runHook } from '../hooks.ts';
import type { Host } from '../system/host.ts';
import type { ProgramOptions } from '../system/programs.ts';
import type { IdleCause, JobReport } from './decide/model.ts';

/** Returns the options that tell a hook where in a rolling plan it runs. */
export const inPhase = (
  phase: 'drain' | 'before' | 'check' | 'watch' | 'after' | undefined,
): ProgramOptions =>
  phase === undefined ? {} : { env: { ...process.env, LC_ALL: 'C', LANGUAGE: 'C', PACT_PHASE: phase } };

/** The hook prints one line per job: its latest end in seconds since 1970, or another word if it has no time limit. A warning is no job. */
export async function askJobs(host: Host): Promise<JobReport> {
  const result = await callHook(host, 'jobs');
  if (result === undefined) return { state: 'unknown' };
  if (result.status !== 0)
    return { state: 'failed', output: failureOf('jobs', result.status, result.output) };
  const warnings = uncheckedLinesIn(result.stdout);
  const outage = warnings.find((line) => line.startsWith(`${SERVICE_CHECKS.outOfService} `));
  const ends = result.stdout
    .split('\n')
    .filter((line) => !warnings.includes(line))
    .join(' ')
    .match(/\S+/gu)
    ?.map((word) => (/^\d{1,11}$/u.test(word) ? Number(word) : Infinity));
  const latest = ends?.reduce((a, b) => Math.max(a, b));
  return latest === undefined
    ? { state: 'idle', ...(outage !== undefined && { output: summaryOf(outage) }) }
    : { state: 'busy', endsAt: latest === Infinity ? undefined : latest };
}

const formerHooks = ({ run }: Host): string => `${run}/drained-hooks`;

/** A change can replace `resume` with one that does not end the drain of the former `idle`. A hook can depend on its path. */
async function resumeAsDrained(host: Host): Promise<void> {
  const [path, former] = [pathOf(host, 'resume'), readText(`${formerHooks(host)}/resume`)];
  const script = 'mount -n --bind "$1" "${2%/*}" && exec "$2"';
  if (former !== undefined && former !== readText(path))
    await host.programs.run('unshare', ['--mount', 'sh', '-c', script, 'sh', formerHooks(host), path]);
  rmSync(formerHooks(host), { recursive: true, force: true });
}

const dueHook = ({ state }: Host): string | undefined => readText(`${state}/drained`)?.trim();

/** `resume` can end any drain, so it runs only for a node in a rollout. The file stays empty if `idle` has run. */
export function noteDueHook(host: Host, name: 'recover' | 'resume'): void {
  if ((dueHook(host) ?? 'recover') === 'recover') writeFileSync(`${host.state}/drained`, `${name}\n`);
}

/** Returns the failure if it must be tried again. */
export async function resumeNode(host: Host): Promise<string | undefined> {
  await resumeAsDrained(host);
  const { failure } = await runHook(host, dueHook(host) === 'recover' ? 'recover' : 'resume');
  if (failure === undefined) rmSync(`${host.state}/drained`);
  else process.stderr.write(`${failure}\n`);
  return failure;
}

/** One run of `idle`. It has no time limit. */
export class IdleHook {
  readonly cause: IdleCause;
  readonly #abort = new AbortController();
  readonly #ended = new AbortController();
  readonly #run: Promise<void>;
  failure: string | undefined;

  constructor(host: Host, cause: IdleCause, isRolling = false) {
    this.cause = cause;
    say(
      `${cause.isForReboot ? 'reboot' : isRolling ? 'rollout' : `rollout-${String(cause.id)}`}: waiting until this node is idle`,
    );
    this.#run = this.#start(host, inPhase(isRolling ? 'drain' : undefined));
  }

  /** Aborts when the hook has ended. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  async #start(host: Host, options: ProgramOptions): Promise<void> {
    try {
      writeFileSync(`${host.state}/drained`, '');
      if (host.hasSystemd && hasSiteHook(host, 'resume'))
        cpSync(dirname(pathOf(host, 'resume')), formerHooks(host), {
          recursive: true,
          force: false,
          verbatimSymlinks: true,
        });
      const { failure } = await runHook(host, 'idle', {
        ...options,
        timeoutMs: Infinity,
        signal: this.#abort.signal,
      });
      this.failure = failure;
    } catch (error) {
      this.failure = messageOf(error);
    }
    this.#ended.abort();
  }

  end(): Promise<void> {
    this.#abort.abort();
    return this.#run;
  }
}
