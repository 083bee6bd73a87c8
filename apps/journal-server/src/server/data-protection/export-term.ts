/**
 * The export of one leadership. It outlives the leadership until the backup contains the entries of its term, because
 * the next leader can be stopping too, or can lack the store.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  within,
  isTemporary,
  appliedEntry,
  type CommittedLog,
  type Exporter,
} from '@pact-journal/journal-backup/internal/backup';
import { isBackupError } from '@pact-journal/journal-backup';

const RETRY_MS = 500;

export interface ExportTermOptions {
  readonly term: number;
  readonly log: CommittedLog;
  readonly createExporter: () => Promise<Exporter>;
  /** Returns the term that the member is in now. */
  readonly currentTerm: () => number;
}

export class ExportTerm {
  readonly #options: ExportTermOptions;
  #exporter: Promise<Exporter> | undefined;
  /** The log index that `finish` has reached. Infinite if a later leader has taken over. */
  #finishedIndex: number | undefined;
  #finishing = 0;

  constructor(options: ExportTermOptions) {
    this.#options = options;
  }

  /** Starts the export unless it runs. The member must have applied everything that earlier leaders committed. */
  start(): Promise<Exporter> {
    this.#exporter ??= this.#options.createExporter();
    return this.#exporter;
  }

  /** Exports the remaining entries and stops. Rejects if the backup possibly lacks some. Can be called again. */
  async finish(timeoutMs: number): Promise<void> {
    const { log, term, currentTerm } = this.#options;
    this.#finishing += 1;
    try {
      if (!this.#hasWork()) return;
      const index = log.appliedIndex();
      await within(timeoutMs, 'the last export', this.#flush());
      this.#finishedIndex = index;
    } catch (error) {
      // A leader announces itself in the store only when it has all entries of earlier terms.
      if (!isBackupError(error, 'fenced') || currentTerm() === term) throw error;
      this.#finishedIndex = Infinity;
    } finally {
      this.#finishing -= 1;
      if (this.#finishing === 0) this.stop();
    }
  }

  /** Stops without waiting for the store. */
  stop(): void {
    this.#exporter?.then((exporter) => exporter.stop()).catch(() => undefined);
    this.#exporter = undefined;
  }

  /** Repeats temporary failures until `stop`. */
  async #flush(): Promise<void> {
    const running = this.start();
    for (;;) {
      try {
        return await (await running).flush();
      } catch (error) {
        if (!isTemporary(error) || running !== this.#exporter) throw error;
      }
      await sleep(RETRY_MS);
    }
  }

  #hasWork(): boolean {
    const { log, term } = this.#options;
    // The next leader can commit proposals of this term.
    if (this.#finishedIndex !== undefined) return appliedEntry(log, this.#finishedIndex + 1)?.term === term;
    // A leader that has committed nothing can lack entries, and must not fence the earlier one that has them.
    return (appliedEntry(log, log.appliedIndex())?.term ?? term) >= term;
  }
}
