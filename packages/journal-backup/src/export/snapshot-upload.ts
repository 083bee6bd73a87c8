/** Uploads snapshots to a backup. It reads every chunk back, and sends only those that the backup does not have intact. */
import type { SnapshotChunkRef, SnapshotStore, StoredSnapshot } from '@pact-journal/raft-core';
import { chunkKey } from '../format/keys.ts';
import type { Repository } from '../format/repository.ts';
import { piecesOf, type BackupSnapshotRecord } from '../format/snapshot-record.ts';
import { isChunkIntact, putChunk, type ChunkSources } from '../scrub/chunks.ts';
import type { BackupClaim } from './claim.ts';

export interface SnapshotUploadOptions {
  readonly claim: BackupClaim;
  readonly repository: Repository;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly snapshots: Pick<SnapshotStore, 'load'>;
  readonly sources: ChunkSources;
  /** Called for a reused chunk that was damaged, and is replaced now. */
  readonly onRepair: (key: string) => void;
  /** Takes a snapshot of the present state. */
  readonly take: () => Promise<StoredSnapshot>;
  /** Returns the present time as a timestamp. */
  readonly now: () => string;
}

export interface SnapshotUpload {
  readonly record: BackupSnapshotRecord;
  readonly sizeBytes: number;
  /** Number of bytes that the backup did not have. */
  readonly sentBytes: number;
}

const PARALLEL_CHUNKS = 3;

/** Runs one upload at a time. */
export class SnapshotUploader {
  readonly #options: SnapshotUploadOptions;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(options: SnapshotUploadOptions) {
    this.#options = options;
  }

  /** Uploads the given snapshot or a new one. Resolves when it is a restore point. */
  upload(given: StoredSnapshot | undefined, signal: AbortSignal): Promise<SnapshotUpload> {
    const result = this.#queue.then(async () => {
      signal.throwIfAborted();
      return this.#upload(given ?? (await this.#options.take()), signal);
    });
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #upload(stored: StoredSnapshot, signal: AbortSignal): Promise<SnapshotUpload> {
    const { repository, claim, sources, onRepair } = this.#options;
    await claim.verify();
    const record = await this.#recordOf(stored);
    const pieces = piecesOf(record);
    const sizeBytes = sum(pieces);
    const newest = await repository.newestSnapshot();
    // Only the chunks of the newest restore point are safe. Retention can delete all others at any time.
    const known = new Set(newest === undefined ? [] : piecesOf(newest).map(({ sha256 }) => sha256));
    let sentBytes = 0;
    const send = async (chunk: SnapshotChunkRef): Promise<void> => {
      await claim.confirm();
      await putChunk(repository, chunk, sources, signal);
      sentBytes += chunk.sizeBytes;
    };
    await inParallel(pieces, async (chunk) => {
      signal.throwIfAborted();
      if (!known.has(chunk.sha256)) return send(chunk);
      if (await isChunkIntact(repository, chunk)) return;
      await send(chunk);
      onRepair(chunkKey(chunk.sha256));
    });
    await claim.confirm();
    signal.throwIfAborted();
    await repository.createSnapshot(record);
    // During this upload, retention can have deleted chunks of the earlier snapshot.
    await inParallel(await repository.missingChunks(pieces), send);
    return { record, sizeBytes, sentBytes };
  }

  async #recordOf(stored: StoredSnapshot): Promise<BackupSnapshotRecord> {
    const { clusterId, nodeId, now } = this.#options;
    const { index, term } = stored.meta;
    const summary = await this.#summary(stored);
    const { manifest, chunks } = stored;
    return { clusterId, index, term, ...summary, createdAt: now(), nodeId, manifest, chunks };
  }

  /** Returns the summary at the start of a snapshot. */
  async #summary(
    stored: StoredSnapshot,
  ): Promise<Pick<BackupSnapshotRecord, 'entries' | 'operations' | 'clock' | 'digest'>> {
    for await (const { records } of this.#options.snapshots.load(stored)) {
      for await (const bytes of records) {
        const { entries, operations, clock, digest } = JSON.parse(Buffer.from(bytes).toString('utf8')) as {
          readonly [Name in 'entries' | 'operations' | 'clock' | 'digest']: unknown;
        };
        if (
          typeof entries === 'number' &&
          typeof operations === 'number' &&
          typeof clock === 'string' &&
          typeof digest === 'string'
        )
          return { entries, operations, clock, digest };
      }
      break;
    }
    throw new Error(
      `assertion failed: the snapshot of entry ${String(stored.meta.index)} begins with a summary`,
    );
  }
}

async function inParallel(
  chunks: readonly SnapshotChunkRef[],
  work: (chunk: SnapshotChunkRef) => Promise<void>,
): Promise<void> {
  const waiting = chunks.values();
  const next = async (): Promise<void> => {
    for (const chunk of waiting) await work(chunk);
  };
  await Promise.all(Array.from({ length: PARALLEL_CHUNKS }, next));
}

function sum(pieces: readonly SnapshotChunkRef[]): number {
  return pieces.reduce((total, { sizeBytes }) => total + sizeBytes, 0);
}
