/** Counts everything that this member learns and that can change a decision about a rollout, so the leader can sleep in between. */
import type { Timers } from '../timers.ts';

export class News {
  /** Tells this run of the member from earlier ones. */
  readonly #startedMs: number;
  readonly #listeners = new Set<() => void>();
  #count = 0;

  constructor(timers: Timers) {
    this.#startedMs = timers.wallMs();
  }

  /** Stays the same until the next news. */
  get revision(): string {
    return `${String(this.#startedMs)}:${String(this.#count)}`;
  }

  readonly announce = (): void => {
    this.#count += 1;
    for (const listener of this.#listeners) listener();
  };

  /** Calls `listener` for all news, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
