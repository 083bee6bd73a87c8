/** Continues a list of the history after its connection has broken. A server closes it if the caller reads nothing for a while. */
import type { ClientPosition } from './consistency.ts';
import { isJournalClientError } from './errors.ts';

/** The part of a list that is still missing. Without `from`, it is the whole list. */
interface Rest {
  readonly from: number | undefined;
  readonly limit: number | undefined;
}

/** `list` must return its items in the order of their positions. Fails if a call fails before its first item, or after a restore. */
export async function* resumed<Item>(
  client: ClientPosition,
  whole: Rest,
  positionOf: (item: Item) => number,
  list: (rest: Rest) => AsyncIterable<Item>,
): AsyncGenerator<Item, void> {
  let left = whole.limit ?? Infinity;
  let checkHistory: (() => void) | undefined;
  for (let rest = whole; ;) {
    let next: number | undefined;
    try {
      for await (const item of list(rest)) {
        (checkHistory ??= client.pinHistory())();
        next = positionOf(item) + 1;
        yield item;
        left -= 1;
        if (left === 0) return;
      }
      checkHistory?.();
      return;
    } catch (error) {
      if (next === undefined || !isJournalClientError(error) || error.code === 'malformed') throw error;
      // A limit selects the newest items, and there can be newer ones by now.
      rest = { from: next, limit: undefined };
    }
  }
}
