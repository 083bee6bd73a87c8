/**
 * Stores snapshots in a directory: the `SnapshotStore` of raft-core.
 *
 * A snapshot is a manifest file and its chunks. Sealed sections never change, so later snapshots share their chunks.
 * Only new sealed sections and the open sections are written. The manifest gets its final name when all chunks are
 * durable.
 */
import { join } from 'node:path';
import type {
  SnapshotContent,
  SnapshotMeta,
  SnapshotSource,
  SnapshotStore,
  StoredSnapshot,
} from '@pact-journal/raft-core';
import { loadZstd } from '@pact-journal/zstd';
import { reportDamage } from '../damage.ts';
import { WalStorageError, ioError, isShortage, isWalStorageError } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { FileSystem, OpenFile } from '../fs/file-system.ts';
import { chunkFileName, layoutOf } from '../layout.ts';
import type { Layout } from '../layout.ts';
import type { PayloadFormat } from '../log/line.ts';
import { TEMPORARY_SUFFIX } from '../meta/replace-file.ts';
import { SnapshotCatalog, chunksOf, recordOf, snapshotPath, unknownChunk } from './catalog.ts';
import type { SnapshotRecord } from './catalog.ts';
import { ChunkWriter, hashFile, isIntact } from './chunks.ts';
import { isCold } from './cold-chunks.ts';
import { HeldSnapshot } from './held-snapshot.ts';
import type { ColdSectionWatcher } from './held-snapshot.ts';
import { headerDocument, parseHeader } from './manifest.ts';
import type { ChunkInfo, SealedSection, Section } from './manifest.ts';
import { readManifest } from './manifest-reader.ts';
import type { ReadManifest } from './manifest-reader.ts';
import { ManifestWriter } from './manifest-writer.ts';
import { pacedSource } from './paced-source.ts';
import { fetchChunk, throwIfAborted } from './receiver.ts';
import { checkKey, checkedRecords } from './section-checks.ts';
import { SectionLoader } from './section-loader.ts';
import { SectionReuse } from './section-reuse.ts';
import { findSplitRecords } from './split-records.ts';

/** Number of chunks that are received in parallel. More would slow down the sender. */
const PARALLEL_FETCHES = 4;
const RECEIVED_SNAPSHOTS_MAX = 2;

/** The options of a `DirectorySnapshotStore`. `openWalStorage` has defaults for most of them. */
export interface DirectorySnapshotStoreOptions {
  /** The snapshots are stored in `<dataDir>/raft/snapshots`. */
  readonly dataDir: string;
  /** The name of the Raft group to which the snapshots belong. */
  readonly clusterId: string;
  /** Snapshots of this cluster are accepted too. For a new cluster that starts with the state of another one. */
  readonly sourceClusterId?: string;
  /** The real disk, or a `FaultyFileSystem` in a test. */
  readonly fileSystem: FileSystem;
  /** Receives the problems that the store has handled itself. */
  readonly onWarning: WarningHandler;
  /** The format of records in open sections. */
  readonly payload: PayloadFormat;
  /**
   * Recovers a snapshot in which an earlier version split records at their line breaks. Gets consecutive lines of the
   * section `key`, without the line breaks, and returns the `count` records that they were. Without it, such a snapshot is
   * refused, unless `count` is 1.
   */
  readonly joinSplitRecords?:
    ((lines: readonly Uint8Array[], count: number, key: string) => Iterable<Uint8Array>) | undefined;
}

/** The snapshots in a directory, as a `SnapshotStore` of raft-core. `openWalStorage` creates it together with its log. */
export class DirectorySnapshotStore implements SnapshotStore {
  readonly #options: DirectorySnapshotStoreOptions;
  /** Clusters whose snapshots are accepted. */
  readonly #accepted: readonly string[];
  readonly #layout: Layout;
  readonly #fileSystem: FileSystem;
  readonly #catalog: SnapshotCatalog;
  readonly #reuse: SectionReuse;
  readonly #loader: SectionLoader;
  #watcher: ColdSectionWatcher | undefined;
  #loading: Promise<void> | undefined;
  #isDamaged = false;
  readonly #closing = new AbortController();
  /** Settles when the last `save` or `install` ends. They run one at a time. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Settles when the last transfer ends. */
  #receiving: Promise<unknown> = Promise.resolve();
  /** The newest received snapshots that are not installed yet, by hash of the manifest. */
  readonly #received = new Map<string, ReadManifest>();

