import type { Clock } from '../interfaces.ts';

/** One attempt to copy a snapshot. It is aborted if a request to the peer gets no response. Local work has no deadline. */
export class WatchedTransfer {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #parent: AbortSignal;
  readonly #abort = new AbortController();
  readonly #timers = new Set<() => void>();
  /** Set when a request has timed out. */
  stall: Error | undefined;

  constructor(clock: Clock, timeoutMs: number, parent: AbortSignal) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#parent = parent;
    parent.addEventListener('abort', this.#forward);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Returns the response. Rejects after the timeout, even if the transport ignores the signal. */
  watch<Value>(request: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.setTimer(this.#timeoutMs, () => {
        this.stall ??= new Error(`copying a snapshot: no data for ${this.#timeoutMs} ms`);
        reject(this.stall);
        this.#abort.abort(this.stall);
      });
      this.#timers.add(cancel);
      void request.then(resolve, reject).finally(() => {
        cancel();
        this.#timers.delete(cancel);
      });
    });
  }

  close(): void {
    this.#parent.removeEventListener('abort', this.#forward);
    for (const cancel of this.#timers) cancel();
  }

  readonly #forward = (): void => this.#abort.abort(this.#parent.reason);
}
