import type { NodeId } from '@pact-journal/raft-core';

const INTERVAL_MS = 30_000;

/**
 * Lets a caller that is not a peer deliver its Raft hello before it is refused for its feature level.
 *
 * A reinstalled founder can start a second group at a higher level than the real group has. It would then refuse the very
 * calls that reveal the real group. Each caller gets one chance per interval, and the usual refusal in between.
 */
export class OutsiderHellos {
  readonly #isPeer: (id: NodeId) => boolean;
  readonly #admitted = new Set<NodeId>();
  #resetAt = 0;

  constructor(isPeer: (id: NodeId) => boolean) {
    this.#isPeer = isPeer;
  }

  admit(id: NodeId): boolean {
    if (performance.now() >= this.#resetAt) {
      this.#admitted.clear();
      this.#resetAt = performance.now() + INTERVAL_MS;
    }
    if (this.#isPeer(id) || this.#admitted.has(id)) return false;
    this.#admitted.add(id);
    return true;
  }
}
