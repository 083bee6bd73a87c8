/** What every benchmark reports. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

export type Figures = Readonly<Record<string, unknown>>;

export interface BenchReport {
  readonly ours: Figures;
  /** The same figures for the most common alternative, or null if it is not installed. */
  readonly peer: Figures | null;
  /** A ratio above 1 means that this project is better. */
  readonly ratios: Readonly<Record<string, number>>;
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Rounds to a number of significant digits. */
export function round(value: number, digits = 3): number {
  return value === 0 || !Number.isFinite(value) ? value : Number(value.toPrecision(digits));
}

/** Writes `1234567` as `1,234,567`. */
export function thousands(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}

/** Returns the value below which `share` of the samples lie, or 0 if there are no samples. */
export function percentile(samples: readonly number[], share: number): number {
  const sorted = [...samples].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
}

/** Returns the middle sample, or the mean of the two middle samples. Returns 0 if there are no samples. */
export function median(samples: readonly number[]): number {
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? 0) + (sorted[Math.ceil(middle)] ?? 0)) / 2;
}

/** Returns the total size of all files in a directory. */
export function sizeOf(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((item) => item.isFile())
    .reduce((sum, item) => sum + statSync(join(item.parentPath, item.name)).size, 0);
}
