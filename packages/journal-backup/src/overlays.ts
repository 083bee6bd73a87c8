/** Compares the stored boot overlays with the declared configuration. */
import type { JournalState, StoredOverlay } from '@pact-journal/journal-state';
import { canonicalContent, OVERLAY_RAW_BYTES_MAX, overlayContentOf } from '@pact-journal/overlay-builder';
import { loadZstd } from '@pact-journal/zstd';
import { reasonOf } from '@pact-journal/utilities/internal/system';

/**
 * Yields one line per wrong overlay. Ignores overlays that are out of date, because the server builds them again before
 * it uses them.
 */
export function* checkOverlays(state: JournalState): Generator<string> {
  for (const vclusterId of state.vclusters()) {
    const overlay = state.overlay(vclusterId);
    if (overlay === undefined || overlay.version !== state.vclusterVersion(vclusterId)) continue;
    const wrong = checkOverlay(state, overlay);
    if (wrong !== undefined) yield `the overlay of vcluster ${vclusterId} ${wrong}`;
  }
}

function checkOverlay(state: JournalState, overlay: StoredOverlay): string | undefined {
  let content: Buffer;
  try {
    content = loadZstd().decompress(overlay.data, OVERLAY_RAW_BYTES_MAX);
  } catch (error) {
    return `cannot be decompressed: ${reasonOf(error)}`;
  }
  const declared = overlayContentOf(state, overlay.vcluster_id);
  // Overlays of feature level 0 have plain mounts. Both forms stand for the same configuration.
  const isRight = [false, true].some((plainMounts) =>
    content.equals(canonicalContent({ ...declared, plainMounts })),
  );
  return isRight ? undefined : 'differs from the declared configuration';
}
