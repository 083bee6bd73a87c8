/** Tests the command that removes archived audit records. Segments have two records here. */
import { expect, it, vi } from 'vitest';
import { JournalState, RestoreBuilder } from '../src/index.ts';
import type { ArchivedRange, CommandResult, JournalCommand, JournalSnapshot } from '../src/index.ts';
import { anOperation, at } from '../src/testing/index.ts';

vi.mock('../src/limits.ts', async (original) => ({ ...(await original<object>()), SEGMENT_RECORDS_MAX: 2 }));

/** Later than the default retention. */
const LATER = '2100-01-01T00:00:00.000Z';

const apply = (journal: JournalState, command: JournalCommand, time: string, rules = 7): CommandResult =>
  journal.apply({ command, rules, time }).result;

const record = (id: number): JournalCommand => ({
  type: 'RecordOperation',
  operation: anOperation(`op-${String(id)}`),
});

function journalWithOperations(): JournalState {
  const journal = new JournalState();
  for (let id = 0; id < 7; id += 1) apply(journal, record(id), at(id));
  return journal;
}

function archive(journal: JournalState, end: number, other: Partial<ArchivedRange> = {}): JournalCommand {
  const [{ hash, timestamp } = { hash: '', timestamp: '' }] = journal.operations({ from: end - 1 });
  return {
    type: 'ArchiveOperations',
    part: { backup_created_at: at(0), end, hash, timestamp, url: 'file:///backup', ...other },
  };
}

function restored({ sections }: JournalSnapshot): JournalState {
  const builder = new RestoreBuilder({ replay: true });
  for (const section of sections) {
    builder.section(section.key);
    for (const bytes of section.records()) builder.record(bytes);
  }
  return builder.finish();
}

const positions = (journal: JournalState, limit?: number): number[] =>
  Array.from(
    journal.operations(limit === undefined ? {} : { limit }),
    ({ audit_sequence }) => audit_sequence,
  );

it('removes the records, continues their chain, and remembers each backup across a snapshot', () => {
  const [journal, whole] = [journalWithOperations(), journalWithOperations()];
  const first = archive(journal, 2);
  const commands = [first, archive(journal, 4), archive(journal, 6, { backup_created_at: at(1) }), first];
  for (const command of commands) expect(apply(journal, command, LATER)).toEqual({ type: 'Ok' });
  const copy = restored(journal.snapshot());
  for (const each of [journal, copy, whole]) apply(each, record(7), LATER);

  expect([positions(copy), positions(copy, 5)]).toEqual([
    [6, 7],
    [6, 7],
  ]);
  expect(copy.audit.archive.map(({ end }) => end)).toEqual([4, 6]);
  expect(copy.digest()).toBe(journal.digest());
  expect(copy.operationHeadHash).toBe(whole.operationHeadHash);
  apply(copy, record(0), LATER);
  expect(copy.operationCount).toBe(9);
});

it('leaves a snapshot and a query that have begun intact', () => {
  const journal = journalWithOperations();
  const snapshot = journal.snapshot();
  const query = journal.operations()[Symbol.iterator]();
  query.next();
  apply(journal, archive(journal, 4), LATER);
  expect(positions(restored(snapshot))).toHaveLength(7);
  expect(query.next().value).toMatchObject({ audit_sequence: 4 });
});

it.each([
  ['records that are too young', 2, {}, at(9), 7, 'audit_retention_days'],
  ['a part of a segment', 3, {}, LATER, 7, 'the end of a full segment'],
  ['the open segment', 7, {}, LATER, 7, 'the end of a full segment'],
  ['another hash', 2, { hash: 'sha256:0' }, LATER, 7, 'part.hash'],
  ['an older level', 2, {}, LATER, 6, 'at least 7'],
])('refuses %s', (_name, end, other, time, rules, reason) => {
  const journal = journalWithOperations();
  expect(apply(journal, archive(journal, end, other), time, rules)).toMatchObject({
    reason: expect.stringContaining(reason) as string,
  });
  expect(positions(journal)).toHaveLength(7);
});
