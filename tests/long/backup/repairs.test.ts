/** Damages each kind of object in the backup of a running cluster. */
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import {
  chunkKey,
  listAll,
  openStore,
  Repository,
  sourceOf,
  type ObjectStore,
} from '@pact-journal/journal-backup/internal/backup';
import { aCommit, anIdentity, node } from '@pact-journal/journal-state/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { recordSegments } from '../../support/server/history.ts';
import { usePlaces, verified, WAIT } from '../../system/backup/exporting-cluster.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';

const places = usePlaces();
const newPlace = (): string => mkdtempSync(join(places.directory, 'store-'));
const CONTENTS = [randomBytes(800_000), randomBytes(800_000)];

interface Site {
  readonly cluster: LocalCluster;
  readonly store: ObjectStore;
  readonly run: (command: string) => Promise<CliResult>;
}

async function exporting(url: string, flags = {}, size = 1): Promise<Site> {
  const cluster = await LocalCluster.start(size, url, {
    'backup-interval': '10ms',
    'overlay-rebuild-delay': '60s',
    ...flags,
  });
  const store = await openStore(url);
  onTestFinished(() => store.close());
  await cluster.exported();
  await cluster.journal.assignNodes(['n1', 'n2'], 'ml', { author: anIdentity() });
  for (const [at, content] of CONTENTS.entries()) {
    const hash = await cluster.journal.storeContent(content, anIdentity());
    await cluster.journal.append(aCommit(node('n1'), { files: { [`/etc/${String(at)}`]: hash } }));
    await cluster.exported();
  }
  await cluster.journal.createBackup();
  return {
    cluster,
    store,
    run: (command) => runHere([...command.split(' '), '--endpoint', cluster.address(1)]),
  };
}

async function expectBootAfterRestore(url: string, ...flags: string[]): Promise<void> {
  const dataDir = newPlace();
  const { code, stderr } = await runHere(['restore', '--from', url, '--data-dir', dataDir, ...flags]);
  expect(code, stderr).toBe(0);
  const restored = await LocalCluster.start(1, '', { 'data-dir': dataDir });
  const archive = Buffer.from(await (await fetch(`http://${restored.address(1)}/boot/n1.tar`)).arrayBuffer());
  expect(CONTENTS.map((content) => archive.includes(content))).toEqual([true, true]);
}

type Finder = (store: ObjectStore) => Promise<string>;
const objectAt =
  (folder: string, at: number): Finder =>
  async (store) =>
    (await listAll(store, folder)).at(at)?.key ?? '';
const sharedChunk: Finder = async (store) => {
  const { chunks = [] } = (await new Repository(store).newestSnapshot()) ?? {};
  return chunkKey(chunks.find(({ sizeBytes }) => sizeBytes > 500_000)?.sha256 ?? '');
};
const manifest: Finder = async (store) =>
  chunkKey((await new Repository(store).newestSnapshot())?.manifest.sha256 ?? '');

const DAMAGES = {
  overwritten: async (store, key) => {
    const bytes = await store.get(key, 2 ** 24);
    await store.write(key, sourceOf(bytes.map((byte, at) => (at === bytes.length - 9 ? byte ^ 1 : byte))));
  },
  truncated: (store, key) => store.write(key, sourceOf(new Uint8Array(0))),
  deleted: (store, key) => store.remove([key]),
} satisfies Record<string, (store: ObjectStore, key: string) => Promise<void>>;

describe.each([
  ['a directory', newPlace],
  ['a bucket', () => places.s3.url(randomBytes(4).toString('hex'))],
])('in %s', (_where, newUrl) => {
  test.each([
    ['a shared chunk', sharedChunk],
    ['a manifest', manifest],
    ['the record of a restore point', objectAt('snapshots/', -1)],
    ['an earlier log object', objectAt('log/', -2)],
    ['the last log object', objectAt('log/', -1)],
    ['the note of a writer', objectAt('writers/', -1)],
  ])('`backup create` repairs %s', async (_what, find) => {
    const url = newUrl();
    const { cluster, store } = await exporting(url);
    for (const [how, damage] of Object.entries(DAMAGES)) {
      await damage(store, await find(store));
      await cluster.journal.createBackup();
      expect(await cluster.alarms(), how).toContain('backupDamaged');
      await cluster.commit(1);
      await cluster.exported();
      expect(await verified(url), how).toMatchObject({ findings: [], gaps: 0 });
    }
    await expectBootAfterRestore(url);
  });
});

test('a leader repairs the backup without a command', async () => {
  const url = newPlace();
  const { cluster, store } = await exporting(url);
  await cluster.stop();
  for (const find of [sharedChunk, objectAt('log/', 0), objectAt('log/', -1), objectAt('snapshots/', -1)])
    await DAMAGES.overwritten(store, await find(store));
  await cluster.startMember(1);
  await expect.poll(() => cluster.alarms(), WAIT).toEqual(['backupDamaged']);
  await expect.poll(() => verified(url), WAIT).toMatchObject({ findings: [], gaps: 0 });
  await expectBootAfterRestore(url);
});

