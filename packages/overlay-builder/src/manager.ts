import { NO_VCLUSTER } from '@pact-journal/journal-state';
import type { JournalView, StoredOverlay, VClusterId } from '@pact-journal/journal-state';
import { buildOverlay, overlayContentOf } from './build.ts';
import type { Overlay } from './build.ts';
import type { BuildPriority, OverlayCompressor } from './compressor.ts';
import { isOverlayError, OverlayError } from './errors.ts';
import { OverlayMeter } from './meter.ts';
import type { BuildReason, OverlayObserver, OverlayStats } from './meter.ts';

/** Connects an `OverlayManager` to the state of a member and to its log. */
export interface OverlayManagerOptions {
  /** Returns the state of this member. A new object means that the member has replaced its state. */
  readonly view: () => JournalView;
  /** Usually a `WorkerCompressor`. The manager does not close it. */
  readonly compressor: OverlayCompressor;
  /**
   * Stores an overlay through Raft, with the command `SetOverlay`. Resolves when the command is applied or a newer
   * overlay exists. Called once at a time per version.
   */
  readonly store: (overlay: StoredOverlay) => Promise<void>;
  /** Receives each build and each attempt to store. Must not throw. */
  readonly observer?: OverlayObserver;
  /** Limit on the overlays in memory that are not stored yet. Default 64 MiB. */
  readonly cacheSizeBytesMax?: number;
}

interface Build<Result> {
  /** The version when the build started, or undefined if the virtual cluster had none. */
  readonly version: number | undefined;
  readonly overlay: Result;
}

/**
 * Returns current overlays. It uses the stored overlay if it has the version of the state, and builds one otherwise.
 * All callers share one build per version.
 */
export class OverlayManager {
  readonly #options: OverlayManagerOptions;
  /** The state that the builds below belong to. */
  #builtFrom: JournalView | undefined;
  readonly #meter: OverlayMeter;
  readonly #building = new Map<VClusterId, Build<Promise<Overlay>>>();
  readonly #built = new Map<VClusterId, Build<Overlay>>();
  readonly #storing = new Map<string, Promise<void>>();
  /** Versions that are too large, so that boots do not build them again. */
  readonly #tooLarge = new Map<
    VClusterId,
    { readonly version: number | undefined; readonly error: OverlayError; readonly since: Date }
  >();
  #cacheSizeBytes = 0;

  constructor(options: OverlayManagerOptions) {
    this.#options = options;
    this.#meter = new OverlayMeter(options.observer);
  }

  /**
   * Returns the overlay of the current state, without a promise if it exists already. A new overlay is also stored in
   * the background. Throws or rejects with {@link OverlayError}.
   */
  current(vclusterId: VClusterId): Overlay | Promise<Overlay> {
    const known = this.#atHand(vclusterId);
    if (known !== undefined) return known;
    const overlay = this.#build(vclusterId, 'demand', 'urgent');
    // The journal stores only overlays of virtual clusters.
    if (vclusterId === NO_VCLUSTER) return overlay;
    overlay.then(
      (built) => this.#store(vclusterId, built).catch(() => undefined), // the observer has the error
      () => undefined, // the caller has the error
    );
    return overlay;
  }

  /**
   * Builds and stores the overlay, unless the stored one is current. Returns false if there was nothing to do. Fails
   * like the build or `store`.
   */
  async ensureStored(vclusterId: VClusterId, reason: BuildReason): Promise<boolean> {
    if (!this.isStale(vclusterId)) return false;
    const overlay = this.#atHand(vclusterId) ?? (await this.#build(vclusterId, reason, 'background'));
    await this.#store(vclusterId, overlay);
    return true;
  }

  /** Returns true if the stored overlay is missing or outdated. */
  isStale(vclusterId: VClusterId): boolean {
    const view = this.#view();
    const version = view.vclusterVersion(vclusterId);
    return version !== undefined && view.overlay(vclusterId)?.version !== version;
  }

