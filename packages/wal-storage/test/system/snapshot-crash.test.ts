/** Tests power failures and disk errors while snapshots are saved, received, installed and removed. */
import { zstdDecompressSync } from 'node:zlib';
import type { SnapshotContent, SnapshotMeta, SnapshotStore, StoredSnapshot } from '@pact-journal/raft-core';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { describe, expect, it } from 'vitest';
import { openWalStorage, type WalStorage } from '../../src/index.ts';
import type { HeldSnapshot } from '../../src/snapshot/held-snapshot.ts';
import { FaultyFileSystem, exploreCrashes } from '../../src/testing/index.ts';
import { ModelLog, contentsOf } from '../log-model.ts';
import type { LogContents } from '../log-model.ts';

function storageOn(fileSystem: FaultyFileSystem, nodeId = 1): WalStorage {
  return openWalStorage({ dataDir: '/data', clusterId: 'alps', nodeId, fileSystem });
}

function meta(index: number, term: number): SnapshotMeta {
  const confState = {
    voters: [toNodeId(1), toNodeId(2)],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  return { index: toLogIndex(index), term: toTerm(term), confState, members: [] };
}

/** From this index on, the sealed sections are cold. */
const CONVERTED = 17;
/** From this index on, the first sealed section is archived. */
const ARCHIVED = 23;

/** Returns the state after `index` entries: sealed sections with ten entries each, and one open section. */
function stateAt(index: number): { key: string; sealed: boolean; records: string[] }[] {
  const sections = [];
  for (let from = index < ARCHIVED ? 0 : 10; from + 10 <= index; from += 10) {
    sections.push({
      key: `entries/${from}`,
      sealed: true,
      records: Array.from({ length: 10 }, (_, i) => `{"entry":${from + i}}`),
    });
  }
  return [
    ...sections,
    { key: 'state', sealed: false, records: [`{"applied":${index}}`, 'not JSON \u0000', ''] },
  ];
}

function contentAt(index: number): SnapshotContent {
  const sections = stateAt(index).map(({ key, sealed, records }) => ({
    key,
    sealed,
    cold: sealed && index >= CONVERTED,
    records: () => records.map((record) => Buffer.from(record)),
  }));
  return { sections, release: () => undefined };
}

async function read(
  store: SnapshotStore,
  stored: StoredSnapshot,
): Promise<{ key: string; records: string[] }[]> {
  const found = [];
  for await (const { key, records } of store.load(stored)) {
    const texts: string[] = [];
    for await (const record of records) texts.push(Buffer.from(record).toString());
    found.push({ key, records: texts });
  }
  return found;
}

/** The valid states after a crash. */
interface Promised {
  /** Index of the newest complete snapshot. */
  readonly snapshot: number;
  /** Index of the snapshot that is being saved or installed. */
  readonly maybe: number;
  readonly logs: readonly LogContents[];
}

async function check(fileSystem: FaultyFileSystem, promised: Promised): Promise<void> {
  const { log, snapshots } = storageOn(fileSystem);
  await log.open();
  const latest = await snapshots.open();
  const index = latest?.meta.index ?? 0;
  expect([promised.snapshot, promised.maybe]).toContain(index);
  if (latest !== undefined) {
    expect(await read(snapshots, latest)).toEqual(
      stateAt(index).map(({ key, records }) => ({ key, records })),
    );
  }
  expect(promised.logs.map((candidate) => JSON.stringify(candidate))).toContain(
    JSON.stringify(contentsOf(log)),
  );
  const last = log.lastIndex();
  const data = Buffer.from('{}');
  await log.append({
    entries: [{ index: toLogIndex(last + 1), term: toTerm(99), type: 'normal', data }],
    hardState: undefined,
    mustSync: true,
  });
  const saved = await snapshots.save(meta(last + 1, 99), contentAt(last + 1));
  await log.compact(toLogIndex(last + 1));
  await log.close();
  await snapshots.close();

  const again = storageOn(new FaultyFileSystem(fileSystem.disk.afterPowerCut([])));
  await again.log.open();
  expect(await again.snapshots.open()).toEqual(saved);
  expect(again.log.firstIndex()).toBe(last + 2);
}

describe('a power failure at every system call', () => {
  it('loses no data while snapshots are saved and the log is compacted', async () => {
    const fileSystem = new FaultyFileSystem();
    const { log, snapshots } = storageOn(fileSystem);
    const model = new ModelLog(log);
    let snapshot = 0;
    let maybe = 0;
    const { images } = await exploreCrashes<Promised>({
      fileSystem,
      workload: async () => {
        await model.open();
        await snapshots.open();
        for (let index = 5; index <= 35; index += 6) {
          await model.append(index === 5 ? 1 : index - 5, index === 5 ? 5 : 6, 1, { term: 1, vote: 1 });
          maybe = index;
          await snapshots.save(meta(index, 1), contentAt(index));
          snapshot = index;
          await model.compact(index - 2);
          await log.idle();
        }
        await log.close();
        await snapshots.close();
      },
      promised: () => ({ snapshot, maybe, logs: model.promised.logs }),
      check,
    });
    expect(images).toBeGreaterThan(250);
  });

  it('leaves the old or the new state while a snapshot is received and installed', async () => {
    const leader = storageOn(new FaultyFileSystem(), 2);
    await leader.log.open();
    const stored = await leader.snapshots.save(meta(45, 3), contentAt(45));

    const fileSystem = new FaultyFileSystem();
    const { log, snapshots } = storageOn(fileSystem);
    const model = new ModelLog(log);
    let snapshot = 0;
    let maybe = 0;
    let logs: readonly LogContents[] = [];
    const { images } = await exploreCrashes<Promised>({
      fileSystem,
      workload: async () => {
        await model.open();
        await snapshots.open();
        await model.append(1, 15, 1, { term: 1, vote: 1 });
        maybe = 12;
        await snapshots.save(meta(12, 1), contentAt(12));
        snapshot = 12;
        await snapshots.receive(stored, leader.snapshots, new AbortController().signal);
        maybe = 45;
        // From here on, the snapshot may be installed after a crash. Then recovery resets the log.
        logs = [{ compactedIndex: 45, compactedTerm: 3, entries: [] }];
        await snapshots.install(stored);
        snapshot = 45;
        await model.reset(45, 3, { term: 3, vote: 0 });
        await log.close();
        await snapshots.close();
      },
      promised: () => ({ snapshot, maybe, logs: [...model.promised.logs, ...logs] }),
      check,
    });
    expect(images).toBeGreaterThan(100);
  });
});

describe('converting, archiving and erasing', () => {
  const SECRET = 'to-be-erased';
  const data = (index: number): Buffer => Buffer.from(JSON.stringify(index === 20 ? SECRET : index));

  interface Progress {
    /** Index of the newest complete snapshot, and of the last durable entry. */
    snapshot: number;
    entry: number;
    isErased: boolean;
    /** The history that the program reads from the disk. */
    held?: HeldSnapshot;
  }

  /** Makes the calls of a member. Entry 20 has a secret, and so has snapshot 22. */
  async function work({ log, snapshots }: WalStorage, progress: Progress): Promise<void> {
    await log.open();
    await snapshots.open();
    for (const index of [12, 18, 22, 26]) {
      const entries = Array.from({ length: index - progress.entry }, (_, at) => {
        const next = toLogIndex(progress.entry + at + 1);
        return { index: next, term: toTerm(1), type: 'normal', data: data(next) } as const;
      });
      const hardState = { term: toTerm(1), vote: toNodeId(1), commit: toLogIndex(0) };
      await log.append({ entries, hardState, mustSync: true });
      progress.entry = index;
      if (index === 26) await log.endFile();
      const { sections } = contentAt(index);
      const secret = { key: 'secret', sealed: false, records: () => [data(20)] };
      const content = { sections: index === 22 ? [secret, ...sections] : sections, release: () => undefined };
      const held = snapshots.hold(await snapshots.save(meta(index, 1), content));
      progress.held?.release();
      Object.assign(progress, { snapshot: index, held });
    }
    progress.isErased = (await snapshots.keepOnlyNewest()) && (await log.purge(toLogIndex(26), 26));
  }

  async function checkAfterRestart(fileSystem: FaultyFileSystem, progress: Progress): Promise<void> {
    const files = [...fileSystem.disk.contents()].map(([path, bytes]) =>
      String(path.endsWith('.zst') && progress.isErased ? zstdDecompressSync(bytes) : Buffer.from(bytes)),
    );
    if (progress.isErased) expect(files.join()).not.toContain(SECRET);
    const { log, snapshots } = storageOn(fileSystem);
    await log.open();
    const latest = await snapshots.open();
    const index = latest?.meta.index ?? 0;
    expect(index).toBeGreaterThanOrEqual(progress.snapshot);
    expect(log.firstIndex()).toBeLessThanOrEqual(index + 1);
    expect(log.lastIndex()).toBeGreaterThanOrEqual(progress.entry);
    if (latest === undefined) return;
    expect((await read(snapshots, latest)).filter(({ key }) => key !== 'secret')).toEqual(
      stateAt(index).map(({ key, records }) => ({ key, records })),
    );
  }

  const begin = (): Progress => ({ snapshot: 0, entry: 0, isErased: false });

  it('survive a power failure at every system call', async () => {
    const progress = begin();
    const { images } = await exploreCrashes<Progress>({
      workload: async (fileSystem) => {
        const storage = storageOn(fileSystem);
        await work(storage, progress);
        await storage.log.close();
        await storage.snapshots.close();
      },
      promised: () => ({ ...progress }),
      check: checkAfterRestart,
    });
    expect(progress.isErased).toBe(true);
    expect(images).toBeGreaterThan(100);
  });

  it.each(['EIO', 'ENOSPC'])(
    'keep the evicted history readable after %s at every system call',
    async (code) => {
      let failed = 0;
      for (let left = 0; left >= 0; failed += 1) {
        const fileSystem = new FaultyFileSystem();
        const progress = begin();
        let calls = 0;
        fileSystem.observer = (call) => {
          if (calls++ === failed) fileSystem.inject({ call, code });
        };
        await work(storageOn(fileSystem), progress).catch((error: unknown) => {
          expect(String(error)).toMatch(/EIO|ENOSPC|no space left/u);
        });
        fileSystem.observer = undefined;
        left = calls - failed - 1;
        const cold = stateAt(progress.snapshot).filter(
          ({ sealed }) => sealed && progress.snapshot >= CONVERTED,
        );
        for (const { key, records } of cold)
          expect(progress.held?.read(key).map((record) => String(Buffer.from(record)))).toEqual(records);
        await checkAfterRestart(new FaultyFileSystem(fileSystem.disk.afterPowerCut([])), progress);
      }
      expect(failed).toBeGreaterThan(100);
    },
  );
});
