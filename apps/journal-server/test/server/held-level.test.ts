import { encodeCommand, JournalState } from '@pact-journal/journal-state';
import { aCommit, anEnvelope } from '@pact-journal/journal-state/testing';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import { MemoryLogStore } from '@pact-journal/raft-core/testing';
import { expect, test } from 'vitest';
import { refuseHeldLevel } from '../../src/server/lifecycle/held-level.ts';

const commitAt = (rules: number) => ({
  ...anEnvelope({ type: 'AppendEntry', entry: aCommit('Global') }),
  rules,
});

/** The log has commands with these rules, and then the empty entry of a new leader. */
async function start(applied: readonly number[], logged: readonly number[]): Promise<void> {
  const state = new JournalState();
  for (const rules of applied) state.apply(commitAt(rules));
  const log = new MemoryLogStore();
  await log.open();
  const entries = [...logged.map((rules) => encodeCommand(commitAt(rules))), new Uint8Array()].map(
    (data, at) => ({
      type: 'normal' as const,
      term: toTerm(1),
      index: toLogIndex(at + 1),
      data,
    }),
  );
  await log.append({ entries, hardState: undefined, mustSync: true });
  refuseHeldLevel(state, log, '0.22.0');
}

test.each([
  ['in the state', [16], []],
  ['only in the log', [], [7, 16]],
])('a level below the oldest one cannot be held if it is %s', async (_, applied, logged) => {
  await expect(start(applied, logged)).rejects.toThrow('cannot hold feature level 16');
});

test.each([
  ['a new journal', [], []],
  ['a journal at the oldest level', [17], []],
  ['a journal whose rise is not applied yet', [16], [16, 17]],
])('%s can hold its level', async (_, applied, logged) => {
  await expect(start(applied, logged)).resolves.toBeUndefined();
});
