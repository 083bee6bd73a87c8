import { isStorageError } from '../core/errors.ts';
import type { StorageError } from '../core/errors.ts';
import { toLogIndex, toNodeId, toTerm } from '../core/ids.ts';
import type { Entry, HardState } from '../core/types.ts';
import type { LogStore, LogStoreState } from '../runtime/interfaces.ts';
import { ensure, ensureEqual, ensureFails, type ConformanceCase } from './conformance-case.ts';
import { unusualBytes } from './unusual-contents.ts';

const encoder = new TextEncoder();

/** Storage that can be opened several times. */
export interface LogStoreFixture {
  /** Returns a store on the same storage. The previous store is closed. */
  open(): LogStore;
  /** Deletes the storage. */
  dispose?(): Promise<void>;
}

function entry(index: number, term: number, text = `entry ${index} of term ${term}`): Entry {
  return { index: toLogIndex(index), term: toTerm(term), type: 'normal', data: encoder.encode(text) };
}

function range(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, offset) => entry(from + offset, term));
}

function hardState(term: number, vote: number, commit: number): HardState {
  return { term: toTerm(term), vote: toNodeId(vote), commit: toLogIndex(commit) };
}

function all(store: LogStore): readonly Entry[] {
  const entries: Entry[] = [];
  while (store.firstIndex() + entries.length <= store.lastIndex()) {
    const low = toLogIndex(store.firstIndex() + entries.length);
    entries.push(...store.entries(low, toLogIndex(store.lastIndex() + 1), 1 << 20));
  }
  return entries;
}

/** Returns the first and the last index, and the term before the first. */
function boundsOf(store: LogStore): readonly number[] {
  const first = store.firstIndex();
  return [first, store.lastIndex(), store.term(toLogIndex(first - 1))];
}

type Check = (store: LogStore, state: LogStoreState) => void | Promise<void>;

/**
 * Returns the conformance suite for {@link LogStore}. `create` must return empty storage. Cases may run in any order.
 */
