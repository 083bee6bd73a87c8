/** `verify` finds damaged objects, and intact objects that do not fit together. */
import { expect, test } from 'vitest';
import { encodeSnapshotRecord } from '../src/format/snapshot-record.ts';
import { prune, verifyBackup } from '../src/internal/backup.ts';
import { aBackup, BackupWriter } from './writer.ts';

test.each(['backup.json', 'writers/', 'snapshots/', 'chunks/', 'log/'])(
  'names a damaged object in %s, and changes nothing',
  async (folder) => {
    const writer = await aBackup(1);
    const key = writer.store.keyAt(folder, 0);
    writer.store.damage(key);
    const before = new Map(writer.store.objects);
    expect(await writer.findings()).toEqual([key]);
    expect(writer.store.objects).toEqual(before);
  },
);

test.each([
  ['chunks/', 0],
  ['log/', 0],
  ['log/', 1],
])('finds that the object in %s at position %i is missing', async (folder, position) => {
  const writer = await aBackup(1, 2);
  // The newest state does not need the missing object.
  await writer.createPoint();
  writer.store.objects.delete(writer.store.keyAt(folder, position));
  for (const replay of [true, false])
    expect((await verifyBackup(writer.repository, { replay })).findings).not.toEqual([]);
});

test('finds a log object that does not continue the one before it', async () => {
  const writer = await aBackup(1);
  const other = new BackupWriter(writer.member.copy());
  other.store.objects = new Map(writer.store.objects);
  // Without checkpoints, only the hash of the previous object shows the mix.
  for (const { member } of [writer, other]) member.checkpoint = () => undefined;
  await writer.export(2, 3);
  await other.export(12);
  writer.store.objects = new Map([...writer.store.objects, ...other.store.objects]);
  expect(await writer.findings()).toEqual([writer.store.keyAt('log/', -1)]);
});

test.each(['digest', 'headHash'])(
  'finds a log that results in another %s than on its member',
  async (field) => {
    const writer = await aBackup(1);
    await writer.flush();
    const { member } = writer;
    const checkpoint = member.checkpoint.bind(member);
    member.checkpoint = (index) => {
      const recorded = checkpoint(index);
      return recorded && { ...recorded, [field]: `sha256:${'0'.repeat(64)}` };
    };
    await writer.export(2);
    expect(await writer.findings()).toEqual([writer.store.keyAt('log/', -1)]);
  },
);

test('finds a restore point that differs from the log before it', async () => {
  const writer = await aBackup(1);
  const other = new BackupWriter(writer.member.copy().commit(12));
  other.store.objects = new Map(writer.store.objects);
  await other.createPoint();
  await writer.export(2);
  writer.store.objects = new Map([...writer.store.objects, ...other.store.objects]);
  // Either of the two objects can be the wrong one.
  expect(await writer.findings()).toEqual([
    writer.store.keyAt('snapshots/', -1),
    writer.store.keyAt('log/', -1),
  ]);
});

test('finds a restore point whose content does not have the recorded digest', async () => {
  const writer = new BackupWriter();
  const { record } = await writer.createPoint();
  const key = writer.store.keyAt('snapshots/', 0);
  writer.store.objects.set(key, encodeSnapshotRecord({ ...record, digest: 'sha256:0' }));
  expect(await writer.findings()).toEqual([key]);
});

test('does not take the deletions of a running retention for damage', async () => {
  const writer = await aBackup(1, 2);
  await writer.createPoint();
  writer.store.before = async (request, key) => {
    if (request !== 'read' || !key.startsWith('chunks/')) return;
    writer.store.before = () => undefined;
    await prune(writer.repository, { keepCount: 1, keepAgeMs: 0 }, Date.now());
  };
  await writer.expectComplete();
});
