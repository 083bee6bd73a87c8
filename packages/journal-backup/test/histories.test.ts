/** A backup contains one history of one cluster, and a cluster notices if its backup is exchanged. */
import { at } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { holdsJournal } from '../src/internal/backup.ts';
import { CLUSTER, ModelMember } from './member.ts';
import { MemoryStore } from './memory-store.ts';
import { aBackup, BackupWriter } from './writer.ts';

/** Expects that no task that writes to a backup changes this one. */
async function expectNoWrites(writer: BackupWriter, code: string): Promise<void> {
  await writer.expectRefusal(() => writer.flush(), code);
  writer.stop();
  await writer.expectRefusal(() => writer.createPoint(), code);
  await writer.expectRefusal(() => writer.scrub(), code);
}

describe('a backup gets no object from', () => {
  test('a cluster with another name', async () => {
    const { repository, store } = new BackupWriter();
    await repository.claim(CLUSTER, at(0));
    const other = new BackupWriter(new ModelMember(), store, 'other');
    await expectNoWrites(other, 'foreignCluster');
    await other.expectRefusal(() => other.claim.take(), 'foreignCluster');
  });

  test.each<[string, (original: ModelMember) => ModelMember]>([
    ['a new journal with the same name', () => new ModelMember()],
    ['a new journal that is longer', () => new ModelMember().commit(11, 12, 13, 14, 15, 16, 17)],
    ['a copy that was restored to an earlier point', (original) => original.copy(5)],
    ['such a copy with later commits', (original) => original.copy(5).commit(12, 13, 14)],
    ['such a copy with a compacted log', (original) => original.copy(5).commit(12, 13, 14).compact()],
  ])('%s', async (_, journalFrom) => {
    const { member, store } = await aBackup(1, 2);
    const other = new BackupWriter(journalFrom(member), store);
    await expectNoWrites(other, 'foreignCluster');
    await other.expectRefusal(() => other.claim.take(), 'foreignCluster');
  });

  test('a copy that differs only in a command without a journal entry', async () => {
    const writer = await aBackup(1);
    const copy = writer.member.copy();
    writer.member.submit({ type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml' });
    copy.submit({ type: 'AssignNode', node_id: 'n2', vcluster_id: 'ml' });
    await writer.flush();
    await expectNoWrites(new BackupWriter(copy, writer.store), 'foreignCluster');
  });

  test('another journal, even if backup.json is lost and the newest log object is damaged', async () => {
    const { store } = await aBackup(1, 2);
    store.objects.delete('backup.json');
    store.damage(store.keyAt('log/', -1));
    const other = new BackupWriter(new ModelMember().commit(0, 12, 13, 14, 15), store);
    await expectNoWrites(other, 'foreignCluster');
  });

  test('a member that lacks its newest entries, and has no quorum', async () => {
    const { member, store } = await aBackup(1, 2);
    const lagging = new BackupWriter(member.copy(5), store);
    lagging.hasQuorum = false;
    await expectNoWrites(lagging, 'unavailable');
  });
});

describe('a backup with only a restore point gets no object from a journal that had', () => {
  async function expectForeign(other: ModelMember): Promise<void> {
    const writer = new BackupWriter(new ModelMember().commit(1, 2));
    await writer.createPoint();
    await expectNoWrites(new BackupWriter(other, writer.store), 'foreignCluster');
  }

  test('another digest at that index', () => expectForeign(new ModelMember().commit(1, 3, 4)));

  test('another time at that index', async () => {
    const other = new ModelMember().commit(1);
    other.submit({ type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml' }, at(3.5));
    other.commit(2).checkpoints.clear();
    await expectForeign(other);
  });

  test('another term at that index', async () => {
    const other = new ModelMember();
    other.term = 2;
    other.commit(1, 2).checkpoints.clear();
    await expectForeign(other);
  });

  test('fewer entries', () => expectForeign(new ModelMember().elect().elect().elect().compact()));
});

test('a restore point is not replaced by another state with the same index', async () => {
  const writer = await aBackup();
  const { record } = await writer.createPoint();
  const other = { ...record, digest: 'sha256:0', manifest: { sha256: '0'.repeat(64), sizeBytes: 1 } };
  await writer.expectRefusal(() => writer.repository.createSnapshot(other), 'foreignCluster');
});

describe('a cluster that has exported to an address', () => {
  test('writes nothing to an empty mount point there, and continues when the mount is back', async () => {
    const writer = await aBackup(1);
    await writer.flush();
    const mounted = writer.store.objects;
    writer.store.objects = new Map();
    writer.member.commit(2);
    await expectNoWrites(writer, 'replaced');
    const next = new BackupWriter(writer.member.copy().elect(), writer.store);
    await expectNoWrites(next, 'replaced');
    writer.store.objects = mounted;
    await next.flush();
    await next.expectComplete();
  });

  test('stops the upload of a restore point when the mount vanishes', async () => {
    const writer = await aBackup(1);
    writer.store.afterWrite = () => {
      for (const key of writer.store.keys()) if (!key.startsWith('chunks/')) writer.store.objects.delete(key);
    };
    await expect(writer.createPoint()).rejects.toMatchObject({ code: 'replaced' });
    expect(writer.store.keys('snapshots/')).toEqual([]);
  });

  test.each(['deleted', 'corrupt'])('continues its export if backup.json is %s', async (way) => {
    const writer = await aBackup(1);
    const { store } = writer;
    const lose = (): unknown =>
      way === 'deleted' ? store.objects.delete('backup.json') : store.damage('backup.json');
    const original = store.objects.get('backup.json');
    await writer.flush();
    lose();
    await writer.export(2);
    expect([store.objects.get('backup.json'), writer.repaired]).toEqual([original, ['backup.json']]);
    // A member that has never read the object repairs it in a way that the leader accepts.
    lose();
    await new BackupWriter(writer.member.copy().compact(), store).createPoint();
    await writer.export(3);
    writer.stop();
    const next = new BackupWriter(writer.member.copy().elect(), store);
    await next.flush();
    await next.expectComplete();
  });

  test.each(['log/', 'snapshots/'])('does not take stray objects in %s for its backup', async (folder) => {
    const writer = await aBackup(1);
    writer.store.objects = new Map([...writer.store.objects].filter(([key]) => key.startsWith(folder)));
    await expectNoWrites(writer, 'replaced');
  });

  test('does not adopt a store without backup.json that it cannot compare with its journal', async () => {
    const writer = await aBackup(1, 2);
    const other = new BackupWriter(new ModelMember().commit(7));
    await other.createPoint();
    other.store.objects.delete('backup.json');
    writer.store.objects = other.store.objects;
    writer.member.compact();
    await expectNoWrites(writer, 'replaced');
  });

  test('lets an operator start a backup over a corrupt backup.json', async () => {
    const writer = await aBackup(1);
    writer.store.objects = new Map([['backup.json', Buffer.from('corrupt')]]);
    await expectNoWrites(writer, 'replaced');
    writer.claim.accept(await writer.claim.take());
    await writer.flush();
    await writer.expectComplete();
  });

  test('uses another backup there only when an operator starts it', async () => {
    const writer = await aBackup(1);
    writer.store.objects.clear();
    await writer.repository.claim(CLUSTER, at(0));
    await expectNoWrites(writer, 'replaced');
    writer.claim.accept(await writer.claim.take());
    await writer.export(2);
    writer.stop();
    const next = new BackupWriter(writer.member.copy().elect(), writer.store);
    await next.flush();
    await next.expectComplete();
  });

  test('remembers it after exports to 29 other addresses', async () => {
    const { member, store } = await aBackup(1);
    for (let count = 1; count < 30; count += 1) {
      const { claim } = new BackupWriter(member.commit(count), new MemoryStore(`memory://${count}`));
      claim.accept(await claim.take());
      claim.record();
    }
    store.objects.clear();
    await expectNoWrites(new BackupWriter(member, store), 'replaced');
  });

  test('starts a backup at a new address, and still remembers the earlier one', async () => {
    const { member, store } = await aBackup(1);
    const moved = new BackupWriter(member, new MemoryStore('memory://new'));
    await moved.export(2);
    moved.stop();
    await moved.expectComplete();
    store.objects.clear();
    await expectNoWrites(new BackupWriter(member, store), 'replaced');
  });
});

test.each(['snapshots/', 'log/', 'archive/'])(
  'any object in %s shows that the cluster had a journal',
  async (folder) => {
    const { repository, store } = new BackupWriter();
    await repository.claim(CLUSTER, at(0));
    expect(await holdsJournal(repository, CLUSTER)).toBe(false);
    store.objects.set(`${folder}damaged`, Buffer.from('damaged'));
    expect(await holdsJournal(repository, CLUSTER)).toBe(true);
    expect(await holdsJournal(repository, 'other')).toBe(false);
  },
);