  /** Throws ZstdError `unavailable` if zstd is not installed. */
  constructor(options: DirectorySnapshotStoreOptions) {
    loadZstd(); // Fails now, instead of hours later with the first snapshot.
    this.#options = options;
    const { clusterId, sourceClusterId } = options;
    this.#accepted = sourceClusterId === undefined ? [clusterId] : [clusterId, sourceClusterId];
    this.#layout = layoutOf(options.dataDir);
    this.#fileSystem = options.fileSystem;
    this.#catalog = new SnapshotCatalog(
      options.fileSystem,
      this.#layout,
      options.onWarning,
      options.joinSplitRecords !== undefined,
    );
    this.#reuse = new SectionReuse(options.fileSystem, this.#layout.chunks);
    this.#loader = new SectionLoader({
      fileSystem: options.fileSystem,
      directory: this.#layout.chunks,
      joinSplitRecords: options.joinSplitRecords,
      onSplit: (section) => this.#reuse.exclude(section),
    });
  }

  async open(): Promise<StoredSnapshot | undefined> {
    await this.#run('opening the snapshots', async () => {
      for (const path of [this.#layout.chunks, this.#layout.partial])
        await this.#fileSystem.makeDirectory(path);
    });
    await this.#load();
    await this.#run('opening the snapshots', () => this.#catalog.removeTemporaries());
    return this.latest();
  }

  /** Returns the newest usable snapshot. The first call verifies the snapshots, except for cold sections. Changes nothing on disk. */
  async newest(): Promise<{ readonly index: number; readonly term: number } | undefined> {
    await this.#load();
    return this.#catalog.newest?.stored.meta;
  }

  async #load(): Promise<void> {
    this.#loading ??= this.#run('reading the snapshots', () => this.#catalog.load(this.#accepted));
    await this.#loading;
  }

  latest(): StoredSnapshot | undefined {
    return this.#catalog.newest?.stored;
  }

  save(meta: SnapshotMeta, content: SnapshotContent): Promise<StoredSnapshot> {
    return this.#exclusively(`saving the snapshot of entry ${meta.index}`, () => this.#save(meta, content));
  }

  async #save(meta: SnapshotMeta, content: SnapshotContent): Promise<StoredSnapshot> {
    const repairs = this.#isDamaged;
    await this.#restoreDirectories();
    const previous = await this.#reuse.select(this.#catalog.newest?.sections ?? [], repairs);
    const path = snapshotPath(this.#layout, meta.term, meta.index);
    const temporary = path + TEMPORARY_SUFFIX;
    const pinned: string[] = [];
    const pin = (sha256: string): void => {
      pinned.push(sha256);
      this.#catalog.pin(sha256);
    };
    try {
      await this.#fileSystem.remove(temporary);
      const file = await this.#fileSystem.open(temporary, 'create');
      let record: SnapshotRecord;
      try {
        record = await this.#write(file, path, meta, content, previous, pin);
      } finally {
        await file.close();
      }
      await this.#fileSystem.syncDirectory(this.#layout.chunks);
      await this.#fileSystem.rename(temporary, path);
      await this.#fileSystem.syncDirectory(this.#layout.snapshots);
      this.#catalog.add(record);
      if (repairs) {
        await this.#catalog.dropDamaged();
        this.#isDamaged = false;
      }
      await this.#catalog.collect();
      return record.stored;
    } catch (error) {
      if (isShortage(error) || isWalStorageError(error, 'invalidArgument')) {
        // Free the space that the incomplete snapshot uses.
        for (const sha256 of pinned.splice(0)) this.#catalog.unpin(sha256);
        await this.#fileSystem.remove(temporary);
        await this.#catalog.collect();
      }
      throw error;
    } finally {
      for (const sha256 of pinned) this.#catalog.unpin(sha256);
    }
  }

  /** Creates directories again that were deleted after the start. Fails if the whole data directory was. */
  async #restoreDirectories(): Promise<void> {
    const { raft, snapshots, chunks, partial } = this.#layout;
    for (const path of [snapshots, chunks, partial]) {
      const parent = path === snapshots ? raft : snapshots;
      if ((await this.#fileSystem.list(parent)).some(({ name }) => join(parent, name) === path)) continue;
      await this.#fileSystem.makeDirectory(path);
      await this.#fileSystem.syncDirectory(parent);
    }
  }

  async #write(
    file: OpenFile,
    path: string,
    meta: SnapshotMeta,
    content: SnapshotContent,
    previous: ReadonlyMap<string, SealedSection>,
    pin: (sha256: string) => void,
  ): Promise<SnapshotRecord> {
    const writer = new ManifestWriter(file);
    const header = headerDocument(this.#options.clusterId, meta);
    if (parseHeader(JSON.parse(JSON.stringify(header)) as typeof header) === undefined) {
      const rule =
        'the index, the term and the ids must be whole numbers; addresses and attributes must be strings';
      throw new WalStorageError('invalidArgument', `saving a snapshot: its metadata is not valid: ${rule}`);
    }
    await writer.document(header);
    const chunkWriter = new ChunkWriter(this.#fileSystem, this.#layout.chunks, pin);
    const keys = new Set<string>();
    for (const section of content.sections) {
      const { key } = section;
      checkKey(key, keys);
      keys.add(key);
      if (!section.sealed) {
        await writer.open(key, checkedRecords(section), this.#options.payload);
        continue;
      }
      const known = previous.get(key);
      for (const chunk of known?.chunks ?? []) pin(chunk.sha256);
      const cold = section.cold === true;
      if (known !== undefined && isCold(known) === cold) {
        await writer.sealed(known);
        continue;
      }
      // The program drops a section that becomes cold, so its old chunks must be intact.
      const isReused = known !== undefined && (await this.#reuse.isIntact(known));
      const chunks = isReused ? known.chunks : await chunkWriter.write(key, checkedRecords(section));
      await writer.sealed(cold ? { kind: 'sealed', key, cold, chunks } : { kind: 'sealed', key, chunks });
    }
    const manifest = await writer.finish(header, () => hashFile(this.#fileSystem, path + TEMPORARY_SUFFIX));
    return recordOf(path, {
      format: writer.format,
      clusterId: this.#options.clusterId,
      meta,
      sections: writer.sections,
      manifest,
    });
  }

  receive(stored: StoredSnapshot, source: SnapshotSource, signal: AbortSignal): Promise<void> {
    const doing = `receiving the snapshot of entry ${stored.meta.index}`;
    // One transfer at a time, because two could write the same chunk.
    const either = AbortSignal.any([signal, this.#closing.signal]);
    const result = this.#receiving.then(() => this.#run(doing, () => this.#receive(stored, source, either)));
    this.#receiving = result.catch(() => undefined);
    return result;
  }

  async #receive(stored: StoredSnapshot, source: SnapshotSource, signal: AbortSignal): Promise<void> {
    const { sha256 } = stored.manifest;
    if (this.#catalog.byManifest(sha256) !== undefined || this.#received.has(sha256)) return;
    throwIfAborted(signal);
    await this.#restoreDirectories();
    const manifestPath = this.#partialManifest(sha256);
    if (!(await isIntact(this.#fileSystem, manifestPath, stored.manifest))) {
      await this.#fileSystem.remove(manifestPath);
      await fetchChunk(
        this.#fileSystem,
        pacedSource(source),
        stored.manifest,
        this.#layout.partial,
        manifestPath,
        signal,
      );
    }
    const read = await this.#checkReceived(manifestPath, stored);
    const record = recordOf(manifestPath, read);
    const { chunks } = record.stored;
    for (const chunk of chunks) this.#catalog.pin(chunk.sha256);
    let complete = false;
    try {
      const watcher = this.#watcher;
      const waits = (section: Section): boolean => isCold(section) && watcher?.isUrgent(section.key) !== true;
      const wanted = await this.#catalog.lacking(chunks);
      const take = (sections: readonly Section[]): readonly ChunkInfo[] =>
        chunksOf(sections).filter((chunk) => wanted.delete(chunk.sha256));
      await this.#fetchChunks(
        take(read.sections.filter((section) => !waits(section))),
        pacedSource(source),
        signal,
      );
      if (wanted.size > 0) await watcher?.onPresent(this.#hold(record));
      await this.#fetchChunks(take(read.sections), pacedSource(source), signal);
      await this.#fileSystem.syncDirectory(this.#layout.chunks);
      await this.#fileSystem.syncDirectory(this.#layout.partial);
      this.#received.set(sha256, read);
      complete = true;
      this.#dropSuperseded();
    } finally {
      if (!complete) for (const chunk of chunks) this.#catalog.unpin(chunk.sha256);
    }
  }

  /** Fetches the chunks that have no intact file. */
  async #fetchChunks(
    chunks: readonly ChunkInfo[],
    source: SnapshotSource,
    signal: AbortSignal,
  ): Promise<void> {
    const waiting = chunks.values();
    const fetchNext = async (): Promise<void> => {
      for (const chunk of waiting) {
        throwIfAborted(signal);
        const path = join(this.#layout.chunks, chunkFileName(chunk.sha256));
        if (await isIntact(this.#fileSystem, path, chunk)) continue;
        await fetchChunk(this.#fileSystem, source, chunk, this.#layout.partial, path, signal);
      }
    };
    const outcomes = await Promise.allSettled(Array.from({ length: PARALLEL_FETCHES }, fetchNext));
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  #dropSuperseded(): void {
    for (const [sha256, read] of this.#received) {
      if (this.#received.size <= RECEIVED_SNAPSHOTS_MAX) return;
      this.#received.delete(sha256);
      for (const chunk of recordOf('', read).stored.chunks) this.#catalog.unpin(chunk.sha256);
    }
  }

  #partialManifest(sha256: string): string {
    return join(this.#layout.partial, `${sha256}.json`);
  }

  /** Checks that the received manifest is the requested one, and belongs to this cluster. */
  async #checkReceived(path: string, stored: StoredSnapshot): Promise<ReadManifest> {
    const read = await readManifest(this.#fileSystem, path);
    if (!this.#accepted.includes(read.clusterId)) {
      throw new WalStorageError(
        'foreignDirectory',
        `the snapshot of the other member belongs to cluster ${read.clusterId}, but this is cluster ${this.#options.clusterId}`,
        { path },
      );
    }
    if (read.meta.index !== stored.meta.index || read.meta.term !== stored.meta.term) {
      throw new WalStorageError(
        'checksumMismatch',
        `expected the snapshot of entry ${stored.meta.index} (term ${stored.meta.term}), but received the snapshot of entry ${read.meta.index} (term ${read.meta.term})`,
        { path },
      );
    }
    const split = findSplitRecords(path, read.sections);
    if (split !== undefined && this.#options.joinSplitRecords === undefined) throw split;
    return read;
  }

  install(stored: StoredSnapshot): Promise<void> {
    const { manifest, meta } = stored;
    return this.#exclusively(`installing the snapshot of entry ${meta.index}`, async () => {
      if (this.#catalog.byManifest(manifest.sha256) !== undefined) return;
      const read = this.#received.get(manifest.sha256);
      if (read === undefined) {
        throw new WalStorageError(
          'invalidArgument',
          `installing the snapshot of entry ${meta.index}: it was not received`,
        );
      }
      const path = snapshotPath(this.#layout, read.meta.term, read.meta.index);
      await this.#fileSystem.rename(this.#partialManifest(manifest.sha256), path);
      await this.#fileSystem.syncDirectory(this.#layout.snapshots);
      await this.#fileSystem.syncDirectory(this.#layout.partial);
      const record = recordOf(path, read);
      this.#catalog.add(record);
      this.#received.delete(manifest.sha256);
      for (const chunk of record.stored.chunks) this.#catalog.unpin(chunk.sha256);
      await this.#removePartials();
      await this.#catalog.collect();
    });
  }

  /** Deletes the older snapshots, and the chunks that only they need. Returns false if some are still in use. @internal */
  keepOnlyNewest(): Promise<boolean> {
    return this.#exclusively('deleting older snapshots', async () => {
      await this.#removePartials();
      return this.#catalog.keepOnlyNewest();
    });
  }

  /** Deletes the files of incomplete transfers. After a snapshot is installed, they are no longer needed. */
  async #removePartials(): Promise<void> {
    const wanted = new Set([...this.#received.keys()].map((sha256) => `${sha256}.json`));
    for (const { name, kind } of await this.#fileSystem.list(this.#layout.partial)) {
      if (kind === 'file' && !wanted.has(name))
        await this.#fileSystem.remove(join(this.#layout.partial, name));
    }
  }

  async *load(
    stored: StoredSnapshot,
  ): AsyncGenerator<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }> {
    const record = this.#recordOf(stored);
    const release = this.#catalog.hold(record);
    try {
      yield* this.#loader.load(record.path, record.sections);
    } finally {
      release();
    }
  }

  /** Keeps the chunks of a snapshot until the result is released. Throws `unknownChunk`. @internal */
  hold(stored: StoredSnapshot): HeldSnapshot {
    return this.#hold(this.#recordOf(stored));
  }

  /** Replaces the watcher of the cold sections. @internal */
  watchColdSections(watcher: ColdSectionWatcher): void {
    this.#watcher = watcher;
  }

  #hold(record: SnapshotRecord): HeldSnapshot {
    return new HeldSnapshot(record, {
      fileSystem: this.#fileSystem,
      directory: this.#layout.chunks,
      load: (sections) => this.#loader.load(record.path, sections),
      onUnreadable: (chunk, error) => {
        // A snapshot in transfer still lacks chunks.
        if (record.path !== this.#partialManifest(record.stored.manifest.sha256))
          this.#watcher?.onUnreadable(chunk, error);
      },
      release: this.#catalog.hold(record),
    });
  }

  #recordOf({ manifest }: StoredSnapshot): SnapshotRecord {
    const record = this.#catalog.byManifest(manifest.sha256);
    if (record === undefined) throw unknownChunk(this.#layout, manifest.sha256);
    return record;
  }

  async read(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    try {
      return await this.#run('reading from a snapshot', () => this.#catalog.read(sha256, offset, maxBytes));
    } catch (error) {
      if (!isWalStorageError(error, 'corrupt')) throw error;
      // The program cannot write a cold section again, so it needs a copy.
      const cold = this.#catalog.coldChunk(sha256);
      if (cold === undefined) this.#noteDamage(error);
      else this.#watcher?.onUnreadable(cold, error);
      throw error;
    }
  }

  /** @internal */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** @internal */
  scrub(): Promise<void> {
    return this.#exclusively('verifying the newest snapshot', async () => {
      const damage = await this.#catalog.findDamage(this.#closing.signal);
      if (damage === undefined) return;
      // Fails if the whole data directory was deleted. No snapshot repairs that.
      await this.#fileSystem.list(this.#layout.raft);
      this.#noteDamage(damage);
    });
  }

  #noteDamage(error: WalStorageError): void {
    if (!this.#isDamaged) reportDamage(this.#options.onWarning, error);
    this.#isDamaged = true;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#queue.catch(() => undefined);
    await this.#receiving.catch(() => undefined);
  }

  #exclusively<Result>(doing: string, work: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(() => this.#run(doing, work));
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #run<Result>(doing: string, work: () => Promise<Result>): Promise<Result> {
    if (this.#closing.signal.aborted) throw new WalStorageError('closed', `${doing}: the store is closed`);
    try {
      return await work();
    } catch (error) {
      throw isDiskError(error) ? ioError(error, doing, this.#layout.snapshots) : error;
    }
  }
}

/** Returns true for an error of the operating system. */
function isDiskError(error: unknown): boolean {
  return error instanceof Error && 'errno' in error;
}
