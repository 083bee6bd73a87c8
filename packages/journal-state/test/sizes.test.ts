import { JournalState, scopeOfNodes } from '@pact-journal/journal-state';
import type { CommandResult, JournalCommand } from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { aCommit, anEnvelope, anIdentity, restoreFrom } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';

const author = anIdentity();
const names = (count: number, prefix = 'n'): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${String(at).padStart(6, '0')}`);
const MANY = names(20_001);
const MIB = 'x'.repeat(2 ** 20);
const kernel = (keys: readonly string[], value: string) =>
  aCommit('Global', { kernel: Object.fromEntries(keys.map((key) => [key, value])) }).state_delta;
const change = (fields: object): JournalCommand => ({
  type: 'CommitChange',
  author,
  change: { groups: [], moves: [], values: [], ...fields },
});

/** The release with feature level 5 gives the same reasons. They are a part of the digest. */
test.each<readonly [string, JournalCommand]>([
  [
    'entry.scope.Nodes: is larger than 20000 nodes',
    { type: 'AppendEntry', entry: aCommit(scopeOfNodes(MANY), { kernel: { a: '1' } }) },
  ],
  ['node_ids: is larger than 20000 nodes', { type: 'SetGroup', author, name: 'all', node_ids: MANY }],
  [
    'change.moves[0].nodes: is larger than 20000 nodes',
    change({ moves: [{ from: null, nodes: MANY, to: 'a' }] }),
  ],
  [
    'change: there would be 20002 nodes in one change, at most 20000 are allowed',
    change({ groups: ['a', 'b'].map((name) => ({ name, nodes: names(10_001, name) })) }),
  ],
  ['may have 3670016', change({ values: [{ scope: 'Global', state_delta: kernel(names(4), MIB) }] })],
  [
    'data: is larger than 1048576 bytes',
    { type: 'StoreContent', author, data: Buffer.alloc(5_000_000).toString('base64') },
  ],
])('only feature level 6 lifts the limit "%s", and its snapshot can be restored', (reason, command) => {
  const journal = new JournalState({ sha256: nativeSha256 });
  const resultAt = (rules: number): CommandResult => journal.apply({ ...anEnvelope(command), rules }).result;
  expect(resultAt(5)).toMatchObject({ reason: expect.stringContaining(reason) as string });
  expect(resultAt(6).type).not.toBe('ValidationError');
  expect(restoreFrom(journal.snapshot(), { sha256: nativeSha256 }).digest()).toBe(journal.digest());
});

test('a change of more than 15 MiB is refused', () => {
  const command = change({ values: [{ scope: 'Global', state_delta: kernel(names(15), MIB) }] });
  expect(new JournalState().apply(anEnvelope(command)).result).toMatchObject({ code: 'tooLarge' });
});
