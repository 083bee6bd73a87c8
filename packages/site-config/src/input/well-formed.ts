/** Applies the validator of journal-state to values that can still have ranges of addresses. */
import { DELTA_KINDS, type StateDelta } from '@pact-journal/journal-state';
import { mistakeInItem } from '@pact-journal/journal-state/internal/items';
import { SiteConfigError } from '../errors.ts';
import { endsOfRanges } from '../plan/interfaces.ts';

/** Throws for the first malformed value. `name` is the file and the table, if the values come from one. */
export function checkWellFormed(delta: StateDelta, name?: string): void {
  for (const kind of DELTA_KINDS)
    for (const item of delta[kind]) {
      const file = name === undefined ? '' : `${name}: `;
      for (const each of kind === 'network' ? endsOfRanges(item, file) : [item]) {
        const problem = mistakeInItem(kind, each);
        if (problem !== undefined)
          throw new SiteConfigError('invalidInput', `${file}${kind} ${item.key}: ${problem}`);
      }
    }
}
