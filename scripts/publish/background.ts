/** Runs programs one after the other, while the main thread blocks on other programs. */
import type { SpawnSyncOptions } from 'node:child_process';
import { on } from 'node:events';
import { Worker, parentPort } from 'node:worker_threads';
import { capture } from '../lib/workspace.mjs';

type Job = readonly [program: string, args: readonly string[], options: SpawnSyncOptions];
interface Result {
  readonly code: number;
  readonly output: string;
}
type OnResult = (result: Result) => void;

parentPort?.on('message', ([program, args, options]: Job) => {
  const { code, output } = capture(program, args, options);
  parentPort?.postMessage({ code, output } satisfies Result);
});

export class Background {
  readonly #worker = new Worker(new URL(import.meta.url));
  readonly #results = on(this.#worker, 'message');
  readonly #callbacks: OnResult[] = [];

  add(program: string, args: readonly string[], options: SpawnSyncOptions, onResult: OnResult): void {
    this.#callbacks.push(onResult);
    this.#worker.postMessage([program, args, options] satisfies Job);
  }

  /** Waits for all programs, and calls their `onResult` in order. */
  async finish(): Promise<void> {
    for (const onResult of this.#callbacks) onResult(...((await this.#results.next()).value as [Result]));
    await this.#worker.terminate();
  }
}
