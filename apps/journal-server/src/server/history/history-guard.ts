/** Finds damage in the history on disk, and repairs it. */
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';
import { DiskFileSystem } from '@pact-journal/wal-storage';
import { isColdChunkIntact, type ColdChunk } from '@pact-journal/wal-storage/internal/history';
import type { JournalMachine } from '@pact-journal/journal/internal/member';
import type { ServerConfig } from '../../config/index.ts';
import type { Alarms } from '../alarms/alarms.ts';
import { section } from '../alarms/runbook.ts';
import { ServerError } from '../lifecycle/errors.ts';
import type { Logger } from '../lifecycle/log.ts';
import { repairChunk, type ChunkCopies } from './chunk-repair.ts';
import { takeNewerSnapshot } from './newer-snapshot.ts';

const ALARM = 'historyDamaged';
/** The pause before each section of a scrub, in milliseconds. It reads a few MiB per second. */
const SCRUB_PAUSE_MS = 100;
const SCRUB_INTERVAL_MS = 24 * 3_600_000;
/** The first scrub leaves the disk to the boots after a start. */
const FIRST_SCRUB_MS = 2_000;
const RETRY_MS = 5_000;
/** The alarm lasts this long after a repair, because the disk needs attention. */
const ALARM_MS = 3_600_000;
/** A member stops for good if it has restarted this often for the same section. */
const RESTARTS_MAX = 3;

/** What the guards of one process remember across the restarts of its server. */
export class HistoryRepairs {
  /** The last repair. `atMs` is a time of performance.now. */
  last: { readonly message: string; readonly atMs: number } | undefined;
  /** The number of restarts, by key of the section. */
  readonly restarts = new Map<string, number>();
}

export interface HistoryGuardOptions {
  readonly config: ServerConfig;
  readonly machine: JournalMachine;
  readonly copies: () => ChunkCopies;
  readonly repairs: HistoryRepairs;
  readonly alarms: Alarms;
  readonly log: Logger;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

export class HistoryGuard {
  readonly #options: HistoryGuardOptions;
  readonly #fileSystem = new DiskFileSystem();
  /** The chunks that may be damaged, by path. */
  readonly #suspects = new Map<string, ColdChunk>();
  /** Why a chunk cannot be replaced at the moment. */
  #failure: string | undefined;
  #repairing: Promise<void> | undefined;
  #alarmTimer: NodeJS.Timeout | undefined;

  constructor(options: HistoryGuardOptions) {
    this.#options = options;
    this.#updateAlarm();
    void this.#scrub();
  }

  /** Checks a chunk in the background, and replaces it if it is damaged. */
  suspect(chunk: ColdChunk): void {
    this.#suspects.set(chunk.path, chunk);
    this.#repairing ??= this.#repairAll();
  }

  /** Raises the alarm for a file that the node replaces by itself. */
  noteReplaced(message: string): void {
    this.#options.repairs.last = { message, atMs: performance.now() };
    this.#updateAlarm();
  }

