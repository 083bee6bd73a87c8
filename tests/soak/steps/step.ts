import type { Ledger } from '../promises/ledger.ts';
import type { Site } from '../site/site.ts';

export interface Run {
  readonly site: Site;
  readonly ledger: Ledger;
  /** The number of the present line of the script. */
  line: number;
}

/** `skipped`: the step had nothing to work on, and does not count. `unknown`: it might take effect. */
export type Outcome = 'done' | 'refused' | 'unknown' | 'checked' | 'skipped';

/** Runs a line of a script, without its first word. Throws if a promise is broken. */
export type Step = (run: Run, words: readonly string[]) => Promise<Outcome | readonly Outcome[]>;

export const itemAt = <Item>(items: readonly Item[], position: string | number = 0): Item | undefined =>
  items[Number(position) % items.length];
