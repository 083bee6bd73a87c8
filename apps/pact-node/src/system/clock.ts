/** The time of the node. */
import { uptime } from 'node:os';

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
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(
      end,
      signal?.aborted === true ? 0 : Math.min(Math.max(0, seconds) * 1_000, 2 ** 31 - 1),
    );
    signal?.addEventListener('abort', end);
  });
}

function every(seconds: number, work: () => unknown): () => void {
  const timer = setInterval(work, seconds * 1_000).unref();
  return () => clearInterval(timer);
}

export const SYSTEM_CLOCK: NodeClock = { uptime, nowMs: () => Date.now(), sleep, every };