  /** Reads the whole history without pauses, and replaces damaged files. Rejects if one cannot be replaced. */
  async checkAll(): Promise<void> {
    const { machine, copies, signal } = this.#options;
    for (const key of [...(machine.held?.keys() ?? [])])
      for (const chunk of machine.held?.has(key) === true ? machine.held.chunksOf(key) : []) {
        signal.throwIfAborted();
        if (await isColdChunkIntact(this.#fileSystem, chunk)) continue;
        // This raises the alarm.
        await this.#repair(chunk, copies(), signal).finally(() => this.suspect(chunk));
      }
  }

  /**
   * Returns what must happen between a stop and a new start if a command has failed because it could not read the history.
   * Returns undefined for other errors. The result rejects with the `ServerError` `damaged` if the member cannot continue.
   */
  recoveryFrom({ cause }: Error): (() => Promise<void>) | undefined {
    const { config, machine, repairs, log } = this.#options;
    if (!(cause instanceof HistoryReadError) || machine.held?.has(cause.key) !== true) return undefined;
    const chunks = machine.held.chunksOf(cause.key);
    const { index } = machine.held.stored.meta;
    const copies = this.#options.copies();
    const restarts = (repairs.restarts.get(cause.key) ?? 0) + 1;
    repairs.restarts.set(cause.key, restarts);
    log.error({ key: cause.key }, `restarting to repair the history: ${cause.message}`);
    return async () => {
      await this.#repairing;
      if (restarts > RESTARTS_MAX) {
        const message = `${cause.message}. ${String(RESTARTS_MAX)} repairs did not help: see ${section('The history is damaged')}`;
        throw new ServerError('damaged', message, { cause });
      }
      for (const chunk of chunks) {
        try {
          await this.#repair(chunk, copies, new AbortController().signal);
        } catch (error) {
          if (!(await takeNewerSnapshot({ config, copies, log, chunk, index }))) throw error;
          return this.#noteRepair(chunk, 'a newer snapshot of another member');
        }
      }
    };
  }

  async #repairAll(): Promise<void> {
    const { machine, copies, signal, log } = this.#options;
    // The caller can be in the middle of a command.
    await this.#pause(0);
    while (this.#suspects.size > 0 && !signal.aborted) {
      let failure: string | undefined;
      for (const chunk of [...this.#suspects.values()]) {
        const isNeeded =
          machine.held?.has(chunk.key) === true &&
          machine.held.chunksOf(chunk.key).some(({ path }) => path === chunk.path);
        try {
          if (isNeeded) await this.#repair(chunk, copies(), signal);
          this.#suspects.delete(chunk.path);
        } catch (error) {
          failure ??= reasonOf(error);
        }
      }
      if (failure !== undefined && this.#failure === undefined) log.error(failure);
      this.#failure = failure;
      this.#updateAlarm();
      if (failure !== undefined) await this.#pause(RETRY_MS);
    }
    this.#repairing = undefined;
  }

  async #repair(chunk: ColdChunk, copies: ChunkCopies, signal: AbortSignal): Promise<void> {
    if (await isColdChunkIntact(this.#fileSystem, chunk)) return;
    this.#noteRepair(chunk, `the copy of ${await repairChunk(chunk, copies, signal)}`);
  }

  #noteRepair(chunk: ColdChunk, replacement: string): void {
    const { repairs, log } = this.#options;
    const message = `${chunk.path} was missing or damaged, and was replaced with ${replacement}: check the disk`;
    log.warn({ key: chunk.key }, message);
    repairs.last = { message, atMs: performance.now() };
  }

  #updateAlarm(): void {
    const { alarms, repairs } = this.#options;
    const leftMs = (repairs.last?.atMs ?? -Infinity) + ALARM_MS - performance.now();
    const message = this.#failure ?? (leftMs > 0 ? repairs.last?.message : undefined);
    if (message === undefined) alarms.clear(ALARM);
    else alarms.raise(ALARM, message);
    clearTimeout(this.#alarmTimer);
    if (leftMs > 0) this.#alarmTimer = setTimeout(() => this.#updateAlarm(), leftMs).unref();
  }

  async #scrub(): Promise<void> {
    const { signal, log } = this.#options;
    for (let pauseMs = FIRST_SCRUB_MS; ; pauseMs = SCRUB_INTERVAL_MS) {
      await this.#pause(pauseMs);
      if (signal.aborted) return;
      await this.#scrubOnce().catch((error: unknown) => {
        log.warn(`cannot check the history on disk: ${reasonOf(error)}`);
      });
    }
  }

  async #scrubOnce(): Promise<void> {
    const { machine, signal } = this.#options;
    for (const chunk of (await machine.held?.missingChunks()) ?? []) this.suspect(chunk);
    const keys = [...(machine.held?.keys() ?? [])];
    // A member that restarts often still checks every section now and then.
    const start = Math.floor(Math.random() * keys.length);
    for (const key of [...keys.slice(start), ...keys.slice(0, start)]) {
      await this.#pause(SCRUB_PAUSE_MS);
      if (signal.aborted) return;
      for (const chunk of machine.held?.has(key) === true ? machine.held.chunksOf(key) : []) {
        if (!(await isColdChunkIntact(this.#fileSystem, chunk))) this.suspect(chunk);
      }
    }
  }

  /** Ends early when the server stops. */
  async #pause(delayMs: number): Promise<void> {
    await pause(delayMs, this.#options.signal);
  }
}
