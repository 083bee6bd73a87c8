import { withStoredSpellings } from '../apply/spelling.ts';
import { OLDEST_RELEASE } from '../parse/rules.ts';
import type { Tables } from '../tables/tables.ts';
import type { NewConfigEntry } from '../types.ts';

/** The feature level of a journal, and what its data has kept from lower levels. @internal */
export class LevelQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The newest version of the rules that the journal has applied. Versions 1 and 2 count as 3. */
  get applied(): number {
    return this.#tables.featureLevel;
  }

  /** True until the first command raises a new journal, or the data of an old release, to a level at which members write. */
  get isOutdated(): boolean {
    return this.applied < OLDEST_RELEASE.level;
  }

  /** Returns the entry with each key as the journal has stored it, such as `sshd` for `sshd.service`. */
  withStoredSpellings(entry: NewConfigEntry): NewConfigEntry {
    return withStoredSpellings(this.#tables, entry);
  }
}
