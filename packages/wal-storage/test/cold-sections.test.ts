/** Tests sections that a program leaves on disk and reads back on demand. */
import type { SnapshotSource, StoredSnapshot } from '@pact-journal/raft-core';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { expect, test } from 'vitest';
import { openWalStorage, repairWal, verifyWal, type WalStorage } from '../src/index.ts';
import { replaceColdChunk, type ColdChunk } from '../src/snapshot/cold-chunks.ts';
import type { HeldSnapshot } from '../src/snapshot/held-snapshot.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';

const keyOf = (at: number): string => `history/${String(at)}`;
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);
const texts = (records: readonly Uint8Array[]): string[] =>
  records.map((record) => Buffer.from(record).toString());

async function open(fileSystem = new FaultyFileSystem()): Promise<WalStorage> {
  const storage = openWalStorage({ dataDir: '/data', clusterId: 'alps', nodeId: 1, fileSystem });
  await storage.log.open();
  await storage.snapshots.open();
  return storage;
}

/** Saves a snapshot with one present section, and the sections of the history with these numbers. */
function save(
  { snapshots }: WalStorage,
  index: number,
  history: readonly number[],
  cold = true,
): Promise<StoredSnapshot> {
  const confState = {
    voters: [toNodeId(1)],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const sections = [
    { key: `present/${String(index)}`, sealed: true, records: () => [Buffer.from(`at ${String(index)}`)] },
    ...history.map((at) => ({
      key: keyOf(at),
      sealed: true,
      cold,
      records: () => [Buffer.from(`old ${String(at)}`)],
    })),
  ];
  return snapshots.save(
    { index: toLogIndex(index), term: toTerm(1), confState, members: [] },
    { sections, release: () => undefined },
  );
}

function chunkOf(held: HeldSnapshot, at: number): ColdChunk {
  const [chunk] = held.chunksOf(keyOf(at));
  if (chunk === undefined) throw new Error('the section has no chunk');
  return chunk;
}

const watcher = {
  onUnreadable: (): void => undefined,
  isUrgent: (): boolean => false,
  onPresent: async (held: HeldSnapshot): Promise<void> => held.release(),
};

test('a start, a new snapshot and a transfer touch no chunk of the old history', async () => {
  const disk = new FaultyFileSystem();
  const [first, leader] = [await open(disk), await open()];
  const old = first.snapshots.hold(await save(first, 2, range(0, 40)));
  const paths = new Set(range(0, 40).map((at) => chunkOf(old, at).path));
  await first.log.close();
  const touched: string[] = [];
  disk.observer = (_call, path) => void touched.push(path);

  const member = await open(disk);
  await save(member, 3, range(0, 41));
  const offered = await save(leader, 9, range(0, 43));
  const fetched = new Set<string>();
  const source: SnapshotSource = {
    read: (sha256, ...rest) => (fetched.add(sha256), leader.snapshots.read(sha256, ...rest)),
  };
  await member.snapshots.receive(offered, source, new AbortController().signal);
  await member.snapshots.install(offered);

  expect(touched.filter((path) => paths.has(path))).toEqual([]);
  // The manifest, the present, and two sections of the history.
  expect(fetched.size).toBe(4);
  expect(texts(member.snapshots.hold(offered).read(keyOf(7)))).toEqual(['old 7']);
});

test('a held snapshot stays readable after newer ones have dropped its history', async () => {
  const disk = new FaultyFileSystem();
  const storage = await open(disk);
  const held = storage.snapshots.hold(await save(storage, 2, [0, 1]));
  for (const index of range(3, 8)) await save(storage, index, [1]);
  expect(texts(held.read(keyOf(0)))).toEqual(['old 0']);
  held.release();
  await save(storage, 8, [1]);
  expect(disk.disk.exists(chunkOf(held, 0).path)).toBe(false);
});

test('the present and the urgent history arrive first, and the rest before the transfer ends', async () => {
  const [leader, learner] = [await open(), await open()];
  const offered = await save(leader, 2, range(0, 3));
  const seen: string[] = [];
  learner.snapshots.watchColdSections({
    ...watcher,
    isUrgent: (key) => key === keyOf(2),
    onPresent: async (held) => {
      for await (const { records } of held.present())
        for await (const record of records) seen.push(...texts([record]));
      seen.push(...texts(held.read(keyOf(2))), ...(await held.missingChunks()).map(({ key }) => key));
      held.release();
    },
  });
  await learner.snapshots.receive(offered, leader.snapshots, new AbortController().signal);
  await learner.snapshots.install(offered);
  expect(seen).toEqual(['at 2', 'old 2', keyOf(0), keyOf(1)]);
  expect(await learner.snapshots.hold(offered).missingChunks()).toEqual([]);
});

test.each<[string, (disk: FaultyFileSystem, path: string) => void]>([
  ['a flipped bit', (disk, path) => disk.flipBit(path, 100)],
  ['a deleted file', (disk, path) => disk.deleteFile(path)],
  [
    'a read error',
    (disk, path) => {
      for (const call of ['read', 'readSync'] as const)
        disk.inject({ call, code: 'EIO', path: new RegExp(`${path}$`), times: 1 });
    },
  ],
])('%s is reported, is sent to no other member, and is repaired from a copy', async (_name, damage) => {
  const disk = new FaultyFileSystem();
  const [storage, other] = [await open(disk), await open()];
  const held = storage.snapshots.hold(await save(storage, 2, [0]));
  await save(other, 2, [0]);
  const chunk = chunkOf(held, 0);
  const reported: string[] = [];
  storage.snapshots.watchColdSections({ ...watcher, onUnreadable: ({ path }) => void reported.push(path) });
  damage(disk, chunk.path);

  expect(() => held.read(keyOf(0))).toThrow(chunk.path);
  await expect(storage.snapshots.read(chunk.sha256, 0, 1000)).rejects.toThrow(chunk.path);
  expect(reported).toEqual([chunk.path, chunk.path]);
  const wrong: SnapshotSource = { read: async () => new Uint8Array(chunk.sizeBytes) };
  await expect(replaceColdChunk(disk, chunk, wrong)).rejects.toMatchObject({ code: 'checksumMismatch' });
  await replaceColdChunk(disk, chunk, other.snapshots);
  expect(texts(held.read(keyOf(0)))).toEqual(['old 0']);
});

test('a section that becomes cold is written again if its chunk is damaged', async () => {
  const disk = new FaultyFileSystem();
  const [storage, other] = [await open(disk), await open()];
  await save(storage, 2, range(0, 40), false);
  disk.flipBit(chunkOf(other.snapshots.hold(await save(other, 2, [0])), 0).path, 100);
  expect(texts(storage.snapshots.hold(await save(storage, 3, range(0, 40))).read(keyOf(0)))).toEqual([
    'old 0',
  ]);
});

test('the offline check finds a damaged chunk, and the repair copies it', async () => {
  const fileSystem = new FaultyFileSystem();
  const [storage, other] = [await open(fileSystem), await open()];
  const { path } = chunkOf(storage.snapshots.hold(await save(storage, 2, [0, 1])), 1);
  const stored = await save(other, 5, [0, 1, 2]);
  await storage.log.close();
  fileSystem.flipBit(path, 100);
  expect((await verifyWal('/data', { fileSystem })).findings).toContainEqual(
    expect.objectContaining({ severity: 'damage', path }),
  );
  const peers = {
    fetchEntries: async () => [],
    fetchSnapshot: async () => ({ stored, source: other.snapshots }),
  };
  expect(await repairWal('/data', peers, { fileSystem })).toMatchObject({ replacedChunks: [path] });
  expect((await verifyWal('/data', { fileSystem })).ok).toBe(true);
});
