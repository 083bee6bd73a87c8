/** Delivers one batch to Loki, and adapts its size and its form to the limits of Loki. */
import type { JournalState } from '@pact-journal/journal-state';
import type { Logger } from 'pino';
import { collect, encodePush, type Batch, type BatchLimits } from './batch.ts';
import type { LineOptions, Position } from './line.ts';
import { push, type LokiTarget, type PushOutcome } from './push.ts';
import type { LokiSource } from './source.ts';

export interface LokiSenderOptions extends LineOptions {
  readonly target: LokiTarget;
  readonly batchSizeBytesMax: number;
  /** Older entries are not sent. 0 sends all. */
  readonly entryAgeMsMax: number;
  /** Returns the time on which the members agree, in milliseconds since 1970. The clock of this one can be wrong. */
  readonly nowMs: () => number;
  readonly journal: () => JournalState;
  /** Default: the entries. */
  readonly source?: LokiSource;
  /** Resolves when a majority has confirmed this leader, and otherwise rejects. */
  readonly confirmLeadership: () => Promise<unknown>;
  readonly observer: LokiObserver;
  readonly log: Logger;
}

/** Receives events for the metrics. */
export interface LokiObserver {
  pushed(code: string, durationMs: number): void;
  shipped(entries: number): void;
  /** Entries that were not sent to Loki. The journal still has them. */
  skipped(reason: 'refused' | 'too_old', entries: number): void;
}

export type Delivery =
  /** Loki has confirmed each entry before `end`, or can never accept it. */
  | { readonly kind: 'done'; readonly end: Position; readonly sent: number; readonly skipped: number }
  /** Try again, but not before `waitMs`. */
  | { readonly kind: 'later'; readonly reason: string; readonly waitMs: number };

type Form = Pick<BatchLimits, 'lineSizeBytesMax' | 'isLate' | 'lokiNs'>;

const ENTRIES_PER_PUSH_MAX = 10_000;

export class LokiSender {
  readonly #options: LokiSenderOptions;
  /**
   * Halves after each failure, and doubles after each confirmation. So batches fit a limit of the rate, of the size or of
   * the time, and a refused entry ends up alone.
   */
  #entriesMax = ENTRIES_PER_PUSH_MAX;

  constructor(options: LokiSenderOptions) {
    this.#options = options;
  }

  /** Sends the first entries from `from`, but none from the sequence `until` on. */
  async deliver(from: Position, until: number, signal: AbortSignal): Promise<Delivery> {
    const { journal, lineSizeBytesMax, entryAgeMsMax, nowMs } = this.#options;
    const oldestAt = (ms: number): bigint =>
      entryAgeMsMax === 0 ? 0n : BigInt(ms - entryAgeMsMax) * 1_000_000n;
    let oldestNs = oldestAt(nowMs());
    let hasAskedForTime = false;
    for (let form: Form = { lineSizeBytesMax, isLate: false }; ;) {
      const limits = { ...this.#options, ...form, oldestNs, until, entriesMax: this.#entriesMax };
      const batch = await collect(journal, from, limits, this.#options.source);
      if (batch.tooOld > 0 && !hasAskedForTime) {
        // A clock that is ahead makes new entries look old. The response to an empty request has the time of Loki.
        const answer = await push(this.#options.target, encodePush([]), signal);
        if (answer.code === 'unreachable') return { kind: 'later', reason: answer.reason, waitMs: 0 };
        oldestNs = oldestAt(Math.min(nowMs(), answer.nowMs ?? Infinity));
        hasAskedForTime = true;
        continue;
      }
      const count = batch.entries.length;
      if (count === 0) return this.#done(from, batch, 0);
      const outcome = await this.#push(batch, signal);
      if (outcome.kind === 'accepted') {
        this.#entriesMax = Math.min(ENTRIES_PER_PUSH_MAX, 2 * this.#entriesMax);
        return this.#done(from, batch, count);
      }
      const other = otherForm(form, outcome, count);
      if (other !== undefined) {
        form = other;
        continue;
      }
      this.#entriesMax = Math.ceil(count / 2);
      if (outcome.kind === 'later') return outcome;
      // Loki refuses even its own time, so the entry is not the cause.
      if (outcome.kind === 'tooNew') return { kind: 'later', reason: outcome.reason, waitMs: 0 };
      if (count === 1) return this.#skip(from, batch, outcome.reason);
    }
  }

  async #push({ entries }: Batch, signal: AbortSignal): Promise<PushOutcome> {
    const { target, observer, confirmLeadership } = this.#options;
    await confirmLeadership();
    signal.throwIfAborted();
    const startedMs = performance.now();
    const outcome = await push(target, encodePush(entries), signal);
    signal.throwIfAborted();
    observer.pushed(outcome.code, performance.now() - startedMs);
    return outcome;
  }

  #skip(from: Position, batch: Batch, reason: string): Delivery {
    const { log, observer } = this.#options;
    const sequence = batch.entries[0]?.sequence;
    log.error({ sequence, reason }, 'skipping an entry that Loki refuses: it stays in the journal');
    observer.skipped('refused', 1);
    return this.#done(from, batch, 0);
  }

  #done({ next }: Position, { end, tooOld }: Batch, sent: number): Delivery {
    const { log, observer } = this.#options;
    observer.shipped(sent);
    if (tooOld > 0) {
      log.warn(
        { from_sequence: next, entries: tooOld },
        'skipping entries that are older than loki.max_entry_age: they stay in the journal',
      );
      observer.skipped('too_old', tooOld);
    }
    return { kind: 'done', end, sent, skipped: end.next - next - sent };
  }
}

/** Returns a form in which Loki can accept the entries, or undefined if none is left. */
function otherForm(form: Form, outcome: PushOutcome, entries: number): Form | undefined {
  if (outcome.kind === 'behind' && !form.isLate) return { ...form, isLate: true };
  if (outcome.kind === 'tooNew' && form.lokiNs === undefined)
    return { ...form, lokiNs: BigInt(outcome.nowMs ?? Date.now()) * 1_000_000n };
  if (outcome.kind === 'tooLong' && outcome.limitBytes < form.lineSizeBytesMax)
    return { ...form, lineSizeBytesMax: outcome.limitBytes };
  if (outcome.code === '413' && entries === 1 && form.lineSizeBytesMax > 0)
    return { ...form, lineSizeBytesMax: 0 };
  return undefined;
}
