import type { VClusterId } from '@pact-journal/journal-state';
import type { Overlay } from './build.ts';

/**
 * Why an overlay was built.
 *
 * - `commit`: its virtual cluster changed
 * - `global`: all virtual clusters changed
 * - `leadership`: a new leader found it outdated
 * - `demand`: a boot needed it
 * - `operator`: an operator requested it
 */
export type BuildReason = 'commit' | 'global' | 'leadership' | 'demand' | 'operator';

/** The end of a build, or of an attempt to store an overlay. */
export type OverlayEvent =
  | {
      readonly type: 'built';
      readonly vcluster_id: VClusterId;
      readonly reason: BuildReason;
      readonly version: number;
      readonly duration_ms: number;
      readonly size_bytes: number;
      readonly raw_size_bytes: number;
    }
  | {
      readonly type: 'buildFailed';
      readonly vcluster_id: VClusterId;
      readonly reason: BuildReason;
      readonly error: unknown;
    }
  | { readonly type: 'stored'; readonly vcluster_id: VClusterId; readonly duration_ms: number }
  | { readonly type: 'storeFailed'; readonly vcluster_id: VClusterId; readonly error: unknown };

/** Receives each `OverlayEvent`, for logs and metrics. Must not throw. */
export type OverlayObserver = (event: OverlayEvent) => void;

/** The counters of an `OverlayManager` since its creation. */
export interface OverlayTotals {
  /** The number of successful builds per reason. */
  readonly builds: Readonly<Record<BuildReason, number>>;
  /** The number of failed builds. */
  readonly buildFailures: number;
  /** The duration of all successful builds, including the time in the queue. */
  readonly buildDurationMsTotal: number;
  /** The number of successful calls of `store`. */
  readonly stores: number;
  /** The number of failed calls of `store`. */
  readonly storeFailures: number;
}

/** The totals of an `OverlayManager`, and its present work. */
export interface OverlayStats extends OverlayTotals {
  /** The number of virtual clusters whose stored overlay is missing or outdated. */
  readonly stale: number;
  /** The number of current builds. */
  readonly building: number;
  /** The size of the overlays in memory that are not stored yet. */
  readonly cacheSizeBytes: number;
}

/** Counts and measures builds, and reports them to the observer. */
export class OverlayMeter {
  readonly #observer: OverlayObserver | undefined;
  readonly #builds = { commit: 0, global: 0, leadership: 0, demand: 0, operator: 0 };
  #buildFailures = 0;
  #buildDurationMsTotal = 0;
  #stores = 0;
  #storeFailures = 0;

  constructor(observer: OverlayObserver | undefined) {
    this.#observer = observer;
  }

  totals(): OverlayTotals {
    return {
      builds: { ...this.#builds },
      buildFailures: this.#buildFailures,
      buildDurationMsTotal: this.#buildDurationMsTotal,
      stores: this.#stores,
      storeFailures: this.#storeFailures,
    };
  }

  async measure(
    vclusterId: VClusterId,
    reason: BuildReason,
    build: () => Promise<Overlay>,
  ): Promise<Overlay> {
    const startedMs = performance.now();
    try {
      const overlay = await build();
      const durationMs = performance.now() - startedMs;
      this.#builds[reason] += 1;
      this.#buildDurationMsTotal += durationMs;
      this.#observer?.({
        type: 'built',
        vcluster_id: vclusterId,
        reason,
        version: overlay.version,
        duration_ms: durationMs,
        size_bytes: overlay.data.byteLength,
        raw_size_bytes: overlay.raw_size_bytes,
      });
      return overlay;
    } catch (error) {
      this.#buildFailures += 1;
      this.#observer?.({ type: 'buildFailed', vcluster_id: vclusterId, reason, error });
      throw error;
    }
  }

  async measureStore(vclusterId: VClusterId, store: () => Promise<void>): Promise<void> {
    const startedMs = performance.now();
    try {
      await store();
      this.#stores += 1;
      const durationMs = performance.now() - startedMs;
      this.#observer?.({ type: 'stored', vcluster_id: vclusterId, duration_ms: durationMs });
    } catch (error) {
      this.#storeFailures += 1;
      this.#observer?.({ type: 'storeFailed', vcluster_id: vclusterId, error });
      throw error;
    }
  }
}
