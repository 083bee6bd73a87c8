/** Damages a backup at random. `verify` must pass exactly if every restore gives the digest of the live journal. */
import { existsSync } from 'node:fs';
import fc from 'fast-check';
import { at } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BackupError, isBackupError } from '../src/errors.ts';
import {
  backupSource,
  BlockedRestore,
  inspectSource,
  planRestore,
  Repository,
  verifyBackup,
  type Target,
} from '../src/internal/backup.ts';
import { CLUSTER, ModelMember } from './member.ts';
import { MemoryStore } from './memory-store.ts';
import { archiveRecords, BackupWriter } from './writer.ts';

const KINDS = ['backup.json', 'writers/', 'snapshots/', 'chunks/', 'log/', 'archive/'] as const;
const WAYS = ['delete', 'empty', 'truncate', 'flip', 'extend', 'swap', 'journal', 'cluster', 'deny'] as const;

const aDamage = fc.record({
  kind: fc.constantFrom(...KINDS, 'snapshots/', 'chunks/', 'log/', 'log/'),
  way: fc.constantFrom(...WAYS, 'delete', 'delete'),
  extent: fc.constantFrom('one', 'one', 'one', 'oldest', 'newest', 'all'),
  pick: fc.nat(),
});
type Damage = typeof aDamage extends fc.Arbitrary<infer Value> ? Value : never;

/** Exports three restore points, two terms, and log objects with one and with several entries. */
async function exportJournal(offset: number, clusterId: string, hasArchive: boolean): Promise<BackupWriter> {
  const writer = new BackupWriter(new ModelMember().commit(offset), new MemoryStore(), clusterId);
  const { member } = writer;
  await writer.export(offset + 1);
  member.commit(offset + 2);
  await writer.createPoint();
  await writer.flush();
  writer.stop();
  member.elect().commit(offset + 3, offset + 4);
  await writer.flush();
  await writer.createPoint();
  await writer.export(offset + 5);
  if (hasArchive) await archiveRecords(writer);
  await writer.export(offset + 6);
  writer.stop();
  return writer;
}

function damaged(sound: MemoryStore, others: Record<'journal' | 'cluster', MemoryStore>, all: Damage[]) {
  const store = new MemoryStore();
  const denied = new Set<string>();
  store.objects = new Map(sound.objects);
  store.before = (request, key) => {
    if (request === 'read' && denied.has(key)) throw new BackupError('denied', `${key}: denied`, { key });
  };
  for (const { kind, way, extent, pick } of all) {
    const keys = store.keys(kind);
    const position = pick % keys.length;
    const from = extent === 'all' || extent === 'oldest' ? 0 : position;
    const to = extent === 'all' || extent === 'newest' ? keys.length : position + 1;
    // Several matching objects of another journal would be its backup, and nothing could tell which one is meant.
    const chosen =
      way === 'journal' || way === 'cluster' ? keys.slice(position, position + 1) : keys.slice(from, to);
    for (const key of chosen) {
      const bytes = store.objects.get(key) ?? Buffer.alloc(0);
      const garbage = Buffer.from('garbage');
      if (way === 'delete') store.objects.delete(key);
      else if (way === 'deny') denied.add(key);
      else if (way === 'empty' || bytes.length === 0) store.objects.set(key, Buffer.alloc(0));
      else if (way === 'truncate')
        store.objects.set(key, bytes.subarray(0, bytes.length - 1 - (pick % bytes.length)));
      else if (way === 'flip') store.damage(key);
      else if (way === 'extend') store.objects.set(key, Buffer.concat([bytes, garbage]));
      else if (way === 'swap')
        store.objects.set(key, sound.objects.get(keys.at(position - 1) ?? '') ?? garbage);
      else store.objects.set(key, others[way].objects.get(key) ?? garbage);
    }
  }
  return { store, denied };
}

