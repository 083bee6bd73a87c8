/** A scrub repairs what the members still have, reports the rest, and never deletes an intact object. */
import { expect, test } from 'vitest';
import { BackupError } from '../src/errors.ts';
import { aBackup } from './writer.ts';

test.each([
  ['chunks/', 0],
  ['writers/', 0],
  ['log/', 0],
  ['log/', 1],
])('replaces a damaged object in %s at position %i', async (folder, position) => {
  const writer = await aBackup(1, 2);
  const key = writer.store.keyAt(folder, position);
  writer.store.damage(key);
  expect(await writer.scrub('recent')).toEqual([]);
  expect(writer.repaired).toEqual([key]);
  await writer.expectComplete();
});

test('fills a hole of several log objects', async () => {
  const writer = await aBackup(1, 2, 3);
  writer.store.damage(writer.store.keyAt('log/', 2));
  writer.store.objects.delete(writer.store.keyAt('log/', 1));
  expect(await writer.scrub()).toEqual([]);
  await writer.expectComplete();
});

test('deletes a damaged end of the log and a damaged restore point, so that the export continues', async () => {
  const writer = await aBackup(1, 2);
  await writer.createPoint();
  for (const folder of ['log/', 'snapshots/']) writer.store.damage(writer.store.keyAt(folder, -1));
  expect(await writer.scrub()).toEqual([]);
  await writer.export(3);
  await writer.expectComplete();
});

test.each(['chunks/', 'log/'])(
  'reports damage in %s that no member can repair, until it is gone',
  async (folder) => {
    const writer = await aBackup(1, 2);
    const intact = new Map(writer.store.objects);
    writer.store.damage(writer.store.keyAt(folder, 1));
    writer.member.compact();
    writer.sources = () => [];
    const losses = await writer.scrub();
    expect(losses).toHaveLength(1);
    expect(writer.store.keys()).toEqual([...intact.keys()].sort());
    expect(await losses[0]?.persists()).toBe(true);
    writer.store.objects = intact;
    expect(await losses[0]?.persists()).toBe(false);
  },
);

test('keeps a gap that a restore point covers, and the chunks of an upload in progress', async () => {
  const writer = await aBackup(1);
  writer.member.commit(2).compact();
  await writer.export(3);
  await writer.createPoint();
  writer.store.objects.delete(writer.store.keyAt('snapshots/', -1));
  const before = new Map(writer.store.objects);
  expect(await writer.scrub()).toEqual([]);
  expect(writer.store.objects).toEqual(before);
});

test.each(['snapshots/', 'log/'])('keeps the newest object in %s after one bad read', async (folder) => {
  const writer = await aBackup(1, 2);
  const before = new Map(writer.store.objects);
  const newest = writer.store.keyAt(folder, -1);
  // The scrub compares the histories first, so each of its reads fails in turn.
  for (const failing of [1, 2, 3]) {
    let reads = 0;
    writer.store.before = (request, key) => {
      if (request === 'read' && key === newest && (reads += 1) === failing)
        throw new BackupError('checksumMismatch', 'injected');
    };
    await writer.scrub();
    expect(writer.store.objects).toEqual(before);
  }
});

test('does not take an outage of the store for damage', async () => {
  const writer = await aBackup(1, 2);
  let reads = 0;
  writer.store.before = (request, key) => {
    if (request === 'read' && key.startsWith('snapshots/') && (reads += 1) <= 3)
      throw new BackupError('unavailable', 'injected');
  };
  await writer.expectRefusal(() => writer.scrub(), 'unavailable');
});

test('repairs nothing if the mount vanishes during the scrub', async () => {
  const writer = await aBackup(1, 2);
  writer.store.before = (_request, key) =>
    key.startsWith('chunks/') &&
    (writer.store.objects = new Map(
      [...writer.store.objects].filter(([name]) => name.startsWith('snapshots/')),
    ));
  writer.store.damage(writer.store.keyAt('chunks/', 0));
  await expect(writer.scrub()).rejects.toMatchObject({ code: 'replaced' });
  expect(writer.repaired).toEqual([]);
});
