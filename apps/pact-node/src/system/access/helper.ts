/**
 * Runs system calls in a child process, so that they can time out. A thread would not do: it cannot be killed, so its call would
 * still take effect hours later, and Node could not exit until then.
 *
 * Requests and responses are serialized by V8, and each is preceded by its length in four bytes.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type * as V8 from 'node:v8';
import { systemCalls, type SystemCalls } from './calls.ts';
import { AccessError, hasCode } from './errors.ts';

const fs = process.getBuiltinModule('node:fs');

interface HelperResponse {
  readonly value?: unknown;
  readonly isStats?: boolean;
  readonly error?: { readonly code: string | undefined; readonly message: string };
}

/** Starting Node can be slow on a busy machine, and must not count against a file server. */
const START_TIMEOUT_MS = 30_000;
const POLL_MS_MAX = 20;

/** The child's main function. It is sent as source code, so it can use only its parameters and globals. */
function serve(
  files: typeof fs,
  v8: typeof V8,
  calls: Record<string, (...args: unknown[]) => unknown>,
): void {
  const receive = (length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    for (let at = 0; at < length;) at += files.readSync(0, bytes, at, length - at, null) || process.exit();
    return bytes;
  };
  // The first response announces that the child is ready.
  for (let response: HelperResponse = {}; ;) {
    const frame = Buffer.concat([Buffer.alloc(4), v8.serialize(response)]);
    frame.writeUInt32LE(frame.length - 4);
    files.writeFileSync(1, frame);
    const [name, args] = v8.deserialize(receive(receive(4).readUInt32LE())) as [string, unknown[]];
    try {
      const value = calls[name]?.(...args);
      response = { value, isStats: value instanceof files.Stats };
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      response = { error: { code, message } };
    }
  }
}

/** Node has no public way to use a child's pipe synchronously. */
interface ChildPipe {
  readonly _handle: { readonly fd: number } | null;
  unref(): void;
}

export class FileHelper {
  // Most runs have no remote path, and need not load this module.
  readonly #v8 = process.getBuiltinModule('node:v8');
  readonly #sleeper = new Int32Array(new SharedArrayBuffer(4));
  readonly #child: ChildProcess;
  readonly #pipes: readonly (ChildPipe | undefined)[];
  #isStopped = false;

  constructor() {
    const script = `(${String(serve)})(require('fs'), require('v8'), (${String(systemCalls)})(require('fs')))`;
    const flags = process.execArgv.filter((flag) => flag === '--jitless' || flag === '--disable-sigusr1');
    // An upgrade of the package can have replaced the file that this process was started from.
    this.#child = spawn('/proc/self/exe', [...flags, '--v8-pool-size=1', '--eval', script], {
      argv0: 'pact-node-files',
      cwd: '/',
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
    }).on('error', () => undefined);
    this.#child.unref();
    this.#pipes = [this.#child.stdin, this.#child.stdout] as unknown as ChildPipe[];
    for (const pipe of this.#pipes) pipe?.unref();
    this.#receive(performance.now() + START_TIMEOUT_MS);
  }

  get isUsable(): boolean {
    return !this.#isStopped && !this.hasExited;
  }

  /** Some file systems keep even a killed process until their server responds. */
  get hasExited(): boolean {
    return (this.#child.exitCode ?? this.#child.signalCode) !== null;
  }

  /** Blocks until the call returns. After a timeout, the helper is killed, and the error has the code `ETIMEDOUT`. */
  call(name: keyof SystemCalls, args: readonly unknown[], timeoutMs: number): unknown {
    const deadline = performance.now() + timeoutMs;
    const frame = Buffer.concat([Buffer.alloc(4), this.#v8.serialize([name, args])]);
    frame.writeUInt32LE(frame.length - 4);
    this.#transfer('send', frame, deadline);
    const { value, isStats, error } = this.#receive(deadline);
    if (error !== undefined) throw Object.assign(new Error(error.message), { code: error.code });
    return isStats === true ? Object.setPrototypeOf(value, fs.Stats.prototype) : value;
  }

  stop(): void {
    this.#isStopped = true;
    this.#child.kill('SIGKILL');
  }

  #receive(deadline: number): HelperResponse {
    const length = this.#transfer('receive', Buffer.alloc(4), deadline).readUInt32LE();
    return this.#v8.deserialize(this.#transfer('receive', Buffer.alloc(length), deadline)) as HelperResponse;
  }

  /** Sends or fills all of `bytes`. The pipes do not block, so this polls with exponential backoff. */
  #transfer(direction: 'send' | 'receive', bytes: Buffer, deadline: number): Buffer {
    for (let at = 0, pauseMs = 0.02; at < bytes.length;) {
      const count = this.#transferSome(direction, bytes.subarray(at));
      if (count === 0 || (count === undefined && performance.now() > deadline)) {
        this.stop();
        throw new AccessError(
          count === 0 ? 'EINVAL' : 'ETIMEDOUT',
          'the helper process for remote files has ended',
        );
      }
      if (count !== undefined) at += count;
      else Atomics.wait(this.#sleeper, 0, 0, (pauseMs = Math.min(1.3 * pauseMs, POLL_MS_MAX)));
    }
    return bytes;
  }

  /** Returns the number of bytes: 0 if the child has ended, and undefined if it is busy. */
  #transferSome(direction: 'send' | 'receive', bytes: Buffer): number | undefined {
    const descriptor = this.#pipes[direction === 'send' ? 0 : 1]?._handle?.fd;
    if (descriptor === undefined || this.#isStopped) return 0;
    try {
      return direction === 'send' ? fs.writeSync(descriptor, bytes) : fs.readSync(descriptor, bytes);
    } catch (error) {
      return hasCode(error, 'EAGAIN', 'EINTR') ? undefined : 0;
    }
  }
}
