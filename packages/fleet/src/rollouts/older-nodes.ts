/** Finds the nodes whose `pact-node` is too old to check its vital signs. */
import { RULES_FOR_VITAL_SIGNS } from '@pact-journal/journal-state/internal/commands';
import type { Fleet } from '../contacts/fleet.ts';
import type { Timers } from '../timers.ts';

/** A waiting command asks twice a second, and the answer needs the contacts of all members. */
const KEPT_MS = 30_000;

export class OlderNodes {
  readonly #fleet: Pick<Fleet, 'byName'>;
  readonly #timers: Timers;
  #last:
    { readonly key: number; readonly atMs: number; readonly nodes: Promise<ReadonlySet<string>> } | undefined;

  constructor(fleet: Pick<Fleet, 'byName'>, timers: Timers) {
    this.#fleet = fleet;
    this.#timers = timers;
  }

  /** `newestRollout`: a new rollout gets a new answer. */
  list(newestRollout: number): Promise<ReadonlySet<string>> {
    if (this.#last?.key !== newestRollout || this.#timers.now() - this.#last.atMs > KEPT_MS)
      this.#last = { key: newestRollout, atMs: this.#timers.now(), nodes: this.#find() };
    return this.#last.nodes;
  }

  async #find(): Promise<ReadonlySet<string>> {
    const older = new Set<string>();
    for (const [nodeId, { contact }] of await this.#fleet.byName())
      if (contact?.lastPoll !== undefined && (contact.lastPoll.level ?? 0) < RULES_FOR_VITAL_SIGNS)
        older.add(nodeId);
    return older;
  }
}
