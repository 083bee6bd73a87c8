/** The export leaves no gap and no duplicate, and reports only what a restore would find. */
import { describe, expect, test } from 'vitest';
import { BackupError } from '../src/errors.ts';
import { LagClock, prune } from '../src/internal/backup.ts';
import { ModelMember } from './member.ts';
import { aBackup, BackupWriter } from './writer.ts';

const KEEP_ONE = { keepCount: 1, keepAgeMs: 0 };

/** The store has no timers, so all requests end before the next turn of the event loop. */
const idle = (): Promise<unknown> => new Promise((resolve) => setImmediate(resolve));

function fail(code: 'full' | 'unavailable'): never {
  throw new BackupError(code, 'injected');
}

describe('a leader', () => {
  test('exports a restore point, and then each commit without a request', async () => {
    const writer = await aBackup();
    await writer.flush();
    writer.member.commit(1, 2);
    await writer.next('exported');
    expect(writer.exported.at(-1)).toBe(writer.member.appliedIndex());
    await writer.expectComplete();
  });

  test('reports nothing as restorable before its first restore point is complete', async () => {
    const writer = new BackupWriter(new ModelMember().commit(0));
    writer.store.before = (request) => request === 'write' && fail('full');
    await expect(writer.flush()).rejects.toMatchObject({ code: 'full' });
    expect(writer.exported).toEqual([]);
    expect(writer.store.keys('snapshots/')).toEqual([]);
    writer.store.before = () => undefined;
    await writer.flush();
    await writer.expectComplete();
  });

  test('exports the entries that the store has refused later, without a gap', async () => {
    const writer = await aBackup(1);
    const lastIndex = writer.member.appliedIndex();
    writer.store.before = (request, key) => request === 'create' && key.startsWith('log/') && fail('full');
    await expect(writer.export(2)).rejects.toMatchObject({ code: 'full' });
    expect(Math.max(...writer.exported)).toBe(lastIndex);
    writer.store.before = () => undefined;
    await writer.export(3);
    await writer.expectComplete();
  });

  test('repeats no entry if the response to a write is lost', async () => {
    const writer = await aBackup(1);
    writer.store.afterWrite = (key) => key.startsWith('log/') && fail('unavailable');
    await expect(writer.export(2)).rejects.toMatchObject({ code: 'unavailable' });
    writer.store.afterWrite = () => undefined;
    await writer.export(3);
    await writer.expectComplete();
  });

  test('exports nothing while its state is known to be wrong', async () => {
    const writer = await aBackup(1);
    await writer.flush();
    writer.refusal = 'the state differs from the other members';
    await writer.expectRefusal(() => writer.export(2), 'diverged');
  });

  test('replaces compacted entries with a restore point, and reports the gap', async () => {
    const writer = await aBackup(1);
    const lastIndex = writer.member.appliedIndex();
    writer.member.commit(2, 3).compact();
    await writer.export(4);
    expect(writer.gaps).toEqual([lastIndex]);
    await writer.expectComplete(1);
  });

  test('applies the retention after a restore point', async () => {
    const writer = await aBackup(1);
    writer.retention = KEEP_ONE;
    writer.member.commit(2).compact();
    await Promise.all([writer.next('pruned'), writer.export(3)]);
    expect(writer.store.keys('snapshots/')).toHaveLength(1);
    await writer.expectComplete();
  });
});

describe('a new leader', () => {
  test('continues at the end of the backup, without a new restore point', async () => {
    const first = await aBackup(1, 2);
    const next = new BackupWriter(first.member.commit(3).copy().elect(), first.store);
    await next.export(4);
    expect(next.store.keys('snapshots/')).toHaveLength(1);
    await next.expectComplete();
  });

  test('continues after an object that its predecessor writes at the last moment', async () => {
    const first = await aBackup(1);
    const late = new BackupWriter(first.member.commit(2).copy());
    late.store.objects = new Map(first.store.objects);
    await late.flush();
    const next = new BackupWriter(first.member.elect().commit(3), first.store);
    const lateKey = late.store.keyAt('log/', -1);
    next.store.before = (request, key) =>
      request === 'create' &&
      key === lateKey &&
      next.store.objects.set(key, late.store.objects.get(key) ?? fail('full'));
    await next.flush();
    expect(next.store.objects.get(lateKey)).toBe(late.store.objects.get(lateKey));
    await next.expectComplete();
  });

  test('removes the announcement of a later term only if a quorum confirms its own term', async () => {
    const writer = await aBackup(1);
    await writer.repository.announceWriter(9, 2, new Date().toISOString());
    writer.hasQuorum = false;
    await writer.expectRefusal(() => writer.export(2), 'fenced');
    writer.hasQuorum = true;
    await writer.export(2);
    await writer.expectComplete();
  });
});

