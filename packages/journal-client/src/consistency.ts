/** Remembers what a client has seen, and tells the servers how current each answer must be. */
import { status } from '@grpc/grpc-js';
import type { Metadata } from '@grpc/grpc-js';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import { JournalClientError } from './errors.ts';
import type { ReadConsistency, ResolvedClientOptions } from './options.ts';

/** After `preferLinearizable` has found no majority, reads do not wait for one for this time. */
const WITHOUT_MAJORITY_MS = 10_000;

/** The state that all calls of one client share. */
export class ClientPosition {
  index = 0;
  entries = 0;
  /** A time of performance.now. */
  withoutMajorityUntilMs = 0;
  #history: string | undefined;
  #restores = 0;

  /** Forgets the positions of another history, which a restored journal may never reach. */
  sawHistory(history: string | undefined): void {
    if (history === undefined || history === this.#history) return;
    if (this.#history !== undefined) {
      this.#restores += 1;
      this.index = 0;
      this.entries = 0;
    }
    this.#history = history;
  }

  /** Returns a function that throws `refused` once a later response has come from another history. */
  pinHistory(): () => void {
    const restores = this.#restores;
    return () => {
      if (this.#restores === restores) return;
      const reason = 'the journal was restored or replaced, and can have lost entries: read the log again';
      throw new JournalClientError('refused', reason, { grpcCode: status.ABORTED });
    };
  }

  saw({ index = 0, entries = 0 }: { readonly index?: number; readonly entries?: number }): void {
    this.index = Math.max(this.index, index);
    this.entries = Math.max(this.entries, entries);
  }
}

/** The consistency of one call, across its attempts. */
export class CallConsistency {
  readonly #position: ClientPosition;
  readonly #wanted: ReadConsistency;
  readonly #doing: string;
  readonly #onUnconfirmed: ResolvedClientOptions['onUnconfirmed'];
  #hasGivenUp: boolean;
  #wasRefused = false;

  constructor(
    position: ClientPosition,
    wanted: ReadConsistency,
    doing: string,
    onUnconfirmed: ResolvedClientOptions['onUnconfirmed'],
  ) {
    this.#position = position;
    this.#wanted = wanted;
    this.#doing = doing;
    this.#onUnconfirmed = onUnconfirmed;
    this.#hasGivenUp = wanted === 'preferLinearizable' && performance.now() < position.withoutMajorityUntilMs;
  }

  /** Adds the requirements to the metadata of an attempt. Returns a function that takes the headers and the trailers of its response. */
  begin(metadata: Metadata, endpoint: string): (response: Metadata) => void {
    const wanted = this.#wanted;
    const hasGivenUp = this.#hasGivenUp;
    const isLinearizable = wanted === 'linearizable' || (wanted === 'preferLinearizable' && !hasGivenUp);
    metadata.set(reads.MODE_KEY, isLinearizable ? 'linearizable' : 'local');
    if (wanted !== 'local') metadata.set(reads.SEEN_KEY, reads.formatSeen(this.#position));
    let hasPosition = false;
    return (response) => {
      const index = reads.positionIn(response);
      if (response.get(reads.REFUSED_KEY).length > 0) this.#wasRefused = true;
      else if (index !== undefined) {
        const isFirst = !hasPosition;
        hasPosition = true;
        this.#position.sawHistory(response.get(reads.HISTORY_KEY)[0]?.toString());
        this.#position.saw({ index });
        const isUnconfirmed = hasGivenUp || response.get(reads.NO_LEADER_KEY).length > 0;
        // An error of the listener must not interrupt grpc-js.
        if (isFirst && isUnconfirmed && wanted !== 'local')
          queueMicrotask(() => this.#onUnconfirmed({ endpoint, doing: this.#doing }));
      }
    };
  }

  /** Call it after all servers have failed. Returns true if the next attempts accept an unconfirmed answer. */
  lower(): boolean {
    if (this.#wanted !== 'preferLinearizable' || this.#hasGivenUp || !this.#wasRefused) return false;
    this.#hasGivenUp = true;
    this.#position.withoutMajorityUntilMs = performance.now() + WITHOUT_MAJORITY_MS;
    return true;
  }
}
