import type { CallStatus } from '../status.ts';
import type { ResponseStream } from './response-stream.ts';

/** A call that can be ended early. */
export interface Expiring {
  /** Ends the call with the status if the client can still receive it. */
  expire(status: CallStatus): void;
}

/**
 * How late a deadline may end a call, in ms. Clients watch their own deadlines. This one only frees memory and places.
 */
const SWEEP_MS = 50;

/** Deadlines of many short calls. One timer checks all of them, because a timer per call would cost too much. */
export class Deadlines<Call> {
  readonly #deadlines = new Map<Call, number>();
  readonly #expire: (call: Call) => void;
  readonly #sweepMs: number;
  #timer: NodeJS.Timeout | undefined;
  /** No deadline is earlier. */
  #earliestMs = Infinity;

  /** `sweepMs`: how late a deadline may end a call. */
  constructor(expire: (call: Call) => void, sweepMs: number = SWEEP_MS) {
    this.#expire = expire;
    this.#sweepMs = sweepMs;
  }

  /** `deadlineMs`: in milliseconds of performance.now. `Infinity` means no deadline. */
  set(call: Call, deadlineMs: number): void {
    if (deadlineMs === Infinity) return;
    this.#deadlines.set(call, deadlineMs);
    this.#earliestMs = Math.min(this.#earliestMs, deadlineMs);
    this.#timer ??= setInterval(() => this.#sweep(), this.#sweepMs).unref();
  }

  /** Sets the deadline until the response is closed. */
  setUntilClosed(response: ResponseStream, call: Call, deadlineMs: number): void {
    if (deadlineMs === Infinity) return;
    this.set(call, deadlineMs);
    response.onceClosed(() => this.delete(call));
  }

  delete(call: Call): void {
    this.#deadlines.delete(call);
  }

  #sweep(): void {
    const nowMs = performance.now();
    if (this.#earliestMs <= nowMs) this.#expireUntil(nowMs);
    if (this.#deadlines.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #expireUntil(nowMs: number): void {
    this.#earliestMs = Infinity;
    for (const [call, deadlineMs] of this.#deadlines) {
      if (deadlineMs > nowMs) {
        this.#earliestMs = Math.min(this.#earliestMs, deadlineMs);
        continue;
      }
      this.#deadlines.delete(call);
      this.#expire(call);
    }
  }
}
