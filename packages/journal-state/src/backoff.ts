/**
 * Returns the delay after this number of failures, from 1. It doubles up to `maxMs`. `chance`, from 0 to 1, then moves it
 * by up to 25 %.
 */
export function delayAfter(failures: number, minMs: number, maxMs: number, chance = 0.5): number {
  return Math.min(maxMs, minMs * 2 ** (failures - 1)) * (0.75 + chance / 2);
}
