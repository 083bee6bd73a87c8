import { expect, test } from 'vitest';
import { deltaIn, partsOf } from '../src/parse/change-parts.ts';
import { foldLists, RecordParser } from '../src/parse/folded-lists.ts';
import { aDelta } from '../src/testing/index.ts';
import type { Change } from '../src/types.ts';

const namesOf = (width: number): readonly string[] =>
  Array.from({ length: 9_000 }, (_, at) => `nid${String(at).padStart(width, '0')}.example.org`).sort();

test.each([1, 6])(
  'a stored list with numbers of at least %i digits is unfolded in steps, and only once',
  (width) => {
    const record = { scope: { Nodes: namesOf(width) } };
    const [stored, parser] = [foldLists(JSON.stringify(record)), new RecordParser()];
    expect([...parser.prepare(stored)].length).toBeGreaterThan(1);
    expect([...parser.prepare(stored)]).toEqual([]);
    expect(parser.parse(stored)).toEqual(record);
  },
);

test('each node of a long list has its own part of a change', () => {
  const [Nodes, state_delta] = [namesOf(1), aDelta({ kernel: { 'vm.a': '1' } })];
  const node_values = [{ key: 'vm.a', kind: 'kernel', values: Nodes }] as const;
  const change: Change = {
    groups: [],
    moves: [],
    values: [
      { node_values, scope: { Nodes }, state_delta },
      { scope: { Node: 'login' }, state_delta },
    ],
  };
  const found = Array.from(partsOf(change), ({ scope }) => deltaIn(change, scope)?.kernel[0]?.value);
  expect(found).toEqual([...Nodes, '1']);
  expect(deltaIn(change, { Node: 'nid5' })).toBeUndefined();
});
