/** Decides when this member scrubs the backup, and raises the alarm for damage. */
import { BackupError } from '@pact-journal/journal-backup';
import {
  scrubBackup,
  type BackupLoss,
  type ScrubDepth,
  type ScrubPass,
  type SnapshotUpload,
} from '@pact-journal/journal-backup/internal/backup';
import type { ArchivedRange } from '@pact-journal/journal-state';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { Alarms } from '../alarms/alarms.ts';
import { section } from '../alarms/runbook.ts';
import type { Logger } from '../lifecycle/log.ts';

const ALARM = 'backupDamaged';
/** The alarm lasts this long after a repair, because the store needs attention. */
const ALARM_MS = 3_600_000;
/** The pause after a scrub is this many times as long as the scrub, within `PAUSE_MS`. */
const PAUSE_FACTOR = 200;
const PAUSE_MS = { soon: 2_000, min: 30_000, max: 24 * 3_600_000 } as const;
/** How often a member looks whether an operator has repaired the damage that its alarm names. */
const RECHECK_MS = 10_000;
/** Fewer failures in a row can be a short outage. */
const ALARM_FAILURES = 3;

export interface BackupGuardOptions {
  /** Rejects if this member must not write to the backup. */
  readonly open: () => Promise<Omit<ScrubPass, 'signal' | 'onRepair' | 'onLoss'>>;
  readonly upload: (signal: AbortSignal) => Promise<SnapshotUpload>;
  readonly archive: () => readonly ArchivedRange[];
  readonly isLeader: () => boolean;
  /** A failing export has its own alarm. */
  readonly isExportFailing: () => boolean;
  readonly alarms: Alarms;
  readonly log: Logger;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

export class BackupGuard {
  readonly #options: BackupGuardOptions;
  /** The findings of the last whole scrub, and of the shorter ones since then. */
  #losses = new Map<string, BackupLoss>();
  #repairs = 0;
  #lastRepair: string | undefined;
  #failures = 0;
  #lastFailure = '';
  #isRunning = false;
  #isWanted = false;
  #scrubTimer: NodeJS.Timeout | undefined;
  #alarmTimer: NodeJS.Timeout | undefined;
  #isRechecking = false;

  constructor(options: BackupGuardOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => {
      clearTimeout(this.#scrubTimer);
      clearTimeout(this.#alarmTimer);
    });
  }

  /** Uploads a restore point. Resolves only if all objects that its restore reads are intact. */
  async createPoint(signal: AbortSignal): Promise<SnapshotUpload> {
    const losses = await this.#scrub('recent', signal);
    const upload = await this.#options.upload(signal).finally(() => this.scrubSoon());
    const later = losses.find(({ index }) => index > upload.record.index);
    if (later === undefined) return upload;
    throw new BackupError('damaged', `${later.message}, and this member is behind: try again on the leader`);
  }

  /** Scrubs the whole backup in the background. A follower does so only to learn whether its findings still hold. */
  scrubSoon(): void {
    if (!this.#isRunning && !this.#isWanted) this.#schedule(PAUSE_MS.soon);
    this.#isWanted = true;
  }

  /** `what` is the key of an object, or a description. */
  repaired(what: string): void {
    this.#repairs += 1;
    this.#lastRepair = `the backup had missing or damaged data, which the members have replaced (${what}): check the store`;
    this.#options.log.warn(this.#lastRepair);
    clearTimeout(this.#alarmTimer);
    this.#alarmTimer = setTimeout(() => {
      this.#lastRepair = undefined;
      this.#updateAlarm();
    }, ALARM_MS).unref();
    this.#updateAlarm();
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#scrubTimer);
    if (!this.#options.signal.aborted) this.#scrubTimer = setTimeout(() => void this.#run(), delayMs).unref();
  }

  async #run(): Promise<void> {
    const startedMs = performance.now();
    [this.#isRunning, this.#isWanted] = [true, false];
    let factor = PAUSE_FACTOR;
    try {
      await this.#scrubAll();
      this.#failures = 0;
    } catch (error) {
      this.#failures = this.#options.isExportFailing() ? 0 : this.#failures + 1;
      this.#lastFailure = reasonOf(error);
      if (this.#failures < ALARM_FAILURES) factor = 1;
    }
    this.#isRunning = false;
    this.#updateAlarm();
    const pauseMs = Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, factor * (performance.now() - startedMs)));
    this.#schedule(this.#isWanted ? PAUSE_MS.soon : pauseMs);
  }

  async #scrubAll(): Promise<void> {
    const { isLeader, upload, signal } = this.#options;
    if (!isLeader() && this.#losses.size === 0) return;
    const [known, repairs] = [new Set(this.#losses.keys()), this.#repairs];
    const losses = await this.#scrub('all', signal);
    const isNews = this.#repairs > repairs || losses.some(({ message }) => !known.has(message));
    if (isNews && isLeader()) await upload(signal);
  }

  async #scrub(depth: ScrubDepth, signal: AbortSignal): Promise<readonly BackupLoss[]> {
    const { open, archive, log } = this.#options;
    const losses: BackupLoss[] = [];
    const onLoss = (loss: BackupLoss): void => {
      if (!this.#losses.has(loss.message)) log.error(`the backup is damaged: ${loss.message}`);
      losses.push(loss);
      this.#losses.set(loss.message, loss);
      this.#updateAlarm();
      void this.#recheck();
    };
    await scrubBackup(
      { ...(await open()), signal, onLoss, onRepair: (key) => this.repaired(key) },
      depth,
      archive(),
    );
    if (depth === 'all') this.#losses = new Map(losses.map((loss) => [loss.message, loss]));
    return losses;
  }

  /**
   * Starts a scrub when the first finding no longer holds. The next regular one can be a day away, and `backup create`
   * starts one only on the member that gets the call.
   */
  async #recheck(): Promise<void> {
    if (this.#isRechecking) return;
    const { signal } = this.#options;
    this.#isRechecking = true;
    while (this.#losses.size > 0) {
      await pause(RECHECK_MS, signal);
      if (signal.aborted) return;
      const [first] = this.#losses.values();
      // The regular scrub reports a store that fails.
      const persists = await first?.persists().catch(() => true);
      if (persists === false && !this.#isRunning) this.scrubSoon();
    }
    this.#isRechecking = false;
  }

  #updateAlarm(): void {
    const message = this.#problem();
    if (message === undefined) this.#options.alarms.clear(ALARM);
    else this.#options.alarms.raise(ALARM, `${message}; see ${section('PactBackupDamaged')}`);
  }

  #problem(): string | undefined {
    const [first] = this.#losses.keys();
    const more = this.#losses.size > 1 ? ` (and ${String(this.#losses.size - 1)} more)` : '';
    if (first !== undefined) return `the backup has damage that no member can repair: ${first}${more}`;
    return this.#failures >= ALARM_FAILURES
      ? `cannot check the backup: ${this.#lastFailure}`
      : this.#lastRepair;
  }
}
