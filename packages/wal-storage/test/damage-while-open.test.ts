import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import type { Entry, SnapshotContent, SnapshotMeta } from '@pact-journal/raft-core';
import { expect, it, onTestFinished } from 'vitest';
import { DiskFileSystem } from '../src/fs/disk.ts';
import { openWalStorage } from '../src/index.ts';
import type { WalStorage, WalStorageOptions } from '../src/index.ts';

const content: SnapshotContent = {
  sections: [{ key: 'old', sealed: true, records: () => [Buffer.from('record')] }],
  release: () => undefined,
};
const metaAt = (index: number): SnapshotMeta => ({
  index: toLogIndex(index),
  term: toTerm(1),
  confState: { voters: [toNodeId(1)], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
  members: [],
});
const entriesOf = (from: number, to: number, term = 1): readonly Entry[] =>
  Array.from({ length: to - from + 1 }, (_, at) => ({
    index: toLogIndex(from + at),
    term: toTerm(term),
    type: 'normal',
    data: Buffer.from(`entry ${from + at}`),
  }));
const append = ({ log }: WalStorage, entries: readonly Entry[]): Promise<void> =>
  log.append({ entries, hardState: undefined, mustSync: true });

/** Opens a log of the entries 1 to 6, with a snapshot of entry 3. */
async function prepare(options: Partial<WalStorageOptions> = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), 'pact-wal-damage-'));
  const warnings: string[] = [];
  let present: WalStorage | undefined;
  const close = (): Promise<unknown> => Promise.all([present?.log.close(), present?.snapshots.close()]);
  onTestFinished(() => close().then(() => rmSync(dataDir, { recursive: true, force: true })));
  const open = async (): Promise<WalStorage> => {
    await close();
    present = openWalStorage({
      dataDir,
      clusterId: 'c',
      nodeId: 1,
      onWarning: ({ code }) => warnings.push(code),
      ...options,
    });
    await present.log.open();
    present.log.tolerateDamage();
    await present.snapshots.open();
    return present;
  };
  const storage = await open();
  for (const entries of [entriesOf(1, 2), entriesOf(3, 6)]) await append(storage, entries);
  const stored = await storage.snapshots.save(metaAt(3), content);
  const termsAfterStart = async (): Promise<string> => {
    const { log } = await open();
    const terms = Array.from({ length: log.lastIndex() - log.firstIndex() + 1 }, (_, at) =>
      log.term(toLogIndex(log.firstIndex() + at)),
    );
    return `${log.firstIndex()}: ${terms.join(' ')}`;
  };
  return { storage, stored, warnings, termsAfterStart, raft: join(dataDir, 'raft') };
}

it.for([1, 2])(
  'a log of format %i continues without its file, and is whole after a rewrite',
  async (format) => {
    const { storage, warnings, termsAfterStart, raft } = await prepare({ format: () => format });
    rmSync(join(raft, 'wal/1.json'));
    await append(storage, entriesOf(7, 7));
    await storage.log.scrub();
    await storage.log.rewrite(toLogIndex(3));
    await append(storage, entriesOf(8, 8));
    expect(await termsAfterStart()).toBe('1: 1 1 1 1 1 1 1 1');
    expect(warnings).toEqual(['fileDamaged']);
  },
);

it('a compaction that makes bounds.json longer during a scrub is no damage', async () => {
  const fileSystem = new DiskFileSystem();
  const { storage, warnings, termsAfterStart } = await prepare({ fileSystem });
  await append(storage, entriesOf(7, 12));
  await storage.snapshots.save(metaAt(11), content);
  const sizeOf = fileSystem.size.bind(fileSystem);
  fileSystem.size = async (path) => {
    const size = await sizeOf(path);
    if (path.endsWith('bounds.json') && storage.log.firstIndex() === 1)
      await storage.log.compact(toLogIndex(11));
    return size;
  };
  await storage.log.scrub();
  expect(warnings).toEqual([]);
  expect(await termsAfterStart()).toBe('12: 1');
});

it('a start refuses a log that was not rewritten yet', async () => {
  const { storage, termsAfterStart, raft } = await prepare();
  rmSync(join(raft, 'wal/1.json'));
  await append(storage, entriesOf(7, 7));
  await expect(termsAfterStart()).rejects.toMatchObject({ code: 'hole' });
});

it('entries of a damaged file can be compacted and replaced', async () => {
  const { storage, termsAfterStart, raft } = await prepare();
  truncateSync(join(raft, 'wal/1.json'), 20);
  await storage.log.compact(toLogIndex(2));
  await append(storage, entriesOf(5, 7, 2));
  await storage.log.rewrite(toLogIndex(3));
  expect(await termsAfterStart()).toBe('1: 1 1 1 1 2 2 2');
});

it('a rewrite gives up no entry that the snapshot lacks', async () => {
  const { storage, termsAfterStart, raft } = await prepare({ tailCacheSizeBytes: 1 });
  truncateSync(join(raft, 'wal/1.json'), 20);
  await storage.log.rewrite(toLogIndex(3));
  expect([storage.log.isDamaged, storage.log.firstIndex()]).toEqual([true, 1]);
  await storage.snapshots.save(metaAt(5), content);
  await storage.log.rewrite(toLogIndex(5));
  expect(await termsAfterStart()).toBe('6: 1');
});

it('an append fails if the whole directory was emptied', async () => {
  const { storage, raft } = await prepare();
  for (const name of readdirSync(raft)) rmSync(join(raft, name), { recursive: true });
  await expect(append(storage, entriesOf(7, 7))).rejects.toMatchObject({ code: 'io' });
});

it.for([0, 5])(
  'a damaged chunk is not served from offset %i, and the next snapshot writes it again',
  async (offset) => {
    const { storage, stored, warnings, raft } = await prepare();
    const sha256 = stored.chunks[0]?.sha256 ?? '';
    const path = join(raft, 'snapshots/chunks', `${sha256}.jsonl.zst`);
    const intact = readFileSync(path);
    writeFileSync(path, Buffer.alloc(offset === 0 ? intact.length : offset));
    await expect(storage.snapshots.read(sha256, offset, 100)).rejects.toMatchObject({ code: 'corrupt' });
    await storage.snapshots.save(metaAt(3), content);
    expect([readFileSync(path), warnings]).toEqual([intact, ['fileDamaged']]);
  },
);
