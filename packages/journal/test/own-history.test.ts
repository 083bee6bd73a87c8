/** A member never continues with a state that can differ from its cluster, and a reader notices another history. */
import { EventEmitter } from 'node:events';
import { status } from '@grpc/grpc-js';
import { localRoot } from '@pact-journal/journal-auth/internal/access';
import { encodeCommand } from '@pact-journal/journal-state';
import { aCommit, anEnvelope, TEST_EPOCH } from '@pact-journal/journal-state/testing';
import { toLogIndex, toTerm, type Entry } from '@pact-journal/raft-core';
import { expect, test } from 'vitest';
import { MARK_INTERVAL } from '../src/machine/checkpoints.ts';
import { JournalMachine } from '../src/machine/journal-machine.ts';
import { watchDuplicate } from '../src/member/duplicate.ts';
import { checkFollows } from '../src/rpc/follows.ts';
import { LagGuard } from '../src/rpc/lag-guard.ts';

const entryAt = (index: number, data: Uint8Array): Entry => ({
  index: toLogIndex(index),
  term: toTerm(1),
  type: 'normal',
  data,
});

const commitAt = (index: number): Entry =>
  entryAt(
    index,
    encodeCommand(
      anEnvelope({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.a': index } }) }),
    ),
  );

test('a member stops at a command of a later version, instead of skipping it', () => {
  const machine = new JournalMachine();
  const later = Buffer.from(JSON.stringify({ command: {}, rules: 999, time: TEST_EPOCH }));
  expect(() => machine.apply([entryAt(1, later), commitAt(2)])).toThrow('needs a newer version');
  expect([machine.hasFailed, machine.state.entryCount]).toEqual([true, 0]);
});

test('members record their digests at equal indexes, however their entries are batched', () => {
  const entries = [MARK_INTERVAL - 1, MARK_INTERVAL, MARK_INTERVAL + 1].map(commitAt);
  const together = new JournalMachine();
  together.apply(entries);
  const behind = new JournalMachine();
  behind.apply(entries.slice(0, 2));
  expect(together.checkpoints.marksAfter(0)).toEqual([
    { index: MARK_INTERVAL, digest: behind.state.digest() },
  ]);
});

test('a member of a second cluster serves only its local root, who can rescue the commits', () => {
  const node = Object.assign(new EventEmitter(), { id: 1, status: () => ({ participation: {} }) });
  const refusal = watchDuplicate(node as never);
  const callers = [undefined, { ...localRoot(1), origin: undefined }, localRoot(2), localRoot(1)];
  const areServed = () => callers.map((identity) => refusal({ identity } as never) === undefined);
  expect(areServed()).toEqual([true, true, true, true]);
  node.emit('participationChange', { waiting: 'duplicate' });
  expect(areServed()).toEqual([false, false, false, true]);
});

/** Continues to read at a member with one entry. `catchUp` stands for a read that a quorum confirms. */
function readAfter(
  sequence: number,
  hash: string | undefined,
  catchUp: (machine: JournalMachine) => unknown,
) {
  const machine = new JournalMachine();
  machine.apply([commitAt(1)]);
  const node = {
    on: () => undefined,
    status: () => ({ role: 'follower', leaderId: 0 }),
    linearizableRead: () => Promise.resolve(machine).then(catchUp),
  };
  const member = { journal: () => machine.state, lag: new LagGuard(node as never) };
  return checkFollows(member, { deadlineMs: Infinity, header: () => hash }, 'entries', sequence + 1);
}

test('a reader learns that a restore has replaced or dropped the entry that it has read last', async () => {
  const other = new JournalMachine();
  other.apply([commitAt(2)]);
  for (const sequence of [0, 1])
    await expect(readAfter(sequence, other.state.headHash, () => undefined)).rejects.toMatchObject({
      code: status.ABORTED,
    });
});

test('a member that lags catches up before it judges a reader, and claims no restore without a quorum', async () => {
  const leader = new JournalMachine();
  leader.apply([commitAt(1), commitAt(2)]);
  await readAfter(1, leader.state.headHash, (machine) => machine.apply([commitAt(2)]));
  const withoutQuorum = readAfter(1, leader.state.headHash, () => Promise.reject(new Error('no leader')));
  await expect(withoutQuorum).rejects.toMatchObject({ code: status.UNAVAILABLE });
});
