/** Tests which restore points are deleted. The age depends on the times in the journal, not on the local clock. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { msToTimestamp } from '@pact-journal/journal-state';
import { afterAll, expect, test, vi } from 'vitest';
import { Repository } from '../src/format/repository.ts';
import { planRestore } from '../src/plan.ts';
import { prune, type PruneReport } from '../src/retention.ts';
import { DirectoryStore } from '../src/store/directory-store.ts';
import { sourceOf } from '../src/store/object-store.ts';
import { verifyBackup } from '../src/verify.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const YEARS_MS = 4 * 365 * DAY_MS;
const NEWEST_MS = Date.parse('2026-03-01T12:00:00Z');
const KEEP_AGE_MS = 7 * DAY_MS;
const RETENTION = { keepCount: 3, keepAgeMs: KEEP_AGE_MS };

const directory = mkdtempSync(join(tmpdir(), 'pact-retention-'));
let places = 0;

afterAll(() => rmSync(directory, { recursive: true }));

interface Made {
  readonly repository: Repository;
  /** Returns the ages of the snapshots in hours, relative to the newest one. */
  snapshots(): readonly number[];
  /** Returns the contents of the chunks. */
  chunks(): readonly string[];
}

/**
 * Creates a backup with one snapshot per item of `hours`, which is its age relative to the newest one. The clock of the
 * store is ahead by `storeAheadMs`. Two chunks are unused, and are three days and one hour older than the newest
 * snapshot.
 */
async function aBackup(hours: readonly number[], storeAheadMs = 0): Promise<Made> {
  const place = join(directory, String((places += 1)));
  mkdirSync(place);
  const repository = new Repository(new DirectoryStore(place));
  const names = new Map<string, string>();
  const date = (path: string, atMs: number): void => {
    const at = new Date(atMs + storeAheadMs);
    utimesSync(join(place, path), at, at);
  };
  const chunk = async (content: string, atMs: number): Promise<string> => {
    const sha256 = createHash('sha256').update(content).digest('hex');
    names.set(sha256, content);
    await repository.writeChunk(sha256, sourceOf(Buffer.from(content)));
    date(`chunks/${sha256}`, atMs);
    return sha256;
  };
  await repository.claim('pact', msToTimestamp(NEWEST_MS));
  for (const ago of hours) {
    const atMs = NEWEST_MS - ago * HOUR_MS;
    const content = `of ${String(ago)}`;
    const index = 10_000 - ago;
    await repository.createSnapshot({
      clusterId: 'pact',
      index,
      term: 1,
      entries: index,
      operations: 0,
      clock: msToTimestamp(atMs),
      digest: 'd',
      createdAt: msToTimestamp(atMs),
      nodeId: 1,
      manifest: { sha256: await chunk(content, atMs), sizeBytes: content.length },
      chunks: [],
    });
    date(`snapshots/${String(index).padStart(16, '0')}-${'1'.padStart(16, '0')}.json`, atMs);
  }
  await chunk('unused for days', NEWEST_MS - 3 * DAY_MS);
  await chunk('of a new snapshot', NEWEST_MS - HOUR_MS);
  return {
    repository,
    snapshots: () =>
      readdirSync(join(place, 'snapshots'))
        .map((name) => 10_000 - Number(name.slice(0, 16)))
        .toSorted((a, b) => a - b),
    chunks: () => readdirSync(join(place, 'chunks')).map((name) => names.get(name) ?? name),
  };
}

const pruned = ({ repository }: Made, nowMs: number): Promise<PruneReport> =>
  prune(repository, RETENTION, nowMs);

/** One snapshot per day for 20 days. */
const HOURS = Array.from({ length: 21 }, (_, at) => at * 24);

test.each([
  ['right', 0, 0],
  ['four years ahead', YEARS_MS, 0],
  ['four years ahead, like the clock of the store', YEARS_MS, YEARS_MS],
])(
  'with a clock that is %s, only snapshots older than keep_age are deleted',
  async (_name, aheadMs, storeAheadMs) => {
    const made = await aBackup(HOURS, storeAheadMs);
    const report = await pruned(made, NEWEST_MS + aheadMs);
    expect(made.snapshots()).toEqual(HOURS.filter((ago) => ago * HOUR_MS <= KEEP_AGE_MS));
    expect(report.snapshots).toBe(HOURS.length - made.snapshots().length);
  },
);

