/** Archived audit records exist only in the backup, so each way to lose or change one must show. */
import { Readable } from 'node:stream';
import { anOperation, at } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { shortHash } from '../src/format/backup-names.ts';
import {
  archivedOperations,
  archiveSegment,
  CHAIN_START,
  listArchive,
  verifyArchiveEnds,
  Repository,
} from '../src/internal/backup.ts';
import { ModelMember } from './member.ts';
import { MemoryStore } from './memory-store.ts';
import { aBackup, archiveRecords, BackupWriter, NEVER } from './writer.ts';

/** Returns the encoded audit records of a member, by the key of their section. */
function sectionsOf({ state }: ModelMember): Map<string, Uint8Array[]> {
  const { sections } = state.snapshot();
  const audit = sections.filter(({ key }) => key.startsWith('operations/'));
  return new Map(
    audit.map((section) => [section.key, Array.from(section.records(), (each) => each.slice())]),
  );
}

function sixRecords(detail = 'uptime'): Uint8Array[] {
  const member = new ModelMember();
  for (const id of 'abcdef')
    member.submit({ type: 'RecordOperation', operation: anOperation(id, { detail }) });
  return [...sectionsOf(member).values()].flat();
}

/** Archives the records in three objects. */
async function anArchive(records = sixRecords()) {
  const store = new MemoryStore();
  let chain = CHAIN_START;
  for (const first of [0, 2, 4])
    chain = await archiveSegment(store, chain, records.slice(first, first + 2), NEVER);
  return { store, chain };
}

async function idsIn(store: MemoryStore): Promise<string> {
  const operations = archivedOperations(store, await listArchive(store));
  return (
    await Readable.from(operations)
      .map(({ operation_id }: { operation_id: string }) => operation_id)
      .toArray()
  ).join('');
}

describe('archiving', () => {
  test('is idempotent, and keeps the records in order', async () => {
    const { store } = await anArchive();
    await archiveSegment(store, CHAIN_START, sixRecords().slice(0, 2), NEVER);
    expect(await idsIn(store)).toBe('abcdef');
  });

  test('neither accepts nor replaces other records at the same position', async () => {
    const { store } = await anArchive();
    const before = new Map(store.objects);
    const archiving = archiveSegment(store, CHAIN_START, sixRecords('reboot').slice(0, 2), NEVER);
    await expect(archiving).rejects.toMatchObject({ code: 'damaged' });
    expect(store.objects).toEqual(before);
  });

  test('fails if the store changes the object, or if the records do not continue the chain', async () => {
    const store = new MemoryStore();
    const records = sixRecords();
    await expect(archiveSegment(store, CHAIN_START, records.slice(1), NEVER)).rejects.toMatchObject({
      code: 'damaged',
    });
    store.afterWrite = (key) => store.damage(key);
    await expect(archiveSegment(store, CHAIN_START, records, NEVER)).rejects.toMatchObject({
      code: 'damaged',
    });
  });
});

test('a reader fails at a missing object, and at one of another history', async () => {
  const { store } = await anArchive();
  const other = await anArchive(sixRecords('reboot'));
  const key = store.keyAt('archive/', 1);
  store.objects.delete(key);
  await expect(idsIn(store)).rejects.toMatchObject({ code: 'damaged' });
  await store.create(key, await other.store.get(key, Infinity));
  await expect(idsIn(store)).rejects.toMatchObject({ code: 'damaged' });
});

test('the journal exposes an archive that was cut short, or rewritten as a whole', async () => {
  const { store, chain } = await anArchive();
  const parts = [{ ...chain, backup_created_at: at(0), timestamp: at(0), url: store.url }];
  const verify = async (candidate: MemoryStore): Promise<void> => {
    const repository = new Repository(candidate);
    await verifyArchiveEnds(
      repository,
      await listArchive(candidate),
      { parts, names: [shortHash(at(0))] },
      0,
    );
  };
  await verify(store);
  store.objects.delete(store.keyAt('archive/', -1));
  for (const candidate of [store, new MemoryStore(), (await anArchive(sixRecords('reboot'))).store])
    await expect(verify(candidate)).rejects.toMatchObject({ code: 'damaged' });
});

test('verify and a scrub report the loss of records that the journal has archived', async () => {
  const writer = await aBackup();
  const { member, store } = writer;
  await archiveRecords(writer);
  member.compact();
  await writer.flush();
  expect([await writer.findings(), await writer.scrub()]).toEqual([[], []]);
  store.objects.delete(store.keyAt('archive/', 0));
  expect(await writer.findings()).toHaveLength(1);
  for (const depth of ['recent', 'all'] as const) expect(await writer.scrub(depth)).toHaveLength(1);
});

test('the loss of the archive still shows after backup.json was lost, and after its repair', async () => {
  const writer = await aBackup();
  await archiveRecords(writer);
  await writer.flush();
  writer.stop();
  writer.store.objects.delete('backup.json');
  writer.store.objects.delete(writer.store.keyAt('archive/', 0));
  expect(await writer.findings()).toEqual(['archive/', 'backup.json']);
  await new BackupWriter(writer.member, writer.store).claim.verify();
  expect(await writer.findings()).toEqual(['archive/']);
});
