import { existsSync, readdirSync } from 'node:fs';
import { setPriority } from 'node:os';

const THREADS = '/proc/self/task';

/**
 * Lowers the CPU priority of this process. `niceness` is from 0 (no change) to 19, as in nice(1). On Linux, each thread
 * has its own priority, so this changes all present threads. Later threads inherit it.
 */
export function lowerPriority(niceness: number): void {
  if (niceness === 0) return;
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [process.pid];
  for (const thread of threads) {
    try {
      setPriority(thread, niceness);
    } catch {
      // The thread has ended in the meantime.
    }
  }
}
