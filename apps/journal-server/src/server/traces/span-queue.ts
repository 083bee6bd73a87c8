/** Keeps spans in memory until the collector confirms them. The exporter of the OpenTelemetry SDK would drop them. */
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import { ConfirmationClock, type OverdueExport } from '../../confirmation-clock.ts';
import type { Logger } from '../lifecycle/log.ts';
import { sendSpans, type Collector, type Span } from './otlp.ts';

/** Beyond this number, new spans are dropped. */
export const SPANS_MAX = 20_000;
const SPANS_PER_REQUEST_MAX = 512;
/** How long spans are collected before a request that is not full, in milliseconds. */
const COLLECT_MS = 250;
const PAUSE_MS = { first: 500, last: 30_000 } as const;
const CLOSE_MS_MAX = 5_000;
/** Minimum interval between equal warnings, in milliseconds. */
const WARNING_INTERVAL_MS = 60_000;

export class SpanQueue {
  readonly #collector: Collector;
  readonly #log: Logger;
  readonly #clock: ConfirmationClock;
  readonly #spans: Span[] = [];
  readonly #warnedMs = new Map<string, number>();
  /** Ends the pauses. */
  readonly #closing = new AbortController();
  /** Ends the requests. */
  readonly #closed = new AbortController();
  #sending: Promise<void> | undefined;
  /** Dropped spans that the log does not show yet. */
  #dropped = 0;

  constructor(collector: Collector, log: Logger) {
    this.#collector = collector;
    this.#log = log;
    this.#clock = new ConfirmationClock(collector.timeoutMs);
  }

  add(span: Span): void {
    if (this.#closing.signal.aborted) return;
    if (this.#spans.length < SPANS_MAX) this.#spans.push(span);
    else this.#dropped += 1;
    this.#sending ??= this.#sendAll();
  }

  overdue(): OverdueExport | undefined {
    return this.#clock.overdue();
  }

  /** Sends the remaining spans until a request fails, for at most five seconds. Never rejects. */
  async close(): Promise<void> {
    this.#closing.abort();
    const timer = setTimeout(() => this.#closed.abort(), CLOSE_MS_MAX);
    await this.#sending;
    clearTimeout(timer);
    const spans = this.#dropped + this.#spans.splice(0).length;
    this.#dropped = 0;
    if (spans > 0) this.#log.warn({ spans }, 'the collector has not received all spans before the stop');
  }

  async #sendAll(): Promise<void> {
    let limit = SPANS_PER_REQUEST_MAX;
    for (let failures = 0; this.#spans.length > 0;) {
      if (failures === 0 && this.#spans.length < limit) await pause(COLLECT_MS, this.#closing.signal);
      const batch = this.#spans.slice(0, limit);
      this.#clock.start();
      const outcome = await sendSpans(this.#collector, batch, this.#closed.signal);
      if (outcome.kind === 'accepted') {
        this.#confirmed(batch.length, outcome.rejection);
        if (failures > 0) this.#log.info({ failures }, 'the collector accepts spans again');
        [failures, limit] = [0, Math.min(SPANS_PER_REQUEST_MAX, 2 * limit)];
        continue;
      }
      if (this.#closing.signal.aborted) break;
      // A smaller request can fit a limit of the collector.
      [failures, limit] = [failures + 1, Math.ceil(batch.length / 2)];
      this.#clock.failed(outcome.reason);
      this.#warn({ reason: outcome.reason }, 'the collector does not accept spans: they are sent later');
      await pause(
        Math.max(outcome.waitMs, backoffMs(failures, PAUSE_MS.first, PAUSE_MS.last)),
        this.#closing.signal,
      );
    }
    this.#sending = undefined;
  }

  #confirmed(count: number, rejection: string | undefined): void {
    this.#spans.splice(0, count);
    this.#clock.reset();
    if (rejection !== undefined) this.#warn({ reason: rejection }, 'the collector has discarded spans');
    const advice = 'repair the collector, or lower tracing.sample_percent';
    if (this.#dropped > 0 && this.#warn({ spans: this.#dropped }, `the buffer for spans was full: ${advice}`))
      this.#dropped = 0;
  }

  /** Returns false if the log already has this warning. */
  #warn(fields: object, message: string): boolean {
    const nowMs = performance.now();
    if (nowMs - (this.#warnedMs.get(message) ?? -Infinity) < WARNING_INTERVAL_MS) return false;
    this.#warnedMs.set(message, nowMs);
    this.#log.warn(fields, message);
    return true;
  }
}
