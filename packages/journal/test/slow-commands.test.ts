import { encodeCommand, scopeOfNodes, type JournalCommand } from '@pact-journal/journal-state';
import {
  aCommit,
  anEnvelope,
  anIdentity,
  aPolicy,
  JournalFixture,
} from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { blockingMsOf } from '../src/machine/slow-commands.ts';

const author = anIdentity();
const nodes = Array.from({ length: 20_001 }, (_, at) => `n${String(at).padStart(5, '0')}`);
const { journal } = new JournalFixture();
const isSlow = (command: JournalCommand): boolean =>
  blockingMsOf(encodeCommand(anEnvelope(command)), journal) > 0;

test('a command is slow because of its nodes, not its bytes', () => {
  const commit = (scope: Parameters<typeof aCommit>[0], a: string): JournalCommand => ({
    type: 'AppendEntry',
    entry: aCommit(scope, { kernel: { a } }),
  });
  expect(isSlow(commit(scopeOfNodes(nodes), '1'))).toBe(true);
  expect(isSlow(commit(scopeOfNodes(nodes.slice(1)), '1'))).toBe(false);
  const ranges = encodeCommand({ ...anEnvelope(commit(scopeOfNodes(nodes), '1')), rules: 7 });
  expect([ranges.length < 1000, blockingMsOf(ranges, journal) > 0]).toEqual([true, true]);
  expect(isSlow(commit('Global', 'x'.repeat(2 ** 20)))).toBe(false);
  expect(blockingMsOf(Buffer.from('"SetGroup"'.repeat(2_000)), journal)).toBe(0);
});

test('the approval of a large change is slow, although it is short', () => {
  const policy = aPolicy('a', { two_person_approval: true });
  journal.apply(anEnvelope({ type: 'SetPolicy', author, vcluster_id: 'a', policy }));
  const change = { groups: [], moves: [{ from: null, nodes, to: 'a' }], values: [] };
  const { result } = journal.apply(anEnvelope({ type: 'CommitChange', author, change }));
  if (result.type !== 'EntryAppended') throw new Error(JSON.stringify(result));
  expect(result.pending).toBe(true);
  expect(
    isSlow({ type: 'DecideApproval', approver: author, decision: 'approved', pending: result.sequence }),
  ).toBe(true);
});
