/** After a restart, a member knows about a restore only from the ID of its group. */
import { expect, it } from 'vitest';
import { NodeView } from '../../src/delivery/node-view.ts';

it.each([
  ['a new group', 'ab12-n1700', Infinity],
  ['a group of an earlier release', 'ab12', Infinity],
  ['a restored group', 'cd34-r1800/ab12-n1700', 0],
  ['a restored group that had no ID', 'cd34-r1800', 0],
])('knows which entry numbers are ambiguous in %s', (_, groupId, first) => {
  const options = { groupId: () => groupId, journal: () => ({ entryCount: 9 }) };
  expect(new NodeView(options as ConstructorParameters<typeof NodeView>[0]).ambiguousFrom).toBe(first);
});
