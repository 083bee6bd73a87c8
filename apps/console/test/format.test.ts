/** The tests in a real browser need a server, so they are in tests/system/console. */
import { expect, it } from 'vitest';
import { bytes, counted, duration, firstWords, scopeName } from '../src/format.ts';

it('cuts a message at its first line, or after 120 characters', () => {
  expect(['short\n', 'first\nsecond', '🙂'.repeat(3_000)].map(firstWords)).toEqual([
    'short',
    'first…',
    `${'🙂'.repeat(120)}…`,
  ]);
});

it('uses the singular only for one', () => {
  expect([0, 1, 1234].map((count) => counted(count, 'entries'))).toEqual([
    '0 entries',
    '1 entry',
    '1,234 entries',
  ]);
});

it('chooses a readable unit', () => {
  expect([0, 1023, 1536, 50 * 2 ** 30].map(bytes)).toEqual(['0 B', '1023 B', '1.5 KiB', '50 GiB']);
  expect([2.5, 1500, 300_000, 259_200_000].map(duration)).toEqual(['2.5 ms', '1.5 s', '5 min', '3 days']);
});

it('folds the names of nodes, and counts them if the list is still long', () => {
  expect(scopeName({ Nodes: ['cpu001', 'cpu002', 'cpu003'] })).toBe('cpu[001-003]');
  expect(scopeName({ Nodes: Array.from({ length: 30 }, (_, at) => `cpu${100 + 2 * at}`) })).toBe('30 nodes');
});
