/** Ends what has expired, on the leader only. It rolls back changes with a TTL, and closes pending approvals. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import type { Logger } from '../lifecycle/log.ts';
import type { JournalWriter } from '../raft/writer.ts';

const CHECK_INTERVAL_MS = 1_000;

export class Expirer {
  readonly #journal: () => JournalState;
  readonly #writer: JournalWriter;
  readonly #log: Logger;
  readonly #now: () => string;
  readonly #isTimeDecided: () => boolean;
  #timer: NodeJS.Timeout | undefined;
  #busy = false;

  constructor(options: {
    readonly journal: () => JournalState;
    readonly writer: JournalWriter;
    readonly log: Logger;
    readonly now: () => string;
    /** Returns false while the correct time is not known. Then nothing expires. */
    readonly isTimeDecided: () => boolean;
  }) {
    this.#journal = options.journal;
    this.#writer = options.writer;
    this.#log = options.log;
    this.#now = options.now;
    this.#isTimeDecided = options.isTimeDecided;
  }

  /** Call it when this member becomes the leader. Idempotent. */
  start(): void {
    this.#timer ??= setInterval(() => void this.#check(), CHECK_INTERVAL_MS).unref();
  }

  /** Call it when this member is no longer the leader. Idempotent. */
  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #check(): Promise<void> {
    if (this.#busy || !this.#isTimeDecided()) return;
    this.#busy = true;
    try {
      for (const command of this.#journal().dueExpirations(this.#now())) {
        if (this.#timer === undefined || !this.#isTimeDecided()) break;
        await this.#expire(command);
      }
    } catch (error) {
      this.#log.warn({ err: error }, 'cannot roll back an expired change yet; trying again');
    } finally {
      this.#busy = false;
    }
  }

  /** Proposes the command. If several leaders propose it, it has an effect only once. */
  async #expire(command: JournalCommand): Promise<void> {
    const { sequence } = await this.#writer.submit(command, undefined);
    const what =
      command.type === 'DecideApproval'
        ? 'a pending change expired without approval'
        : 'a change reached its TTL and was rolled back';
    this.#log.info({ sequence }, what);
  }
}
