import { RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { MemberLevel } from '../../src/levels/feature-levels.ts';
import { LevelWait } from '../../src/levels/level-wait.ts';

const LARGE: JournalCommand = { type: 'StoreContent', author: anIdentity(), data: 'AAAA'.repeat(400_000) };
const ORDINARY: JournalCommand = { type: 'AppendEntry', entry: aCommit('Global') };

function waitWith(other: Partial<MemberLevel>): LevelWait {
  const member = { id: 2, version: '', level: RULES_NEWEST, holds: false, isConnected: true, ...other };
  return new LevelWait({ current: () => 5, members: () => [member], log: { debug: () => undefined } });
}

test.each([{ level: 5 }, { holds: true }])('no command waits if a member has %o', (other) => {
  expect(waitWith(other).before(LARGE)).toBeUndefined();
});

test('commands keep their order, and wait for a missing member only after the first election', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const wait = waitWith({ level: undefined, isConnected: false });
  wait.foundLeader();
  expect(wait.before(ORDINARY)).toBeUndefined();
  const waiting = wait.before(LARGE);
  expect(waiting).toBeInstanceOf(Promise);
  expect(wait.before(ORDINARY)).toBe(waiting);
  vi.advanceTimersByTime(8_000);
  await waiting;
  wait.foundLeader();
  expect(wait.before(LARGE)).toBeUndefined();
});
