/**
 * Lets a forked process follow the fake clock of its test. It replaces `setInterval`, `Date` and `performance.now`.
 *
 * `setTimeout` stays real, because the workers of rpc-server use it to collect batches, which must be sent even while time
 * stands still. A step waits for these batches.
 */
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ClockStep {
  readonly advanceMs: number;
  /** This time passes without firing any timer. */
  readonly pauseMs?: number;
}

const startMs = Date.now();
let pausedMs = 0;

async function take({ advanceMs, pauseMs = 0 }: ClockStep): Promise<void> {
  pausedMs += pauseMs;
  // In one large tick, all callbacks would see the time at its end.
  for (let ms = 0; ms < advanceMs; ms += 1) mock.timers.tick(1);
  while (process.getActiveResourcesInfo().includes('Timeout')) await sleep(1);
  setImmediate(() => process.send?.('stepped'));
}

if (process.connected) {
  mock.timers.enable({ apis: ['setInterval', 'Date'], now: startMs });
  const now = Date.now.bind(Date);
  Date.now = () => now() + pausedMs;
  performance.now = () => Date.now() - startMs;
  // A listener would take the messages that Node holds back for the program, and the program would see the steps.
  const emit = process.emit.bind(process) as (...args: unknown[]) => boolean;
  Object.assign(process, {
    emit(...args: unknown[]): boolean {
      const [event, message] = args;
      if (event !== 'message' || !('advanceMs' in Object(message))) return emit(...args);
      void take(message as ClockStep);
      return true;
    },
  });
}
