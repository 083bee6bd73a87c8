/** Continues a list of the history after its connection has broken. A server closes it if the caller reads nothing for a while. */
import { FOLLOWS_KEY } from '@pact-journal/journal-proto';
import type { CallDescription } from './calls.ts';
import type { ClientPosition } from './consistency.ts';
import { isJournalClientError } from './errors.ts';
import type { CallOptions } from './options.ts';

/** The part of a list that is still missing. Without `from`, it is the whole list. */
interface Rest {
  readonly from: number | undefined;
  readonly limit: number | undefined;
  /** The hash of the record before `from`, if it is known. */
  readonly follows?: string | undefined;
}

/** Returns the options of a call with the metadata that lets the server notice a restore. */
export const following = (
  options: CallOptions,
  follows: string | undefined,
): CallOptions & Pick<CallDescription, 'headers'> =>
  follows === undefined ? options : { ...options, headers: { [FOLLOWS_KEY]: follows } };

/** `list` must return its items in the order of their positions. Fails if a call fails before its first item, or after a restore. */
export async function* resumed<Item extends { readonly hash: string }>(
  client: ClientPosition,
  whole: Rest,
  positionOf: (item: Item) => number,
  list: (rest: Rest) => AsyncIterable<Item>,
): AsyncGenerator<Item, void> {
  let left = whole.limit ?? Infinity;
  let checkHistory: (() => void) | undefined;
  for (let rest = whole; ;) {
    let next: Rest | undefined;
    try {
      for await (const item of list(rest)) {
        (checkHistory ??= client.pinHistory())();
        // A limit selects the newest items, and there can be newer ones by now.
        next = { from: positionOf(item) + 1, limit: undefined, follows: item.hash };
        yield item;
        left -= 1;
        if (left === 0) return;
      }
      checkHistory?.();
      return;
    } catch (error) {
      if (next === undefined || !isJournalClientError(error) || error.code === 'malformed') throw error;
      rest = next;
    }
  }
}