function restoreTo(repository: Repository, target: Target) {
  return planRestore(repository, target)
    .then((plan) =>
      inspectSource(backupSource(repository, plan), ({ index, state }) => ({
        index,
        digest: state.digest(),
        entries: state.entryCount,
        hasArchive: state.audit.archive.length > 0,
      })),
    )
    .catch((error: unknown) => {
      if (!isBackupError(error)) throw error;
      return error;
    });
}

test.each([
  { hasArchive: false, numRuns: 15 },
  { hasArchive: true, numRuns: 3 },
])('verify passes exactly if every restore works (archive: $hasArchive)', async ({ hasArchive, numRuns }) => {
  // Each restore syncs its temporary files, which takes most of the time on a disk.
  if (existsSync('/dev/shm')) vi.stubEnv('TMPDIR', '/dev/shm');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { member, store: sound } = await exportJournal(0, CLUSTER, hasArchive);
  const others = {
    journal: (await exportJournal(10, CLUSTER, hasArchive)).store,
    cluster: (await exportJournal(20, 'other', hasArchive)).store,
  };
  const sequences = Array.from({ length: member.state.entryCount }, (_, sequence) => sequence);

  const check = async (all: Damage[]): Promise<void> => {
    const { store, denied } = damaged(sound, others, all);
    const repository = new Repository(store);
    const verified = await verifyBackup(repository).catch((error: unknown) => {
      expect(error).toMatchObject({ code: 'denied' });
      return undefined;
    });

    /** Returns the restored state, after a comparison with the live journal. */
    const tryRestore = async (target: Target) => {
      const result = await restoreTo(repository, target);
      if (!isBackupError(result)) expect(result.digest).toBe(member.checkpoints.get(result.index)?.digest);
      return result;
    };
    const end = await tryRestore({ kind: 'end' });
    const results = [end];
    const working: number[] = [];
    for (const sequence of sequences) {
      const result = await tryRestore({ kind: 'sequence', sequence });
      results.push(result);
      if (isBackupError(result)) continue;
      expect(result.entries).toBe(sequence + 1);
      working.push(sequence);
    }
    // Only a time selects the state between the first entry and the next one, or right before a restore point.
    for (const seconds of [3, 4, 5, 8]) results.push(await tryRestore({ kind: 'time', time: at(seconds) }));
    for (const result of results)
      if (result instanceof BlockedRestore && result.lastGood.entries > 0)
        expect(working).toContain(result.lastGood.entries - 1);

    const isIntact = (key: string): boolean =>
      !denied.has(key) &&
      Buffer.compare(store.objects.get(key) ?? Buffer.alloc(0), sound.objects.get(key) ?? Buffer.alloc(1)) ===
        0;
    const needed = [...sound.keys('snapshots/'), ...sound.keys('chunks/'), ...sound.keys('log/')];
    if (needed.every(isIntact)) expect(end).toMatchObject({ index: member.appliedIndex() });
    if (!isBackupError(end)) {
      const shown = store.keys().map((key) => Number(/^(?:log|snapshots)\/(\d+)/u.exec(key)?.[1] ?? 0));
      expect(end.index).toBeGreaterThanOrEqual(Math.max(...shown));
    }
    if (verified === undefined) {
      expect(end).toBeInstanceOf(BackupError);
      return;
    }

    const allWork = results.every((result) => !isBackupError(result) || result.code === 'noSuchPoint');
    const isWhole = !isBackupError(end) && (!end.hasArchive || sound.keys('archive/').every(isIntact));
    expect(verified.isRestorable).toBe(allWork && isWhole);
    expect(verified.state?.digest()).toBe(isBackupError(end) ? undefined : end.digest);
    const promised = sequences.filter((sequence) =>
      verified.sequences?.some(({ first, last }) => first <= sequence && sequence <= last),
    );
    expect(working).toEqual(promised);
  };

  await check([]);
  await fc.assert(fc.asyncProperty(fc.array(aDamage, { minLength: 1, maxLength: 3 }), check), {
    numRuns,
  });
});
