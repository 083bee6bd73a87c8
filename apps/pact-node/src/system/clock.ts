/** The time of the node. */
import { uptime } from 'node:os';
import { pause } from '@pact-journal/utilities/internal/timing';

export interface NodeClock {
  /** Returns the seconds since the boot. They never jump, and all processes agree on them. */
  uptime(): number;
  /** Returns the time of day, in ms since 1970. It can jump during a boot. */
  nowMs(): number;
  /** Also resolves after an abort. */
  sleep(seconds: number, signal?: AbortSignal): Promise<void>;
  /** Returns a function that ends the calls. They do not keep the process alive. */
  every(seconds: number, work: () => unknown): () => void;
}

function sleep(seconds: number, signal?: AbortSignal): Promise<void> {
  // A loop that sleeps after an abort must still let other work run.
  return signal?.aborted === true
    ? pause(0)
    : pause(Math.min(Math.max(0, seconds) * 1_000, 2 ** 31 - 1), signal);
}

function every(seconds: number, work: () => unknown): () => void {
  const timer = setInterval(work, seconds * 1_000).unref();
  return () => clearInterval(timer);
}

export const SYSTEM_CLOCK: NodeClock = { uptime, nowMs: () => Date.now(), sleep, every };

export const STARTED_MS: number = Date.now() - 1_000 * process.uptime();
