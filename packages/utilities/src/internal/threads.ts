/** Runs functions in another thread, so that the event loop stays free. */
import { extname } from 'node:path';
import { parseArgs } from 'node:util';
import { parentPort, Worker, type MessagePort, type ResourceLimits } from 'node:worker_threads';

export type ThreadFunctions = Readonly<Record<string, (input: never) => unknown>>;
type Movable = ArrayBuffer | MessagePort;
type ThreadCall = readonly [name: string, input: unknown];
/** The copy of an error lacks fields such as `code`, so they are sent with it. */
type ThreadResult = { readonly value: unknown } | { readonly error: unknown; readonly fields?: object };

export interface ThreadOptions {
  /** For many short calls: the calls of one turn of the event loop are one message, and so are their results. */
  readonly isBatched?: boolean;
  /** An unused thread ends after this time, which frees its memory. By default, it stays. */
  readonly idleMs?: number;
  readonly resourceLimits?: ResourceLimits;
}

/** Returns the module `name` in the folder of the module `url`, with the same extension: `.ts`, `.js` or `.cjs`. */
export const moduleBeside = (url: string, name: string): URL =>
  new URL(`./${name}${extname(new URL(url).pathname)}`, url);

/** The thread starts with the first call, and again after it has ended. It keeps the process alive only during a call. */
export class SideThread<Served extends ThreadFunctions> {
  readonly #module: URL;
  readonly #options: ThreadOptions;
  /** In the order of the calls. */
  readonly #waiting: ((result: ThreadResult) => void)[] = [];
  readonly #unsent: ThreadCall[] = [];
  readonly #moved: Movable[] = [];
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;

  /** `module` must call {@link serveThread}. */
  constructor(module: URL, options: ThreadOptions = {}) {
    this.#module = module;
    this.#options = options;
  }

  /** `moved` is transferred instead of copied. Rejects with the error of the function, or if the thread ends. */
  async call<Name extends keyof Served & string>(
    name: Name,
    input: Parameters<Served[Name]>[0],
    moved: readonly Movable[] = [],
  ): Promise<ReturnType<Served[Name]>> {
    const worker = (this.#worker ??= this.#start());
    worker.ref();
    this.#moved.push(...moved);
    this.#unsent.push([name, input]);
    if (this.#options.isBatched !== true) this.#send(worker);
    else if (this.#unsent.length === 1) setImmediate(() => this.#send(worker));
    const result = await new Promise<ThreadResult>((resolve) => this.#waiting.push(resolve));
    if ('value' in result) return result.value as ReturnType<Served[Name]>;
    throw result.error instanceof Error ? Object.assign(result.error, result.fields) : result.error;
  }

  /** Ends the thread. The waiting calls reject with `error`. */
  async end(error: unknown = new Error('the thread was ended')): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    clearTimeout(this.#idle);
    this.#unsent.length = this.#moved.length = 0;
    for (const settle of this.#waiting.splice(0)) settle({ error });
    await worker?.terminate();
  }

  #send(worker: Worker): void {
    if (this.#worker === worker) worker.postMessage(this.#unsent.splice(0), this.#moved.splice(0));
  }

  #start(): Worker {
    const { idleMs, resourceLimits = {} } = this.#options;
    const worker = new Worker(this.#module, { execArgv: flagsFor(this.#module), resourceLimits });
    const end = (error?: unknown): void => void (this.#worker === worker && this.end(error));
    if (idleMs !== undefined)
      this.#idle = setTimeout(() => this.#waiting.length > 0 || end(), idleMs).unref();
    worker
      .on('error', end)
      .on('exit', (code) => end(new Error(`the thread exited with status ${String(code)}`)));
    return worker.on('message', (results: readonly ThreadResult[]) => {
      if (this.#worker !== worker) return;
      for (const result of results) this.#waiting.shift()?.(result);
      this.#idle?.refresh();
      if (this.#waiting.length === 0) worker.unref();
    });
  }
}

/** The thread must load the same files of other packages as the process. Other flags, such as `--eval`, must not reach it. */
function flagsFor({ pathname }: URL): string[] {
  const options = { conditions: { type: 'string', short: 'C', multiple: true } } as const;
  const { conditions = [] } = parseArgs({ args: process.execArgv, options, strict: false }).values;
  if (pathname.endsWith('.ts')) conditions.push('@pact-journal/source');
  // Node 22 warns when it runs TypeScript.
  return ['--no-warnings', ...conditions.map((condition) => `--conditions=${String(condition)}`)];
}

/** In the thread: answers the calls of a {@link SideThread}. `movedOf` selects what a result transfers instead of copying. */
export function serveThread<Served extends ThreadFunctions>(
  functions: Served,
  movedOf: (value: ReturnType<Served[keyof Served]>) => readonly Movable[] = () => [],
): void {
  const resultOf = ([name, input]: ThreadCall): ThreadResult => {
    try {
      return { value: functions[name]?.(input as never) };
    } catch (error) {
      const fields = Object.entries(error ?? {}).filter(([, value]) => value !== Object(value));
      return { error, fields: Object.fromEntries(fields) };
    }
  };
  parentPort?.on('message', (calls: readonly ThreadCall[]) => {
    const results = calls.map(resultOf);
    const moved = results.flatMap((result) => ('value' in result ? movedOf(result.value as never) : []));
    parentPort?.postMessage(results, moved);
  });
}
