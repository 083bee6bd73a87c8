import type { JournalView, StoredOverlay, VClusterId } from '@pact-journal/journal-state';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { canonicalPieces } from './canonical.ts';
import type { OverlayContent } from './canonical.ts';
import type { BuildPriority, OverlayCompressor } from './compressor.ts';
import { OverlayError } from './errors.ts';
import { OVERLAY_DATA_BYTES_MAX, OVERLAY_RAW_BYTES_MAX } from './limits.ts';

/**
 * An overlay with its version. The version is 0, and the overlay is not stored, if no entry has affected the virtual
 * cluster yet.
 */
export type Overlay = Omit<StoredOverlay, 'version'> & { readonly version: number };

/**
 * Builds an overlay: canonical JSON, compressed with zstd, and its SHA-256. Equal input gives equal bytes with the same
 * version of zstd. Fails with {@link OverlayError} `tooLarge`, `compressionFailed` or `closed`.
 */
export async function buildOverlay(
  input: OverlayContent,
  compressor: OverlayCompressor,
  priority: BuildPriority = 'urgent',
): Promise<Overlay> {
  let rawSizeBytes = 0;
  const produce = async (): Promise<Uint8Array<ArrayBuffer>> => {
    const content = await encodeInSlices(canonicalPieces(input), (sizeBytes) =>
      checkSize(input, 'content', sizeBytes, OVERLAY_RAW_BYTES_MAX),
    );
    rawSizeBytes = content.byteLength;
    return content;
  };
  const { data, checksum } = await compressor.compress(produce, priority);
  checkSize(input, 'data', data.byteLength, OVERLAY_DATA_BYTES_MAX);
  const { vcluster_id, version } = input;
  return { vcluster_id, version, data, checksum, raw_size_bytes: rawSizeBytes };
}

/** Returns the current content of a virtual cluster's overlay, with version 0 if it has none yet. */
export function overlayContentOf(view: JournalView, vclusterId: VClusterId): OverlayContent {
  return (
    view.overlayInput(vclusterId) ?? {
      vcluster_id: vclusterId,
      version: 0,
      config: view.effectiveConfig({ VCluster: vclusterId }),
      policy: view.policy(vclusterId),
    }
  );
}

function checkSize(input: OverlayContent, what: string, sizeBytes: number, maxBytes: number): void {
  if (sizeBytes <= maxBytes) return;
  throw new OverlayError(
    'tooLarge',
    `the overlay of ${JSON.stringify(input.vcluster_id)} has ${sizeBytes} bytes of ${what}, more than the limit of ${maxBytes}: reduce the configuration of the virtual cluster or the global scope`,
  );
}

async function encodeInSlices(
  pieces: Iterable<string>,
  checkSizeBytes: (sizeBytes: number) => void,
): Promise<Uint8Array<ArrayBuffer>> {
  const encoder = new TextEncoder();
  const encoded: Uint8Array[] = [];
  let sizeBytes = 0;
  const slicer = new TimeSlicer();
  for (const piece of pieces) {
    const bytes = encoder.encode(piece);
    encoded.push(bytes);
    sizeBytes += bytes.byteLength;
    checkSizeBytes(sizeBytes);
    if (slicer.isUsedUp) await slicer.pause();
  }
  const content = new Uint8Array(sizeBytes);
  let offset = 0;
  for (const bytes of encoded) {
    content.set(bytes, offset);
    offset += bytes.byteLength;
  }
  return content;
}
