import type { JournalView, VClusterId } from '@pact-journal/journal-state';
import { DividedOverlay, overlayContentOf } from '@pact-journal/overlay-builder';
import { LRUCache } from 'lru-cache';

/** Each one needs about as much memory as the uncompressed overlay. */
const KEPT_MAX = 16;

interface Kept {
  readonly view: JournalView;
  readonly version: number | undefined;
  readonly overlay: Promise<DividedOverlay>;
}

/** Keeps the divided overlays of the virtual clusters that booted last. */
export class DividedOverlays {
  readonly #kept = new LRUCache<VClusterId, Kept>({ max: KEPT_MAX });

  /** Returns the overlay of the present state. All nodes share it. */
  get(view: JournalView, vclusterId: VClusterId): Promise<DividedOverlay> {
    const version = view.vclusterVersion(vclusterId);
    const known = this.#kept.get(vclusterId);
    if (known?.view === view && known.version === version) return known.overlay;
    const overlay = DividedOverlay.of(overlayContentOf(view, vclusterId));
    this.#kept.set(vclusterId, { view, version, overlay });
    return overlay;
  }
}
