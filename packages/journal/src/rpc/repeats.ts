/**
 * Recognizes a journal-client that cannot decode a response. It cancels the call at the first message, and repeats the
 * request after 50, 100, 200 and 400 ms. A program that leaves a list early cancels too, but does not back off like this.
 */
import type { CallConnection } from '@pact-journal/rpc-server/internal/network';

/** A later request is not a repeat. The client pauses for at most 1,250 ms. */
const PAUSE_MAX_MS = 3_000;
/** The lower limits of the first pauses, with room for the client's jitter and for delays in this member. */
const PAUSES_MIN_MS: readonly number[] = [15, 30, 60, 120];
/** The upper limit of the shortest pause, with room for a busy machine. */
const SHORTEST_PAUSE_MAX_MS = 400;

/** The calls with one request on one connection. */
export class Repeats {
  #startedMs = -Infinity;
  #isCancelled = false;
  #calls = 0;
  /** The times between the calls of the present series. */
  #pausesMs: number[] = [];
  /** The number of calls in a row that the client has cancelled and repeated. */
  failures = 0;

  /** Records the start of a call. Returns true if it repeats the one before. */
  begin(nowMs: number): boolean {
    const pauseMs = nowMs - this.#startedMs;
    const isRepeat = pauseMs <= PAUSE_MAX_MS;
    if (isRepeat && this.#isCancelled) {
      this.failures += 1;
      this.#pausesMs = [...this.#pausesMs.slice(0, PAUSES_MIN_MS.length), pauseMs];
    } else {
      // The first call of a series ends before the client can cancel it.
      this.failures = 0;
      this.#pausesMs = isRepeat ? [pauseMs] : [];
    }
    this.#startedMs = nowMs;
    this.#isCancelled = false;
    this.#calls += 1;
    return isRepeat;
  }

  /** Returns the listener for the cancellation of the call that has just begun. */
  cancelled(): () => void {
    const call = this.#calls;
    return () => {
      this.#isCancelled ||= call === this.#calls;
    };
  }

  restart(): void {
    this.failures = 0;
    this.#pausesMs = [];
  }

  /** True if the pauses grow like the backoff of journal-client. */
  get isBackingOff(): boolean {
    const pauses = this.#pausesMs;
    if (!PAUSES_MIN_MS.every((minMs, at) => (pauses[at] ?? 0) >= minMs)) return false;
    const shortestMs = Math.min(...pauses);
    return shortestMs <= SHORTEST_PAUSE_MAX_MS && (pauses.at(-1) ?? 0) >= 2 * shortestMs;
  }
}

/** A client decodes a message and sends its cancellation within this number of round trips. */
const ROUND_TRIPS = 3;
const ROUND_TRIPS_TIMEOUT_MS = 1_000;

/** Resolves when the client has had the time to cancel a call whose messages were sent. */
export function roundTrips(connection: CallConnection | undefined): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ROUND_TRIPS_TIMEOUT_MS);
    const ping = (left: number): void => {
      if (left > 0 && connection?.destroyed === false) {
        connection.ping((error) => ping(error === null ? left - 1 : 0));
      } else {
        clearTimeout(timer);
        resolve();
      }
    };
    ping(ROUND_TRIPS);
  });
}
