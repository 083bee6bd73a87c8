/** Runs programs of the node, and no shell reads their arguments. No wait for a program that has got a signal is unbounded. */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { forgetPaths } from './access/lookup.ts';
import { remoteMounts } from './access/mounts.ts';
import { bestEffort, exists } from './files.ts';

export interface ProgramResult {
  /** As in a shell: 124 after the time limit or an abort, 126 or 127 if it cannot start, and 128 plus a signal. */
  readonly status: number;
  readonly stdout: string;
  /** The end of both streams. */
  readonly output: string;
}

export interface ProgramOptions {
  /** Default: one minute. `Infinity` sets no limit. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Becomes descriptor 3 of the program. */
  readonly descriptor?: number;
  /** For a program that can print without end: `stdout` stays empty. */
  readonly onlyTail?: boolean;
  /** Discards the output, which saves setting up two sockets. */
  readonly onlyStatus?: boolean;
  readonly input?: string | undefined;
  /** Replaces the whole environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** Adds to the default environment. */
  readonly variables?: NodeJS.ProcessEnv;
  /** The program changes the system, so it starts in `/` with the usual umask. */
  readonly isForSystem?: boolean;
}

export interface Programs {
  has(name: string): boolean;
  /** Never rejects. The time limit and an abort end the program with all its children. */
  run(program: string, args: readonly string[], options?: ProgramOptions): Promise<ProgramResult>;
  /** For a program that the caller talks to while it runs. */
  start(program: string, args: readonly string[], options: SpawnOptions): ChildProcess;
}

const KILL_AFTER_MS = 2_000;
/** A daemon that the program has started can keep the pipes open. */
const DRAIN_MS = 200;
const TAIL_LENGTH = 4_096;

const groups = new Set<number>();

function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // All its processes have ended.
  }
}

/** Call this before the process exits. */
export function endPrograms(): void {
  for (const pid of groups) signalGroup(pid, 'SIGTERM');
}

const hasProgram = (name: string): boolean =>
  (process.env['PATH'] ?? '').split(':').some((folder) => bestEffort(() => exists(`${folder}/${name}`)));

/** Drops the directories that do not answer from PATH. This process would wait while a child searches one of them for its program. */
function withReachablePath(env: NodeJS.ProcessEnv, program: string): NodeJS.ProcessEnv {
  if (remoteMounts().size === 0) return env;
  const answers = (folder: string): boolean => bestEffort(() => exists(`${folder}/${program}`)) !== undefined;
  return { ...env, PATH: env['PATH']?.split(':').filter(answers).join(':') };
}

function startProgram(program: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  // This throws if the program itself is on a mount that does not answer.
  if (program.startsWith('/')) exists(program);
  const env = withReachablePath(options.env ?? process.env, program);
  // The program can change any path, or unmount one.
  forgetPaths();
  return spawn(program, args, { ...options, env }).on('exit', forgetPaths);
}

/** Node connects a program through sockets. SELinux confines some programs, and lets them use only pipes. */
const needsPipe = (program: string, isForSystem: boolean): boolean =>
  (isForSystem || /^(?:ip|ip6?tables.*|ipset|modprobe|nft|rpm)$/u.test(program)) &&
  existsSync('/sys/fs/selinux/enforce');

/** A daemon can keep the pipe open, so the exit status follows the output, between two copies of `mark`. */
function commandLineOf(
  program: string,
  args: readonly string[],
  { isForSystem, hasInput }: { readonly isForSystem: boolean; readonly hasInput: boolean },
  mark: string | undefined,
): readonly [string, readonly string[]] {
  const piped = (end: string): string =>
    `${hasInput ? 'cat | ' : ''}{ (exec "$@"${isForSystem ? ' 2>&1' : ''}); printf ${end}%d${end} $?; } | cat`;
  const script = `umask 022; cd /; ${mark === undefined ? 'exec "$@"' : piped(mark)}`;
  return mark !== undefined || isForSystem ? ['sh', ['-c', script, 'sh', program, ...args]] : [program, args];
}

