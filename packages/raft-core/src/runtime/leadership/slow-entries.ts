/** Prevents elections while the members apply an entry that blocks their event loops for longer than the election timeout. */
import type { Entry } from '../../core/types.ts';
import type { AsyncStateMachine, Clock } from '../interfaces.ts';

export class SlowEntries {
  readonly #clock: Clock;
  readonly #stateMachine: AsyncStateMachine<unknown>;
  #untilMs = -Infinity;

  constructor(clock: Clock, stateMachine: AsyncStateMachine<unknown>) {
    this.#clock = clock;
    this.#stateMachine = stateMachine;
  }

  /** A quorum appends an entry before any member applies it, so a quorum always waits. */
  appended(entries: readonly Entry[]): void {
    if (this.#stateMachine.blockingMs === undefined) return;
    for (const entry of entries) {
      const ms = entry.type === 'normal' && entry.data.length > 0 ? this.#stateMachine.blockingMs(entry) : 0;
      if (ms > 0) this.#untilMs = Math.max(this.#untilMs, this.#clock.now() + ms);
    }
  }

  /** True while a member can be blocked. A lost connection proves no crash then, because a blocked member answers no pings. */
  get canBlock(): boolean {
    return this.#clock.now() < this.#untilMs;
  }
}
