/** Compares the check in steps with the check of a whole entry. */
import { expect, it } from 'vitest';
import { JournalState, type NewConfigEntry } from '../src/index.ts';
import { SIZE_LIMITS } from '../src/limits.ts';
import { aCommit, anEntry, at } from '../src/testing/index.ts';

const Nodes = Array.from({ length: 4_500 }, (_, number) => `n${String(10_000 + number)}`);
const journal = new JournalState();
for (const entry of [
  aCommit({ Nodes }, { kernel: { a: '1' } }),
  aCommit({ Node: 'n14499' }, { kernel: { a: '2' } }),
])
  journal.apply({ command: { type: 'AppendEntry', entry }, rules: 7, time: at(0) });

const keys = Array.from(
  { length: Math.ceil(SIZE_LIMITS.listedItems / 4_000) },
  (_, key) => [`k${String(key)}`, '1'] as const,
);
const plain = aCommit({ Nodes }, { kernel: { a: '3' } });
const kernel = [{ action: 'Modify', key: 'a', value: null, previous: null }] as const;

it.each<[string, NewConfigEntry, string | undefined]>([
  ['a commit', plain, undefined],
  [
    'a rollback',
    anEntry({ entry_type: 'Rollback', scope: { Nodes }, parent: 0 as never, state_delta: null }),
    undefined,
  ],
  [
    'too many items in all parts together',
    aCommit({ Nodes }, { kernel: Object.fromEntries(keys) }),
    'quotaExceeded',
  ],
  [
    'another value in the last part',
    { ...plain, state_delta: plain.state_delta && { ...plain.state_delta, kernel } },
    'nothingToModify',
  ],
])('%s has the same result in steps', (_what, entry, code) => {
  const steps = journal.review.checkSteps({ type: 'AppendEntry', entry }, (part) => journal.check(part));
  let [step, pauses] = [steps.next(), 0];
  for (; step.done !== true; step = steps.next()) pauses += 1;
  expect(step.value).toEqual(journal.check({ type: 'AppendEntry', entry }));
  expect(step.value?.type === 'ValidationError' ? step.value.code : undefined).toBe(code);
  expect(pauses).toBeGreaterThan(1);
});
