/**
 * Runs file system calls in a helper process, with a time limit.
 *
 * A call to a mount that hangs cannot be canceled. In this process, it would hold one of the four threads of libuv,
 * which the Raft log needs, and it would prevent the exit. Worker threads share these threads. A process can be killed.
 *
 * All stores share one helper. It starts with the first call, and ends with this process. A bundle lacks the helper's
 * file, and makes the calls itself, without the time limit.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { moduleBeside } from '@pact-journal/utilities/internal/threads';
import { BackupError } from '../errors.ts';
import { fileCalls, type HelperCalls, type FileRequest, type FileResponse } from './file-calls.ts';

/** The entry point is next to this file, both in the sources and in a build. A CommonJS bundle has no URL. */
const MAIN = moduleBeside(import.meta.url || 'file:///bundle.cjs', 'file-helper-main');
const HAS_HELPER = existsSync(MAIN);
/** Some file systems keep a killed process until they respond again. */
const PROCESSES_MAX = 3;
const START_TIMEOUT_MS = 30_000;

export interface CallLimits {
  /** Time limit without progress, in milliseconds. */
  readonly timeoutMs: number;
  /** Ends the wait. The call can still take effect. */
  readonly signal: AbortSignal;
}

export type HelperResult<Name extends keyof HelperCalls> = Awaited<ReturnType<HelperCalls[Name]>>;

interface PendingCall {
  /** Starts the time limit again. */
  progress(): void;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** The helpers that have not exited. At most one of them is usable. */
const helpers = new Set<Helper>();

/** Rejects with the `code` of the file system, or with the `BackupError` `slow` or `unavailable`. */
export async function callHelper<Name extends keyof HelperCalls>(
  name: Name,
  args: Parameters<HelperCalls[Name]>,
  limits: CallLimits,
): Promise<HelperResult<Name>> {
  limits.signal.throwIfAborted();
  if (!HAS_HELPER) {
    const call = fileCalls(() => undefined)[name] as (...all: readonly unknown[]) => Promise<unknown>;
    return (await call(...args)) as HelperResult<Name>;
  }
  const usable = [...helpers].find(({ isUsable }) => isUsable);
  if (usable === undefined && helpers.size >= PROCESSES_MAX)
    throw new BackupError('slow', 'earlier requests still hang in the file system: check the mount');
  return (await (usable ?? new Helper()).call(name, args, limits)) as HelperResult<Name>;
}

class Helper {
  readonly #child: ChildProcess;
  readonly #pending = new Map<number, PendingCall>();
  #state: 'starting' | 'ready' | 'ended' = 'starting';
  #nextId = 0;

  constructor() {
    const child = fork(MAIN, {
      // The sources must run without a build of the packages that they import.
      execArgv: MAIN.pathname.endsWith('.ts') ? ['--conditions=@pact-journal/source'] : [],
      env: { ...process.env, NODE_OPTIONS: '' },
      serialization: 'advanced',
      // A helper that hangs must not keep the output of this process open.
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#child = child;
    if (child.pid !== undefined) helpers.add(this);
    const failed = (why: string): void =>
      this.#end(new BackupError('unavailable', `the helper process for the directory failed (${why})`));
    child.on('message', (response: FileResponse) => this.#receive(response));
    child.on('error', ({ message }) => failed(message));
    child.on('exit', (code, signal) => {
      helpers.delete(this);
      failed(signal ?? `exit status ${String(code)}`);
    });
    // Only the timers of pending calls keep this process alive.
    child.unref();
    child.channel?.unref();
  }

  get isUsable(): boolean {
    return this.#state !== 'ended';
  }

  call(
    name: keyof HelperCalls,
    args: readonly unknown[],
    { timeoutMs, signal }: CallLimits,
  ): Promise<unknown> {
    const id = this.#nextId++;
    let timer: NodeJS.Timeout | undefined;
    const progress = (): void => {
      const limitMs = this.#state === 'starting' ? START_TIMEOUT_MS : timeoutMs;
      const expire = (): void =>
        this.#end(
          new BackupError('slow', `no response in time (${String(limitMs / 1_000)} s): check the mount`),
        );
      clearTimeout(timer);
      // If this process was busy, the response can be waiting. The second timer lets it arrive.
      timer = setTimeout(() => (timer = setTimeout(expire, 10)), limitMs);
    };
    const abort = (): void => this.#pending.get(id)?.reject(signal.reason);
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { progress, resolve, reject });
      signal.addEventListener('abort', abort);
      progress();
      // Otherwise the event `error` or `exit` follows.
      if (this.#child.connected) this.#child.send({ id, name, args } satisfies FileRequest);
    }).finally(() => {
      this.#pending.delete(id);
      signal.removeEventListener('abort', abort);
      clearTimeout(timer);
    });
  }

  #receive(response: FileResponse): void {
    if (this.#state === 'ended') return;
    if (response.kind === 'ready') {
      this.#state = 'ready';
      for (const call of this.#pending.values()) call.progress();
      return;
    }
    const call = this.#pending.get(response.id);
    if (response.kind === 'progress') call?.progress();
    else if (response.kind === 'done') call?.resolve(response.result);
    else call?.reject(Object.assign(new Error(response.message), { code: response.code }));
  }

  #end(error: BackupError): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL');
    for (const call of this.#pending.values()) call.reject(error);
  }
}
