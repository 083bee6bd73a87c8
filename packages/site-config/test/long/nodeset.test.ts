/** Host lists mean the same as in ClusterShell. */
import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { parseHostList } from '../../src/input/host-list.ts';

const range = fc
  .tuple(fc.nat(12), fc.nat(9), fc.constantFrom('', '/2', '/3'), fc.constantFrom(1, 1, 3))
  .map(([first, more, step, width]) => {
    const [from = '', to = ''] = [first, first + more].map((number) => String(number).padStart(width, '0'));
    return more === 0 ? from : `${from}-${to}${step}`;
  });
const ranges = fc.array(range, { minLength: 1, maxLength: 2 }).map((list) => `[${list.join()}]`);
const pattern = fc.oneof(
  ranges.map((list) => `n${list}`),
  fc.nat(12).map((number) => `n${String(number)}`),
  fc.tuple(ranges, ranges).map(([rack, slot]) => `r${rack}n${slot}-ib`),
);
const terms = fc.array(fc.tuple(pattern, fc.constantFrom(',', ',', '!', '&', '^')), {
  minLength: 1,
  maxLength: 4,
});

test('nodeset selects the same nodes, and its output is a host list', (context) => {
  needs(context, 'nodeset');
  // The last name keeps each list from being empty.
  for (const list of fc
    .sample(terms, { numRuns: 25, seed: 1 })
    .map((each) => `${each.flat().slice(0, -1).join('')},x`)) {
    const expanded = execFileSync('nodeset', ['--expand', list], { encoding: 'utf8' });
    const expected = expanded.trim().split(' ').sort();
    expect(parseHostList('list', list).toSorted(), list).toEqual(expected);
    expect(parseHostList('list', expanded).toSorted()).toEqual(expected);
  }
});
