/** The readable names of authors, for output as text. JSON has only their subjects, as the journal stores them. */
import type { JournalClient } from '@pact-journal/journal-client';
import { isRecord } from '../errors.ts';

const TIMEOUT_MS = 2_000;
/** After a failure, a listing continues for this many entries before it tries again. */
const RETRY_ENTRIES = 1_000;

export class NameCache {
  #names: ReadonlyMap<string, string> = new Map();
  /** The names cover the entries before this sequence. */
  #end = 0;

  /** Returns the name, or else the principal. */
  readonly of = (principal: string): string => this.#names.get(principal) ?? principal;

  /** Reads the names, unless they already cover this entry. If that fails, the output shows subjects. */
  async load(journal: JournalClient, sequence = this.#end): Promise<void> {
    if (sequence < this.#end || this.#end === Infinity) return;
    try {
      const { names, entries } = await journal.authorNames({ deadlineMs: TIMEOUT_MS });
      [this.#names, this.#end] = [names, entries];
    } catch (error) {
      // Compute nodes cannot read the names.
      if (isRecord(error) && error['code'] === 'refused') this.#end = Infinity;
      else this.#end = sequence + RETRY_ENTRIES;
    }
  }
}
