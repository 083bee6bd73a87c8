/** A restore yields exactly the requested state, or fails and leaves the target as it was. */
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { at } from '@pact-journal/journal-state/testing';
import { openRemains } from '@pact-journal/wal-storage';
import { describe, expect, test } from 'vitest';
import {
  backupSource,
  inspectSource,
  membersOfBackup,
  planRestore,
  prune,
  readCurrentContents,
  rehearseRestore,
  restore,
  verifyBackup,
  verifyDataDirectory,
  type RestoreSource,
  type Target,
} from '../src/internal/backup.ts';
import { aMember, CLUSTER, ModelMember } from './member.ts';
import { scratchDirectory } from './scratch.ts';
import { aBackup, archiveRecords, BackupWriter } from './writer.ts';

const END = { kind: 'end' } as const;

async function sourceOf({ repository }: BackupWriter, target: Target = END): Promise<RestoreSource> {
  return backupSource(repository, await planRestore(repository, target));
}

/** Returns the number of journal entries that a restore to the target yields. */
async function entriesAt(writer: BackupWriter, target: Target): Promise<number> {
  return inspectSource(await sourceOf(writer, target), ({ state }) => state.entryCount);
}

function newMember() {
  const dataDir = join(scratchDirectory(), 'data');
  return { dataDir, clusterId: CLUSTER, nodeId: 7, members: [aMember(7)], learners: [] };
}

function addFile(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, 'precious');
}

describe('the restored directory', () => {
  test('has the newest state, and only the new members', async () => {
    const writer = await aBackup(1, 2);
    const members = [aMember(8), aMember(7)];
    const options = { ...newMember(), members, learners: [aMember(8).id] };
    const digest = writer.member.state.digest();
    expect(await restore(await sourceOf(writer), options)).toMatchObject({ entries: 3, digest });
    const { findings, state } = await verifyDataDirectory(options.dataDir);
    expect([findings, state?.digest()]).toEqual([[], digest]);
    const remains = await openRemains(options.dataDir);
    await remains.close();
    expect(remains.snapshots.map(({ meta }) => meta)).toMatchObject([
      { confState: { voters: [7], learners: [8] }, groupId: '', replacedGroupId: 'first-group' },
    ]);
    expect(statSync(options.dataDir).mode & 0o077).toBe(0);
    expect(readdirSync(dirname(options.dataDir))).toEqual(['data']);
  });

  test('remembers the former name of the cluster', async () => {
    const options = { ...newMember(), clusterId: 'renamed' };
    await restore(await sourceOf(await aBackup()), options);
    const { clusterId, state } = await verifyDataDirectory(options.dataDir);
    expect([clusterId, state?.formerClusters]).toEqual(['renamed', [CLUSTER]]);
  });

  test('does not appear in a rehearsal, or if the last step fails', async () => {
    const source = await sourceOf(await aBackup(1));
    const options = newMember();
    expect(await rehearseRestore(source, options)).toMatchObject({ entries: 2 });
    const complete = () => Promise.reject(new Error('a key is missing'));
    await expect(restore(source, { ...options, complete })).rejects.toThrow('a key is missing');
    expect(readdirSync(dirname(options.dataDir))).toEqual([]);
  });
});

describe('a restore overwrites nothing', () => {
  test.each(['/raft/identity.json', '.restoring/notes'])('if DATA_DIR%s exists', async (name) => {
    const source = await sourceOf(await aBackup());
    const options = newMember();
    addFile(options.dataDir + name);
    for (const run of [rehearseRestore, restore])
      await expect(run(source, options)).rejects.toMatchObject({ code: 'notEmpty' });
    expect(readFileSync(options.dataDir + name, 'utf8')).toBe('precious');
  });

  test('if the target is a link or a file', async () => {
    const source = await sourceOf(await aBackup());
    const link = newMember();
    symlinkSync(scratchDirectory(), link.dataDir);
    const file = newMember();
    addFile(file.dataDir);
    for (const options of [link, file])
      await expect(rehearseRestore(source, options)).rejects.toMatchObject({ code: 'unusable' });
  });

  test('if another program writes to the target meanwhile', async () => {
    const options = newMember();
    const complete = () => Promise.resolve(addFile(join(options.dataDir, 'new')));
    const restoring = restore(await sourceOf(await aBackup()), { ...options, complete });
    await expect(restoring).rejects.toMatchObject({ code: 'notEmpty' });
    expect(readdirSync(options.dataDir)).toEqual(['new']);
  });

  test('except the files of an interrupted restore', async () => {
    const options = newMember();
    for (const name of ['restoring.json', 'stale']) addFile(`${options.dataDir}.restoring/${name}`);
    await restore(await sourceOf(await aBackup()), options);
    expect(readdirSync(options.dataDir)).toEqual(['raft']);
  });
});

