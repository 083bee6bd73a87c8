import { journal, toJson } from '@pact-journal/journal-proto';
import { JournalState } from '@pact-journal/journal-state';
import { expect, test } from 'vitest';
import { PAUSE, pages } from '../../src/rpc/pages.ts';
import { commitOf } from '../support.ts';

const pagesOf = <Item extends object>(items: readonly Item[], itemsMax: number): readonly Item[][] =>
  [...pages(items, itemsMax)].filter((page) => page !== PAUSE);

test('a page has less than 1 MiB', () => {
  const state = new JournalState();
  // These characters have three bytes in UTF-8.
  for (const length of [100, 100_000, 100_000, 100_000, 100_000])
    state.apply({
      command: { type: 'AppendEntry', entry: commitOf('key', '€'.repeat(length), { VCluster: 'ml' }) },
      time: '2026-11-24T08:00:00.000Z',
    });
  const found = pagesOf([...state.entries({})].map(toJson), 256);
  const sizes = found.map(
    (entries) => journal.ListJournalEntriesResponse.encode({ entries }).finish().length,
  );
  expect(found.map(({ length }) => length)).toEqual([4, 1]);
  expect(Math.max(...sizes)).toBeLessThan(1024 * 1024);
});

test('a larger item has a separate page', () => {
  const items = [10, 2_000_000, 10].map((length) => ({ text: 'x'.repeat(length) }));
  expect(pagesOf(items, 256).map(({ length }) => length)).toEqual([1, 1, 1]);
});

test('a page has a maximum number of items', () => {
  const items = Array.from({ length: 5 }, (_, sequence) => ({ sequence }));
  expect(pagesOf(items, 2).map(({ length }) => length)).toEqual([2, 2, 1]);
});

test('a long search sends what it has found so far, even nothing', () => {
  const found = [PAUSE, { sequence: 1 }, PAUSE, { sequence: 2 }] as const;
  const sent = (silenceMsMax?: number) =>
    [...pages(found, 256, silenceMsMax)].filter((page) => page !== PAUSE);
  expect(sent(0)).toEqual([[], [found[1]], [found[3]]]);
  expect(sent()).toEqual([[found[1], found[3]]]);
});
