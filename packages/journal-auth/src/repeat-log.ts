/** Logs problems that repeat: the first one at once, and then at most one line per minute with a count. */
import type { SecurityLog } from './options.ts';

const INTERVAL_MS = 60_000;
/** Limits the memory, because callers can influence the keys, for example with their addresses. */
const PROBLEMS_MAX = 1_000;
const OTHERS = 'others';

export interface RepeatLogOptions {
  /** Minimum time between two lines about the same problem, in milliseconds. The default is one minute. */
  readonly intervalMs?: number;
}

interface Problem {
  readonly timer: NodeJS.Timeout;
  fields: object;
  /** Number of repetitions since the last line. */
  times: number;
}

export class RepeatLog {
  readonly #log: Pick<SecurityLog, 'warn'>;
  readonly #intervalMs: number;
  readonly #problems = new Map<string, Problem>();

  constructor(log: Pick<SecurityLog, 'warn'>, { intervalMs = INTERVAL_MS }: RepeatLogOptions = {}) {
    this.#log = log;
    this.#intervalMs = intervalMs;
  }

  /**
   * Logs a new problem. Counts a repeated one, and the next line then contains the count as `times` and the latest
   * fields. If `merge` is given, that line contains its result for all repetitions.
   */
  warn<Fields extends object>(
    key: string,
    fields: Fields,
    message: string,
    merge: (before: Fields, later: Fields) => Fields = (_before, later) => later,
  ): void {
    const known = this.#problems.get(key);
    if (known !== undefined) {
      known.times += 1;
      known.fields = known.times === 1 ? fields : merge(known.fields as Fields, fields);
      return;
    }
    if (this.#problems.size >= PROBLEMS_MAX && key !== OTHERS) {
      this.warn(OTHERS, {}, 'too many different problems to log each of them');
      return;
    }
    const first: object = fields;
    this.#log.warn(first, message);
    const timer = setInterval(() => this.#intervalEnded(key, message), this.#intervalMs).unref();
    this.#problems.set(key, { timer, fields, times: 0 });
  }

  /** Forgets a problem, so the next one with this key is logged at once. */
  forget(key: string): void {
    clearInterval(this.#problems.get(key)?.timer);
    this.#problems.delete(key);
  }

  close(): void {
    for (const key of [...this.#problems.keys()]) this.forget(key);
  }

  #intervalEnded(key: string, message: string): void {
    const problem = this.#problems.get(key);
    if (problem === undefined) return;
    if (problem.times === 0) {
      this.forget(key);
      return;
    }
    this.#log.warn({ ...problem.fields, times: problem.times }, message);
    problem.times = 0;
  }
}
