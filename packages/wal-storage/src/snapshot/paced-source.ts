import type { SnapshotSource } from '@pact-journal/raft-core';

const READ_BYTES_MIN = 4 * 1024;
const READ_TARGET_MS = 1_000;

/**
 * Returns a source that shortens reads, so that each takes about a second. The caller must accept short reads.
 *
 * Only a complete read counts as progress, and a transport's keepalive pings queue behind the requested data. So large reads
 * would never finish on a slow link. The size starts small, and at most doubles or halves per read.
 */
export function pacedSource(source: SnapshotSource): SnapshotSource {
  let sizeBytes = READ_BYTES_MIN;
  let fastestMs = Infinity;
  return {
    async read(sha256, offset, maxBytes) {
      const [limit, startMs] = [sizeBytes, performance.now()];
      const bytes = await source.read(sha256, offset, Math.min(maxBytes, limit));
      const elapsedMs = performance.now() - startMs;
      fastestMs = Math.min(fastestMs, elapsedMs);
      // Smaller reads do not help if the latency is high, as with a distant backup store.
      const targetMs = Math.max(READ_TARGET_MS, 1.5 * fastestMs);
      const factor = Math.max(0.5, Math.min(2, targetMs / elapsedMs));
      // A short read does not prove that the link can carry more.
      if (factor < 1 || bytes.length === limit)
        sizeBytes = Math.max(READ_BYTES_MIN, Math.floor(limit * factor));
      return bytes;
    },
  };
}
