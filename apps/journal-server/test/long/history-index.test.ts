/** Compares searches with and without the index. Segments and the window of operation IDs are tiny here. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  JournalState,
  type EntrySearch,
  type NewAdminOperation,
  type OperationSearch,
  type Scope,
} from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { aimed, commandLogs, PROPERTY_SCOPES } from '@pact-journal/journal-state/properties';
import { anIdentity, anOperation, at } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { openDatabase } from '../../src/server/index/database.ts';
import { HistoryIndex } from '../../src/server/index/history-index.ts';
import { isRecordedLongAgo } from '@pact-journal/journal/internal/member';

vi.mock('../../../../packages/journal-state/src/limits.ts', async (original) => ({
  ...(await original<object>()),
  SEGMENT_RECORDS_MAX: 4,
}));
vi.mock('../../../../packages/journal-state/src/past/layout.ts', async (original) => ({
  ...(await original<object>()),
  OPERATION_IDS_MAX: 8,
}));

const WAIT = { timeout: 60_000, interval: 10 };
const SCOPES: readonly Scope[] = PROPERTY_SCOPES;

let dataDir: string;
let state: JournalState;
let index: HistoryIndex;
let warnings: unknown[];

/** Each seventh operation arrives late. */
const operationAt = (number: number, shift = 0): NewAdminOperation =>
  anOperation(`op-${String(number)}`, {
    scope:
      number % 13 === 5 ? { Node: 'list:n[1-2]' } : (SCOPES[(number + shift) % SCOPES.length] ?? 'Global'),
    author: anIdentity({ principal: number % 11 === 0 ? 'bob' : 'ann' }),
    operation_type: number % 9 === 0 ? 'ShellStart' : 'Exec',
    occurred_at: at(number % 7 === 0 ? number / 7 : number),
  });

function record(from: number, to: number, shift = 0): void {
  for (let number = from; number < to; number += 1) {
    const command = { type: 'RecordOperation', operation: operationAt(number, shift) } as const;
    expect(state.apply({ command, rules: 7, time: at(number) }).result.type).not.toBe('ValidationError');
  }
}

function newJournal(operations: number, shift = 0): void {
  state = new JournalState({ sha256: nativeSha256 });
  record(0, operations, shift);
}

function start(): void {
  const log = { warn: (message: unknown) => void warnings.push(message) };
  index = new HistoryIndex({
    dataDir,
    journal: () => state,
    isWanted: () => true,
    log,
    intervalMs: 5,
    retryMs: 5,
  });
}

const caughtUp = (): Promise<void> => expect.poll(() => index.pendingRecords, WAIT).toBe(0);

async function restart(meanwhile: () => void): Promise<void> {
  await index.close();
  meanwhile();
  start();
  await caughtUp();
}

const found = <Item>(steps: Iterable<Item | undefined>): Item[] =>
  [...steps].filter((item) => item !== undefined);

const optional = <Value>(...values: Value[]): fc.Arbitrary<Value | undefined> =>
  fc.option(fc.constantFrom(...values), { nil: undefined, freq: 2 });

const OPERATION_SEARCHES: readonly OperationSearch[] = fc.sample(
  fc.record({
    scopes: optional(...SCOPES.map((scope) => [scope])),
    author: optional('ann', 'bob'),
    operation_types: optional(['Exec'] as const, ['ShellStart', 'ShellEnd'] as const),
    operation_id: optional(undefined, undefined, 'op-14', 'op-50'),
    since: optional(at(2), at(31)),
    until: optional(at(7), at(58)),
    from: optional(6),
    to: optional(41),
    limit: optional(1, 5),
  }),
  { numRuns: 150, seed: 1 },
);

function expectSameOperations(): void {
  for (const search of OPERATION_SEARCHES)
    expect(found(state.search.operations(search, () => true, index.operations(search)))).toEqual(
      found(state.search.operations(search, () => true)),
    );
}

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'pact-index-'));
  warnings = [];
  newJournal(45);
  start();
});

afterEach(async () => {
  await index.close();
  rmSync(dataDir, { recursive: true });
});

test('operations are the same without, with a part of, and with all of the index', async () => {
  expectSameOperations();
  await caughtUp();
  record(45, 90);
  expect(index.pendingRecords).toBe(44);
  expectSameOperations();
  await caughtUp();
  expectSameOperations();
  const stretches = [...index.operations({ operation_id: 'op-50' })({ start: 0, end: 90 }, false)];
  expect(stretches.flatMap<unknown>(({ start, positions }) => positions ?? `from ${String(start)}`)).toEqual([
    50,
    'from 88',
  ]);
  expect(warnings).toEqual([]);
});

