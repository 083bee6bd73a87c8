/** Applies the validator of journal-state to values that can still have ranges of addresses. */
import { DELTA_KINDS, type DeltaItem, type DeltaKind, type StateDelta } from '@pact-journal/journal-state';
import { mistakeInItem, PASSWORD_IN_MOUNT } from '@pact-journal/journal-state/internal/items';
import { SiteConfigError } from '../errors.ts';
import { endsOfRanges } from '../plan/interfaces.ts';

/** Returns the item with a valid name, and a file without its hash. Versions up to 0.19.0 have accepted any. */
function withValidName(kind: DeltaKind, item: DeltaItem): DeltaItem {
  if (kind === 'files') return { ...item, key: item.key.startsWith('/') ? item.key : '/valid', value: null };
  return ['kernel', 'network', 'services'].includes(kind) && !/\p{Cc}/u.test(item.key)
    ? { ...item, key: 'valid' }
    : item;
}

/**
 * Throws for the first malformed value. `name` is the file and the table, if the values come from one. `warn` gets the mistakes that an
 * existing site can have, so that one old item does not block all its changes.
 */
export function checkWellFormed(delta: StateDelta, name?: string, warn?: (text: string) => void): void {
  for (const kind of DELTA_KINDS)
    for (const item of delta[kind]) {
      const file = name === undefined ? '' : `${name}: `;
      for (const each of kind === 'network' ? endsOfRanges(item, file) : [item]) {
        const problem = mistakeInItem(kind, each);
        if (problem === undefined) continue;
        const text = `${file}${kind} ${item.key}: ${problem}`;
        const wasAccepted =
          problem === PASSWORD_IN_MOUNT || mistakeInItem(kind, withValidName(kind, each)) === undefined;
        if (warn === undefined || !wasAccepted)
          throw new SiteConfigError(problem === PASSWORD_IN_MOUNT ? 'looksSecret' : 'invalidInput', text);
        warn(text);
      }
    }
}
