/** Copies snapshots between a backup and the snapshot store of a member. Both use the same chunks. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toLogIndex, toTerm, type SnapshotSource, type StoredSnapshot } from '@pact-journal/raft-core';
import { DirectorySnapshotStore, DiskFileSystem, isWalStorageError } from '@pact-journal/wal-storage';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { BackupError, damagedObject, isBackupError } from './errors.ts';
import { chunkKey, snapshotKey } from './format/keys.ts';
import type { Repository } from './format/repository.ts';
import type { BackupSnapshotRecord } from './format/snapshot-record.ts';

const NO_MEMBERS = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

/** A snapshot store in a temporary directory, which is deleted at the end. */
export class TemporarySnapshots {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** Rejects with `unusable` if it cannot create the directory. */
  static async create(): Promise<TemporarySnapshots> {
    try {
      return new TemporarySnapshots(await mkdtemp(join(tmpdir(), 'pact-journal-verify-')));
    } catch (error) {
      const why = systemCode(error) ?? 'for an unknown reason';
      throw new BackupError(
        'unusable',
        `cannot create a temporary directory in ${tmpdir()} (${why}): set TMPDIR to another directory`,
        { cause: error },
      );
    }
  }

  async open(clusterId: string): Promise<DirectorySnapshotStore> {
    return openSnapshots(this.#directory, clusterId, undefined);
  }

  async remove(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true });
  }
}

export async function openSnapshots(
  dataDir: string,
  clusterId: string,
  sourceClusterId: string | undefined,
): Promise<DirectorySnapshotStore> {
  const fileSystem = new DiskFileSystem();
  await fileSystem.makeDirectory(dataDir);
  await fileSystem.makeDirectory(join(dataDir, 'raft'));
  await fileSystem.makeDirectory(join(dataDir, 'raft', 'snapshots'));
  const store = new DirectorySnapshotStore({
    dataDir,
    clusterId,
    ...(sourceClusterId === undefined || sourceClusterId === clusterId ? {} : { sourceClusterId }),
    fileSystem,
    // The fetch itself reports problems.
    onWarning: () => undefined,
    payload: 'json',
  });
  await store.open();
  return store;
}

/**
 * Copies a snapshot into the store, and verifies every chunk. Rejects with `damaged`, which names the object, or with
 * an error of the store.
 */
export async function fetchSnapshot(
  repository: Repository,
  record: BackupSnapshotRecord,
  into: DirectorySnapshotStore,
  onPiece: (sizeBytes: number) => void,
): Promise<StoredSnapshot> {
  const stored = storedOf(record);
  const sizes = new Map([record.manifest, ...record.chunks].map((ref) => [ref.sha256, ref.sizeBytes]));
  const source: SnapshotSource = {
    read: async (sha256, offset, maxBytes) => {
      const key = chunkKey(sha256);
      const bytes = await repository.store.read(key, offset, maxBytes).catch((error: unknown) => {
        if (isBackupError(error, 'notFound')) throw damagedObject(key, 'is missing', error);
        throw error;
      });
      const short = bytes.length < Math.min(maxBytes, (sizes.get(sha256) ?? 0) - offset);
      if (short) throw damagedObject(key, `ends after ${String(offset + bytes.length)} bytes`);
      onPiece(bytes.length);
      return bytes;
    },
  };
  try {
    await receiveSnapshot(into, stored, source);
  } catch (error) {
    throw asDamage(error, snapshotKey(record.index, record.term));
  }
  return into.latest() ?? stored;
}

export async function receiveSnapshot(
  into: DirectorySnapshotStore,
  stored: StoredSnapshot,
  source: SnapshotSource,
): Promise<void> {
  await into.receive(stored, source, new AbortController().signal);
  await into.install(stored);
}

function storedOf({ index, term, manifest, chunks }: BackupSnapshotRecord): StoredSnapshot {
  const meta = { index: toLogIndex(index), term: toTerm(term), confState: NO_MEMBERS, members: [] };
  return { meta, manifest, chunks };
}

/**
 * Names the damaged object. The message of wal-storage contains the hash of the chunk, which is its name in the backup.
 */
export function asDamage(error: unknown, key: string): unknown {
  if (!isWalStorageError(error)) return error;
  const { code, message } = error;
  const damaged = code === 'corrupt' || code === 'checksumMismatch' || code === 'foreignDirectory';
  if (!damaged) return error;
  const piece = /[0-9a-f]{64}/u.exec(message)?.[0];
  if (piece === undefined) return damagedObject(key, message, error);
  const what = code === 'checksumMismatch' ? 'its content does not match the hash in its name' : message;
  return damagedObject(chunkKey(piece), what, error);
}