describe('the point of a restore', () => {
  test('can be each sequence, before and after a later restore point', async () => {
    const writer = await aBackup(1);
    writer.member.commit(2, 3);
    await writer.createPoint();
    await writer.export(4);
    for (const sequence of [0, 1, 2, 3, 4])
      expect(await entriesAt(writer, { kind: 'sequence', sequence })).toBe(sequence + 1);
    await expect(entriesAt(writer, { kind: 'sequence', sequence: 5 })).rejects.toMatchObject({
      code: 'noSuchPoint',
    });
  });

  test('can be a time, which includes the commands of that time and no later ones', async () => {
    const writer = await aBackup(1);
    const seconds = writer.member.appliedIndex();
    await writer.export(2);
    await writer.createPoint();
    expect(await entriesAt(writer, { kind: 'time', time: at(seconds) })).toBe(2);
    expect(await entriesAt(writer, { kind: 'time', time: at(seconds - 0.001) })).toBe(1);
    await expect(entriesAt(writer, { kind: 'time', time: at(0) })).rejects.toMatchObject({
      code: 'noSuchPoint',
    });
  });

  test('cannot be in a gap of the log, but at either end of it', async () => {
    const writer = await aBackup(1);
    const time = at(writer.member.appliedIndex() + 1);
    writer.member.commit(2, 3).compact();
    await writer.flush();
    await expect(entriesAt(writer, { kind: 'time', time })).rejects.toMatchObject({ code: 'noSuchPoint' });
    await writer.export(4);
    for (const target of [
      { kind: 'time', time },
      { kind: 'sequence', sequence: 2 },
    ] as const)
      await expect(entriesAt(writer, target)).rejects.toMatchObject({ code: 'noSuchPoint' });
    for (const sequence of [1, 3])
      expect(await entriesAt(writer, { kind: 'sequence', sequence })).toBe(sequence + 1);
  });
});

describe('a restore refuses a backup', () => {
  test.each([
    ['chunks/', 0],
    ['snapshots/', 0],
    ['log/', 0],
    ['log/', 1],
    ['log/', -1],
  ])('with damage in %s at position %i', async (folder, position) => {
    const writer = await aBackup(1, 2);
    writer.store.damage(writer.store.keyAt(folder, position));
    await expect(entriesAt(writer, END)).rejects.toMatchObject({ code: 'damaged' });
  });

  test.each([
    ['chunks/', 0],
    ['log/', 0],
    ['log/', 1],
  ])('without the object in %s at position %i', async (folder, position) => {
    const writer = await aBackup();
    // Without checkpoints, only the order of the objects shows the loss.
    writer.member.checkpoint = () => undefined;
    await writer.export(1, 2);
    writer.store.objects.delete(writer.store.keyAt(folder, position));
    await expect(entriesAt(writer, END)).rejects.toMatchObject({ code: 'damaged' });
  });
});

test('a point inside the first log object after a restore point is restored only if that object is right', async () => {
  const writer = await aBackup();
  const other = new BackupWriter(new ModelMember().commit(10));
  await other.flush();
  other.stop();
  for (const each of [writer, other]) {
    await each.createPoint();
    each.member.commit(1, 2);
    await each.flush();
  }
  const replace = async (key: string) => writer.store.objects.set(key, await other.store.get(key, Infinity));
  const target = { kind: 'sequence', sequence: 1 } as const;
  await replace(writer.store.keyAt('log/', -2));
  expect(await entriesAt(writer, target)).toBe(2);
  await replace(writer.store.keyAt('log/', -1));
  await expect(entriesAt(writer, target)).rejects.toMatchObject({ code: 'damaged' });
});

