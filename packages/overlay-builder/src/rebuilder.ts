import { type JournalView, type VClusterId } from '@pact-journal/journal-state';
import { doubled } from '@pact-journal/utilities/internal/timing';
import { isOverlayError } from './errors.ts';
import type { OverlayManager } from './manager.ts';
import type { BuildReason } from './meter.ts';

/** The scope of a change: one virtual cluster or all. */
export type OverlayChange = 'Global' | { readonly VCluster: VClusterId };

/** The options of an `OverlayRebuilder`. */
export interface OverlayRebuilderOptions {
  /** Builds and stores the overlays. */
  readonly manager: OverlayManager;
  /** Returns the present state of this member. */
  readonly view: () => JournalView;
  /** Limit on concurrent rebuilds. Default 2: one is compressed while another one is stored. */
  readonly concurrencyMax?: number;
  /** How long a rebuild waits for further changes. Default 5. */
  readonly coalesceMs?: number;
  /**
   * Minimum interval between two rebuilds of a virtual cluster, so that the log does not get an overlay for each of
   * many commits. Default 50.
   */
  readonly intervalMsMin?: number;
  /** Maximum delay after `store` failed. The delay starts at 100 ms and doubles. Default 5,000. */
  readonly retryMsMax?: number;
}

interface Due {
  readonly atMs: number;
  readonly reason: BuildReason;
}

const RETRY_MS_MIN = 100;

/**
 * Keeps the stored overlays current while this member is the leader. Several changes cause one rebuild per virtual
 * cluster. A global change rebuilds all overlays, after the single changes. Current overlays are not rebuilt, so
 * two members can run this at the same time.
 */
export class OverlayRebuilder {
  readonly #options: Required<OverlayRebuilderOptions>;
  readonly #due = new Map<VClusterId, Due>();
  readonly #running = new Set<VClusterId>();
  readonly #startedMs = new Map<VClusterId, number>();
  readonly #failures = new Map<VClusterId, number>();
  readonly #idleWaiters: (() => void)[] = [];
  #sweep: { readonly rest: Iterator<VClusterId>; readonly reason: BuildReason } | undefined;
  #sweepAgain: BuildReason | undefined;
  #timer: NodeJS.Timeout | undefined;
  #timerAtMs = 0;
  #active = false;

  constructor(options: OverlayRebuilderOptions) {
    this.#options = { concurrencyMax: 2, coalesceMs: 5, intervalMsMin: 50, retryMsMax: 5_000, ...options };
  }

  /** Starts after this member became the leader, and rebuilds all outdated overlays. */
  start(): void {
    if (this.#active) return;
    this.#active = true;
    this.#sweepAgain = 'leadership';
    this.#pump();
  }

  /** Stops after this member lost the leadership. Current rebuilds continue. */
  stop(): void {
    this.#active = false;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#due.clear();
    this.#failures.clear();
    this.#sweep = undefined;
    this.#sweepAgain = undefined;
    this.#settleIdle();
  }

  /** Reports an applied change. Ignored while stopped. */
  notify(change: OverlayChange): void {
    if (!this.#active) return;
    if (change === 'Global') this.#sweepAgain ??= 'global';
    else this.#schedule(change.VCluster, 'commit', this.#options.coalesceMs);
    this.#arm(this.#options.coalesceMs);
  }

  /** Resolves when no rebuild is running or waiting. */
  whenIdle(): Promise<void> {
    if (this.#isIdle()) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }

  #schedule(vclusterId: VClusterId, reason: BuildReason, delayMs: number): void {
    if (this.#due.has(vclusterId)) return;
    const earliestMs = (this.#startedMs.get(vclusterId) ?? -Infinity) + this.#options.intervalMsMin;
    this.#due.set(vclusterId, { atMs: Math.max(performance.now() + delayMs, earliestMs), reason });
  }

  #pump(): void {
    while (this.#active && this.#running.size < this.#options.concurrencyMax) {
      const next = this.#nextDue() ?? this.#nextOfSweep();
      if (next === undefined) break;
      void this.#rebuild(next.vclusterId, next.reason);
    }
    this.#armForDue();
    if (this.#isIdle()) this.#settleIdle();
  }

  #nextDue(): { vclusterId: VClusterId; reason: BuildReason } | undefined {
    const nowMs = performance.now();
    for (const [vclusterId, due] of this.#due) {
      if (due.atMs > nowMs || this.#running.has(vclusterId)) continue;
      this.#due.delete(vclusterId);
      return { vclusterId, reason: due.reason };
    }
    return undefined;
  }

  #nextOfSweep(): { vclusterId: VClusterId; reason: BuildReason } | undefined {
    for (;;) {
      if (this.#sweep === undefined) {
        if (this.#sweepAgain === undefined) return undefined;
        this.#sweep = { rest: [...this.#options.view().vclusters()].values(), reason: this.#sweepAgain };
        this.#sweepAgain = undefined;
      }
      const step = this.#sweep.rest.next();
      if (step.done === true) {
        this.#sweep = undefined;
        continue;
      }
      const vclusterId = step.value;
      if (!this.#options.manager.isStale(vclusterId)) continue;
      if (!this.#running.has(vclusterId)) return { vclusterId, reason: this.#sweep.reason };
      this.#schedule(vclusterId, this.#sweep.reason, 0);
    }
  }

  async #rebuild(vclusterId: VClusterId, reason: BuildReason): Promise<void> {
    this.#running.add(vclusterId);
    this.#startedMs.set(vclusterId, performance.now());
    try {
      await this.#options.manager.ensureStored(vclusterId, reason);
      this.#failures.delete(vclusterId);
      if (this.#active && this.#options.manager.isStale(vclusterId)) this.#schedule(vclusterId, reason, 0);
    } catch (error) {
      // The manager has reported the error. A too large overlay must change before the next attempt.
      if (this.#active && !(isOverlayError(error) && error.code === 'tooLarge'))
        this.#retry(vclusterId, reason);
    } finally {
      this.#running.delete(vclusterId);
      this.#pump();
    }
  }

  #retry(vclusterId: VClusterId, reason: BuildReason): void {
    const failures = (this.#failures.get(vclusterId) ?? 0) + 1;
    this.#failures.set(vclusterId, failures);
    this.#schedule(vclusterId, reason, doubled(failures, RETRY_MS_MIN, this.#options.retryMsMax));
  }

  #armForDue(): void {
    if (!this.#active || this.#due.size === 0) return;
    let nextMs = Infinity;
    for (const [vclusterId, due] of this.#due) {
      if (!this.#running.has(vclusterId)) nextMs = Math.min(nextMs, due.atMs);
    }
    if (nextMs < Infinity) this.#arm(Math.max(0, nextMs - performance.now()));
  }

  #arm(delayMs: number): void {
    const atMs = performance.now() + delayMs;
    if (this.#timer !== undefined && this.#timerAtMs <= atMs) return;
    clearTimeout(this.#timer);
    this.#timerAtMs = atMs;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#pump();
    }, Math.ceil(delayMs));
  }

  #isIdle(): boolean {
    const waiting = this.#due.size > 0 || this.#sweep !== undefined || this.#sweepAgain !== undefined;
    return this.#running.size === 0 && !(this.#active && waiting);
  }

  #settleIdle(): void {
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }
}
