/** Keeps track of the snapshots and chunks on disk, and deletes the ones that are no longer needed. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { SnapshotChunkRef, StoredSnapshot } from '@pact-journal/raft-core';
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import { WalStorageError, isWalStorageError } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { chunkFileName, parseChunkFileName, parseSnapshotFileName, snapshotFileName } from '../layout.ts';
import type { Layout } from '../layout.ts';
import { TEMPORARY_SUFFIX } from '../meta/replace-file.ts';
import { isIntact } from './chunks.ts';
import { coldChunksOf, isCold } from './cold-chunks.ts';
import type { ColdChunk } from './cold-chunks.ts';
import type { ChunkInfo, SealedSection, Section } from './manifest.ts';
import { readManifest } from './manifest-reader.ts';
import type { ReadManifest } from './manifest-reader.ts';
import { findSplitRecords } from './split-records.ts';

/** Number of the newest snapshots that are kept. */
export const KEPT_SNAPSHOTS = 3;
/** An older snapshot is kept for this long after a member last read from it. */
const LEASE_MS = 10 * 60 * 1000;
/** Maximum number of older snapshots that are kept for other members. */
const LEASED_SNAPSHOTS_MAX = 3;
/** Maximum size of one read by another member. */
const SERVED_SIZE_BYTES_MAX = 4 * 1024 * 1024;

export interface SnapshotRecord {
  readonly path: string;
  readonly clusterId: string;
  readonly stored: StoredSnapshot;
  readonly sections: readonly Section[];
}

export function chunksOf(sections: readonly Section[]): readonly ChunkInfo[] {
  return sections.flatMap((section) => (section.kind === 'sealed' ? section.chunks : []));
}

export function recordOf(path: string, read: ReadManifest): SnapshotRecord {
  const unique = new Map<string, SnapshotChunkRef>();
  for (const { sha256, sizeBytes } of chunksOf(read.sections)) unique.set(sha256, { sha256, sizeBytes });
  return {
    path,
    clusterId: read.clusterId,
    sections: read.sections,
    stored: { meta: read.meta, manifest: read.manifest, chunks: [...unique.values()] },
  };
}

const sectionsByChunk = new WeakMap<SnapshotRecord, ReadonlyMap<string, SealedSection>>();

/** Returns a section with this chunk. A snapshot gets its index when it is first read by hash. */
function sectionWith(record: SnapshotRecord, sha256: string): SealedSection | undefined {
  let index = sectionsByChunk.get(record);
  if (index === undefined) {
    const sealed = record.sections.filter((section) => section.kind === 'sealed');
    index = new Map(
      sealed.flatMap((section) => section.chunks.map((chunk) => [chunk.sha256, section] as const)),
    );
    sectionsByChunk.set(record, index);
  }
  return index.get(sha256);
}

export class SnapshotCatalog {
  readonly #fileSystem: FileSystem;
  readonly #layout: Layout;
  readonly #warn: WarningHandler;
  readonly #acceptsSplit: boolean;
  /** Newest first. */
  #records: SnapshotRecord[] = [];
  /**
   * Chunks that must not be deleted, with the number of snapshots that are being written or received and need them.
   */
  readonly #pins = new Map<string, number>();
  /** Snapshots whose chunks are in use, whether or not they are still kept. */
  readonly #held = new Set<{ readonly record: SnapshotRecord }>();
  /** Reads the older snapshots that `load` has skipped, newest first. */
  #unread: (() => Promise<SnapshotRecord | undefined>)[] = [];
  /** Time of the last read by another member, by hash of the manifest. In monotonic milliseconds. */
  readonly #leases = new Map<string, number>();
  /** Snapshots whose manifest another member has read. Others may have a lease only because they share a chunk. */
  readonly #requested = new WeakSet<SnapshotRecord>();
  /** Hashes of the files that a read is verifying. */
  readonly #verifying = new Set<string>();
  /** Describes the newest snapshot that was ignored only because its records are split. */
  splitRecords: WalStorageError | undefined;

  /** `acceptsSplit` is true if the application can join records that an earlier version has split. */
  constructor(fileSystem: FileSystem, layout: Layout, warn: WarningHandler, acceptsSplit = false) {
    this.#acceptsSplit = acceptsSplit;
    this.#fileSystem = fileSystem;
    this.#layout = layout;
    this.#warn = warn;
  }

  get newest(): SnapshotRecord | undefined {
    return this.#records[0];
  }

  /** Usable snapshots, newest first. */
  get usable(): readonly SnapshotRecord[] {
    return this.#records;
  }

  byManifest(sha256: string): SnapshotRecord | undefined {
    return this.#records.find((record) => record.stored.manifest.sha256 === sha256);
  }

