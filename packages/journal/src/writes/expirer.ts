/** Ends what has expired, on the leader only. It rolls back changes with a TTL, and closes pending approvals. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import type { JournalClock } from '../cluster/journal-clock.ts';
import type { MemberLog } from '../observers.ts';
import type { JournalWriter } from './writer.ts';

const CHECK_INTERVAL_MS = 1_000;

export interface ExpirerOptions {
  readonly journal: () => JournalState;
  readonly writer: Pick<JournalWriter, 'submitOwn'>;
  readonly log: MemberLog;
  /** Nothing expires while the correct time is not decided. */
  readonly clock: Pick<JournalClock, 'isDecided' | 'timestamp'>;
}

export class Expirer {
  readonly #options: ExpirerOptions;
  #timer: NodeJS.Timeout | undefined;
  #busy = false;

  constructor(options: ExpirerOptions) {
    this.#options = options;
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
    const { clock, journal, log } = this.#options;
    if (this.#busy || !clock.isDecided) return;
    this.#busy = true;
    try {
      for (const command of journal().dueExpirations(clock.timestamp())) {
        if (this.#timer === undefined || !clock.isDecided) break;
        await this.#expire(command);
      }
    } catch (error) {
      log.warn({ err: error }, 'cannot roll back an expired change yet; trying again');
    } finally {
      this.#busy = false;
    }
  }

  /** Proposes the command. If several leaders propose it, it has an effect only once. */
  async #expire(command: JournalCommand): Promise<void> {
    const { sequence } = await this.#options.writer.submitOwn(command);
    const what =
      command.type === 'DecideApproval'
        ? 'a pending change expired without approval'
        : 'a change reached its TTL and was rolled back';
    this.#options.log.info({ sequence }, what);
  }
}