test('a chunk that only another member has is copied from there', async () => {
  const url = newPlace();
  const { cluster, store, run } = await exporting(url, {}, 2);
  await cluster.commit(2);
  await runHere(['backup', 'create', '--endpoint', cluster.address(2)]);
  await cluster.commit(2);
  await DAMAGES.overwritten(store, await manifest(store));
  expect(await run('backup create')).toMatchObject({ code: 0 });
  expect(await verified(url)).toMatchObject({ findings: [] });
});

test('a restore point that no member can repair is reported until it is pruned', async () => {
  const url = newPlace();
  const { cluster, store, run } = await exporting(url);
  const key = await manifest(store);
  // A running member keeps a snapshot that it has read recently.
  await cluster.stop();
  await cluster.startMember(1);
  for (let left = 4; left > 0; left -= 1) {
    await cluster.commit(1);
    await run('snapshot');
  }
  await DAMAGES.overwritten(store, key);
  expect(await run('backup create')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(key) as string,
  });
  expect((await run('status')).stdout).toContain('no member can repair');
  expect((await run('backup verify')).stderr).toContain('PactBackupDamaged');
  await expectBootAfterRestore(url, '--only-needed');
  await run('backup prune --keep-count 1 --keep-age 0s');
  await run('backup create');
  await expect.poll(async () => (await run('status')).stdout, WAIT).not.toContain('no member can repair');
  expect(await verified(url)).toMatchObject({ findings: [] });
});

test('a restore names the damaged object that it avoids, and blames no member', async () => {
  const url = newPlace();
  const { cluster, store, run } = await exporting(url);
  await cluster.stop();
  const key = await sharedChunk(store);
  await DAMAGES.overwritten(store, key);
  const { code, stderr } = await run(`restore --from ${url} --data-dir ${newPlace()} --only-needed`);
  expect([code, stderr]).toEqual([0, expect.stringContaining(`${key}: its content does not match`)]);
});

test('a cluster that was restored to an earlier point adds no restore point to the old backup', async () => {
  const [url, dataDir] = [newPlace(), newPlace()];
  const { cluster, run } = await exporting(url);
  await cluster.stop();
  await run(`restore --from ${url} --data-dir ${dataDir} --to-sequence 0`);
  await cluster.startMember(1, { 'data-dir': dataDir });
  await cluster.commit(1);
  await expect(cluster.journal.createBackup()).rejects.toThrow('another history');
  expect(await verified(url)).toMatchObject({ findings: [] });
});

test('damage in the archive raises the alarm until the object is back', async () => {
  const { cluster, store, run } = await exporting(newPlace());
  await recordSegments(cluster.journal, 2);
  await run('policy set ml --set audit_retention_days=0 --author ann');
  await run('snapshot');
  await cluster.stop();
  await cluster.startMember(1, { 'backup-archive': 'true', 'backup-snapshot-interval': '2s' });
  await expect.poll(async () => (await run('op list')).stderr, WAIT).toContain('backup audit');
  const key = await objectAt('archive/', 0)(store);
  const copy = await store.get(key, 2 ** 24);
  for (const damage of Object.values(DAMAGES)) {
    await damage(store, key);
    await run('backup create');
    await expect.poll(async () => (await run('status')).stdout, WAIT).toContain('archive/');
    await store.write(key, sourceOf(copy));
    await run('backup create');
    await expect.poll(() => cluster.alarms(), WAIT).toEqual([]);
  }
});

test('a bucket that returns wrong bytes once raises the alarm, and loses nothing', async () => {
  const url = places.s3.url('one-bad-read');
  const { cluster } = await exporting(url);
  places.s3.fault = ({ method, url: path = '' }) => {
    if (method !== 'GET' || !path.includes('/chunks/')) return undefined;
    places.s3.fault = () => undefined;
    return { kind: 'corrupt' };
  };
  await cluster.journal.createBackup();
  await expect.poll(() => cluster.alarms(), WAIT).toEqual(['backupDamaged']);
  expect(await verified(url)).toMatchObject({ findings: [] });
});

test('the alarm of a former leader ends when the object is back, although another member gets the commands', async () => {
  const url = newPlace();
  const { cluster, store } = await exporting(url, {}, 2);
  const [leader, other = 0] = await cluster.leaderFirst();
  const at = (id: number, ...words: string[]) => runHere([...words, '--endpoint', cluster.address(id)]);
  for (let points = 0; points < 3; points += 1) {
    await cluster.commit(1);
    await at(leader, 'backup', 'create');
  }
  // An old restore point lacks a chunk that the members no longer have. Only a whole scrub reads it.
  const copy = randomBytes(100);
  const lost = { sha256: createHash('sha256').update(copy).digest('hex'), sizeBytes: copy.length };
  const repository = new Repository(store);
  const [oldest] = await repository.snapshots();
  await repository.createSnapshot({ ...(await repository.snapshot(oldest?.key ?? '')), manifest: lost });
  await at(leader, 'backup', 'create');
  const alarmsOfAll = async (): Promise<string> => (await at(other, 'status')).stdout;
  await expect.poll(alarmsOfAll, WAIT).toContain('no member can repair');
  await cluster.exported();
  await store.write(chunkKey(lost.sha256), sourceOf(copy));
  await cluster.journal.transferLeadership(other);
  await at(other, 'backup', 'create');
  // The next regular scrub is at least 30 seconds away, and for a large backup a day.
  await expect.poll(alarmsOfAll, { ...WAIT, timeout: 25_000 }).not.toContain('no member can repair');
});