test('an operation on a list of nodes is found by each node, and by its virtual cluster of that time', async () => {
  const command = { type: 'AssignNode', node_id: 'n2', vcluster_id: 'late', author: anIdentity() } as const;
  state.apply({ command, rules: 7, time: at(50) });
  record(51, 70);
  await caughtUp();
  const lists = (operations: Iterable<NewAdminOperation | undefined>): string[] =>
    found(operations).flatMap(({ operation_id, scope }) =>
      JSON.stringify(scope).includes('list:') ? operation_id : [],
    );
  const reaching = (scope: Scope): string[] =>
    lists(state.search.operations({ scopes: [scope] }, () => true, index.operations({ scopes: [scope] })));
  const all = ['op-5', 'op-18', 'op-31', 'op-44', 'op-57'];
  expect(reaching({ Node: 'n2' })).toEqual(all);
  expect(lists(state.operations({ scopes: [{ Node: 'n1' }] }))).toEqual(all);
  expect(reaching({ Node: 'n3' })).toEqual([]);
  expect(reaching({ VCluster: 'late' })).toEqual(['op-57']);
});

test('entries are the same with the index', async () => {
  for (const envelope of fc.sample(commandLogs(fc), { numRuns: 12, seed: 1 }).flat())
    state.apply(aimed(state, envelope));
  expect(state.entryCount).toBeGreaterThan(40);
  await caughtUp();
  const searches = fc.record({
    scope: optional(...SCOPES),
    inherited: optional('also' as const, 'only' as const),
    kinds: optional(['kernel'] as const, ['mounts', 'services'] as const),
    author: optional(anIdentity().principal),
    entry_types: optional(['Commit'] as const, ['Rollback', 'PolicyUpdate'] as const),
    limit: optional(3),
  });
  for (const search of fc.sample(searches, { numRuns: 200, seed: 1 }) as EntrySearch[])
    expect(found(state.search.entries(search, () => true, index.entries(search)))).toEqual(
      found(state.search.entries(search, () => true)),
    );
});

test('a file that does not fit the journal is built again', async () => {
  const path = join(dataDir, 'index', 'operations.sqlite');
  await caughtUp();
  const mishaps = [
    () => newJournal(20),
    () => newJournal(45, 1),
    () => {
      const database = openDatabase(path, { readOnly: false, cacheKiB: 64 });
      database.exec('UPDATE terms SET term = term + 1 WHERE position = 14');
      database.close();
    },
    () => {
      const database = openDatabase(path, { readOnly: false, cacheKiB: 64 });
      const sql = "SELECT rootpage FROM sqlite_schema WHERE name = 'segments_by_time'";
      const end = Number(database.prepare(sql).get()?.['rootpage']) * 4096;
      database.close();
      writeFileSync(path, readFileSync(path).fill(0x01, end - 12, end - 2));
    },
    () => writeFileSync(path, readFileSync(path).fill(0xff, 4096)),
  ];
  for (const mishap of mishaps) {
    await restart(mishap);
    expectSameOperations();
    const { operation_id, occurred_at } = [...state.operations({ from: 1, limit: 1 })][0] ?? operationAt(1);
    expect(index.withId(operation_id, occurred_at, 4)).toEqual([1]);
  }
  expect(warnings).toEqual([]);
});

test('searches work while the folder cannot be written, and the index returns afterward', async () => {
  writeFileSync(join(dataDir, 'index'), '');
  await expect.poll(() => warnings[0], WAIT).toContain('searches are slower');
  expectSameOperations();
  rmSync(join(dataDir, 'index'));
  await caughtUp();
});

test('a repeated operation is recognized after the journal has forgotten its ID', async () => {
  const context = { index, journal: () => state };
  expect(isRecordedLongAgo(operationAt(100), context)).toBe(false);
  expect(await isRecordedLongAgo(operationAt(3), context)).toBe(true);
  expect(isRecordedLongAgo(operationAt(14), context)).toBe(true);
  expect(isRecordedLongAgo({ ...operationAt(3), detail: 'reboot' }, context)).toBe(false);
  expect(isRecordedLongAgo({ ...operationAt(3), operation_id: 'new' }, context)).toBe(false);
});