test.each([
  ['is no damage', []],
  ['hides no damage', [`chunks/${createHash('sha256').update('of 24').digest('hex')}`]],
])('a prune during a verification %s', async (_name, lost) => {
  const made = await aBackup(HOURS);
  const { repository } = made;
  vi.spyOn(repository, 'snapshot').mockImplementationOnce(async (...args) => {
    await pruned(made, NEWEST_MS);
    await repository.store.remove(lost);
    return repository.snapshot(...args);
  });
  const { findings, snapshots } = await verifyBackup(repository, { replay: false });
  expect([findings.map(({ key }) => key), snapshots]).toEqual([lost, 8]);
});

test.each([
  ['end it without a verdict', []],
  ['hide no damage, and add none', [`chunks/${createHash('sha256').update('of 24').digest('hex')}`]],
])('prunes during all attempts of a verification %s', async (_name, lost) => {
  const { repository } = await aBackup(HOURS);
  await repository.store.remove(lost);
  const verified = new Repository(repository.store);
  let [keepCount, lastKey] = [HOURS.length, '~'];
  // Each attempt reads the oldest snapshot first, and a prune deletes it just before that.
  vi.spyOn(verified, 'snapshot').mockImplementation(async (key, clusterId) => {
    if (key < lastKey) await prune(repository, { keepCount: (keepCount -= 1), keepAgeMs: 0 }, NEWEST_MS);
    lastKey = key;
    return repository.snapshot(key, clusterId);
  });
  const outcome = await verifyBackup(verified, { replay: false }).then(
    ({ findings }) => findings.map(({ key }) => key),
    String,
  );
  expect(outcome).toEqual(lost.length > 0 ? lost : expect.stringContaining('during each of 3 attempts'));
});

test('unused chunks are kept for a day, even if a clock is ahead', async () => {
  const made = await aBackup([0, 12]);
  expect(await pruned(made, NEWEST_MS + YEARS_MS)).toMatchObject({ snapshots: 0, chunks: 1 });
  expect(made.chunks()).toContain('of a new snapshot');
  expect(made.chunks()).not.toContain('unused for days');
});

test('with a clock that is years behind, nothing is deleted', async () => {
  const made = await aBackup(HOURS);
  expect(await pruned(made, NEWEST_MS - YEARS_MS)).toMatchObject({ snapshots: 0, chunks: 0 });
  expect(made.snapshots()).toEqual(HOURS);
});

test('if the journal is ahead of both other clocks, snapshots and chunks age by the clock of the store', async () => {
  const made = await aBackup(HOURS, -YEARS_MS);
  await pruned(made, NEWEST_MS - YEARS_MS);
  expect(made.snapshots()).toEqual(HOURS.filter((ago) => ago * HOUR_MS <= KEEP_AGE_MS));
  expect(made.chunks()).not.toContain('unused for days');
});

test('every point that is newer than keep_age can be restored', async () => {
  const made = await aBackup([0, 12, 24, 30 * 24, 40 * 24]);
  await pruned(made, NEWEST_MS);
  expect(made.snapshots()).toEqual([0, 12, 24, 30 * 24]);
  const time = msToTimestamp(NEWEST_MS - KEEP_AGE_MS);
  const { snapshot } = await planRestore(made.repository, { kind: 'time', time });
  expect(snapshot.clock).toBe(msToTimestamp(NEWEST_MS - 30 * DAY_MS));
});

test('the newest snapshots are kept regardless of their age, and a backup without a snapshot is not changed', async () => {
  const made = await aBackup([0, 1_000, 2_000, 3_000]);
  await prune(made.repository, { keepCount: 3, keepAgeMs: 0 }, NEWEST_MS);
  expect(made.snapshots()).toEqual([0, 1_000, 2_000]);
  const empty = await aBackup([]);
  expect(await pruned(empty, NEWEST_MS + YEARS_MS)).toMatchObject({ snapshots: 0, chunks: 0 });
  expect(empty.chunks()).toHaveLength(2);
});
