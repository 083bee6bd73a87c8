/** Tests stores that no longer contain what the cluster has exported. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  findLoss,
  FOLDERS,
  Repository,
  DirectoryStore,
  listAll,
  openStore,
} from '@pact-journal/journal-backup/internal/backup';
import { runHere } from '../../support/server/run-cli.ts';
import { usePlaces, verified } from '../../system/backup/exporting-cluster.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';

const places = usePlaces();
const newPlace = (): string => mkdtempSync(join(places.directory, 'store-'));
const COMMAND = 'pact-journal backup start';

/** Returns a cluster that has exported three entries, and commits nothing by itself. */
async function exporting(size: number, url: string): Promise<LocalCluster> {
  const cluster = await LocalCluster.start(size, url, {
    'backup-interval': '10ms',
    'overlay-rebuild-delay': '60s',
  });
  await cluster.exported();
  await cluster.commit(3);
  await cluster.exported();
  return cluster;
}

function unmount(place: string): void {
  renameSync(place, `${place}.away`);
  mkdirSync(place);
}

async function expectComplete(cluster: LocalCluster, url: string, entryCount: number): Promise<void> {
  await cluster.exported();
  expect(await cluster.alarms()).toEqual([]);
  expect(await verified(url)).toMatchObject({ findings: [], gaps: 0, state: { entryCount } });
}

test('an empty mount point stays empty, also after a restart, until the mount is back', async () => {
  const place = newPlace();
  const cluster = await exporting(1, place);
  unmount(place);
  await cluster.commit(1);
  await cluster.fails(COMMAND);
  await cluster.stop();
  await cluster.startMember(1, { 'backup-url': `file://${place}/?timeout=20` });
  await cluster.fails(COMMAND);
  expect(await cluster.alarms()).toEqual(['backupFailing']);
  await expect(cluster.journal.createBackup()).rejects.toThrow(COMMAND);
  expect(readdirSync(place)).toEqual([]);
  renameSync(`${place}.away`, place);
  await expectComplete(cluster, place, 4);
});

test('a new leader refuses an empty mount point, and any member accepts the command for a new backup', async () => {
  const place = newPlace();
  const cluster = await exporting(2, place);
  const [first, second] = await cluster.leaderFirst();
  unmount(place);
  await cluster.journal.transferLeadership(second);
  await cluster.fails(COMMAND);
  expect(readdirSync(place)).toEqual([]);
  expect(await runHere(['backup', 'start', '--endpoint', cluster.address(first)])).toMatchObject({ code: 0 });
  await cluster.journal.transferLeadership(first);
  await cluster.commit(1);
  await expectComplete(cluster, place, 4);
});

test('an emptied bucket stays empty until an operator starts a backup', async () => {
  const url = places.s3.url('emptied');
  const cluster = await exporting(1, url);
  const store = await openStore(url);
  onTestFinished(() => store.close());
  const keys = async (): Promise<string[]> =>
    (await Promise.all(['', ...FOLDERS].map((folder) => listAll(store, folder))))
      .flat()
      .map(({ key }) => key);
  await store.remove(await keys());
  await cluster.commit(1);
  await cluster.fails(COMMAND);
  expect(await keys()).toEqual([]);
  expect(await cluster.journal.startBackup()).toMatchObject({ entries: 4 });
  await expectComplete(cluster, url, 4);
});

test('a new address needs no command, and another backup at an earlier address does', async () => {
  const [place, next] = [newPlace(), newPlace()];
  const cluster = await exporting(1, place);
  await cluster.stop();
  await cluster.startMember(1, { 'backup-url': next });
  await expectComplete(cluster, next, 3);
  await cluster.stop();
  unmount(place);
  renameSync(next, place);
  await cluster.startMember(1);
  await cluster.fails('has exported to another one');
  await cluster.journal.startBackup();
  await expectComplete(cluster, place, 3);
});

test('a backup that the cluster does not remember yet is continued', async () => {
  const place = newPlace();
  const repository = new Repository(await openStore(place));
  const identity = await repository.claim('pact', '2026-01-01T00:00:00.000Z');
  await expectComplete(await exporting(1, place), place, 3);
  expect(await repository.identity()).toEqual(identity);
});

test.each(['before a write', 'during a write', 'before a stop'])(
  'an old copy that appears %s is completed',
  async (when) => {
    const place = newPlace();
    const cluster = await exporting(1, place);
    cpSync(place, `${place}.copy`, { recursive: true });
    await cluster.commit(2);
    await cluster.exported();
    const exchange = (): void => {
      unmount(place);
      renameSync(`${place}.copy`, place);
    };
    if (when === 'during a write') {
      const spy = vi.spyOn(DirectoryStore.prototype, 'create').mockImplementation((key, bytes) => {
        spy.mockRestore();
        exchange();
        return new DirectoryStore(place).create(key, bytes);
      });
    } else exchange();
    const more = when === 'before a stop' ? 0 : 1;
    await cluster.commit(more);
    await cluster.stop();
    expect(cluster.log).toContain('an old copy');
    expect(await verified(place)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 5 + more } });
  },
);

const objectsIn = (place: string, folder: string): string[] =>
  readdirSync(join(place, folder))
    .sort()
    .map((name) => join(place, folder, name));

test.each<[string, (place: string) => void]>([
  ['lacks its chunks', (place) => rmSync(join(place, 'chunks'), { recursive: true })],
  ['has half a chunk', (place) => truncateSync(objectsIn(place, 'chunks')[0] ?? '', 5)],
  ['lacks an earlier log object', (place) => rmSync(objectsIn(place, 'log').at(-2) ?? '')],
  ['has half a log object', (place) => truncateSync(objectsIn(place, 'log').at(-2) ?? '', 5)],
])('a copy that %s gets a new restore point', async (_what, damage) => {
  const place = newPlace();
  const cluster = await exporting(1, place);
  await cluster.commit(1);
  await cluster.stop();
  damage(place);
  await cluster.startMember(1);
  await expect.poll(() => cluster.log).toContain('an incomplete one');
  await cluster.stop();
  const restored = await runHere([
    'restore',
    '--from',
    place,
    '--data-dir',
    `${place}.restored`,
    '--only-needed',
    '--json',
  ]);
  expect(JSON.parse(restored.stdout || '{}'), restored.stderr).toMatchObject({ entries: 4 });
});

test('a running leader replaces chunks that disappear', async () => {
  const place = newPlace();
  const cluster = await exporting(1, place);
  rmSync(join(place, 'chunks'), { recursive: true });
  const repository = new Repository(await openStore(place));
  const search = { repository, clusterId: 'pact', readsLog: true, signal: new AbortController().signal };
  // The export or the check in the background can find the loss first.
  await expect.poll(() => findLoss(search), { timeout: 40_000 }).toBeUndefined();
  await cluster.exported();
  expect(await cluster.alarms()).toEqual(['backupDamaged']);
  const restored = await runHere([
    'restore',
    '--from',
    place,
    '--data-dir',
    `${place}.restored`,
    '--only-needed',
    '--json',
  ]);
  expect(JSON.parse(restored.stdout || '{}'), restored.stderr).toMatchObject({ entries: 3 });
});