  /**
   * Reads and verifies the snapshots, except for the chunks of cold sections. Ignores damaged ones, and snapshots of
   * clusters that are not in `clusterIds`. If it is undefined, snapshots of all clusters are accepted.
   *
   * The manifest of a snapshot with cold sections grows with the history, so older ones are left to {@link loadOlder}.
   */
  async load(clusterIds: readonly string[] | undefined): Promise<void> {
    const items = await this.#fileSystem.list(this.#layout.snapshots);
    const found = items.flatMap(({ name, kind }) => {
      const id = kind === 'file' ? parseSnapshotFileName(name) : undefined;
      return id === undefined ? [] : [{ name, ...id }];
    });
    found.sort((a, b) => b.index - a.index || b.term - a.term);
    this.#unread = found.map(
      ({ name, index, term }) =>
        () =>
          this.#verify(join(this.#layout.snapshots, name), index, term, clusterIds),
    );
    while (this.#unread.length > 0 && this.newest?.sections.some(isCold) !== true) await this.#loadNext();
    this.#warnOfForeignFiles(items.map((item) => item.name));
  }

  /** Reads the snapshots that `load` has skipped. */
  async loadOlder(): Promise<void> {
    while (this.#unread.length > 0) await this.#loadNext();
  }

  async #loadNext(): Promise<void> {
    const record = await this.#unread.shift()?.();
    if (record !== undefined && !this.#records.some(({ path }) => path === record.path)) this.add(record);
  }

  /** Deletes the temporary files of writes that a crash interrupted. */
  async removeTemporaries(): Promise<void> {
    for (const directory of [this.#layout.snapshots, this.#layout.chunks]) {
      for (const { name } of await this.#fileSystem.list(directory)) {
        if (!name.endsWith(TEMPORARY_SUFFIX)) continue;
        const path = join(directory, name);
        await this.#fileSystem.remove(path);
        const message = `deleted ${path}, a temporary file of an interrupted write`;
        this.#warn({ code: 'temporaryRemoved', message, path });
      }
    }
  }

  #warnOfForeignFiles(names: readonly string[]): void {
    for (const name of names) {
      const known =
        name === 'chunks' ||
        name === 'partial' ||
        name.endsWith(TEMPORARY_SUFFIX) ||
        parseSnapshotFileName(name) !== undefined;
      const path = join(this.#layout.snapshots, name);
      if (!known)
        this.#warn({ code: 'foreignFile', message: `${path} is not a snapshot; ignoring it`, path });
    }
  }

  /** Reads and verifies a snapshot. If it cannot be used, this reports a warning and returns undefined. */
  async #verify(
    path: string,
    index: number,
    term: number,
    clusterIds: readonly string[] | undefined,
  ): Promise<SnapshotRecord | undefined> {
    try {
      const read = await readManifest(this.#fileSystem, path);
      const split = this.#acceptsSplit ? undefined : findSplitRecords(path, read.sections);
      const problem =
        this.#mismatch(read, index, term, clusterIds) ?? (await this.#damagedChunk(read.sections));
      const reason = problem ?? split?.message;
      if (reason === undefined) return recordOf(path, read);
      if (problem === undefined) this.splitRecords ??= split;
      this.#warnOfUnusable(path, index, reason);
    } catch (error) {
      // A read error of the disk (EIO) counts as damage.
      const cause = isWalStorageError(error, 'io') ? error.cause : error;
      if (!isWalStorageError(error, 'corrupt') && systemCode(cause) !== 'EIO') throw error;
      this.#warnOfUnusable(path, index, reasonOf(error));
    }
    return undefined;
  }

  #mismatch(
    read: ReadManifest,
    index: number,
    term: number,
    clusterIds: readonly string[] | undefined,
  ): string | undefined {
    if (clusterIds?.includes(read.clusterId) === false) return `it belongs to cluster ${read.clusterId}`;
    return read.meta.index === index && read.meta.term === term
      ? undefined
      : `it contains the snapshot of entry ${read.meta.index} in term ${read.meta.term}`;
  }

  async #damagedChunk(sections: readonly Section[]): Promise<string | undefined> {
    // Older snapshots share most chunks with the newest one, which was verified first.
    const verified = new Set(
      this.#records.flatMap((record) => record.stored.chunks.map((chunk) => chunk.sha256)),
    );
    for (const chunk of chunksOf(sections.filter((section) => !isCold(section)))) {
      if (verified.has(chunk.sha256)) continue;
      const path = join(this.#layout.chunks, chunkFileName(chunk.sha256));
      if (!(await isIntact(this.#fileSystem, path, chunk))) return `its chunk ${path} is missing or damaged`;
    }
    return undefined;
  }

  #warnOfUnusable(path: string, index: number, reason: string): void {
    this.#warn({ code: 'snapshotIgnored', message: `${path} cannot be used: ${reason}`, path, index });
  }

  add(record: SnapshotRecord): void {
    this.#records = [record, ...this.#records.filter((other) => other.path !== record.path)];
    this.#records.sort(
      (a, b) => b.stored.meta.index - a.stored.meta.index || b.stored.meta.term - a.stored.meta.term,
    );
  }

  /** Prevents the deletion of the chunks of a snapshot until the returned function is called. */
  hold(record: SnapshotRecord): () => void {
    const hold = { record };
    this.#held.add(hold);
    return () => this.#held.delete(hold);
  }

  /** Returns the hashes of these chunks, without those that the newest snapshot has as files of cold sections. */
  async lacking(chunks: readonly SnapshotChunkRef[]): Promise<Set<string>> {
    const lacking = new Set(chunks.map(({ sha256 }) => sha256));
    const cold = chunksOf(this.newest?.sections.filter(isCold) ?? []);
    if (cold.length === 0) return lacking;
    const names = new Set((await this.#fileSystem.list(this.#layout.chunks)).map(({ name }) => name));
    for (const { sha256 } of cold) if (names.has(chunkFileName(sha256))) lacking.delete(sha256);
    return lacking;
  }

  /** Returns the chunk with this hash if it belongs to a cold section of the newest snapshot. */
  coldChunk(sha256: string): ColdChunk | undefined {
    const section = this.newest && sectionWith(this.newest, sha256);
    if (section === undefined || !isCold(section)) return undefined;
    return coldChunksOf(this.#layout.chunks, section).find((chunk) => chunk.sha256 === sha256);
  }

  /** Prevents the deletion of a chunk until {@link unpin} is called. */
  pin(sha256: string): void {
    this.#pins.set(sha256, (this.#pins.get(sha256) ?? 0) + 1);
  }

  unpin(sha256: string): void {
    const count = (this.#pins.get(sha256) ?? 0) - 1;
    if (count > 0) this.#pins.set(sha256, count);
    else this.#pins.delete(sha256);
  }

  /**
   * Reads part of a manifest or chunk, at most 4 MiB. A read from the start verifies the whole file first. Fails with
   * `unknownChunk`, `corrupt` or a system error.
   */
  async read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    const found = this.#locate(sha256);
    if (found === undefined) throw unknownChunk(this.#layout, sha256);
    const size = Math.max(0, Math.min(maxBytes, SERVED_SIZE_BYTES_MAX, found.sizeBytes - offset));
    const into = Buffer.allocUnsafe(size);
    // Most chunks fit into one read, so they are not read twice.
    const hasHash = async (): Promise<boolean> =>
      size === found.sizeBytes
        ? createHash('sha256').update(into).digest('hex') === sha256
        : await this.#verifyOnce(found.path, { ...found, sha256 });
    if ((await this.#fill(into, found.path, offset)) && (offset > 0 || (await hasHash()))) return into;
    // A newer snapshot can have replaced this one during the read.
    throw this.#locate(sha256) === undefined ? unknownChunk(this.#layout, sha256) : damagedFile(found.path);
  }

  /**
   * Returns false if the file is damaged. Verifying a large file can outlast the reader's timeout, so a retry passes while
   * the first read is still verifying. That read reports any damage, and the receiver checks the hash too.
   */
  async #verifyOnce(path: string, file: SnapshotChunkRef): Promise<boolean> {
    if (this.#verifying.has(file.sha256)) return true;
    this.#verifying.add(file.sha256);
    return await isIntact(this.#fileSystem, path, file).finally(() => this.#verifying.delete(file.sha256));
  }

  /** Returns false if the file is missing, too short or unreadable. */
  async #fill(into: Uint8Array, path: string, offset: number): Promise<boolean> {
    try {
      const file = await this.#fileSystem.open(path, 'read');
      return (await file.read(into, offset).finally(() => file.close())) === into.length;
    } catch (error) {
      if (['ENOENT', 'EIO'].includes(systemCode(error) ?? '')) return false;
      throw error;
    }
  }

  /** Returns the first damaged or missing file of the newest snapshot, except for the chunks of cold sections. */
  async findDamage(signal: AbortSignal): Promise<WalStorageError | undefined> {
    if (this.newest === undefined) return undefined;
    const { path, stored, sections } = this.newest;
    if (!(await isIntact(this.#fileSystem, path, stored.manifest))) return damagedFile(path);
    for (const chunk of chunksOf(sections.filter((section) => !isCold(section)))) {
      const file = join(this.#layout.chunks, chunkFileName(chunk.sha256));
      if (!signal.aborted && !(await isIntact(this.#fileSystem, file, chunk))) return damagedFile(file);
    }
    return undefined;
  }

  /** Deletes the older snapshots whose manifests are damaged. */
  async dropDamaged(): Promise<void> {
    for (const record of this.#records.slice(1)) {
      if (await isIntact(this.#fileSystem, record.path, record.stored.manifest)) continue;
      this.#records = this.#records.filter((other) => other !== record);
      await this.#removeSnapshots([record]);
    }
  }

  /** Finds the manifest or chunk with this hash. Extends the lease of the snapshots that contain it. */
  #locate(sha256: string): { readonly path: string; readonly sizeBytes: number } | undefined {
    let found: { path: string; sizeBytes: number } | undefined;
    for (const record of this.#records) {
      const { path, stored } = record;
      const chunk = sectionWith(record, sha256)?.chunks.find((candidate) => candidate.sha256 === sha256);
      if (stored.manifest.sha256 === sha256) {
        found = { path, sizeBytes: stored.manifest.sizeBytes };
        this.#requested.add(record);
      } else if (chunk !== undefined)
        found ??= { path: join(this.#layout.chunks, chunkFileName(sha256)), sizeBytes: chunk.sizeBytes };
      else continue;
      this.#leases.set(stored.manifest.sha256, performance.now());
    }
    return found;
  }

  /**
   * Deletes old snapshots that no other member reads, and then the chunks that no snapshot needs. An error only causes
   * a warning, because the next call retries.
   */
  async collect(): Promise<void> {
    try {
      await this.loadOlder();
      const since = performance.now() - LEASE_MS;
      const [kept, rest] = [this.#records.slice(0, KEPT_SNAPSHOTS), this.#records.slice(KEPT_SNAPSHOTS)];
      const leased = rest
        .filter((record) => (this.#leases.get(record.stored.manifest.sha256) ?? -Infinity) > since)
        .sort((a, b) => Number(this.#requested.has(b)) - Number(this.#requested.has(a)))
        .slice(0, LEASED_SNAPSHOTS_MAX);
      this.#records = [...kept, ...rest.filter((record) => leased.includes(record))];
      await this.#removeSnapshots(rest.filter((record) => !leased.includes(record)));
      await this.#removeChunks();
    } catch (error) {
      const reason = reasonOf(error);
      const path = this.#layout.snapshots;
      this.#warn({
        code: 'cleanupFailed',
        message: `deleting old snapshots in ${path}: ${reason}. The next snapshot retries`,
        path,
      });
    }
  }

  /** Deletes all snapshots before the newest one, also damaged ones. Returns false if a reader still needs an old chunk. */
  async keepOnlyNewest(): Promise<boolean> {
    await this.loadOlder();
    const { newest } = this;
    if (newest === undefined) return false;
    const { snapshots, chunks } = this.#layout;
    await this.#removeSnapshots(this.#records.splice(1));
    for (const { name } of await this.#fileSystem.list(snapshots))
      if ((parseSnapshotFileName(name)?.index ?? Infinity) < newest.stored.meta.index)
        await this.#fileSystem.remove(join(snapshots, name));
    await this.#fileSystem.syncDirectory(snapshots);
    await this.#removeChunks();
    await this.#fileSystem.syncDirectory(chunks);
    const needed = new Set(newest.stored.chunks.map(({ sha256 }) => chunkFileName(sha256)));
    const files = await this.#fileSystem.list(chunks);
    return files.every(({ name }) => needed.has(name) || parseChunkFileName(name) === undefined);
  }

  async #removeSnapshots(records: readonly SnapshotRecord[]): Promise<void> {
    for (const record of records) {
      await this.#fileSystem.remove(record.path);
      this.#leases.delete(record.stored.manifest.sha256);
    }
    // The deletion of a snapshot must be durable before its chunks are deleted.
    if (records.length > 0) await this.#fileSystem.syncDirectory(this.#layout.snapshots);
  }

  async #removeChunks(): Promise<void> {
    const needed = new Set<string>();
    for (const { stored } of new Set([...this.#records, ...[...this.#held].map(({ record }) => record)]))
      for (const { sha256 } of stored.chunks) needed.add(sha256);
    for (const { name } of await this.#fileSystem.list(this.#layout.chunks)) {
      const sha256 = parseChunkFileName(name);
      if (sha256 === undefined || needed.has(sha256) || this.#pins.has(sha256)) continue;
      await this.#fileSystem.remove(join(this.#layout.chunks, name));
    }
  }
}

export function snapshotPath(layout: Layout, term: number, index: number): string {
  return join(layout.snapshots, snapshotFileName(term, index));
}

const damagedFile = (path: string): WalStorageError =>
  new WalStorageError('corrupt', `${path} is missing or damaged`, { path });

export function unknownChunk({ snapshots }: Layout, sha256: string): WalStorageError {
  return new WalStorageError(
    'unknownChunk',
    `no snapshot in ${snapshots} has a chunk with the hash ${sha256}`,
  );
}
