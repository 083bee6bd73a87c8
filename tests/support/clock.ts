/**
 * A fake clock for tests of timeouts. Sockets stay real, but time only passes when the test advances it.
 *
 * It replaces `setTimeout`, `setInterval`, `Date` and `performance`. It does not affect `socket.setTimeout`,
 * `AbortSignal.timeout`, `node:timers/promises` or other processes.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, vi } from 'vitest';

/** Real time after which a test stops waiting for its condition. */
const WAIT_SECONDS = 60;
/** Enough turns of the event loop for a few round trips on loopback within this process. */
const IO_TURNS = 20;
const STEP_MS = 25;

/** Channel options for gRPC clients on a fake clock. The default pool and its timers outlive the test. */
export const LOCAL_POOL = { 'grpc.use_local_subchannel_pool': 1 };

async function processIo(): Promise<void> {
  for (let turn = 0; turn < IO_TURNS; turn += 1) await nextTurn();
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
  /** Only a fake clock can tell that something has not happened yet, or has not taken too long. */
  readonly isFake: boolean = true;
  readonly #startMs = Date.now();

  get elapsedMs(): number {
    return Date.now() - this.#startMs;
  }

  /** Advances the time, and lets sockets deliver their data before and after. */
  async advance(ms: number): Promise<void> {
    await processIo();
    await vi.advanceTimersByTimeAsync(ms);
    await processIo();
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
}

/** Waits for real time to pass, and asserts no duration. */
class RealClock extends Clock {
  override readonly isFake = false;

  override advance(ms: number): Promise<void> {
    return sleep(ms);
  }

  override settlesAfter<T>(promise: Promise<T>): Promise<T> {
    return promise;
  }
}

let usesRealTime = false;

/** Call this in a file that repeats tests against another process, whose timers a fake clock cannot reach. */
export function useRealClock(): void {
  usesRealTime = true;
}

/**
 * Wraps a test so that it runs on a fake clock. Real time is back before its cleanup hooks run. Pending fake timers
 * never fire, so the test must create its own servers and clients.
 */
export function withClock(test: (clock: Clock) => Promise<void>): () => Promise<void> {
  return async () => {
    if (usesRealTime) return test(new RealClock());
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    });
    let isRestored = false;
    const restore = (): void => {
      if (!isRestored) vi.useRealTimers();
      isRestored = true;
    };
    // A test that hangs may reach `finally` during the next test, or never.
    onTestFinished(restore);
    try {
      await test(new Clock());
    } finally {
      restore();
    }
  };
}
