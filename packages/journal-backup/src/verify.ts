/** Verifies a backup: every object, every hash and the resulting states. Changes nothing. */
import type { JournalState } from '@pact-journal/journal-state';
import { fetchAhead } from './batches.ts';
import { damagedObject, isBackupError, type BackupError } from './errors.ts';
import { namesOf } from './format/backup-names.ts';
import { ARCHIVE, CHUNKS, chunkKey, LOG, parseChunkKey, SNAPSHOTS, WRITERS } from './format/keys.ts';
import type { SealedHeader } from './format/log-batch.ts';
import type { Repository } from './format/repository.ts';
import { piecesOf } from './format/snapshot-record.ts';
import { belongsTo, verifyArchivedRange } from './history/archive.ts';
import { CHAIN_START } from './history/chains.ts';
import { checkOverlays } from './overlays.ts';
import {
  alwaysPruned,
  ATTEMPTS_MAX,
  hasOtherPoints,
  noRestorePoint,
  readContents,
  type BackupContents,
} from './points/contents.ts';
import { asFault, orFault } from './points/faults.ts';
import { verifyPoints, type PointsReport, type SequenceRange } from './points/verify-points.ts';
import { isChunkIntact } from './scrub/chunks.ts';
import { TemporarySnapshots } from './snapshots.ts';
import { listAll } from './store/object-store.ts';
import { checkSuccession } from './timeline.ts';

export interface BackupFinding {
  /** The object, or the URL of the backup. */
  readonly key: string;
  readonly message: string;
}

export interface BackupVerification {
  /** Undefined if no intact object names the cluster. */
  readonly clusterId: string | undefined;
  /** Empty if there is no damage. Damage that prevents a restore comes first. */
  readonly findings: readonly BackupFinding[];
  /**
   * True if every point can be restored and the archive is whole, even if there are findings. Undefined with the option
   * `replay: false`.
   */
  readonly isRestorable?: boolean | undefined;
  readonly objects: number;
  readonly sizeBytes: number;
  readonly snapshots: number;
  readonly logObjects: number;
  /** Number of gaps in the log. A snapshot replaces the missing entries of each. */
  readonly gaps: number;
  /** The newest state in the backup. Undefined if damage prevents it. */
  readonly state: JournalState | undefined;
  readonly index: number;
  /** The `end` of each part of the archive that is in this backup and has no damage. @internal */
  readonly checkedArchiveEnds?: readonly number[];
  /** The sequences that can be restored. @internal */
  readonly sequences?: readonly SequenceRange[];
  /** A warning if the newest entries can be missing. @internal */
  readonly doubt?: string | undefined;
}

export interface VerifyOptions {
  /** If false, checks only the objects and their order, and computes no states. The default is true. */
  readonly replay?: boolean;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
  /**
   * Leaves the history in a temporary directory instead of the memory, and calls this function with the newest state. The
   * state in the result then cannot read old entries. @internal
   */
  readonly inspect?: (state: JournalState) => void;
}

/** Number of parallel reads. */
const PARALLEL_READS = 4;

/** Rejects if the store cannot be read, or if prunes disturb every attempt. Damage is part of the result. */
export async function verifyBackup(
  repository: Repository,
  options: VerifyOptions = {},
): Promise<BackupVerification> {
  const earlier: BackupFinding[] = [];
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
    const contents = await readContents(repository);
    const result = await new Verifier(repository, contents, options).run();
    if (result.findings.length === 0 || !(await hasChanged(repository, contents))) return result;
    // The leader prunes the backup at any time. Only real damage shows in two attempts.
    const findings = result.findings.filter(({ key }) => earlier.some((each) => each.key === key));
    // The first finding is the reason for a failure.
    const hasVerdict =
      result.isRestorable === false ? findings[0] === result.findings[0] : findings.length > 0;
    if (attempt === ATTEMPTS_MAX && hasVerdict) return { ...result, findings };
    earlier.push(...result.findings);
  }
  throw alwaysPruned(repository);
}

