/**
 * Stores the Raft log in a directory: the `LogStore` of raft-core.
 *
 * - An append resolves after the fsync of its file. It writes the vote before the entries.
 * - The commit index is only a hint. It is never synced.
 * - Before entries are deleted, `bounds.json` records it. So a crash cannot bring them back.
 * - If the disk is full, appends wait until there is space. Reads continue.
 * - In a node, appends continue if a file is damaged or deleted. A start then fails until `rewrite` has replaced it.
 */
import { basename, dirname, join } from 'node:path';
import { StorageError } from '@pact-journal/raft-core';
import type {
  Entry,
  EntryId,
  HardState,
  LogAppend,
  LogIndex,
  LogStore,
  LogStoreState,
  NodeId,
  Term,
} from '@pact-journal/raft-core';
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { isDamage, reportDamage } from '../damage.ts';
import { WalStorageError, ioError, isShortage, isWalStorageError } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { DirectoryLock, FileSystem } from '../fs/file-system.ts';
import {
  DEFAULT_FORMAT,
  IDENTITY_FILE,
  VOTE_FILE,
  layoutOf,
  parseWalFileName,
  walFileName,
} from '../layout.ts';
import type { Layout } from '../layout.ts';
import {
  readBounds,
  readIdentity,
  readVote,
  writeBounds,
  writeIdentity,
  writeVote,
} from '../meta/metadata.ts';
import type { Bounds, MemberIdentity, Vote } from '../meta/metadata.ts';
import { replaceFile } from '../meta/replace-file.ts';
import { checkLogFiles } from './check-files.ts';
import { CommitHint } from './commit-hint.ts';
import type { PayloadFormat } from './line.ts';
import { EntryLocations } from './entry-locations.ts';
import { openLog, prepareDirectory, removeLogFiles } from './open-log.ts';
import type { NewestSnapshot } from './open-log.ts';
import { readEntries, readLineChecksum } from './reader.ts';
import { classifyFiles } from './recover.ts';
import { WriteRetrier } from './write-retrier.ts';
import type { Shortage } from './write-retrier.ts';
import { TailCache } from './tail-cache.ts';
import { cutFile } from './truncation.ts';
import type { CutFile } from './truncation.ts';
import { FILE_SIZE_BYTES, LogWriter } from './writer.ts';
import type { Written } from './writer.ts';

/** Limits of a synchronous read, which blocks the event loop for at most a few milliseconds. */
const SYNC_READ_SIZE_BYTES_MAX = 4 * 1024 * 1024;
const SYNC_READ_FILES_MAX = 128;

/** Size of the newest entries that are cached at startup. Members and the state machine read them first. */
const WARM_SIZE_BYTES_MAX = 8 * 1024 * 1024;
const WARM_READ_SIZE_BYTES = 1024 * 1024;

/** The options of a `WalLogStore`. `openWalStorage` has defaults for most of them. */
export interface WalLogStoreOptions {
  /** The log is stored in `<dataDir>/raft`. */
  readonly dataDir: string;
  /** The owner of the directory. `open` refuses the directory of another member. */
  readonly identity: MemberIdentity;
  /** The real disk, or a `FaultyFileSystem` in a test. */
  readonly fileSystem: FileSystem;
  /** Receives the problems that the store has handled itself. */
  readonly onWarning: WarningHandler;
  /** Maximum number of entries per file, at least 1. */
  readonly entriesPerFile: number;
  /** The log starts a new file when the current one reaches this size. 16 MiB by default. */
  readonly fileSizeBytes?: number;
  /** Size of the cache of the newest entries. */
  readonly tailCacheSizeBytes: number;
  /** How the data of an entry is written into its line. */
  readonly payload: PayloadFormat;
  /** Returns the newest usable snapshot. If given, `open` checks that the log and the snapshots fit together. */
  readonly newestSnapshot?: NewestSnapshot;
  /** See `WalStorageOptions.format`. @internal */
  readonly format?: (() => number) | undefined;
}

/** An entry can become a record of a snapshot, which must fit into one chunk. */
const ENTRY_SIZE_BYTES_MAX = 128 * 1024 * 1024;