  /** Returns the virtual clusters that cannot boot, because their current overlay is too large. */
  tooLarge(): readonly { readonly error: OverlayError; readonly since: Date }[] {
    const view = this.#view();
    return [...this.#tooLarge]
      .filter(([vclusterId, { version }]) => version === view.vclusterVersion(vclusterId))
      .map(([, { error, since }]) => ({ error, since }));
  }

  /** Returns statistics. Checks each virtual cluster. */
  stats(): OverlayStats {
    let stale = 0;
    for (const vclusterId of this.#view().vclusters()) if (this.isStale(vclusterId)) stale += 1;
    return {
      ...this.#meter.totals(),
      stale,
      building: this.#building.size,
      cacheSizeBytes: this.#cacheSizeBytes,
    };
  }

  /** Forgets all builds if the member has replaced its state, because the same version may then have another content. */
  #view(): JournalView {
    const view = this.#options.view();
    if (view !== this.#builtFrom) {
      this.#builtFrom = view;
      this.#building.clear();
      this.#built.clear();
      this.#tooLarge.clear();
      this.#cacheSizeBytes = 0;
    }
    return view;
  }

  #atHand(vclusterId: VClusterId): Overlay | undefined {
    const view = this.#view();
    const version = view.vclusterVersion(vclusterId);
    if (version !== undefined) {
      const stored = view.overlay(vclusterId);
      if (stored?.version === version) {
        if (this.#built.size > 0) this.#forget(vclusterId);
        return stored;
      }
    } else if (!view.knowsVCluster(vclusterId)) {
      throw new OverlayError('unknownVCluster', `there is no virtual cluster ${JSON.stringify(vclusterId)}`);
    }
    const built = this.#built.get(vclusterId);
    return built !== undefined && built.version === version ? built.overlay : undefined;
  }

  #build(vclusterId: VClusterId, reason: BuildReason, priority: BuildPriority): Promise<Overlay> {
    const version = this.#view().vclusterVersion(vclusterId);
    const running = this.#building.get(vclusterId);
    if (running !== undefined && running.version === version) return running.overlay;

    const tooLarge = this.#tooLarge.get(vclusterId);
    if (tooLarge !== undefined && tooLarge.version === version) return Promise.reject(tooLarge.error);
    this.#tooLarge.delete(vclusterId);

    const content = overlayContentOf(this.#view(), vclusterId);
    const overlay = this.#meter.measure(vclusterId, reason, () =>
      buildOverlay(content, this.#options.compressor, priority),
    );
    const build = { version, overlay };
    this.#building.set(vclusterId, build);
    /** Returns false if a later build has replaced this one. */
    const finished = (): boolean => {
      this.#view();
      return this.#building.get(vclusterId) === build && this.#building.delete(vclusterId);
    };
    overlay.then(
      (built) => {
        if (finished()) this.#remember(vclusterId, { version, overlay: built });
      },
      (error: unknown) => {
        if (finished() && isOverlayError(error) && error.code === 'tooLarge')
          this.#tooLarge.set(vclusterId, { version, error, since: new Date() });
      },
    );
    return overlay;
  }

  #store(vclusterId: VClusterId, overlay: Overlay): Promise<void> {
    const view = this.#view();
    const version = view.vclusterVersion(vclusterId);
    const storedVersion = view.overlay(vclusterId)?.version ?? -1;
    if (version === undefined || overlay.version <= storedVersion) return Promise.resolve();

    const key = `${overlay.version} ${vclusterId}`;
    const running = this.#storing.get(key);
    if (running !== undefined) return running;
    const stored = this.#meter
      .measureStore(vclusterId, () =>
        this.#options.store({ ...overlay, version: overlay.version as StoredOverlay['version'] }),
      )
      .finally(() => {
        this.#storing.delete(key);
        if (!this.isStale(vclusterId)) this.#forget(vclusterId);
      });
    this.#storing.set(key, stored);
    return stored;
  }

  #remember(vclusterId: VClusterId, built: Build<Overlay>): void {
    this.#forget(vclusterId);
    this.#built.set(vclusterId, built);
    this.#cacheSizeBytes += built.overlay.data.byteLength;
    const { cacheSizeBytesMax = 64 * 1024 * 1024 } = this.#options;
    for (const oldest of this.#built.keys()) {
      if (this.#cacheSizeBytes <= cacheSizeBytesMax) break;
      this.#forget(oldest);
    }
  }

  #forget(vclusterId: VClusterId): void {
    const built = this.#built.get(vclusterId);
    if (built === undefined) return;
    this.#built.delete(vclusterId);
    this.#cacheSizeBytes -= built.overlay.data.byteLength;
  }
}
