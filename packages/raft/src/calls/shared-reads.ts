import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { RaftError } from '@pact-journal/raft-core';
import { hasEnded } from './failures.ts';
import { describeFailure, TIMEOUT_MS, waitFor } from './waiting.ts';
import type { WaitingOptions } from './waiting.ts';

const RETRY_MS = 50;

/** Linearizable reads. All calls of one turn of the event loop share a read, which begins after the last of them. */
export class SharedReads<Index extends number> {
  readonly #read: () => Promise<Index>;
  readonly #explain: () => string;
  readonly #timeoutMs: number;
  #next: Promise<Index> | undefined;

  /** `read` makes one attempt. `explain` returns why it can take so long. */
  constructor(read: () => Promise<Index>, explain: () => string, timeoutMs = TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
    this.#read = read;
    this.#explain = explain;
  }

  /** Resolves when this process has applied everything that was acknowledged before. Fails with `readTimeout`. */
  catchUp(options: WaitingOptions = {}): Promise<Index> {
    this.#next ??= this.#readSoon();
    return waitFor(this.#next, options, this.#why);
  }

  readonly #why = (): string => `waiting for a majority to confirm a read: ${this.#explain()}`;

  async #readSoon(): Promise<Index> {
    await nextTurn();
    this.#next = undefined;
    const deadline = performance.now() + this.#timeoutMs;
    for (;;) {
      try {
        return await this.#read();
      } catch (error) {
        if (hasEnded(error)) throw error;
        if (performance.now() >= deadline) {
          // A client gets only the text of its member's error.
          const isBehind = describeFailure(error).includes('is confirmed but was not applied');
          const cause = isBehind
            ? 'a majority answers, but the member has not caught up'
            : 'no majority answers';
          throw new RaftError('readTimeout', `reading: ${cause}; ${this.#explain()}`, error);
        }
        await sleep(RETRY_MS);
      }
    }
  }
}
