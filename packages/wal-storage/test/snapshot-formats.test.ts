/** Tests that snapshots work across versions. */
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openWalStorage } from '../src/index.ts';
import type { WalStorage, WalStorageOptions } from '../src/index.ts';
import { matching } from './matching.ts';
import { SAMPLES, loadSample, saveSample } from './snapshot-samples.ts';
import { temporaryDirectory } from './temporary-directory.ts';

function released(name: keyof typeof SAMPLES): string {
  const dataDir = temporaryDirectory();
  cpSync(join(import.meta.dirname, 'formats/snapshots-1', name), dataDir, { recursive: true });
  // Git does not store empty directories.
  mkdirSync(join(dataDir, 'raft/wal'), { recursive: true });
  return dataDir;
}

async function use<Result>(
  dataDir: string,
  work: (storage: WalStorage) => Promise<Result>,
  joinSplitRecords?: WalStorageOptions['joinSplitRecords'],
): Promise<Result> {
  const storage = openWalStorage({ dataDir, clusterId: 'alps', nodeId: 1, joinSplitRecords });
  try {
    await storage.log.open();
    await storage.snapshots.open();
    return await work(storage);
  } finally {
    await storage.snapshots.close();
    await storage.log.close();
  }
}

const manifestOf = (dataDir: string, index: number): string =>
  readFileSync(join(dataDir, `raft/snapshots/snap-1-${index}.json`), 'latin1');

it('reads a snapshot of format 1, and writes the same bytes for the same records', async () => {
  const [old, fresh] = [released('whole'), temporaryDirectory()];
  expect(await use(old, loadSample)).toEqual(SAMPLES.whole);
  await use(fresh, (storage) => saveSample(storage, SAMPLES.whole, 5));
  expect(manifestOf(fresh, 5)).toBe(manifestOf(old, 5));
});

it.each(['block', 'sealed'] as const)(
  'states format 2 as long as compressed records have line breaks: %s',
  async (key) => {
    const dataDir = temporaryDirectory();
    const sample = { [key]: SAMPLES['split-compressed'][key] };
    for (const [index, content, format] of [
      [5, sample, 2],
      [6, sample, 2],
      [7, {}, 1],
    ] as const) {
      await use(dataDir, (storage) => saveSample(storage, content, index));
      expect(manifestOf(dataDir, index)).toContain(`"kind":"header","format":${format},`);
    }
  },
);

it('joins the pieces of a single record that an earlier version has split', async () => {
  expect(await use(released('single'), loadSample)).toEqual(SAMPLES.single);
});

it.each(['split-small', 'split-compressed'] as const)(
  'refuses to guess where split records end, and recovers them with the advised option: %s',
  async (name) => {
    const dataDir = released(name);
    await expect(use(dataDir, loadSample)).rejects.toMatchObject({
      code: 'corrupt',
      message: matching(/section "(small|block)"/),
      repair: [matching(/joinSplitRecords/)],
    });
    await use(
      dataDir,
      async (storage) => saveSample(storage, await loadSample(storage), 6),
      (lines) => [
        Buffer.from(
          lines
            .slice(0, -1)
            .map((line) => Buffer.from(line).toString())
            .join('\n'),
        ),
        ...lines.slice(-1),
      ],
    );
    expect(await use(dataDir, loadSample)).toEqual(SAMPLES[name]);
  },
);
