/** Interrupts archiving at every request to a bucket, and at its commit. Segments are tiny here. */
import { Readable } from 'node:stream';
import { archivedOperations, listArchive, openStore } from '@pact-journal/journal-backup/internal/backup';
import { JournalState } from '@pact-journal/journal-state';
import { anOperation, at } from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { Archiver, type ArchiverOptions } from '../../src/server/data-protection/archiver.ts';
import { S3_ENVIRONMENT, S3Server, type Fault } from '../../../../tests/support/server/s3-server.ts';

vi.mock('../../../../packages/journal-state/src/limits.ts', async (original) => ({
  ...(await original<object>()),
  SEGMENT_RECORDS_MAX: 4,
}));

const LATER = '2100-01-01T00:00:00.000Z';
let s3: S3Server;
let places = 0;

beforeAll(async () => {
  Object.assign(process.env, S3_ENVIRONMENT);
  s3 = await S3Server.start();
});
afterAll(() => s3.close());

/** Returns a journal with two sealed segments, and archivers for it. */
async function site() {
  const state = new JournalState();
  for (let count = 0; count < 9; count += 1) {
    const command = { type: 'RecordOperation', operation: anOperation(`op-${String(count)}`) } as const;
    state.apply({ command, rules: 7, time: at(count) });
  }
  const recorded = [...state.operations()];
  const sections = new Map([...state.snapshot().sections].map((each) => [each.key, [...each.records()]]));
  const held = { keys: () => sections.keys(), read: (key: string) => sections.get(key) };
  const store = await openStore(s3.url(`archive-${String((places += 1))}`));
  onTestFinished(() => store.close());
  const backup = { repository: { store, url: store.url }, identity: { createdAt: at(0) } };
  const commit: ArchiverOptions['commit'] = async (part) => {
    const command = { type: 'ArchiveOperations', part } as const;
    expect(state.apply({ command, rules: 7, time: LATER }).result.type).not.toBe('ValidationError');
  };
  const start = (more: Partial<ArchiverOptions> = {}): Archiver => {
    const archiver = new Archiver({
      machine: { state, held } as never,
      openBackup: async () => backup as never,
      commit,
      nowMs: () => Date.parse(LATER),
      intervalMs: 1,
      onOutcome: () => undefined,
      log: pino({ enabled: false }),
      ...more,
    });
    onTestFinished(() => archiver.stop());
    archiver.start();
    return archiver;
  };
  const expectArchived = async (): Promise<void> => {
    await expect.poll(() => [...state.operations()], { interval: 5 }).toEqual(recorded.slice(8));
    s3.fault = () => undefined;
    const archived = await Readable.from(archivedOperations(store, await listArchive(store))).toArray();
    expect(archived).toEqual(recorded.slice(0, 8));
  };
  return { state, commit, start, expectArchived };
}

/** Each segment is written and read back. */
const REQUESTS = [0, 1, 2, 3];
const FAULTS: readonly Fault[] = [
  { kind: 'refuse', status: 507, code: 'XMinioStorageFull' },
  { kind: 'cut' },
  { kind: 'corrupt' },
];

test.each(FAULTS)('no record is lost if a request ends with $kind', async (fault) => {
  for (const failing of REQUESTS) {
    const { start, expectArchived } = await site();
    let count = 0;
    s3.fault = () => (count++ === failing ? fault : undefined);
    const archiver = start();
    await expectArchived();
    archiver.stop();
  }
});

test('the next leader continues after a crash at any request', async () => {
  for (const last of REQUESTS) {
    const { start, expectArchived } = await site();
    let count = 0;
    const crashed = new Promise<void>((resolve) => {
      s3.fault = () => void (count++ === last && resolve());
    });
    const first = start({ commit: () => new Promise(() => undefined) });
    await crashed;
    first.stop();
    const next = start();
    await expectArchived();
    next.stop();
  }
});

test('a commit with an unknown outcome does no harm, whether it was made or not', async () => {
  for (const isMade of [true, false]) {
    const { commit, start, expectArchived } = await site();
    const lost: ArchiverOptions['commit'] = async (part) => {
      if (isMade) await commit(part);
      throw new Error('the leader has changed');
    };
    start({ commit: vi.fn(commit).mockImplementationOnce(lost) });
    await expectArchived();
  }
});

test('no record leaves the journal while the store returns other bytes', async () => {
  const { state, start, expectArchived } = await site();
  s3.fault = ({ method }) => (method === 'GET' ? { kind: 'corrupt' } : undefined);
  expect(await new Promise((onOutcome) => start({ onOutcome }))).toBeInstanceOf(Error);
  expect([...state.operations()]).toHaveLength(9);
  s3.fault = () => undefined;
  await expectArchived();
});
