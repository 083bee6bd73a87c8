import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../src/runtime/interfaces.ts';
import { TimerQueue } from '../src/testing/timer-queue.ts';

/** The clock of a simulation: a queue of events. Their order is deterministic. */
export class SimClock {
  #now = 0;
  readonly #events = new TimerQueue();

  /** Milliseconds since the start of the simulation. */
  get now(): number {
    return this.#now;
  }

  /** Calls `callback` after `delayMs`, rounded up to whole milliseconds. Returns a function that cancels it. */
  schedule(delayMs: number, callback: () => void): () => void {
    return this.#events.add(this.#now + Math.max(0, Math.ceil(delayMs)), callback);
  }

  /**
   * Runs all events of the next `durationMs`, or until `done` returns true. Events of the same millisecond run in
   * rounds: new events of a round run in the next one. After each round, pending promises are resolved and `observe` is
   * called.
   */
  async run(durationMs: number, observe: () => void, done: () => boolean = () => false): Promise<void> {
    const end = this.#now + durationMs;
    const events = this.#events;
    while (events.first !== undefined && events.first.dueAt <= end && !done()) {
      this.#now = events.first.dueAt;
      const addedBefore = events.added;
      for (;;) {
        const due = events.first;
        if (due === undefined || due.dueAt > this.#now || due.order >= addedBefore) break;
        events.removeFirst();
        due.callback?.();
      }
      await setImmediate(); // lets pending promises resolve
      observe();
    }
    if (!done()) this.#now = end;
  }
}

/**
 * The clock of one process. It is slightly too fast or too slow. While the process is suspended, its callbacks wait.
 * After the process has ended, they never run.
 */
export class NodeClock implements Clock {
  readonly #world: SimClock;
  /** Node time per world time. */
  readonly #rate: number;
  #held: (() => void)[] | undefined;
  #dead = false;
  /** In world time. */
  #busyUntil = 0;

  constructor(world: SimClock, rate: number) {
    this.#world = world;
    this.#rate = rate;
  }

  now(): number {
    return this.#world.now * this.#rate;
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    let cancelled = false;
    const cancel = this.#world.schedule(delayMs / this.#rate, () => {
      this.run(() => {
        if (!cancelled) callback();
      });
    });
    return () => {
      cancelled = true;
      cancel();
    };
  }

  defer(callback: () => void): void {
    this.#world.schedule(this.#busyUntil - this.#world.now, () => this.run(callback));
  }

  /** Delays the next turn. Otherwise turns take no time, and no disk write or message can come between two of them. */
  spend(durationMs: number): void {
    this.#busyUntil = Math.max(this.#busyUntil, this.#world.now) + durationMs;
  }

  /** Runs a callback in this process. Waits while it is suspended, and does nothing after it has ended. */
  run(callback: () => void): void {
    if (this.#dead) return;
    if (this.#held === undefined) callback();
    else this.#held.push(callback);
  }

  /** Resolves after `delayMs`, or never if the process ends before. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.setTimer(delayMs, resolve);
    });
  }

  pause(): void {
    this.#held ??= [];
  }

  resume(): void {
    const held = this.#held;
    this.#held = undefined;
    for (const callback of held ?? []) this.run(callback);
  }

  kill(): void {
    this.#dead = true;
    this.#held = undefined;
  }
}
