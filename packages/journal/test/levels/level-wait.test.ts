import { RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { MemberLevel } from '../../src/levels/feature-levels.ts';
import { LevelWait } from '../../src/levels/level-wait.ts';

const NEWEST: JournalCommand = { type: 'SetClockBack', author: anIdentity(), by_ms: 1 };
const ORDINARY: JournalCommand = { type: 'AppendEntry', entry: aCommit('Global') };

function waitWith(other: Partial<MemberLevel>): LevelWait {
  const member = { id: 2, version: '', level: RULES_NEWEST, holds: false, isConnected: true, ...other };
  return new LevelWait({ current: () => 17, members: () => [member], log: { debug: () => undefined } });
}

test.each([{ level: 17 }, { holds: true }])('no command waits if a member has %o', (other) => {
  expect(waitWith(other).before(NEWEST)).toBeUndefined();
});

test('commands keep their order, and wait for a missing member only after the first election', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const wait = waitWith({ level: undefined, isConnected: false });
  wait.foundLeader();
  expect(wait.before(ORDINARY)).toBeUndefined();
  const waiting = wait.before(NEWEST);
  expect(waiting).toBeInstanceOf(Promise);
  expect(wait.before(ORDINARY)).toBe(waiting);
  vi.advanceTimersByTime(8_000);
  await waiting;
  wait.foundLeader();
  expect(wait.before(NEWEST)).toBeUndefined();
});