describe('a replaced leader', () => {
  const announce = ({ repository }: BackupWriter): Promise<void> =>
    repository.announceWriter(2, 2, new Date().toISOString());

  test('is fenced by its successor, and adds nothing', async () => {
    const first = await aBackup(1);
    await first.flush();
    await new BackupWriter(first.member.copy().elect().compact(), first.store).flush();
    first.member.commit(2);
    await first.expectRefusal(() => first.flush(), 'fenced');
  });

  test('confirms no flush, even if it has nothing to write', async () => {
    const first = await aBackup(1);
    await first.flush();
    await announce(first);
    await first.expectRefusal(() => first.flush(), 'fenced');
  });

  test('writes nothing to a store without conditional writes', async () => {
    const first = await aBackup(1);
    first.store.exclusive = false;
    await first.flush();
    await announce(first);
    const keys = first.store.keys();
    first.member.commit(2);
    expect(await Promise.race([first.next('failed'), first.next('exported')])).toMatchObject({
      code: 'fenced',
    });
    expect(first.store.keys()).toEqual(keys);
  });

  test('does not report an object as exported if its successor has begun during the write', async () => {
    const first = await aBackup(1);
    const lastIndex = first.member.appliedIndex();
    first.store.afterWrite = (key) => key.startsWith('log/') && announce(first);
    await expect(first.export(2)).rejects.toMatchObject({ code: 'fenced' });
    expect(Math.max(...first.exported)).toBe(lastIndex);
  });

  test('writes nothing if it stops while it checks the store', async () => {
    const first = await aBackup(1);
    await first.flush();
    await idle();
    const keys = first.store.keys();
    first.store.before = () => first.stop();
    first.member.commit(2);
    await expect(first.flush()).rejects.toMatchObject({ code: 'unavailable' });
    await idle();
    expect(first.store.keys()).toEqual(keys);
  });
});

describe('a store that loses objects', () => {
  test('gets no object after a hole, and then gets the lost entries again', async () => {
    const writer = await aBackup(1, 2);
    await writer.flush();
    writer.store.objects.delete(writer.store.keyAt('log/', -1));
    await writer.expectRefusal(() => writer.flush(), 'rolledBack');
    await writer.export(3);
    await writer.expectComplete();
  });

  test('keeps no object whose predecessor has vanished during the write', async () => {
    const writer = await aBackup(1, 2);
    await writer.flush();
    const last = writer.store.keyAt('log/', -1);
    writer.store.afterWrite = () => writer.store.objects.delete(last);
    writer.member.commit(3);
    await expect(writer.flush()).rejects.toMatchObject({ code: 'rolledBack' });
    writer.store.afterWrite = () => undefined;
    await writer.flush();
    await writer.expectComplete();
  });

  test('gets a new restore point if it has lost the only one', async () => {
    const writer = await aBackup(1);
    await writer.flush();
    writer.store.objects.delete(writer.store.keyAt('snapshots/', 0));
    await expect(writer.flush()).rejects.toMatchObject({ code: 'rolledBack' });
    await writer.flush();
    await writer.expectComplete();
  });

  test.each(['chunks/', 'log/'])('gets a new restore point if an object in %s is missing', async (folder) => {
    const writer = await aBackup(1, 2, 3);
    writer.store.objects.delete(writer.store.keyAt(folder, 1));
    writer.start();
    await expect
      .poll(() => writer.store.keys('snapshots/'), { interval: 5, timeout: 20_000 })
      .toHaveLength(2);
    await prune(writer.repository, KEEP_ONE, Date.now());
    await writer.expectComplete();
  });
});