function runProgram(
  program: string,
  args: readonly string[],
  {
    timeoutMs = 60_000,
    signal,
    descriptor,
    onlyTail = false,
    onlyStatus = false,
    input,
    variables,
    env = { ...process.env, ...variables, LC_ALL: 'C', LANGUAGE: 'C', SYSTEMD_COLORS: '0' },
    isForSystem = false,
  }: ProgramOptions = {},
): Promise<ProgramResult> {
  return new Promise<ProgramResult>((resolve) => {
    const mark = needsPipe(program, isForSystem) ? `end${Math.random().toString(36).slice(2)}_` : undefined;
    const child = startProgram(
      ...commandLineOf(program, args, { isForSystem, hasInput: input !== undefined }, mark),
      {
        detached: true,
        stdio: [
          input === undefined ? 'ignore' : 'pipe',
          onlyStatus ? 'ignore' : 'pipe',
          onlyStatus ? 'ignore' : 'pipe',
          ...(descriptor === undefined ? [] : [descriptor]),
        ],
        env,
      },
    );
    child.stdin?.on('error', () => undefined).end(input);
    const { pid } = child;
    const timers: NodeJS.Timeout[] = [];
    let [stdout, output, recent, isEnded] = ['', '', '', false];
    let marked: number | undefined;
    const finish = (status: number): void => {
      for (const timer of timers) clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      if (groups.delete(pid ?? 0) && isEnded) signalGroup(pid, 'SIGKILL');
      child.unref();
      for (const stream of [child.stdout, child.stderr]) (stream as { unref?: () => void } | null)?.unref?.();
      resolve({ status: isEnded ? 124 : (marked ?? status), stdout, output });
    };
    const end = (): void => {
      isEnded = true;
      signalGroup(pid, 'SIGTERM');
      timers.push(setTimeout(finish, KILL_AFTER_MS, 124));
    };
    const note = (text: string): void => void (output = (output + text).slice(-TAIL_LENGTH));
    if (pid !== undefined) groups.add(pid);
    if (timeoutMs !== Infinity) timers.push(setTimeout(end, timeoutMs));
    signal?.addEventListener('abort', end);
    child.stderr?.setEncoding('utf8').on('data', note);
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      if (!onlyTail) stdout += text;
      const [whole, status] =
        (mark === undefined ? null : new RegExp(`${mark}(\\d+)${mark}`, 'u').exec(recent + text)) ?? [];
      recent = (recent + text).slice(-100);
      note(text);
      if (whole === undefined) return;
      [stdout, output] = [stdout.replace(whole, ''), output.replace(whole, '')];
      // The other stream can have its last words ready.
      setImmediate(finish, (marked = Number(status)));
    });
    child.on('error', ({ code }: NodeJS.ErrnoException) => {
      note(`cannot run ${program}: ${String(code)}`);
      finish(code === 'ENOENT' ? 127 : 126);
    });
    child.on('exit', (code, killer) => {
      const status = code ?? 128 + (killer === null ? 0 : constants.signals[killer]);
      child.on('close', () => finish(status));
      timers.push(setTimeout(() => setImmediate(finish, status), DRAIN_MS));
    });
  }).catch((error: unknown) => ({
    status: 126,
    stdout: '',
    output: `cannot run ${program}: ${String(error)}`,
  }));
}

export const SYSTEM_PROGRAMS: Programs = { has: hasProgram, run: runProgram, start: startProgram };

/** Returns what the program has printed. If it fails, throws the first line of its output. */
export async function mustRun(
  { programs }: { readonly programs: Programs },
  program: string,
  args: readonly string[],
  options?: ProgramOptions,
): Promise<string> {
  const { status, stdout, output } = await programs.run(program, args, options);
  if (status !== 0)
    throw new Error(/.+/u.exec(output)?.[0] ?? `${program}: ${failureOf({ status, stdout, output })}`);
  return stdout;
}

/** Returns the end of a program's output as one line, or else how it has ended. */
export const failureOf = ({ status, output }: ProgramResult): string =>
  output
    .replaceAll(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(-600) || (status === 124 ? 'the program has timed out' : `no output, status ${String(status)}`);

const BATCH_SIZE = 200;

/** Divides arguments, so that each command line stays below the kernel's limit. */
export const inBatches = <Value>(values: readonly Value[]): readonly (readonly Value[])[] =>
  Array.from({ length: Math.ceil(values.length / BATCH_SIZE) }, (_, at) =>
    values.slice(at * BATCH_SIZE, (at + 1) * BATCH_SIZE),
  );
