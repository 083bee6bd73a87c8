import { CLOCK_ERROR_MAX_MS } from './commands.ts';

/** Times that are remembered per job. Older ones are refused. */
const TIMES_MAX = 100;

/** The scheduled times of a job that a process has already claimed. */
interface Claimed {
  /** Sorted, oldest first. */
  times: readonly number[];
  /** All times up to this one count as claimed. */
  floor: number;
}

/** The jobs that ran. */
export class ClaimedRuns {
  readonly #jobs = new Map<string, Claimed>();

  /** Returns false if the time was claimed before, or is older than the last 100 claimed times. */
  claim(job: string, timeMs: number): boolean {
    const { times, floor } = this.#jobs.get(job) ?? { times: [], floor: -Infinity };
    if (timeMs <= floor || times.includes(timeMs)) return false;
    const all = [...times, timeMs].sort((a, b) => a - b);
    const dropped = all.length > TIMES_MAX ? all.shift() : undefined;
    this.#jobs.set(job, { times: all, floor: dropped ?? floor });
    return true;
  }

  /** @internal */
  newest(job: string): number {
    return this.#jobs.get(job)?.times.at(-1) ?? -Infinity;
  }

  /** Ends the claims of a wrong clock. The times before `nowMs` that they have displaced still count as claimed. @internal */
  dropFuture(job: string, nowMs: number): void {
    const { times = [], floor = -Infinity } = this.#jobs.get(job) ?? {};
    const limit = nowMs + 2 * CLOCK_ERROR_MAX_MS;
    this.#jobs.set(job, {
      times: times.filter((time) => time <= limit),
      floor: floor > limit ? nowMs - 1 : floor,
    });
  }

  save(): readonly (readonly [string, readonly number[], number | null])[] {
    return [...this.#jobs].map(([job, { times, floor }]) => [job, times, floor === -Infinity ? null : floor]);
  }

  load(jobs: ReturnType<ClaimedRuns['save']>): void {
    this.#jobs.clear();
    for (const [job, times, floor] of jobs) this.#jobs.set(job, { times, floor: floor ?? -Infinity });
  }
}
