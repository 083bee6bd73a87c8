/** Reads and writes the objects of a backup. */
import type { SnapshotChunkRef } from '@pact-journal/raft-core';
import type { ByteSource, ObjectInfo, ObjectStore } from '../store/object-store.ts';
import { listAll, sourceOf } from '../store/object-store.ts';
import { anotherHistory, BackupError, isBackupError } from '../errors.ts';
import { Fields, openObject, sealObject, type SealedObject } from './document.ts';
import {
  CHUNKS,
  chunkKey,
  IDENTITY_KEY,
  LOG,
  logKey,
  parseLogKey,
  parseSnapshotKey,
  parseWriterKey,
  SNAPSHOTS,
  snapshotKey,
  writerKey,
  WRITERS,
} from './keys.ts';
import {
  BATCH_SIZE_BYTES_MAX,
  decodeBatch,
  decodeBatchLine,
  openBatch,
  type LogBatch,
  type SealedHeader,
} from './log-batch.ts';
import {
  decodeSnapshotRecord,
  encodeSnapshotRecord,
  SNAPSHOT_RECORD_SIZE_BYTES_MAX,
  type BackupSnapshotRecord,
} from './snapshot-record.ts';

const SMALL_OBJECT_SIZE_BYTES_MAX = 64 * 1024;

/** A log object in a listing. */
export interface ListedBatch extends ObjectInfo {
  readonly firstIndex: number;
}

export interface ListedSnapshot extends ObjectInfo {
  readonly index: number;
  readonly term: number;
}

export interface BackupIdentity {
  readonly clusterId: string;
  readonly createdAt: string;
  /** The name of the backup before its `backup.json` was lost and written again. */
  readonly replaces?: string;
}

const encodeWriter = (term: number, nodeId: number, now: string): Uint8Array =>
  sealObject('writer', { term, node_id: nodeId, started_at: now }).bytes;

export class Repository {
  readonly store: ObjectStore;

  constructor(store: ObjectStore) {
    this.store = store;
  }

  get url(): string {
    return this.store.url;
  }

  /** Returns the identity of the backup, or undefined if there is no backup. */
  async identity(): Promise<BackupIdentity | undefined> {
    let bytes: Uint8Array;
    try {
      bytes = await this.store.get(IDENTITY_KEY, SMALL_OBJECT_SIZE_BYTES_MAX);
    } catch (error) {
      if (isBackupError(error, 'notFound')) return undefined;
      throw error;
    }
    const { document } = openObject(IDENTITY_KEY, 'backup', bytes);
    const fields = new Fields(IDENTITY_KEY, document);
    return {
      clusterId: fields.text('cluster_id'),
      createdAt: fields.text('created_at'),
      ...('replaces' in document && { replaces: fields.text('replaces') }),
    };
  }

  /** Returns the identity of the backup. Rejects with `notFound` if there is no backup. */
  async requireIdentity(): Promise<BackupIdentity> {
    const found = await this.identity();
    if (found !== undefined) return found;
    throw new BackupError('notFound', `${this.url}: there is no backup at this URL (no ${IDENTITY_KEY})`);
  }

  /** Like `identity`, but a damaged one counts as missing. Rejects with `foreignCluster` for another cluster. */
  async ownIdentity(clusterId: string): Promise<BackupIdentity | undefined> {
    const found = await this.identity().catch((error: unknown) => {
      if (!isBackupError(error, 'damaged')) throw error;
    });
    if (found === undefined || found.clusterId === clusterId) return found ?? undefined;
    throw new BackupError(
      'foreignCluster',
      `${this.url} is the backup of cluster ${found.clusterId}, but this is cluster ${clusterId}: use another URL for each cluster`,
    );
  }

  /** Like `ownIdentity`, but writes the identity if it is missing or damaged. */
  async claim(clusterId: string, createdAt: string, replaces?: string): Promise<BackupIdentity> {
    const found = await this.ownIdentity(clusterId);
    if (found !== undefined) return found;
    const former = replaces === undefined ? {} : { replaces };
    const { bytes } = sealObject('backup', { cluster_id: clusterId, created_at: createdAt, ...former });
    try {
      await this.store.create(IDENTITY_KEY, bytes);
    } catch (error) {
      if (!isBackupError(error, 'exists')) throw error;
      const other = await this.ownIdentity(clusterId);
      if (other !== undefined) return other;
      await this.store.write(IDENTITY_KEY, sourceOf(bytes));
    }
    return { clusterId, createdAt, ...former };
  }

  /** Returns true if the object exists. */
  async has(key: string): Promise<boolean> {
    try {
      await this.store.read(key, 0, 1);
      return true;
    } catch (error) {
      if (isBackupError(error, 'notFound')) return false;
      throw error;
    }
  }

  async writerTerms(): Promise<readonly number[]> {
    return (await listAll(this.store, WRITERS)).flatMap(({ key }) => parseWriterKey(key) ?? []);
  }

  /** Returns the highest announced term, or 0. */
  async latestWriter(): Promise<number> {
    return Math.max(0, ...(await this.writerTerms()));
  }

  /** Announces a writer, and earlier writers then stop. Rejects with `fenced` if a later one exists. */
  async announceWriter(term: number, nodeId: number, now: string): Promise<void> {
    await this.checkWriter(term);
    await this.store.create(writerKey(term), encodeWriter(term, nodeId, now)).catch((error: unknown) => {
      // A term has only one leader, so this is an earlier announcement of this member.
      if (!isBackupError(error, 'exists')) throw error;
    });
  }

