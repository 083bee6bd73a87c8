/** Describes a snapshot in a backup, with the objects that it needs. */
import type { SnapshotChunkRef } from '@pact-journal/raft-core';
import { damagedObject } from '../errors.ts';
import { Fields, openObject, sealObject } from './document.ts';
import { parseSnapshotKey } from './keys.ts';

export interface BackupSnapshotRecord {
  readonly clusterId: string;
  readonly index: number;
  readonly term: number;
  /** Number of journal entries: sequences 0 to `entries - 1`. */
  readonly entries: number;
  readonly operations: number;
  /** The latest time of any command in it. */
  readonly clock: string;
  /** Digest of the complete state. */
  readonly digest: string;
  /** Time of the export, and the member that made it. */
  readonly createdAt: string;
  readonly nodeId: number;
  /** The file of the snapshot, in the format of wal-storage, and its chunks. */
  readonly manifest: SnapshotChunkRef;
  readonly chunks: readonly SnapshotChunkRef[];
}

/** Maximum size in bytes. A chunk of one MiB needs 100 bytes here. */
export const SNAPSHOT_RECORD_SIZE_BYTES_MAX = 64 * 1024 * 1024;

const refToJson = ({ sha256, sizeBytes }: SnapshotChunkRef): object => ({ sha256, size_bytes: sizeBytes });

export function encodeSnapshotRecord(record: BackupSnapshotRecord): Uint8Array {
  return sealObject('snapshot', {
    cluster_id: record.clusterId,
    index: record.index,
    term: record.term,
    entries: record.entries,
    operations: record.operations,
    clock: record.clock,
    digest: record.digest,
    created_at: record.createdAt,
    node_id: record.nodeId,
    manifest: refToJson(record.manifest),
    chunks: record.chunks.map(refToJson),
  }).bytes;
}

/** Throws `damaged` if the object is wrong or has the name of another one. */
export function decodeSnapshotRecord(key: string, bytes: Uint8Array): BackupSnapshotRecord {
  const fields = new Fields(key, openObject(key, 'snapshot', bytes).document);
  const ref = (from: Fields): SnapshotChunkRef => ({
    sha256: from.sha256('sha256'),
    sizeBytes: from.count('size_bytes'),
  });
  const record: BackupSnapshotRecord = {
    clusterId: fields.text('cluster_id'),
    index: fields.count('index', 1),
    term: fields.count('term'),
    entries: fields.count('entries'),
    operations: fields.count('operations'),
    clock: fields.text('clock'),
    digest: fields.text('digest'),
    createdAt: fields.text('created_at'),
    nodeId: fields.count('node_id', 1),
    manifest: ref(fields.object('manifest')),
    chunks: fields.list('chunks').map(ref),
  };
  const named = parseSnapshotKey(key);
  if (named?.index !== record.index || named.term !== record.term)
    throw damagedObject(key, `is the snapshot of index ${String(record.index)}, term ${String(record.term)}`);
  return record;
}

/** Returns everything that a snapshot needs, without duplicates. */
export function piecesOf(record: BackupSnapshotRecord): readonly SnapshotChunkRef[] {
  const unique = new Map([record.manifest, ...record.chunks].map((ref) => [ref.sha256, ref]));
  return [...unique.values()];
}
