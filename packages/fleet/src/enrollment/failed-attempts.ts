/**
 * Counts failed attempts to enroll. Everyone on the network can cause them, so there are limits for what the server
 * reveals, and for what it adds to the audit log. Successful attempts have no limit.
 */
import { doubled } from '@pact-journal/utilities/internal/timing';
import type { Timers } from '../timers.ts';

export interface FailedAttempt {
  readonly address: string;
  readonly macAddress: string;
  /** For example `NODE_NOT_ENROLLED`. */
  readonly reason: string;
}

export interface FailedAttemptsOptions {
  /** Adds a summary to the audit log. */
  readonly record: (detail: string) => Promise<void>;
  /** Called if the summary cannot be recorded. */
  readonly onFailure: (error: unknown) => void;
  readonly timers: Timers;
}

/** The limits for one minute. */
export const ATTEMPTS_PER_ADDRESS_MAX = 30;
export const ATTEMPTS_MAX = 1_000;
const PERIOD_MS = 60_000;

/** Time between the first failed attempt and its record. While attempts continue, it doubles up to an hour. */
const FIRST_RECORD_MS = 5_000;
const RECORD_MS_MAX = 3_600_000;
/** Attempts that a record describes. It contains only the number of the others. */
const DESCRIBED_MAX = 20;
const SHOWN_LENGTH = 64;

export class FailedAttempts {
  readonly #options: FailedAttemptsOptions;
  /** Failed attempts per address in this period. */
  readonly #counts = new Map<string, number>();
  #total = 0;
  #periodEndsMs = 0;
  #described: string[] = [];
  #undescribed = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(options: FailedAttemptsOptions) {
    this.#options = options;
  }

  /** Returns true if the address, or all addresses together, have had too many failed attempts in this minute. */
  isLimited(address: string): boolean {
    if (this.#options.timers.now() >= this.#periodEndsMs) {
      this.#counts.clear();
      this.#total = 0;
      this.#periodEndsMs = this.#options.timers.now() + PERIOD_MS;
    }
    return this.#total >= ATTEMPTS_MAX || (this.#counts.get(address) ?? 0) >= ATTEMPTS_PER_ADDRESS_MAX;
  }

  add({ address, macAddress, reason }: FailedAttempt): void {
    if (!this.isLimited(address)) {
      this.#total += 1;
      this.#counts.set(address, (this.#counts.get(address) ?? 0) + 1);
    }
    if (this.#described.length < DESCRIBED_MAX) {
      const hardware = JSON.stringify(macAddress.slice(0, SHOWN_LENGTH));
      this.#described.push(`${reason} ${hardware} from ${address}`);
    } else this.#undescribed += 1;
    this.#cancelTimer ??= this.#recordLater();
  }

  /** Records the attempts that are not in the audit log yet. */
  async close(): Promise<void> {
    this.#cancelTimer?.();
    await this.#record();
  }

  #recordLater(round = 1): () => void {
    return this.#options.timers.setTimer(doubled(round, FIRST_RECORD_MS, RECORD_MS_MAX), () => {
      const hasNew = this.#described.length > 0;
      this.#cancelTimer = hasNew ? this.#recordLater(round + 1) : undefined;
      void this.#record();
    });
  }

  async #record(): Promise<void> {
    const [described, undescribed] = [this.#described, this.#undescribed];
    if (described.length === 0) return;
    this.#described = [];
    this.#undescribed = 0;
    const more = undescribed === 0 ? [] : [`and ${String(undescribed)} more`];
    const count = described.length + undescribed;
    const detail = `refused ${String(count)} attempts to enroll: ${[...described, ...more].join(', ')}`;
    await this.#options.record(detail).catch(this.#options.onFailure);
  }
}
