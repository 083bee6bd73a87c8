/** Measures a boot storm. */

/** The result of a storm, as `--json` prints it. */
export interface StormReport {
  readonly nodes: number;
  readonly succeeded: number;
  readonly failed: number;
  /** Time from the first request to the last response. */
  readonly duration_s: number;
  /** Successful boots only. */
  readonly boots_per_s: number;
  /** Received payload, in megabytes (10^6 bytes). */
  readonly mb_per_s: number;
  readonly p50_ms: number;
  readonly p99_ms: number;
  readonly max_ms: number;
  /** Number of failures per gRPC status. `CORRUPT` counts invalid payloads. */
  readonly failures: Readonly<Record<string, number>>;
}

/** Collects the results during a storm. */
export class StormStatistics {
  readonly #latenciesMs: number[] = [];
  readonly #failures = new Map<string, number>();
  readonly #examples = new Map<string, string>();
  #bytes = 0;
  #failed = 0;

  success(latencyMs: number, sizeBytes: number): void {
    this.#latenciesMs.push(latencyMs);
    this.#bytes += sizeBytes;
  }

  failure(code: string, message: string): void {
    this.#failed += 1;
    this.#failures.set(code, (this.#failures.get(code) ?? 0) + 1);
    if (!this.#examples.has(code)) this.#examples.set(code, message);
  }

  get done(): number {
    return this.#latenciesMs.length + this.#failed;
  }

  get failed(): number {
    return this.#failed;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The first message of each kind of failure. */
  get examples(): ReadonlyMap<string, string> {
    return this.#examples;
  }

  report(durationMs: number): StormReport {
    const latencies = Float64Array.from(this.#latenciesMs).sort();
    const seconds = durationMs / 1000;
    return {
      nodes: this.done,
      succeeded: latencies.length,
      failed: this.#failed,
      duration_s: round(seconds, 3),
      boots_per_s: seconds > 0 ? round(latencies.length / seconds, 1) : 0,
      mb_per_s: seconds > 0 ? round(this.#bytes / 1e6 / seconds, 2) : 0,
      p50_ms: round(percentile(latencies, 0.5), 2),
      p99_ms: round(percentile(latencies, 0.99), 2),
      max_ms: round(latencies.at(-1) ?? 0, 2),
      failures: Object.fromEntries([...this.#failures].sort(([a], [b]) => (a < b ? -1 : 1))),
    };
  }
}

/** Returns the nearest-rank percentile of ascending values, or 0 if there are none. */
export function percentile(sorted: ArrayLike<number>, fraction: number): number {
  return sorted[Math.max(0, Math.ceil(sorted.length * fraction) - 1)] ?? 0;
}

function round(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
