/** The rule for values that hide a change, without a server. */
import type { Declaration } from '@pact-journal/journal-state';
import { aDelta } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { overridesOf } from '../src/plan/overrides.ts';

const item = { action: 'Add', key: 'vm.a', previous: null, value: '1' } as const;
const places = {
  assignments: new Map(Object.entries({ n1: 'a', n2: 'a', n3: 'b' })),
  groups: [{ name: 'g', nodes: ['n2', 'n3'] }],
};
const parts = [{ scope: 'Global', delta: aDelta({ kernel: { 'vm.a': '2' } }) }] as const;

test.each<[string, Partial<Declaration>, string[]]>([
  ["a node's value", {}, ['n1']],
  ["a virtual cluster's value", { scope: { VCluster: 'a' } }, ['n1', 'n2']],
  ["a group's value", { scope: 'Global', group: 'g' }, ['n2', 'n3']],
  ['a removal', { item: { ...item, action: 'Remove', value: null } }, ['n1']],
  ['an equal value', { item: { ...item, value: '2' } }, []],
  ['a rollback that the change ends', { kept: true }, []],
])('names the nodes that miss a global change, given %s', (_, fields, expected) => {
  const declarations: Declaration[] = [{ scope: { Node: 'n1' }, kind: 'kernel', item, ...fields }];
  const found = overridesOf({ ...places, declarations }, { groups: [], moves: [], parts });
  expect(found.flatMap(({ nodes }) => nodes)).toEqual(expected);
});
