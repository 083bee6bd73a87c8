import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { SEGMENT_SIZE_BYTES_MAX } from '../limits.ts';
import { findBrokenLink } from '../log/chain-stretch.ts';
import type { ChainStretch } from '../log/chain-stretch.ts';
import { nativeSha256 } from '../sha256.ts';
import type { RestoreReply, RestoreRequest } from './restore-worker.ts';

/** Verifying less than this takes less time than starting a thread. */
const THREAD_SIZE_BYTES_MIN = 512 * 1024;

/**
 * How many stretches the thread can have at the same time. Each of them is a copy. If there are more, the first thread
 * verifies too.
 */
const UNDER_WAY_MAX = 8;

/** How many blocks of memory are kept ready, or are ordered. */
const STOCK = 4;

/**
 * A second thread for a restore. It verifies the hash chain, and prepares memory so that the first thread need not wait
 * for the operating system. If no thread can be started, or if it ends early, the first thread does everything.
 */
export class RestoreThread {
  readonly #underWay = new Map<number, ChainStretch>();
  /** Memory for copies of stretches. The thread returns it. */
  readonly #copies: Uint8Array<ArrayBuffer>[] = [];
  readonly #stock: Uint8Array<ArrayBuffer>[] = [];
  #ordered = 0;
  readonly #workerUrl: URL;
  #state: 'new' | 'running' | 'ended' = 'new';
  #worker: Worker | undefined;
  #broken = -1;
  #whenVerified: (() => void) | undefined;

  constructor(workerUrl: URL = defaultWorkerUrl()) {
    this.#workerUrl = workerUrl;
  }

  /** Verifies a stretch. The stretch must not change until it is verified. */
  verify(stretch: ChainStretch): void {
    const { first, previousHash, bytes, ends } = stretch;
    const isSmall = this.#state === 'new' && bytes.length < THREAD_SIZE_BYTES_MIN;
    const worker = isSmall || this.#underWay.size >= UNDER_WAY_MAX ? undefined : this.#running();
    if (worker === undefined) return this.#verifyHere(stretch);
    this.#underWay.set(first, stretch);
    const memory = this.#copyOf(bytes);
    const sizeBytes = bytes.length;
    post(worker, { type: 'stretch', stretch: { first, previousHash, ends }, memory, sizeBytes });
  }

  /** Returns memory of at least this size. It belongs to the caller. */
  allocate(sizeBytes: number): Uint8Array<ArrayBuffer> {
    const worker = this.#running();
    const memory = this.#stock.pop();
    if (worker !== undefined && this.#stock.length + this.#ordered < STOCK) {
      this.#ordered += 1;
      post(worker, { type: 'memory', sizeBytes });
    }
    return memory !== undefined && memory.length >= sizeBytes ? memory : new Uint8Array(sizeBytes);
  }

  /** Resolves when all stretches are verified. The thread keeps the process alive only while this waits. */
  async verified(): Promise<void> {
    if (this.#underWay.size === 0) return;
    this.#worker?.ref();
    await new Promise<void>((resolve) => {
      this.#whenVerified = resolve;
    });
  }

  /** The position of the first record with a wrong hash so far, or -1. */
  get broken(): number {
    return this.#broken;
  }

  /** Ends the thread. */
  async close(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    this.#state = 'ended';
    this.#stock.length = 0;
    this.#copies.length = 0;
    await worker?.terminate();
  }

  #copyOf(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
    const free = this.#copies.pop();
    const isEnough = free !== undefined && free.length >= bytes.length;
    const copy = isEnough ? free : new Uint8Array(Math.max(bytes.length, SEGMENT_SIZE_BYTES_MAX));
    copy.set(bytes);
    return copy;
  }

  #running(): Worker | undefined {
    if (this.#state !== 'new') return this.#worker;
    this.#state = 'ended';
    let worker: Worker;
    try {
      // Without the flags of the process, because `--eval` and `--input-type` would apply to the thread too.
      worker = new Worker(this.#workerUrl, { name: 'restore', execArgv: [] });
    } catch {
      // The process cannot start more threads.
      return undefined;
    }
    // Node ignores an earlier `unref`.
    worker.once('online', () => {
      if (this.#whenVerified === undefined) worker.unref();
    });
    worker.on('message', (reply: RestoreReply) => this.#take(reply));
    worker.on('error', () => this.#lost(worker));
    worker.on('exit', () => this.#lost(worker));
    this.#state = 'running';
    this.#worker = worker;
    return worker;
  }

  #take(reply: RestoreReply): void {
    if (reply.type === 'memory') {
      this.#ordered -= 1;
      this.#stock.push(reply.memory);
      return;
    }
    this.#copies.push(reply.memory);
    this.#underWay.delete(reply.first);
    this.#found(reply.broken);
  }

  #lost(worker: Worker): void {
    if (this.#worker !== worker) return;
    this.#worker = undefined;
    this.#state = 'ended';
    const left = [...this.#underWay.values()];
    this.#underWay.clear();
    for (const stretch of left) this.#verifyHere(stretch);
  }

  #verifyHere(stretch: ChainStretch): void {
    const memory = this.#copyOf(stretch.bytes);
    const bytes = memory.subarray(0, stretch.bytes.length);
    const broken = findBrokenLink({ ...stretch, bytes }, nativeSha256);
    this.#copies.push(memory);
    this.#found(broken);
  }

  #found(broken: number): void {
    if (broken >= 0 && (this.#broken < 0 || broken < this.#broken)) this.#broken = broken;
    if (this.#underWay.size === 0) this.#whenVerified?.();
  }
}

function post(worker: Worker, request: RestoreRequest): void {
  worker.postMessage(request, request.type === 'stretch' ? [request.memory.buffer] : []);
}

/** Returns the path of this file. The CommonJS build has no `import.meta`, and the other one has no `__filename`. */
function thisFile(): string {
  return typeof __filename === 'string' ? pathToFileURL(__filename).href : import.meta.url;
}

/** Returns the URL of the thread's file, next to this one and with the same extension: `.ts`, `.js` or `.cjs`. */
function defaultWorkerUrl(): URL {
  const extension = /\.[a-z]+$/.exec(new URL(thisFile()).pathname)?.[0] ?? '.js';
  return new URL(`./restore-worker${extension}`, thisFile());
}
