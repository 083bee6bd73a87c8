/**
 * A fake clock for tests of timeouts. Sockets stay real, but time only passes when the test advances it.
 *
 * It replaces `setTimeout`, `setInterval`, `Date` and `performance`. It does not affect `socket.setTimeout`,
 * `AbortSignal.timeout` or `node:timers/promises`. Processes that the test forks follow it too: see child-clock.ts.
 */
import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, vi } from 'vitest';
import type { ClockStep } from './child-clock.ts';

/** Real time after which a test stops waiting for its condition. */
const WAIT_SECONDS = 60;
/** Enough turns of the event loop for a few round trips on loopback. */
const IO_TURNS = 20;
const STEP_MS = 25;
const CHILD_CLOCK = new URL('./child-clock.ts', import.meta.url).href;

/** Channel options for gRPC clients on a fake clock. The default pool and its timers outlive the test. */
export const LOCAL_POOL = { 'grpc.use_local_subchannel_pool': 1 };

/** Resolves when the child has taken the step, or has ended. */
function stepChild(child: ChildProcess, step: ClockStep): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      child.off('message', onMessage).off('exit', done);
      resolve();
    };
    const onMessage = (message: unknown): void => void (message === 'stepped' && done());
    child.on('message', onMessage).on('exit', done);
    child.send(step, (error) => error && done());
  });
}

async function retry(assertion: () => void, between: () => Promise<void>): Promise<void> {
  const deadline = process.uptime() + WAIT_SECONDS;
  for (;;) {
    try {
      assertion();
      return;
    } catch (error) {
      if (process.uptime() > deadline) throw error;
    }
    await between();
  }
}

function track(promise: Promise<unknown>): { isSettled: boolean } {
  const state = { isSettled: false };
  void Promise.allSettled([promise]).then(() => (state.isSettled = true));
  return state;
}

class Clock {
  readonly children: ChildProcess[] = [];
  readonly #startMs = Date.now();

  get elapsedMs(): number {
    return Date.now() - this.#startMs;
  }

  /** Advances the time, and lets sockets deliver their data before and after. */
  async advance(ms: number): Promise<void> {
    await this.#processIo();
    await this.#stepChildren({ advanceMs: ms });
    await vi.advanceTimersByTimeAsync(ms);
    await this.#processIo();
  }

  /** Lets time pass without firing any timer, as if all processes had been stopped. */
  async pause(ms: number): Promise<void> {
    await this.#stepChildren({ advanceMs: 0, pauseMs: ms });
    const now = performance.now.bind(performance);
    performance.now = () => now() + ms;
    vi.setSystemTime(Date.now() + ms);
  }

  /** Waits for an assertion to pass while time stands still. `expect.poll` and `vi.waitFor` would advance it. */
  waitFor(assertion: () => void): Promise<void> {
    return retry(assertion, () => sleep(1));
  }

  /** Advances the time in small steps until an assertion passes. */
  advanceUntil(assertion: () => void): Promise<void> {
    return retry(assertion, () => this.advance(STEP_MS));
  }

  /** Advances the time in small steps until the promise settles, and returns its result. */
  async run<T>(promise: Promise<T>): Promise<T> {
    const state = track(promise);
    await this.advanceUntil(() => expect(state.isSettled, 'settled').toBe(true));
    return promise;
  }

  /** Asserts that the promise settles after `ms` and at most `toleranceMs` later, and returns its result. */
  async settlesAfter<T>(promise: Promise<T>, ms: number, toleranceMs = 0): Promise<T> {
    const state = track(promise);
    await this.advance(ms - 1);
    expect(state.isSettled, 'settled before the timeout').toBe(false);
    await this.advance(1 + toleranceMs);
    await this.waitFor(() => expect(state.isSettled, 'settled after the timeout').toBe(true));
    return promise;
  }

  async #processIo(): Promise<void> {
    for (let turn = 0; turn < IO_TURNS; turn += 1) {
      await nextTurn();
      await this.#stepChildren({ advanceMs: 0 });
    }
  }

  async #stepChildren(step: ClockStep): Promise<void> {
    for (const child of this.children) if (child.connected) await stepChild(child, step);
  }
}

/**
 * Wraps a test so that it runs on a fake clock. Real time is back before its cleanup hooks run. Pending fake timers
 * never fire, so the test must create its own servers and clients.
 */
export function withClock(test: (clock: Clock) => Promise<void>): () => Promise<void> {
  return async () => {
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    });
    const clock = new Clock();
    const onChild = (event: unknown): void =>
      void clock.children.push((event as { process: ChildProcess }).process);
    subscribe('child_process', onChild);
    const { NODE_OPTIONS } = process.env;
    vi.stubEnv('NODE_OPTIONS', `${NODE_OPTIONS ?? ''} --import=${CHILD_CLOCK}`);
    let isRestored = false;
    const restore = (): void => {
      if (isRestored) return;
      vi.useRealTimers().stubEnv('NODE_OPTIONS', NODE_OPTIONS);
      unsubscribe('child_process', onChild);
      isRestored = true;
    };
    // A test that hangs may reach `finally` during the next test, or never.
    onTestFinished(restore);
    try {
      await test(clock);
    } finally {
      restore();
    }
  };
}