/** The Raft log in a directory, as a `LogStore` of raft-core. `openWalStorage` creates it together with its snapshot store. */
export class WalLogStore implements LogStore {
  readonly maxEntryBytes = ENTRY_SIZE_BYTES_MAX;
  readonly #options: WalLogStoreOptions;
  readonly #layout: Layout;
  readonly #fileSystem: FileSystem;
  #lock: DirectoryLock | undefined;
  #state: 'new' | 'open' | 'closed' = 'new';
  #failure: unknown;
  #toleratesDamage = false;
  #isDamaged = false;
  #isWriting = false;
  #format = DEFAULT_FORMAT;
  #index = new EntryLocations(0, 0);
  #cache: TailCache;
  #vote: Vote = { term: 0, vote: 0 };
  #bounds: Bounds = { compactedIndex: 0, compactedTerm: 0, compactedChecksum: 0, truncateFrom: undefined };
  #hint: CommitHint;
  readonly #writer: LogWriter;
  readonly #retrier: WriteRetrier;
  /** Deletes compacted files in the background. Never rejects. */
  #removal: Promise<void> = Promise.resolve();

  constructor(options: WalLogStoreOptions) {
    const { entriesPerFile } = options;
    if (entriesPerFile !== Infinity && (!Number.isSafeInteger(entriesPerFile) || entriesPerFile < 1)) {
      throw new WalStorageError(
        'invalidArgument',
        `entriesPerFile is ${entriesPerFile}; it must be a positive integer`,
      );
    }
    this.#options = options;
    this.#fileSystem = options.fileSystem;
    this.#layout = layoutOf(options.dataDir);
    this.#cache = new TailCache(options.tailCacheSizeBytes);
    this.#hint = new CommitHint(this.#fileSystem, this.#layout.raft, options.onWarning);
    this.#retrier = new WriteRetrier(this.#layout.raft, options.onWarning);
    this.#writer = new LogWriter(this.#fileSystem, this.#layout.wal, {
      entriesPerFile: options.entriesPerFile,
      fileSizeBytes: options.fileSizeBytes ?? FILE_SIZE_BYTES,
      payload: options.payload,
      format: () => this.#format,
      attempt: (work) => this.#retrier.run(work),
    });
  }

  /** The resource that a write waits for. Undefined if no write waits. */
  get shortage(): Shortage | undefined {
    return this.#retrier.shortage;
  }

  interrupt(): void {
    this.#retrier.stop();
  }

  async open(): Promise<LogStoreState> {
    if (this.#state !== 'new')
      throw new WalStorageError('closed', `opening ${this.#layout.raft}: this store was already opened`);
    this.#lock = await this.#fileSystem.lock(this.#layout.raft);
    try {
      const { identity } = this.#options;
      this.#format = await prepareDirectory(this.#fileSystem, this.#layout, identity, this.#wantedFormat);
      const opened = await openLog(this.#fileSystem, this.#layout, this.#options, this.#format);
      if (this.#format < this.#wantedFormat) await this.#raiseFormat();
      this.#index = opened.index;
      this.#vote = opened.vote;
      this.#bounds = opened.bounds;
      await this.#writer.moveTo({ lastFile: this.#index.lastFile, lastChecksum: opened.lastChecksum });
      this.#hint.restore(opened.commit);
      await this.#warmCache();
      this.#state = 'open';
      return {
        hardState: {
          term: opened.vote.term as Term,
          vote: opened.vote.vote as NodeId,
          commit: opened.commit as LogIndex,
          ...(opened.vote.required === undefined ? {} : { required: opened.vote.required as EntryId }),
        },
        compactedIndex: opened.bounds.compactedIndex as LogIndex,
        compactedTerm: opened.bounds.compactedTerm as Term,
        lastIndex: opened.index.lastIndex as LogIndex,
      };
    } catch (error) {
      this.#state = 'closed';
      await this.#releaseLock();
      throw error;
    }
  }

  get #wantedFormat(): number {
    return this.#options.format?.() ?? DEFAULT_FORMAT;
  }

  /** Makes older versions refuse the directory. They would report new files as damaged. */
  async #raiseFormat(): Promise<void> {
    const format = this.#wantedFormat;
    try {
      await writeIdentity(this.#fileSystem, this.#layout.raft, this.#options.identity, format);
      this.#format = format;
    } catch (error) {
      // A shortage must not prevent the start. The log keeps its format, and the next append retries.
      if (!isWalStorageError(error) || !isShortage(error.cause)) throw error;
    }
  }

  /** Reads the newest entries into the cache. */
  async #warmCache(): Promise<void> {
    const slicer = new TimeSlicer();
    const { firstIndex, lastIndex } = this.#index;
    let from = lastIndex + 1;
    let budget = Math.min(this.#options.tailCacheSizeBytes, WARM_SIZE_BYTES_MAX);
    while (from > firstIndex && budget > 0) {
      const slice = this.#index.locate(from - 1);
      budget -= slice.sizeBytes;
      from = Math.max(slice.file, firstIndex);
    }
    while (from <= lastIndex) {
      const entries = this.#readFromDisk(from, lastIndex + 1, WARM_READ_SIZE_BYTES);
      for (const entry of entries) this.#cache.push(entry);
      from += entries.length;
      await slicer.pause();
    }
  }

  append(batch: LogAppend): Promise<void> {
    return this.#mutate(`appending to ${this.#layout.wal}`, async () => {
      const { entries, hardState } = batch;
      const first = entries[0];
      if (first !== undefined) this.#checkAppend(entries, first);
      if (this.#format < this.#wantedFormat) await this.#raiseFormat();
      if (hardState !== undefined && !this.#isVoteOf(hardState)) await this.#persistVote(hardState);
      if (first !== undefined) {
        if (first.index <= this.#index.lastIndex) await this.#truncate(first.index);
        for (let rest = entries; rest.length > 0;) rest = rest.slice(await this.#appendSome(rest));
      }
      if (hardState !== undefined) this.#noteCommit(hardState.commit);
    });
  }

  #checkAppend(entries: readonly Entry[], first: Entry): void {
    const { firstIndex, lastIndex } = this.#index;
    const refuse = (why: string): never => {
      throw new WalStorageError('invalidArgument', `appending entries from index ${first.index}: ${why}`);
    };
    if (first.index > lastIndex + 1)
      refuse(`the log ends at entry ${lastIndex}, so entries would be missing between them`);
    if (first.index < firstIndex) refuse(`entries up to ${firstIndex - 1} are compacted`);
    if (first.index <= this.#hint.index)
      refuse(`entries up to ${this.#hint.index} are committed and cannot be replaced`);
    let index = first.index - 1;
    let term = this.#index.term(index) ?? 0;
    for (const entry of entries) {
      index++;
      if (entry.index !== index) refuse(`entry ${entry.index} is in the place of entry ${index}`);
      if (entry.term < term)
        refuse(`entry ${index} has term ${entry.term}, but the entry before it has term ${term}`);
      term = entry.term;
    }
  }

  #isVoteOf({ term, vote, required }: HardState): boolean {
    const known = this.#vote;
    const sameRequirement =
      required?.index === known.required?.index && required?.term === known.required?.term;
    return term === known.term && vote === known.vote && sameRequirement;
  }

  async #persistVote({ term, vote, required }: HardState): Promise<void> {
    const path = join(this.#layout.raft, VOTE_FILE);
    if (term < this.#vote.term || (term === this.#vote.term && ![0, vote].includes(this.#vote.vote))) {
      const message = `replacing ${path}: term ${this.#vote.term} with vote ${this.#vote.vote} cannot become term ${term} with vote ${vote}`;
      throw new WalStorageError('invalidArgument', message, { path });
    }
    const next = required === undefined ? { term, vote } : { term, vote, required };
    await this.#retrier.run(() => writeVote(this.#fileSystem, this.#layout.raft, next));
    this.#vote = next;
  }

  #noteCommit(commit: number): void {
    const index = Math.min(commit, this.#index.lastIndex);
    this.#hint.update(index, this.#index.term(index) ?? 0);
  }

  /** Appends the first entries. Returns their number. */
  async #appendSome(entries: readonly Entry[]): Promise<number> {
    const written = await this.#writer.write(entries).catch(async (error: unknown) => {
      // Only a deleted file is no failed write.
      if (!isDamage(error) || systemCode(error.cause) !== 'ENOENT') throw error;
      await this.#survive(error);
      await this.#fileSystem.makeDirectory(this.#layout.wal);
      await this.#fileSystem.syncDirectory(this.#layout.raft);
      await this.#fileSystem.remove(join(this.#layout.wal, walFileName(this.#index.lastIndex + 1)));
      await this.#writer.endFile();
      return await this.#writer.write(entries);
    });
    this.#locate(written);
    for (const entry of written.entries) this.#cache.push(entry);
    return written.entries.length;
  }

  #locate({ file, end, entries, offsets }: Written): void {
    if (file === entries[0]?.index) this.#index.addFile(file);
    this.#index.setLastFileSize(end);
    entries.forEach((entry, position) => this.#index.addEntry(offsets[position] ?? 0, entry.term));
  }

  /**
   * Removes the entries from `from` on. `bounds.json` records the truncation first, so that recovery finishes it after
   * a crash. The record is deleted before new entries with these indexes can be appended.
   */
  async #truncate(from: number): Promise<void> {
    const { file } = this.#index.locate(from);
    const path = join(this.#layout.wal, walFileName(file));
    let cut: CutFile | undefined;
    /** Undefined if the entries before `from` are damaged. The log then continues in a new file. */
    let lastChecksum: number | undefined;
    try {
      if (file < from)
        cut = cutFile(this.#fileSystem, path, file, from, this.#options.payload, this.#format > 1);
      lastChecksum = cut?.lastChecksum ?? this.#checksumOf(from - 1);
    } catch (error) {
      await this.#survive(ioError(error, 'reading the log', path));
    }
    // If the last compacted entry is in the rewritten file, its line may have a new checksum.
    const isKnown = cut === undefined || this.#bounds.compactedIndex < file;
    const compactedChecksum = isKnown ? this.#bounds.compactedChecksum : 0;
    await this.#setBounds({ ...this.#bounds, compactedChecksum, truncateFrom: from });
    this.#cache.truncate(from);
    await this.#removeFiles(this.#index.truncate(from));
    if (cut !== undefined) await this.#retrier.run(() => this.#replaceLastFile(path, cut));
    const lastFile = lastChecksum === undefined ? undefined : this.#index.lastFile;
    await this.#writer.moveTo({ lastFile, lastChecksum: lastChecksum ?? 0 });
    await this.#setBounds({ ...this.#bounds, truncateFrom: undefined });
  }

  async #replaceLastFile(path: string, { contents, movedOffsets, sizeBytes }: CutFile): Promise<void> {
    try {
      await replaceFile(this.#fileSystem, dirname(path), basename(path), contents, () => {
        this.#index.replaceLastOffsets(movedOffsets);
        this.#index.setLastFileSize(sizeBytes);
      });
    } catch (error) {
      throw ioError(error, 'removing entries from the end of the log', path);
    }
  }

  #checksumOf(index: number): number {
    return index <= this.#bounds.compactedIndex
      ? this.#bounds.compactedChecksum
      : readLineChecksum(this.#fileSystem, this.#layout.wal, this.#index, index);
  }

  async #removeFiles(files: readonly number[]): Promise<void> {
    if (files.length === 0) return;
    try {
      await removeLogFiles(this.#fileSystem, this.#layout.wal, files);
      await this.#fileSystem.syncDirectory(this.#layout.wal);
    } catch (error) {
      throw ioError(error, 'deleting log files', this.#layout.wal);
    }
  }

  /** Deletes compacted files without a sync of the directory. The next start deletes any that remain. */
  async #removeCompacted(files: readonly number[]): Promise<void> {
    try {
      for (const file of files)
        if (this.#state === 'open') await removeLogFiles(this.#fileSystem, this.#layout.wal, [file]);
    } catch (error) {
      const message = `deleting compacted log files in ${this.#layout.wal}: ${reasonOf(error)}. The next start retries`;
      this.#options.onWarning({ code: 'removalFailed', message, path: this.#layout.wal });
    }
  }

  async #setBounds(bounds: Bounds): Promise<void> {
    await this.#retrier.run(() => writeBounds(this.#fileSystem, this.#layout.raft, bounds));
    this.#bounds = bounds;
  }

  firstIndex(): LogIndex {
    return this.#index.firstIndex as LogIndex;
  }

  lastIndex(): LogIndex {
    return this.#index.lastIndex as LogIndex;
  }

  /** Total size of the entries on disk. */
  get sizeBytes(): number {
    return this.#index.fileBytes;
  }

  term(index: LogIndex): Term {
    const term = this.#index.term(index);
    if (term === undefined) throw this.#outOfRange(index, index < this.#index.firstIndex);
    return term as Term;
  }

  #outOfRange(index: number, compacted: boolean): StorageError {
    const { firstIndex, lastIndex } = this.#index;
    return new StorageError(
      compacted ? 'compacted' : 'unavailable',
      `reading entry ${index}: the log contains entries ${firstIndex} to ${lastIndex}`,
    );
  }

  entries(low: LogIndex, high: LogIndex, maxSizeBytes: number): readonly Entry[] {
    if (low < this.#index.firstIndex) throw this.#outOfRange(low, true);
    if (high > this.#index.lastIndex + 1) throw this.#outOfRange(high - 1, false);
    const newest = this.#cache.range(low, high, maxSizeBytes);
    if (newest !== undefined) return newest;
    const found: Entry[] = [];
    let sizeBytes = 0;
    let next: number = low;
    let files = 0;
    while (next < high) {
      const cached = this.#cache.get(next);
      const some = cached === undefined ? this.#readSlice(next, high, maxSizeBytes - sizeBytes) : [cached];
      for (const entry of some) {
        sizeBytes += entry.data.length;
        if (found.length > 0 && sizeBytes > maxSizeBytes) return found;
        found.push(entry);
        next++;
      }
      if (cached === undefined && (++files === SYNC_READ_FILES_MAX || sizeBytes >= SYNC_READ_SIZE_BYTES_MAX))
        break;
    }
    return found;
  }

  #readSlice(low: number, high: number, sizeBytes: number): Entry[] {
    const end = Math.min(high, this.#cache.firstIndex);
    try {
      return this.#readFromDisk(low, Math.max(end, low + 1), Math.min(sizeBytes, SYNC_READ_SIZE_BYTES_MAX));
    } catch (error) {
      if (this.#toleratesDamage && isDamage(error)) this.#noteDamage(error);
      throw error;
    }
  }

  #readFromDisk(low: number, high: number, sizeBytes: number): Entry[] {
    return readEntries(this.#fileSystem, this.#layout.wal, this.#index, low, high, sizeBytes);
  }

  compact(index: LogIndex): Promise<void> {
    return this.#mutate(`compacting ${this.#layout.wal}`, async () => {
      if (index < this.#index.firstIndex) return;
      const term = this.term(index);
      let compactedChecksum: number;
      try {
        compactedChecksum = this.#checksumOf(index);
      } catch (error) {
        return await this.#survive(error);
      }
      await this.#setBounds({
        compactedIndex: index,
        compactedTerm: term,
        compactedChecksum,
        truncateFrom: undefined,
      });
      this.#cache.compact(index);
      const files = this.#index.compact(index);
      this.#removal = this.#removal.then(() => this.#removeCompacted(files));
    });
  }

  /** @internal */
  tolerateDamage(): void {
    this.#toleratesDamage = true;
  }

  /** @internal */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** @internal */
  async scrub(): Promise<void> {
    if (this.#state !== 'open' || this.#isDamaged) return;
    const [fileSystem, { raft, wal }] = [this.#fileSystem, this.#layout];
    try {
      await checkLogFiles({
        fileSystem,
        directory: wal,
        index: this.#index,
        isWriting: () => this.#isWriting,
      });
      await readVote(fileSystem, raft);
      await readBounds(fileSystem, raft);
      const path = join(raft, IDENTITY_FILE);
      if ((await readIdentity(fileSystem, raft)) === undefined)
        throw new WalStorageError('metadataMissing', `${path} is missing`, { path });
    } catch (error) {
      await this.#survive(error);
    }
  }

  /** Keeps the cached entries, and all after the snapshot. A crash leaves the old log, the new one, or a refusal. @internal */
  rewrite(snapshotIndex: LogIndex): Promise<void> {
    return this.#mutate(`rewriting ${this.#layout.wal}`, async () => {
      const [fileSystem, { raft, wal }] = [this.#fileSystem, this.#layout];
      const { firstIndex, lastIndex } = this.#index;
      const base = Math.max(firstIndex - 1, Math.min(snapshotIndex, this.#cache.firstIndex - 1, lastIndex));
      const kept = await this.#readAfter(base);
      if (kept === undefined) return;
      if (!(await this.#ownsDirectory())) {
        const message = `${raft} was emptied or replaced while this member was using it`;
        throw new WalStorageError('io', message, { path: raft });
      }
      await fileSystem.makeDirectory(wal);
      await this.#retrier.run(() => writeIdentity(fileSystem, raft, this.#options.identity, this.#format));
      await this.#retrier.run(() => writeVote(fileSystem, raft, this.#vote));
      const compactedTerm = this.term(base as LogIndex);
      const replace = (written?: Written): void => {
        this.#index.reset(base, compactedTerm);
        this.#cache.compact(base);
        if (written !== undefined) this.#locate(written);
      };
      if (kept.length > 0) await this.#writer.replace(kept, replace);
      else await this.#writer.moveTo({ lastFile: undefined, lastChecksum: 0 }).then(() => replace());
      await this.#setBounds({
        compactedIndex: base,
        compactedTerm,
        compactedChecksum: 0,
        truncateFrom: undefined,
      });
      const { files } = classifyFiles(await fileSystem.list(wal));
      await this.#removeFiles(files.filter((file) => file !== kept[0]?.index));
      this.#isDamaged = false;
    });
  }

  /** Returns undefined if one of the entries is neither cached nor readable. */
  async #readAfter(index: number): Promise<readonly Entry[] | undefined> {
    const found: Entry[] = [];
    const slicer = new TimeSlicer();
    const end = (this.#index.lastIndex + 1) as LogIndex;
    try {
      for (let next = index + 1; next < end; next = index + 1 + found.length) {
        for (const entry of this.entries(next as LogIndex, end, WARM_READ_SIZE_BYTES)) found.push(entry);
        await slicer.pause();
      }
    } catch (error) {
      if (isWalStorageError(error)) return undefined;
      throw error;
    }
    return found;
  }

  /** Records damage. Rethrows other errors, and all errors in a directory that was emptied or replaced as a whole. */
  async #survive(error: unknown): Promise<void> {
    if (!this.#toleratesDamage || !isDamage(error) || !(await this.#ownsDirectory())) throw error;
    this.#noteDamage(error);
  }

  async #ownsDirectory(): Promise<boolean> {
    const identity = join(this.#layout.raft, IDENTITY_FILE);
    return this.#hint.isInPlace() ?? (await this.#fileSystem.size(identity)) !== undefined;
  }

  #noteDamage(error: WalStorageError): void {
    if (!this.#isDamaged && this.#state === 'open') reportDamage(this.#options.onWarning, error);
    this.#isDamaged = true;
  }

  /** Lets the next entry begin a new file, so that `purge` can delete the present one. @internal */
  endFile(): Promise<void> {
    return this.#mutate(`ending a file of ${this.#layout.wal}`, () => this.#writer.endFile());
  }

  /** Compacts up to `index`. Returns true if no file contains an entry up to `unwanted`, even after a crash. @internal */
  async purge(index: LogIndex, unwanted: number): Promise<boolean> {
    if (index > this.#index.lastIndex) return false;
    // A compaction always keeps the last file.
    if (index < this.#index.lastIndex) await this.compact(index);
    else await this.reset(index, this.term(index), { ...this.#vote, commit: index } as HardState);
    await this.#removal;
    await this.#fileSystem.syncDirectory(this.#layout.wal);
    const files = await this.#fileSystem.list(this.#layout.wal);
    return files.every(({ name }) => (parseWalFileName(name) ?? Infinity) > unwanted);
  }

  reset(index: LogIndex, term: Term, hardState: HardState): Promise<void> {
    return this.#mutate(`resetting ${this.#layout.wal}`, async () => {
      if (!this.#isVoteOf(hardState)) await this.#persistVote(hardState);
      const bounds = { compactedIndex: index, compactedTerm: term, compactedChecksum: 0 };
      await this.#setBounds({ ...bounds, truncateFrom: index + 1 });
      this.#cache.clear();
      await this.#writer.moveTo({ lastFile: undefined, lastChecksum: 0 });
      await this.#removeFiles(this.#index.reset(index, term));
      await this.#setBounds({ ...bounds, truncateFrom: undefined });
      // The commit index can be higher, but the log has no entries after the snapshot yet.
      this.#hint.reset(Math.min(hardState.commit, index), term);
    });
  }

  /** Resolves when no background work is left. */
  async idle(): Promise<void> {
    await this.#removal;
    await this.#hint.idle();
  }

  async close(): Promise<void> {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#retrier.stop();
    await this.#writer.close();
    await this.#removal;
    await this.#hint.close();
    this.#cache.clear();
    await this.#releaseLock();
  }

  async #releaseLock(): Promise<void> {
    const lock = this.#lock;
    this.#lock = undefined;
    await lock?.release();
  }

  /** Runs a write. After one has failed, the store refuses all others, because retrying an fsync is not safe. */
  async #mutate(doing: string, work: () => Promise<void>): Promise<void> {
    if (this.#state !== 'open') throw new WalStorageError('closed', `${doing}: the store is not open`);
    if (this.#failure !== undefined) {
      const message = `${doing}: an earlier write failed, so this store accepts no more writes. Restart this member`;
      throw new WalStorageError('failed', message, { cause: this.#failure });
    }
    this.#isWriting = true;
    try {
      await work();
    } catch (error) {
      // A refused call has changed nothing.
      if (!isWalStorageError(error, 'invalidArgument')) this.#failure = error;
      throw error;
    } finally {
      this.#isWriting = false;
    }
  }
}
