/** The readable names of authors are a table next to the history. */
import { expect, it } from 'vitest';
import { encodeCommand, type JournalState } from '@pact-journal/journal-state';
import {
  aCommit,
  anIdentity,
  JournalFixture,
  restoreFrom,
  TEST_EPOCH,
} from '@pact-journal/journal-state/testing';

function journalWith(rules: number, ...authors: readonly (readonly [string, string?])[]): JournalState {
  const { journal } = new JournalFixture();
  for (const [principal, name] of authors) {
    const entry = { ...aCommit('Global', {}), author: anIdentity({ principal }) };
    const command = { type: 'AppendEntry', entry } as const;
    journal.applyBytes(
      encodeCommand({ command, rules, time: TEST_EPOCH, ...(name && { author_name: name }) }),
    );
  }
  expect(journal.entryCount).toBe(authors.length);
  return journal;
}

it('a name changes no entry, and older rules ignore it', () => {
  expect(journalWith(7, ['1', 'ann']).headHash).toBe(journalWith(7, ['1']).headHash);
  expect(journalWith(7, ['1', 'ann']).digest()).not.toBe(journalWith(7, ['1']).digest());
  expect(journalWith(6, ['1', 'ann']).digest()).toBe(journalWith(6, ['1']).digest());
});

it('a name that another author has too is shown with the subject, also after a restore', () => {
  const first = journalWith(
    7,
    ['1', 'ann'],
    ['2', 'ann'],
    ['3', 'bob'],
    ['bob'],
    ['4', 'cy'],
    ['5', 'cy'],
    ['5', 'di'],
  );
  const restored = restoreFrom(first.snapshot(), { replay: true } as object);
  expect(restored.digest()).toBe(first.digest());
  for (const { names } of [first.audit, restored.audit]) {
    const principals = ['1', '2', '3', 'bob', '4', '5'];
    const shown = principals.map(names.shown);
    expect(shown).toEqual(['ann <1>', 'ann <2>', 'bob <3>', 'bob', 'cy', 'di']);
    expect(shown.flatMap((text) => names.principalsOf(text))).toEqual(principals);
    expect(names.principalsOf('ann')).toEqual(['1', '2']);
  }
});