describe('a restore point', () => {
  test('sends only new chunks, and replaces a damaged one that it reuses', async () => {
    const writer = await aBackup();
    const { record } = await writer.createPoint();
    expect(await writer.createPoint()).toMatchObject({ sentBytes: 0 });
    const key = `chunks/${record.manifest.sha256}`;
    writer.store.damage(key);
    await writer.createPoint();
    expect(writer.repaired).toEqual([key]);
    await writer.expectComplete();
  });

  test('is not created if the store changes a chunk', async () => {
    const writer = await aBackup(1);
    writer.store.afterWrite = (key) => writer.store.damage(key);
    await expect(writer.createPoint()).rejects.toMatchObject({ code: 'checksumMismatch' });
    expect(writer.store.keys('snapshots/')).toHaveLength(1);
  });

  test('takes its chunks from another member if the own copies are damaged', async () => {
    const writer = await aBackup(1);
    const damaged = { read: () => Promise.resolve(Buffer.from('damaged')) };
    writer.sources = () => [damaged];
    await writer.expectRefusal(() => writer.createPoint(), 'damaged');
    writer.sources = () => [damaged, writer.member.snapshots];
    await writer.createPoint();
    await writer.expectComplete();
  });

  test('sends a chunk again that retention has deleted during the upload', async () => {
    const writer = await aBackup(1);
    const { manifest } = await writer.member.snapshot();
    writer.store.afterWrite = (key) =>
      key.startsWith('snapshots/') && writer.store.objects.delete(`chunks/${manifest.sha256}`);
    await writer.createPoint();
    await writer.expectComplete();
  });
});

describe('retention', () => {
  async function twoPoints(): Promise<BackupWriter> {
    const writer = await aBackup(1, 2);
    // The second restore point is in the middle of a log object.
    writer.member.commit(3);
    await writer.createPoint();
    writer.member.commit(4);
    await writer.export(5);
    writer.stop();
    return writer;
  }

  test('keeps the log from the oldest restore point that stays, and the archive', async () => {
    const writer = await twoPoints();
    writer.store.objects.set('archive/kept', Buffer.from('records'));
    await prune(writer.repository, KEEP_ONE, Date.now());
    expect(['snapshots/', 'log/', 'archive/'].map((folder) => writer.store.keys(folder).length)).toEqual([
      1, 2, 1,
    ]);
    await writer.expectComplete();
  });

  test('deletes nothing in a dry run, or if a restore point that stays is damaged', async () => {
    const writer = await twoPoints();
    const keys = writer.store.keys();
    expect(await prune(writer.repository, KEEP_ONE, Date.now(), { dryRun: true })).toMatchObject({
      snapshots: 1,
    });
    expect(writer.store.keys()).toEqual(keys);
    writer.store.damage(writer.store.keyAt('snapshots/', -1));
    await writer.expectRefusal(() => prune(writer.repository, KEEP_ONE, Date.now()), 'damaged');
  });

  test('leaves no restore point without its log if it is interrupted', async () => {
    const writer = await twoPoints();
    let removals = 0;
    writer.store.before = (request) => request === 'remove' && (removals += 1) > 1 && fail('unavailable');
    await expect(prune(writer.repository, KEEP_ONE, Date.now())).rejects.toThrow();
    await writer.expectComplete();
  });

  test('keeps the announcement that fences earlier leaders', async () => {
    const { repository } = await aBackup();
    for (let term = 2; term <= 30; term += 1)
      await repository.announceWriter(term, 1, new Date().toISOString());
    await prune(repository, KEEP_ONE, Date.now());
    await expect(repository.checkWriter(29)).rejects.toMatchObject({ code: 'fenced' });
  });
});

test('the lag is the age of the oldest entry that is not exported, also if an earlier leader has committed it', () => {
  const lag = new LagClock(() => 60_000);
  lag.applied(5, 0);
  lag.began();
  expect([lag.entries, lag.seconds(1_000)]).toEqual([5, 60]);
  lag.exported(5);
  lag.applied(6, 2_000);
  lag.applied(7, 3_000);
  expect([lag.entries, lag.seconds(10_000)]).toEqual([2, 8]);
  lag.exported(7);
  expect([lag.entries, lag.seconds(10_000)]).toEqual([0, 0]);
});
