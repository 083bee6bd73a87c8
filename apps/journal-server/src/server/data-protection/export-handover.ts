/**
 * Lets another member lead if this one cannot reach the backup's store. The other host may have the missing route or credentials.
 *
 * The store can also be down for everyone, and each handover restarts the alarm. So a member tries this once in several hours.
 */
import type { BackupErrorCode } from '@pact-journal/journal-backup';
import type { Clock } from '@pact-journal/raft-core';

/** The failures that can depend on the host. */
const OF_THE_HOST: ReadonlySet<string> = new Set<BackupErrorCode>(['unavailable', 'denied']);
const PATIENCE_MS = 120_000;
/** How long the job fails. That is enough for a handover, if another voter can lead. */
const ATTEMPT_MS = 30_000;
const REST_MS = 6 * 3_600_000;
const CHECK_MS = 5_000;

export class ExportHandover {
  readonly #clock: Clock;
  #failure: { readonly sinceMs: number; readonly reason: string } | undefined;
  #attemptedAtMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  failed(code: string, reason: string): void {
    const sinceMs = this.#failure?.sinceMs ?? this.#clock.now();
    this.#failure = OF_THE_HOST.has(code) ? { sinceMs, reason } : undefined;
  }

  /** The export works, or the leadership has ended. */
  reset(): void {
    this.#failure = undefined;
  }

  /** A job for `whileLeading`. raft-core hands the leadership over when it keeps failing. */
  readonly job = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    while (!signal.aborted) {
      if (this.#isDue())
        throw new Error(`this member cannot export the backup: ${this.#failure?.reason ?? ''}`);
      await this.#pause(signal);
    }
  };

  #isDue(): boolean {
    const nowMs = this.#clock.now();
    if (this.#failure === undefined || nowMs - this.#failure.sinceMs < PATIENCE_MS) return false;
    if (nowMs - this.#attemptedAtMs >= REST_MS) this.#attemptedAtMs = nowMs;
    return nowMs - this.#attemptedAtMs < ATTEMPT_MS;
  }

  #pause(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener('abort', end);
        resolve();
      };
      const cancel = this.#clock.setTimer(CHECK_MS, end);
      signal.addEventListener('abort', end);
    });
  }
}
