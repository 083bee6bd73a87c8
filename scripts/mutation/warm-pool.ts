/**
 * A pool for vitest that keeps its process from one mutant to the next, as Stryker's runner for Mocha does. Loading the
 * sources otherwise takes most of the time. Stryker has compiled all mutants into them, and selects one with a variable.
 *
 * A mutant in code that runs while a module loads gets its own process, and so does a test file that needs one.
 */
import {
  ForksPoolWorker,
  type PoolOptions,
  type PoolWorker,
  type TestProject,
  type WorkerRequest,
} from 'vitest/node';

type Listener = (...args: unknown[]) => void;

/** Bounds the memory of the test files that a process has loaded. */
const RUNS_MAX = 50;

let idle: { readonly fork: ForksPoolWorker; readonly runs: number } | undefined;

/** vitest believes that it starts and stops a process. This class answers those requests for a process that keeps running. */
class WarmWorker implements PoolWorker {
  readonly name = 'warm';
  readonly cacheFs = true;
  readonly #project: TestProject;
  readonly #fork: ForksPoolWorker;
  readonly #runs: number;
  #listeners: (readonly [event: string, listener: Listener])[] = [];
  #isKept = false;

  constructor(options: PoolOptions) {
    this.#project = options.project;
    this.#fork = idle?.fork ?? new ForksPoolWorker(options);
    this.#runs = (idle?.runs ?? 0) + 1;
    idle = undefined;
  }

  on(event: string, listener: Listener): void {
    this.#listeners.push([event, listener]);
    this.#fork.on(event, listener);
  }

  off(event: string, listener: Listener): void {
    this.#fork.off(event, listener);
  }

  send(request: WorkerRequest): void {
    if (request.type === 'start' && this.#runs > 1) this.#respond('started');
    else if (request.type === 'stop' && this.#runs < RUNS_MAX) {
      this.#isKept = true;
      this.#respond('stopped');
    } else if (request.type === 'run') {
      // The configuration names the tests that cover this mutant.
      const context = { ...request.context, config: this.#project.serializedConfig };
      this.#fork.send({ ...request, context });
    } else this.#fork.send(request);
  }

  deserialize = (data: unknown): unknown => data;

  start = (): Promise<void> => this.#fork.start();

  async stop(): Promise<void> {
    if (!this.#isKept || idle !== undefined) return this.#fork.stop();
    for (const [event, listener] of this.#listeners.splice(0)) this.off(event, listener);
    idle = { fork: this.#fork, runs: this.#runs };
  }

  #respond(type: 'started' | 'stopped'): void {
    for (const [event, listener] of this.#listeners)
      if (event === 'message') listener({ type, __vitest_worker_response__: true });
  }
}

/** Call this after vitest has resolved the project's configuration, because Stryker overrides the option `pool`. */
export function useWarmPool(project: TestProject): void {
  if (project.config.isolate) return;
  const createPoolWorker = (options: PoolOptions): PoolWorker => {
    const isWarm = Reflect.get(project.getProvidedContext(), 'mutantActivation') === 'runtime';
    return isWarm ? new WarmWorker(options) : Object.assign(new ForksPoolWorker(options), { name: 'warm' });
  };
  Object.assign(project.config, { pool: 'warm', poolRunner: { name: 'warm', createPoolWorker } });
  project.config.setupFiles.push(`${import.meta.dirname}/end-mutant.ts`);
}
