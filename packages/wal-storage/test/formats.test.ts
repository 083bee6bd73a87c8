/** Tests directories that earlier versions of this package wrote. */
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { expect, it } from 'vitest';
import { openDirectoryPeers, openWalStorage, repairWal, verifyWal } from '../src/index.ts';
import type { StorageWarning, WalStorage } from '../src/index.ts';
import { contentsOf } from './log-model.ts';
import { temporaryDirectory } from './temporary-directory.ts';

async function open(dataDir: string): Promise<WalStorage & { readonly warnings: StorageWarning[] }> {
  const warnings: StorageWarning[] = [];
  const storage = openWalStorage({
    dataDir,
    clusterId: 'alps',
    nodeId: 1,
    onWarning: (warning) => warnings.push(warning),
  });
  await storage.log.open();
  await storage.snapshots.open();
  return { ...storage, warnings };
}

async function close({ log, snapshots }: WalStorage): Promise<void> {
  await snapshots.close();
  await log.close();
}

const OLD = join(import.meta.dirname, 'formats', '1');

function logFiles(dataDir: string): string[] {
  const wal = join(dataDir, 'raft', 'wal');
  return readdirSync(wal).map((name) => readFileSync(join(wal, name), 'utf8'));
}

function formatOf(dataDir: string): unknown {
  const identity: unknown = JSON.parse(readFileSync(join(dataDir, 'raft', 'identity.json'), 'utf8'));
  return (identity as { readonly format: unknown }).format;
}

it('a repair keeps the format of a directory', async () => {
  const [dataDir, copy] = [temporaryDirectory(), temporaryDirectory()];
  for (const path of [dataDir, copy]) cpSync(OLD, path, { recursive: true });
  rmSync(join(dataDir, 'raft/wal/6.json'));
  const peers = await openDirectoryPeers([copy]);
  expect(await repairWal(dataDir, peers, { dryRun: true })).toMatchObject({ fetched: [{ from: 6, to: 7 }] });
  expect(formatOf(dataDir)).toBe(1);
  await repairWal(dataDir, peers);
  await peers.close();
  expect(formatOf(dataDir)).toBe(1);
  expect(await verifyWal(dataDir)).toMatchObject({ ok: true, files: 1, lastIndex: 13 });
  expect(logFiles(dataDir).at(-1)).not.toMatch(/\n\n/u);
});

it('writes one append per file until the program asks for a later format, and never goes back', async () => {
  const dataDir = temporaryDirectory();
  let format = 1;
  const { log } = openWalStorage({ dataDir, clusterId: 'alps', nodeId: 1, format: () => format });
  await log.open();
  const append = (index: number): Promise<void> => {
    const entry = {
      index: toLogIndex(index),
      term: toTerm(1),
      type: 'normal',
      data: Buffer.from('{}'),
    } as const;
    return log.append({ entries: [entry], hardState: undefined, mustSync: true });
  };
  await append(1);
  await append(2);
  expect(formatOf(dataDir)).toBe(1);
  expect(logFiles(dataDir).map((text) => text.split('\n').length - 1)).toEqual([1, 1]);
  format = 3;
  await append(3);
  format = 1;
  await append(4);
  await log.close();
  expect(formatOf(dataDir)).toBe(3);
  expect(await verifyWal(dataDir)).toMatchObject({ ok: true, files: 2, lastIndex: 4 });
  await close(await open(dataDir));
  expect(formatOf(dataDir)).toBe(3);
});

it('pads no append in format 1, wherever it ends, because the first release would report damage', async () => {
  const dataDir = temporaryDirectory();
  const { log } = openWalStorage({ dataDir, clusterId: 'alps', nodeId: 1, format: () => 1 });
  await log.open();
  for (let index = 1; index <= 60; index += 1) {
    const data = Buffer.from(JSON.stringify({ text: 'x'.repeat(350 + index) }));
    const entry = { index: toLogIndex(index), term: toTerm(1), type: 'normal', data } as const;
    await log.append({ entries: [entry], hardState: undefined, mustSync: true });
  }
  await log.close();
  const files = logFiles(dataDir);
  expect(files.map(({ length }) => length)).toContain(512);
  expect(files.filter((text) => text.includes(' '))).toEqual([]);
  expect(await verifyWal(dataDir)).toMatchObject({ ok: true, lastIndex: 60 });
});

it('R35: a directory of format 1, with one append per file, is upgraded to format 2', async () => {
  const dataDir = temporaryDirectory();
  cpSync(OLD, dataDir, { recursive: true });
  expect(await verifyWal(dataDir)).toMatchObject({ ok: true, firstIndex: 5, lastIndex: 13 });

  const old = await open(dataDir);
  expect(old.warnings).toEqual([]);
  expect(old.snapshots.latest()?.meta).toMatchObject({ index: 4, term: 1 });
  const { entries } = contentsOf(old.log);
  expect(entries.map(({ index, term }) => `${index}:${term}`)).toEqual([
    ...['5:1', '6:1', '7:1', '8:2', '9:2', '10:2', '11:3', '12:3', '13:3'],
  ]);
  expect(JSON.parse(entries[8]?.text ?? '')).toEqual({ entry: 13, text: 'x'.repeat(390) });
  expect(old.log.entries(toLogIndex(10), toLogIndex(11), 1000)[0]?.data).toEqual(
    new Uint8Array([0, 255, 10, 10]),
  );
  const entry = {
    index: toLogIndex(14),
    term: toTerm(4),
    type: 'normal',
    data: Buffer.from('{"entry":14}'),
  } as const;
  const hardState = { term: toTerm(4), vote: toNodeId(1), commit: toLogIndex(9) };
  await old.log.append({ entries: [entry], hardState, mustSync: true });
  await close(old);

  expect(formatOf(dataDir)).toBe(2);
  const again = await open(dataDir);
  expect(again.warnings).toEqual([]);
  expect(contentsOf(again.log).entries).toEqual([...entries, { index: 14, term: 4, text: '{"entry":14}' }]);
  await close(again);
});

it('a snapshot has a format that earlier versions can read', async () => {
  const dataDir = temporaryDirectory();
  const { log, snapshots } = await open(dataDir);
  const confState = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const meta = { index: toLogIndex(1), term: toTerm(1), confState, members: [] };
  await snapshots.save(meta, { sections: [], release: () => undefined });
  const [header] = readFileSync(join(dataDir, 'raft/snapshots/snap-1-1.json'), 'utf8').split('\n');
  expect(JSON.parse(header ?? '')).toMatchObject({ format: 1 });
  await close({ log, snapshots });
});