export function testLogStore(
  create: () => LogStoreFixture | Promise<LogStoreFixture>,
): readonly ConformanceCase[] {
  const use = async (fixture: LogStoreFixture, body: Check): Promise<void> => {
    const store = fixture.open();
    const state = await store.open();
    try {
      await body(store, state);
    } finally {
      await store.close();
    }
  };

  /** `reopen` closes the store and opens another one on the same storage. */
  const it = (
    name: string,
    body: (store: LogStore, reopen: (check: Check) => Promise<void>, state: LogStoreState) => Promise<void>,
  ): ConformanceCase => ({
    name: `LogStore: ${name}`,
    run: async () => {
      const fixture = await create();
      try {
        await use(fixture, async (store, state) => {
          const reopen = async (check: Check): Promise<void> => {
            await store.close();
            await use(fixture, check);
          };
          await body(store, reopen, state);
        });
      } finally {
        await fixture.dispose?.();
      }
    },
  });

  const append = (store: LogStore, entries: readonly Entry[], state?: HardState): Promise<void> =>
    store.append({ entries, hardState: state, mustSync: true });

  const ensureStorageError = async (
    code: StorageError['code'],
    work: () => unknown,
    what: string,
  ): Promise<void> => {
    const error = await ensureFails(work, what);
    ensure(isStorageError(error, code), `StorageError ${code}, found ${String(error)}`);
  };

  return [
    it('a new store is empty and has no vote', async (store, _reopen, state) => {
      const expected = { hardState: hardState(0, 0, 0), compactedIndex: 0, compactedTerm: 0, lastIndex: 0 };
      ensureEqual(state, expected, 'the state');
      ensureEqual(boundsOf(store), [1, 0, 0], 'first, last, term before');
    }),

    it('what was appended is read back and survives reopening', async (store, reopen) => {
      const entries = [...range(1, 3, 1), entry(4, 2, ''), entry(5, 2, 'line\nbreak, \u0000 and ünïcode')];
      await append(store, entries.slice(0, 2));
      await append(store, entries.slice(2));
      ensureEqual(all(store), entries, 'entries before reopening');
      await reopen((again) => {
        ensureEqual(all(again), entries, 'entries after reopening');
        ensureEqual(again.term(toLogIndex(4)), 2, 'term of entry 4');
      });
    }),

    it('binary data and every entry type survive reopening', async (store, reopen) => {
      const bytes = Uint8Array.from({ length: 256 }, (_, value) => value);
      const entries: Entry[] = (['normal', 'confChange', 'confChangeV2'] as const).map((type, offset) => ({
        index: toLogIndex(offset + 1),
        term: toTerm(1),
        type,
        data: bytes,
      }));
      await append(store, entries);
      await reopen((again) => ensureEqual(all(again), entries, 'entries'));
    }),

    it('data with line breaks, invalid UTF-8 or the look of a file format survives reopening', async (store, reopen) => {
      const entries = unusualBytes().map((data, offset) => ({ ...entry(offset + 1, 1), data }));
      await append(store, entries);
      await reopen((again) => ensureEqual(all(again), entries, 'entries'));
    }),

    it('term and vote survive reopening, with and without entries', async (store, reopen) => {
      await append(store, [], hardState(3, 2, 0));
      await append(store, range(1, 2, 3), hardState(4, 1, 0));
      await reopen((_again, { hardState: found }) =>
        ensureEqual([found.term, found.vote], [4, 1], 'term and vote'),
      );
    }),

    it('the commit index found on opening is never beyond what was given nor beyond the log', async (store, reopen) => {
      await append(store, range(1, 5, 1), hardState(1, 1, 0));
      await store.append({ entries: [], hardState: hardState(1, 1, 4), mustSync: false });
      await reopen((_again, { hardState: found }) => {
        ensure(found.commit <= 4, `a commit index of at most 4, found ${found.commit}`);
        ensureEqual([found.term, found.vote], [1, 1], 'term and vote');
      });
    }),

    it('an append that overlaps replaces the suffix, also after reopening', async (store, reopen) => {
      await append(store, range(1, 6, 1));
      await append(store, range(4, 5, 2));
      const expected = [...range(1, 3, 1), ...range(4, 5, 2)];
      ensureEqual([store.lastIndex(), all(store)], [5, expected], 'last index and entries');
      await reopen((again) => ensureEqual(all(again), expected, 'entries after reopening'));
    }),

    it('the whole log can be replaced', async (store, reopen) => {
      await append(store, range(1, 3, 1));
      await append(store, range(1, 1, 2));
      await reopen((again) => ensureEqual(all(again), range(1, 1, 2), 'entries after reopening'));
    }),

    it('entries() returns at least one entry, then as many as fit', async (store) => {
      const entries = Array.from({ length: 10 }, (_, offset) => entry(offset + 1, 1, 'x'.repeat(100)));
      await append(store, entries);
      ensureEqual(store.entries(toLogIndex(1), toLogIndex(11), 0).length, 1, 'entries with no room');
      ensureEqual(store.entries(toLogIndex(1), toLogIndex(11), 350).length, 3, 'entries in 350 bytes');
      ensureEqual(
        store.entries(toLogIndex(3), toLogIndex(5), 1 << 20),
        entries.slice(2, 4),
        'entries in [3, 5)',
      );
    }),

    it('reading outside the log fails with StorageError', async (store) => {
      await append(store, range(1, 5, 1));
      await store.compact(toLogIndex(2));
      const compacted = (): unknown => store.entries(toLogIndex(2), toLogIndex(4), 1000);
      await ensureStorageError('compacted', compacted, 'reading a compacted entry');
      await ensureStorageError('compacted', () => store.term(toLogIndex(1)), 'the term of a compacted entry');
      await ensureStorageError('unavailable', () => store.term(toLogIndex(6)), 'the term beyond the end');
    }),

    it('compaction drops a prefix, keeps its last term, and survives reopening', async (store, reopen) => {
      await append(store, [...range(1, 4, 1), ...range(5, 8, 2)], hardState(2, 1, 8));
      await store.compact(toLogIndex(4));
      ensureEqual(boundsOf(store), [5, 8, 1], 'first, last, term before');
      await reopen((again, { compactedIndex, compactedTerm, lastIndex }) => {
        ensureEqual([compactedIndex, compactedTerm, lastIndex], [4, 1, 8], 'compaction point and end');
        ensureEqual(all(again), range(5, 8, 2), 'entries after reopening');
      });
    }),

    it('the log accepts entries after all others were compacted', async (store, reopen) => {
      await append(store, range(1, 3, 1));
      await store.compact(toLogIndex(3));
      ensureEqual([store.firstIndex(), store.lastIndex()], [4, 3], 'first and last');
      await append(store, range(4, 5, 2));
      await reopen((again) => ensureEqual(all(again), range(4, 5, 2), 'entries after reopening'));
    }),

    it('compacting twice or backwards changes nothing', async (store) => {
      await append(store, range(1, 5, 1));
      await store.compact(toLogIndex(3));
      await store.compact(toLogIndex(3));
      await store.compact(toLogIndex(1));
      ensureEqual(all(store), range(4, 5, 1), 'entries');
    }),

    it('reset positions an empty log after a snapshot, also beyond the old end', async (store, reopen) => {
      await append(store, range(1, 5, 1), hardState(1, 1, 5));
      await store.reset(toLogIndex(100), toTerm(7), hardState(7, 2, 100));
      ensureEqual(boundsOf(store), [101, 100, 7], 'first, last, term before');
      await append(store, range(101, 102, 8));
      await reopen((again, { compactedIndex, compactedTerm, lastIndex, hardState: found }) => {
        ensureEqual([compactedIndex, compactedTerm, lastIndex], [100, 7, 102], 'compaction point and end');
        ensureEqual([found.term, found.vote], [7, 2], 'term and vote');
        ensureEqual(all(again), range(101, 102, 8), 'entries after reopening');
      });
    }),

    it('many entries in one append keep their order', async (store, reopen) => {
      const entries = range(1, 2000, 1);
      await append(store, entries);
      await reopen((again) => ensureEqual(all(again), entries, 'entries after reopening'));
    }),

    it('close is idempotent and frees the medium', async (store, reopen) => {
      await append(store, range(1, 1, 1));
      await store.close();
      await store.close();
      await reopen((again) => ensureEqual(again.lastIndex(), 1, 'last index'));
    }),
  ];
}