/** Returns true if a restore point was added, or an object was deleted, since `contents` were read. */
async function hasChanged(repository: Repository, contents: BackupContents): Promise<boolean> {
  if (await hasOtherPoints(repository, contents)) return true;
  for (const [prefix, listed] of [
    [LOG, contents.batches],
    [CHUNKS, contents.chunks],
    [WRITERS, contents.writers],
  ] as const) {
    if (listed.length === 0) continue;
    const present = new Set((await listAll(repository.store, prefix)).map(({ key }) => key));
    if (listed.some(({ key }) => !present.has(key))) return true;
  }
  return false;
}

class Verifier {
  readonly #repository: Repository;
  readonly #contents: BackupContents;
  readonly #options: VerifyOptions;
  /** The first message per object. */
  readonly #findings = new Map<string, string>();
  /** The keys of the findings that prevent a restore, or affect the archive. */
  readonly #blocking = new Set<string>();
  /** The log objects that are checked, and whether they were compared with the one before them. */
  readonly #checkedLog = new Map<string, boolean>();
  readonly #checkedArchiveEnds: number[] = [];
  readonly #totalBytes: number;
  #doneBytes = 0;

  constructor(repository: Repository, contents: BackupContents, options: VerifyOptions) {
    this.#repository = repository;
    this.#contents = contents;
    this.#options = options;
    const { chunks, batches, writers, archive } = contents;
    const read = [chunks, batches, writers, options.replay === false ? [] : archive].flat();
    this.#totalBytes = read.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  async run(): Promise<BackupVerification> {
    const { identity, snapshots, batches, chunks, writers, archive, faults } = this.#contents;
    for (const fault of faults.values()) this.#find(fault);
    if (snapshots.length === 0) this.#block(noRestorePoint(this.#repository, this.#contents));
    await this.#checkWriters();
    await this.#checkChunks();
    const points = this.#options.replay === false ? undefined : await this.#checkPoints();
    await this.#checkLog();
    const end = points?.hasEnd === true ? points.newest : undefined;
    const keys = new Set([...this.#blocking, ...this.#findings.keys()]);
    return {
      clusterId: identity.clusterId === '' ? undefined : identity.clusterId,
      findings: [...keys].map((key) => ({ key, message: this.#findings.get(key) ?? '' })),
      isRestorable: points && this.#blocking.size === 0,
      objects:
        Number(identity.createdAt !== '') + [snapshots, batches, chunks, writers, archive].flat().length,
      sizeBytes: this.#doneBytes,
      snapshots: snapshots.length,
      logObjects: batches.length,
      gaps: points?.gaps ?? 0,
      state: end?.state,
      index: end?.index ?? 0,
      checkedArchiveEnds: this.#checkedArchiveEnds,
      sequences: points?.sequences ?? [],
      doubt: points?.doubt,
    };
  }

  #find({ key = SNAPSHOTS, message }: Pick<BackupError, 'key' | 'message'>): string {
    if (!this.#findings.has(key)) this.#findings.set(key, message);
    return key;
  }

  #block(fault: Pick<BackupError, 'key' | 'message'>): void {
    this.#blocking.add(this.#find(fault));
  }

  #advance(sizeBytes: number): void {
    this.#doneBytes += sizeBytes;
    this.#options.onProgress?.(this.#doneBytes, this.#totalBytes);
  }

  async #checkWriters(): Promise<void> {
    for (const { key, sizeBytes } of this.#contents.writers) {
      await this.#repository.writer(key).catch((error: unknown) => this.#find(asFault(error)));
      this.#advance(sizeBytes);
    }
  }

  async #checkChunks(): Promise<void> {
    const { chunks, records } = this.#contents;
    const sizes = new Map(chunks.map(({ key, sizeBytes }) => [key, sizeBytes]));
    for (const [point, record] of records) {
      for (const piece of piecesOf(record)) {
        const key = chunkKey(piece.sha256);
        const found = sizes.get(key);
        if (found === piece.sizeBytes || this.#findings.has(key)) continue;
        if (found !== undefined)
          this.#find({ key, message: `has ${String(found)} bytes instead of ${String(piece.sizeBytes)}` });
        // The restore point can be newer than the listing of the chunks.
        else if ((await orFault(isChunkIntact(this.#repository, piece))) !== true)
          this.#find({ key, message: `is missing, and ${point} needs it` });
      }
    }
    const waiting = chunks.values();
    const next = async (): Promise<void> => {
      for (const { key, sizeBytes } of waiting) {
        const sha256 = parseChunkKey(key);
        const isIntact = sha256 && (await orFault(isChunkIntact(this.#repository, { sha256, sizeBytes })));
        if (sha256 === undefined) this.#find({ key, message: 'is no name of a piece of a snapshot' });
        else if (isBackupError(isIntact)) this.#find(isIntact);
        else if (isIntact === false)
          this.#find({ key, message: 'its content does not match the hash in its name' });
        this.#advance(sizeBytes);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_READS }, next));
  }

  async #checkPoints(): Promise<PointsReport> {
    const { inspect } = this.#options;
    const temporary = await TemporarySnapshots.create();
    try {
      const store = await temporary.open(this.#contents.identity.clusterId || 'unknown');
      const points = await verifyPoints({
        repository: this.#repository,
        contents: this.#contents,
        store,
        inMemory: inspect === undefined,
        onBatch: (listed, isLinked) => this.#noteBatch(listed, isLinked),
      }).finally(() => store.close());
      for (const fault of points.blocking) this.#block(fault);
      for (const fault of points.avoided) this.#find(fault);
      if (points.newest === undefined) return points;
      const { state } = points.newest;
      for (const message of checkOverlays(state)) this.#block({ key: this.#repository.url, message });
      if (points.hasEnd) inspect?.(state);
      await this.#checkArchive(state);
      return points;
    } finally {
      await temporary.remove();
    }
  }

  #noteBatch({ key, sizeBytes }: { key: string; sizeBytes: number }, isLinked: boolean): void {
    const known = this.#checkedLog.get(key);
    if (known === undefined) this.#advance(sizeBytes);
    this.#checkedLog.set(key, known === true || isLinked);
  }

  /** Checks the log objects, and the links between them, that no restore has used. */
  async #checkLog(): Promise<void> {
    const { batches, snapshots, identity } = this.#contents;
    const isOpen = (at: number): boolean =>
      at < batches.length && this.#checkedLog.get(batches[at]?.key ?? '') !== true;
    const wanted = batches.filter((_, at) => isOpen(at) || isOpen(at + 1));
    const open = new Set(batches.filter((_, at) => isOpen(at)));
    const firstNeeded = (snapshots[0]?.index ?? Infinity) + 1;
    const read = (key: string): Promise<SealedHeader> =>
      this.#repository.batchHeader(key, identity.clusterId);
    let before: SealedHeader | undefined;
    for await (const { listed, batch } of fetchAhead(wanted, read)) {
      const previous = before;
      before = undefined;
      this.#noteBatch(listed, false);
      try {
        before = await batch;
        if (!open.has(listed) || checkSuccession(listed.key, before, previous)) continue;
        if (listed === batches[0] && listed.firstIndex > firstNeeded)
          throw damagedObject(listed.key, `the log before it is missing from entry ${String(firstNeeded)}`);
      } catch (error) {
        this.#find(asFault(error));
      }
    }
  }

  /** Checks the parts that were archived in this backup, and those that an operator has copied into it. */
  async #checkArchive(state: JournalState): Promise<void> {
    const { identity, archive: objects } = this.#contents;
    const { archive } = state.audit;
    for (const [at, part] of archive.entries()) {
      const before = archive[at - 1] ?? CHAIN_START;
      if (!belongsTo(namesOf(identity, state), objects, before, part)) continue;
      try {
        await verifyArchivedRange(this.#repository.store, objects, before, part, (size) =>
          this.#advance(size),
        );
        this.#checkedArchiveEnds.push(part.end);
      } catch (error) {
        const { key = ARCHIVE, message } = asFault(error);
        this.#block({ key, message });
      }
    }
  }
}
