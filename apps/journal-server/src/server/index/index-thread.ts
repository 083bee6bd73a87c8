import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { IndexRequest } from './index-worker.ts';
import type { Coverage } from './index-writer.ts';

/** The thread that writes the index. Send it one request at a time. */
export class IndexThread {
  readonly #worker: Worker;
  #failure: Error | undefined;
  #waiting: { resolve: (coverage: Coverage | undefined) => void; reject: (error: Error) => void } | undefined;

  constructor() {
    const file = new URL(`./index-worker${extname(import.meta.url)}`, import.meta.url);
    this.#worker = new Worker(file, {
      name: 'index',
      // The flags of the process would apply to the thread too. Node 22 warns when it runs TypeScript.
      execArgv: ['--no-warnings'],
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    });
    const fail = (error: Error): void => {
      this.#failure ??= error;
      this.#waiting?.reject(this.#failure);
    };
    this.#worker.on('message', (coverage: Coverage | undefined) => this.#waiting?.resolve(coverage));
    this.#worker.on('error', fail);
    this.#worker.on('exit', () => fail(new Error('the thread of the index has ended')));
  }

  /** Resolves with what the index covers afterward. If it rejects, the thread has ended. The bytes of segments move to it. */
  ask(request: IndexRequest): Promise<Coverage | undefined> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      const moved =
        request.type === 'add' ? request.segments.map(({ bytes }) => bytes.buffer as ArrayBuffer) : [];
      this.#worker.postMessage(request, moved);
    });
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }
}
