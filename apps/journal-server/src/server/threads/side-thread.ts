/** Runs functions in another thread, so that the thread of Raft stays free. */
import { getPriority, setPriority } from 'node:os';
import { extname } from 'node:path';
import { parentPort, Worker, type MessagePort } from 'node:worker_threads';

type Functions = Readonly<Record<string, (input: never) => unknown>>;
type ThreadCall = readonly [name: string, input: unknown];
type ThreadResult = { readonly value: unknown } | { readonly error: unknown };

/** An unused thread ends after this time, which frees its memory. */
const IDLE_MS = 60_000;
const NICER_BY = 5;
const NICENESS_MAX = 19;

/** The thread starts with the first call. The calls of one turn of the event loop are one message. */
export class SideThread<Served extends Functions> {
  readonly #name: string;
  /** In the order of the calls. */
  readonly #waiting: ((result: ThreadResult) => void)[] = [];
  readonly #unsent: ThreadCall[] = [];
  readonly #ports: MessagePort[] = [];
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;

  /** `name`: a module that calls `serveThread`. It is next to this one, both in the sources and in a build. */
  constructor(name: string) {
    this.#name = name;
  }

  /** `ports` move to the thread. Rejects with the error of the function, or if the thread fails. */
  async call<Name extends keyof Served & string>(
    name: Name,
    input: Parameters<Served[Name]>[0],
    ports: readonly MessagePort[] = [],
  ): Promise<ReturnType<Served[Name]>> {
    this.#worker ??= this.#start();
    this.#worker.ref();
    this.#ports.push(...ports);
    if (this.#unsent.push([name, input]) === 1)
      setImmediate(() => this.#worker?.postMessage(this.#unsent.splice(0), this.#ports.splice(0)));
    const result = await new Promise<ThreadResult>((resolve) => this.#waiting.push(resolve));
    if ('error' in result) throw result.error;
    return result.value as ReturnType<Served[Name]>;
  }

  #start(): Worker {
    const ending = extname(import.meta.url);
    const worker = new Worker(new URL(`./${this.#name}${ending}`, import.meta.url), {
      name: this.#name,
      execArgv: ['--no-warnings', ...(ending === '.ts' ? ['--conditions=@pact-journal/source'] : [])],
    });
    const end = (error?: unknown): void => {
      if (this.#worker !== worker) return;
      this.#worker = undefined;
      clearTimeout(this.#idle);
      this.#unsent.length = this.#ports.length = 0;
      for (const settle of this.#waiting.splice(0)) settle({ error });
      void worker.terminate();
    };
    this.#idle = setTimeout(() => this.#waiting.length > 0 || end(), IDLE_MS).unref();
    return worker.on('error', end).on('message', (results: readonly ThreadResult[]) => {
      if (this.#worker !== worker) return;
      for (const result of results) this.#waiting.shift()?.(result);
      this.#idle?.refresh();
      if (this.#waiting.length === 0) worker.unref();
    });
  }
}

/** In the thread: answers the calls of a `SideThread`. */
export function serveThread(functions: Functions): void {
  // Only Linux has a priority for each thread.
  if (process.platform === 'linux') lowerOwnPriority();
  const resultOf = ([name, input]: ThreadCall): ThreadResult => {
    try {
      return { value: functions[name]?.(input as never) };
    } catch (error) {
      return { error };
    }
  };
  parentPort?.on('message', (calls: readonly ThreadCall[]) => parentPort?.postMessage(calls.map(resultOf)));
}

function lowerOwnPriority(): void {
  try {
    setPriority(Math.min(NICENESS_MAX, getPriority() + NICER_BY));
  } catch {
    // A sandbox can forbid it.
  }
}
