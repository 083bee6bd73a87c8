/** Moves old audit records to the backup, while this member is the leader. */
import {
  archiveSegment,
  CHAIN_START,
  segmentOf,
  type BackupIdentity,
  type ChainEnd,
  type Repository,
} from '@pact-journal/journal-backup/internal/backup';
import type { AdminOperation, ArchivedRange } from '@pact-journal/journal-state';
import type { JournalMachine } from '@pact-journal/journal/internal/member';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { Logger } from '../lifecycle/log.ts';

const DAY_MS = 86_400_000;
/** One command archives at most this many segments, so that a long first run keeps its progress. */
const SEGMENTS_PER_COMMAND = 64;
const RETRY_MS = 30_000;

export interface ArchiverOptions {
  readonly machine: JournalMachine;
  /** Resolves if the store contains the backup of this cluster, and this member may write to it. */
  readonly openBackup: () => Promise<{ readonly repository: Repository; readonly identity: BackupIdentity }>;
  /** Commits the command. Rejects if it is refused. */
  readonly commit: (part: ArchivedRange) => Promise<unknown>;
  /** Returns the time of the journal, in milliseconds since 1970. */
  readonly nowMs: () => number;
  readonly intervalMs: number;
  /** Called after each run, with the error if it has failed. */
  readonly onOutcome: (error?: unknown) => void;
  readonly log: Logger;
}

export class Archiver {
  readonly #options: ArchiverOptions;
  #running: AbortController | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = options;
  }

  start(): void {
    this.stop();
    this.#running = new AbortController();
    void this.#run(this.#running.signal);
  }

  stop(): void {
    this.#running?.abort();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { intervalMs, onOutcome } = this.#options;
    for (;;) {
      const error = await this.#archiveAll(signal).catch((reason: unknown) => reason);
      if (signal.aborted) return;
      onOutcome(error);
      const pauseMs = error === undefined ? intervalMs : Math.min(intervalMs, RETRY_MS);
      await pause(pauseMs, signal);
    }
  }

  async #archiveAll(signal: AbortSignal): Promise<void> {
    const { commit, log } = this.#options;
    for (let part = await this.#store(signal); part !== undefined; part = await this.#store(signal)) {
      signal.throwIfAborted();
      await commit(part);
      log.info({ end: part.end, until: part.timestamp, url: part.url }, 'audit records archived');
    }
  }

  /** Stores and verifies the next segments that are old enough. Returns undefined if there are none. */
  async #store(signal: AbortSignal): Promise<ArchivedRange | undefined> {
    const { machine, nowMs, openBackup } = this.#options;
    const { audit } = machine.state;
    if (signal.aborted) return undefined;
    const latestMs = nowMs() - audit.retentionDays * DAY_MS;
    let chain: ChainEnd = audit.archive.at(-1) ?? CHAIN_START;
    const keys = [...(machine.held?.keys() ?? [])].filter(
      (key) => (segmentOf('operations', key)?.first ?? -1) >= chain.end,
    );
    let backup: Awaited<ReturnType<typeof openBackup>> | undefined;
    let part: ArchivedRange | undefined;
    const waiting: (readonly Uint8Array[])[] = [];
    for (const key of keys.slice(0, SEGMENTS_PER_COMMAND)) {
      const records = machine.held?.read(key) ?? [];
      const { timestamp } = JSON.parse(Buffer.from(records.at(-1) ?? []).toString()) as AdminOperation;
      const isOld = Date.parse(timestamp) <= latestMs;
      // A time in the future is from a wrong clock. Such a segment leaves with the next one that is old enough.
      if (!isOld && Date.parse(timestamp) <= nowMs()) break;
      waiting.push(records);
      if (!isOld) continue;
      backup ??= await openBackup();
      const { repository, identity } = backup;
      for (const each of waiting.splice(0))
        chain = await archiveSegment(repository.store, chain, each, signal);
      part = { backup_created_at: identity.createdAt, ...chain, timestamp, url: repository.url };
    }
    // The mount may have changed during the writes.
    if (part !== undefined && (await openBackup()).identity.createdAt !== part.backup_created_at)
      return undefined;
    return part;
  }
}