  /** Reads the announcement of a writer. Rejects with `damaged` or `notFound`. */
  async writer(key: string): Promise<SealedObject> {
    return openObject(key, 'writer', await this.store.get(key, SMALL_OBJECT_SIZE_BYTES_MAX));
  }

  async replaceWriter(term: number, nodeId: number, now: string): Promise<void> {
    await this.store.write(writerKey(term), sourceOf(encodeWriter(term, nodeId, now)));
  }

  /** Rejects with `fenced` if a writer of a later term exists. */
  async checkWriter(term: number): Promise<void> {
    const latest = await this.latestWriter();
    if (latest <= term) return;
    throw new BackupError(
      'fenced',
      `the leader of term ${String(latest)} writes to ${this.url}, but this member was the leader in term ${String(term)}`,
    );
  }

  /** Lists the snapshots by index, oldest first. */
  async snapshots(): Promise<readonly ListedSnapshot[]> {
    const found: ListedSnapshot[] = [];
    for await (const info of this.store.list(SNAPSHOTS)) {
      const named = parseSnapshotKey(info.key);
      if (named !== undefined) found.push({ ...info, ...named });
    }
    return found;
  }

  /** Rejects with `damaged`, or with `foreignCluster` if the snapshot belongs to another cluster. */
  async snapshot(key: string, clusterId?: string): Promise<BackupSnapshotRecord> {
    const record = decodeSnapshotRecord(key, await this.#get(key, SNAPSHOT_RECORD_SIZE_BYTES_MAX));
    this.#requireCluster(key, record.clusterId, clusterId);
    return record;
  }

  /** Returns the newest readable snapshot, if any. */
  async newestSnapshot(): Promise<BackupSnapshotRecord | undefined> {
    const newest = (await this.snapshots()).at(-1);
    return newest === undefined ? undefined : this.snapshot(newest.key);
  }

  /**
   * Makes a snapshot a restore point, and reads its record back. It replaces a record with the same state but other
   * chunks, because only the new chunks were checked. Rejects with `foreignCluster` if that record has another state.
   */
  async createSnapshot(record: BackupSnapshotRecord): Promise<void> {
    const [key, bytes] = [snapshotKey(record.index, record.term), encodeSnapshotRecord(record)];
    await this.store.create(key, bytes).catch((error: unknown) => {
      if (!isBackupError(error, 'exists')) throw error;
    });
    const stored = await this.snapshot(key);
    if (stored.digest !== record.digest) throw anotherHistory(this.url, record.index);
    if (stored.manifest.sha256 !== record.manifest.sha256) await this.store.write(key, sourceOf(bytes));
  }

  /** Lists the log objects that start after `afterIndex`, oldest first. */
  async *batches(afterIndex = 0): AsyncGenerator<ListedBatch> {
    for await (const info of this.store.list(LOG, afterIndex === 0 ? undefined : logKey(afterIndex))) {
      const firstIndex = parseLogKey(info.key);
      if (firstIndex !== undefined) yield { ...info, firstIndex };
    }
  }

  async batch(key: string, clusterId?: string): Promise<LogBatch> {
    const batch = decodeBatch(key, await this.#get(key, BATCH_SIZE_BYTES_MAX));
    this.#requireCluster(key, batch.clusterId, clusterId);
    return batch;
  }

  /** Finds the same damage of the store as `batch`, with much less work. */
  async batchHeader(key: string, clusterId: string): Promise<SealedHeader> {
    const { header } = openBatch(key, await this.#get(key, BATCH_SIZE_BYTES_MAX));
    this.#requireCluster(key, header.clusterId, clusterId);
    return header;
  }

  /** Reads only the first line of a log object, which can be intact although the rest is not. */
  async batchLine(key: string): Promise<SealedHeader> {
    return decodeBatchLine(key, await this.store.read(key, 0, SMALL_OBJECT_SIZE_BYTES_MAX));
  }

  /** Lists the chunks of all snapshots. */
  async *chunks(): AsyncGenerator<ObjectInfo> {
    yield* this.store.list(CHUNKS);
  }

  /** Returns the chunks that the store lacks, or has with another size. */
  async missingChunks(chunks: readonly SnapshotChunkRef[]): Promise<readonly SnapshotChunkRef[]> {
    const sizes = new Map<string, number>();
    for await (const { key, sizeBytes } of this.chunks()) sizes.set(key, sizeBytes);
    return chunks.filter(({ sha256, sizeBytes }) => sizes.get(chunkKey(sha256)) !== sizeBytes);
  }

  async writeChunk(sha256: string, source: ByteSource, signal?: AbortSignal): Promise<void> {
    await this.store.write(chunkKey(sha256), source, signal);
  }

  /** Reads an object that must exist. */
  async #get(key: string, maxBytes: number): Promise<Uint8Array> {
    return this.store.get(key, maxBytes).catch((error: unknown) => {
      if (!isBackupError(error, 'notFound')) throw error;
      throw new BackupError('damaged', `${key}: is missing`, { key, cause: error });
    });
  }

  #requireCluster(key: string, found: string, expected: string | undefined): void {
    if (expected === undefined || found === expected) return;
    throw new BackupError(
      'foreignCluster',
      `${key}: belongs to cluster ${found}, but the backup belongs to cluster ${expected}`,
      { key },
    );
  }
}
