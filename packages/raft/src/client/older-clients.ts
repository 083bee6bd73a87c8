import type { Entry } from '@pact-journal/raft-core';
import type { Command } from '../coordination/state/commands.ts';
import { decodeProposal, encodeProposal } from '../proposal-filter.ts';

/** A client that is further behind fetches the state again. */
const ENTRIES_MAX = 20_000;
const NO_CHANGE = JSON.stringify({ type: 'renew', session: '' } satisfies Command);

/** Keeps the state of clients without levels equal to the state of the members, by hiding what they would apply wrongly. */
export class OlderClients {
  readonly #hidden = new Set<number>();
  /** `#hidden` is complete after this index. */
  #knownAfter = 0;

  /** Records an entry that must change nothing in these clients. */
  hide(index: number): void {
    this.#hidden.add(index);
    if (this.#hidden.size > ENTRIES_MAX) this.forgetUpTo([...this.#hidden][ENTRIES_MAX / 2] ?? index);
  }

  /** Also call it with the index of a restored snapshot, because this process has not applied its entries. */
  forgetUpTo(index: number): void {
    this.#knownAfter = index;
    for (const each of this.#hidden) if (each <= index) this.#hidden.delete(each);
  }

  canContinueAfter(index: number): boolean {
    return index >= this.#knownAfter;
  }

  /** A hidden proposal keeps its number, so that the client also ignores its repetitions. */
  dataOf({ index, data }: Entry): Uint8Array {
    if (!this.#hidden.has(index)) return data;
    const proposal = decodeProposal(data);
    return proposal === undefined ? Buffer.from(NO_CHANGE) : encodeProposal(proposal, NO_CHANGE);
  }
}