describe('a restore of the end', () => {
  const deleteAll = ({ store }: BackupWriter, keys: readonly string[]): void =>
    keys.forEach((key) => store.objects.delete(key));

  test('uses an earlier restore point and the log if the newest one is damaged', async () => {
    const writer = await aBackup(1);
    const { record } = await writer.createPoint();
    writer.store.damage(`chunks/${record.manifest.sha256}`);
    expect(await entriesAt(writer, END)).toBe(2);
    expect(await verifyBackup(writer.repository)).toMatchObject({ isRestorable: true, findings: [{}] });
  });

  test('ignores a damaged log object if its first line shows that the restore point covers it', async () => {
    const writer = await aBackup(1);
    await writer.createPoint();
    const key = writer.store.keyAt('log/', -1);
    writer.store.objects.set(key, (await writer.store.get(key, Infinity)).subarray(0, -1));
    expect(await entriesAt(writer, END)).toBe(2);
  });

  test.each<[string, (writer: BackupWriter) => Promise<unknown>]>([
    [
      'a damaged restore point',
      async (writer) => {
        await writer.createPoint();
        writer.store.damage(writer.store.keyAt('snapshots/', -1));
      },
    ],
    [
      'the chunks of a lost restore point',
      async (writer) => {
        await writer.createPoint();
        deleteAll(writer, writer.store.keys('snapshots/').slice(1));
      },
    ],
    ['the archive', archiveRecords],
    ['a later leader', (writer) => writer.repository.announceWriter(2, 1, at(0))],
  ])('is refused if the log is gone, and %s shows that', async (_, leaveTrace) => {
    const writer = await aBackup(1);
    await leaveTrace(writer);
    deleteAll(writer, writer.store.keys('log/'));
    await expect(entriesAt(writer, END)).rejects.toMatchObject({ code: 'damaged', lastGood: { entries: 1 } });
    expect(await verifyBackup(writer.repository)).toMatchObject({ isRestorable: false, state: undefined });
  });

  test('works, with a warning, after a new leader has crashed before its first export', async () => {
    const writer = await aBackup(1);
    await writer.repository.announceWriter(2, 1, at(0));
    expect(await entriesAt(writer, END)).toBe(2);
    const { isRestorable, doubt } = await verifyBackup(writer.repository);
    expect([isRestorable, doubt]).toEqual([true, expect.stringContaining('writers/')]);
  });

  test('fails if the listing lacks the newest log object', async () => {
    const writer = await aBackup(1, 2);
    const { store } = writer;
    const hidden = store.keyAt('log/', -1);
    const keys = store.keys.bind(store);
    store.keys = (prefix) => keys(prefix).filter((key) => key !== hidden);
    await expect(entriesAt(writer, END)).rejects.toMatchObject({ code: 'unavailable' });
  });

  test.each([
    ['list', 'log/'],
    ['read', 'snapshots/'],
    ['read', 'log/'],
    ['read', 'chunks/'],
  ])('is complete if the cluster exports and prunes before the first %s in %s', async (wanted, folder) => {
    const writer = await aBackup(1, 2);
    writer.store.before = async (request, key) => {
      if (request !== wanted || !key.startsWith(folder)) return;
      writer.store.before = () => undefined;
      await writer.export(3);
      await writer.createPoint();
      await prune(writer.repository, { keepCount: 1, keepAgeMs: 0 }, Date.now());
    };
    expect(await entriesAt(writer, END)).toBe(4);
  });
});

test('a backup names the members that a restore replaces, even if its newest restore point is damaged', async () => {
  const writer = await aBackup(1);
  await writer.createPoint();
  writer.store.damage(writer.store.keyAt('snapshots/', -1));
  expect(await membersOfBackup(writer.repository, await readCurrentContents(writer.repository))).toEqual([
    aMember(1),
  ]);
});
