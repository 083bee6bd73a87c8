/**
 * Sends every journal entry to Loki in order, on the leader only.
 *
 * The position is part of the replicated state. It moves after Loki has confirmed a request. If the leader fails in
 * between, the next leader sends the same entries again, with exactly the same times and lines, and Loki drops them.
 * Before each request, a majority confirms the leader, so an old leader stops sending.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { timestampToMs, type ExportCursor } from '@pact-journal/journal-state';
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import { ConfirmationClock, type OverdueExport } from '../confirmation-clock.ts';
import { positionAt } from './batch.ts';
import { START, type Position } from './line.ts';
import { LokiSender, type Delivery, type LokiSenderOptions } from './sender.ts';
import { ENTRIES, type LokiSource } from './source.ts';

export interface LokiShipperOptions extends LokiSenderOptions {
  /** How long new entries are collected before a request. */
  readonly batchWaitMs: number;
  /** The export of the other log. It starts and stops with this one, and counts in its alarm and its lag. */
  readonly companion?: LokiShipper;
  /** Resolves when the journal has the entry. Rejects when the signal aborts. */
  readonly appended: (sequence: number, signal: AbortSignal) => Promise<void>;
  /** Stores the position in the replicated state. */
  readonly moveCursor: (cursor: ExportCursor) => Promise<unknown>;
}

/** How far Loki is behind the journal. */
export interface LokiLag {
  readonly entries: number;
  /** Age of the oldest missing entry. */
  readonly seconds: number;
}

const PAUSE_MS = { first: 500, last: 30_000 } as const;
/** Interval between warnings while Loki does not respond, in milliseconds. */
const COMPLAINT_INTERVAL_MS = 60_000;

export class LokiShipper {
  readonly #options: LokiShipperOptions;
  readonly #source: LokiSource;
  readonly #clock: ConfirmationClock;
  readonly #resender: LokiSender;
  #leadership: AbortController | undefined;
  /** Undefined while this member is not the leader. The replicated position is then the best known one. */
  #position: Position | undefined;
  #complainedMs = -COMPLAINT_INTERVAL_MS;
  #failures = 0;

  constructor(options: LokiShipperOptions) {
    this.#options = options;
    this.#source = options.source ?? ENTRIES;
    this.#clock = new ConfirmationClock(options.target.timeoutMs);
    this.#resender = new LokiSender(options);
  }

  /** Call it when this member is the leader and has applied the entries of earlier leaders. Idempotent. */
  start(): void {
    if (this.#leadership !== undefined) return;
    const leadership = new AbortController();
    this.#leadership = leadership;
    void this.#run(leadership.signal);
    this.#options.companion?.start();
  }

  /** Call it when this member is no longer the leader. Cancels a running request. Idempotent. */
  stop(): void {
    this.#options.companion?.stop();
    this.#leadership?.abort(new Error('this member is no longer the leader'));
    this.#leadership = undefined;
    this.#position = undefined;
    this.#clock.reset();
  }

  /** Sends one batch of earlier entries again. The position of the export does not change. */
  resend(from: number, until: number, signal: AbortSignal): Promise<Delivery> {
    return this.#resender.deliver(positionAt(this.#options.journal(), from), until, signal);
  }

  /** Returns undefined unless this leader has waited too long for a confirmation. */
  overdue(): OverdueExport | undefined {
    return this.#clock.overdue() ?? this.#options.companion?.overdue();
  }

  /** Returns the missing entries. Only the leader has the exact position. */
  lag(nowMs: number): LokiLag {
    const own = this.#ownLag(nowMs);
    const { entries = 0, seconds = 0 } = this.#options.companion?.lag(nowMs) ?? {};
    return { entries: own.entries + entries, seconds: Math.max(own.seconds, seconds) };
  }

  #ownLag(nowMs: number): LokiLag {
    const journal = this.#options.journal();
    const { next } = this.#position ?? this.#stored();
    const entries = this.#source.end(journal) - next;
    if (entries <= 0) return { entries: 0, seconds: 0 };
    try {
      const sinceMs = timestampToMs(this.#source.at(journal, next)?.timestamp ?? '') ?? nowMs;
      return { entries, seconds: Math.max(0, nowMs - sinceMs) / 1_000 };
    } catch (error) {
      // The other metrics must stay available, because they show the alarm for the damaged file.
      if (error instanceof HistoryReadError) return { entries, seconds: Number.NaN };
      throw error;
    }
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { journal, appended, batchWaitMs, log } = this.#options;
    const sender = new LokiSender(this.#options);
    this.#position = this.#stored();
    this.#failures = 0;
    /** The entries before this sequence have waited for others already. */
    let collected = 0;
    while (!signal.aborted) {
      try {
        const from: Position = this.#position;
        if (from.next >= collected) {
          await appended(from.next, signal);
          await delay(batchWaitMs, undefined, { signal });
          collected = this.#source.end(journal());
        }
        await this.#ship(sender, from, signal);
      } catch (error) {
        if (signal.aborted) return;
        log.debug({ err: error }, 'sending to Loki was interrupted: trying again');
        this.#clock.failed(reasonOf(error));
        await this.#pause(0, signal);
      }
    }
  }

  async #ship(sender: LokiSender, from: Position, signal: AbortSignal): Promise<void> {
    const { log, moveCursor } = this.#options;
    this.#clock.start();
    const delivery = await sender.deliver(from, Infinity, signal);
    signal.throwIfAborted();
    if (delivery.kind === 'later') {
      this.#complain(delivery.reason);
      return this.#pause(delivery.waitMs, signal);
    }
    // Skipping entries does not end a failure.
    if (delivery.sent > 0 || this.#failures === 0) {
      if (this.#failures > 0) log.info({ failures: this.#failures }, 'Loki accepts entries again');
      this.#failures = 0;
      this.#complainedMs = -COMPLAINT_INTERVAL_MS;
      this.#clock.reset();
    }
    this.#position = delivery.end;
    const { next, lastNs } = delivery.end;
    await moveCursor({ name: this.#source.cursor, next_sequence: next, detail: String(lastNs) });
  }

  #complain(reason: string): void {
    this.#clock.failed(reason);
    const nowMs = performance.now();
    if (nowMs - this.#complainedMs < COMPLAINT_INTERVAL_MS) return;
    this.#complainedMs = nowMs;
    const { entries, seconds } = this.lag(this.#options.nowMs());
    this.#options.log.warn(
      { reason, lag_entries: entries, lag_seconds: Math.round(seconds) },
      'Loki does not accept entries: they stay in the journal, and are sent later',
    );
  }

  /** Waits with a doubling delay and jitter, and at least as long as Loki requests. */
  async #pause(atLeastMs: number, signal: AbortSignal): Promise<void> {
    this.#failures += 1;
    const pauseMs = Math.max(atLeastMs, backoffMs(this.#failures, PAUSE_MS.first, PAUSE_MS.last));
    await pause(pauseMs, signal);
  }

  #stored(): Position {
    const cursor = this.#options.journal().cursor(this.#source.cursor);
    if (cursor === undefined || !/^\d+$/.test(cursor.detail)) return START;
    return { next: cursor.next_sequence, lastNs: BigInt(cursor.detail) };
  }
}
