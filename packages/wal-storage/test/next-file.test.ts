import { expect, it, vi } from 'vitest';
import { WalLogStore } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';
import { ModelLog, checkLog } from './log-model.ts';

const FILE_SIZE_BYTES = 4000;

function openLog(fileSystem: FaultyFileSystem, warnings: string[] = []): WalLogStore {
  return new WalLogStore({
    dataDir: '/data',
    identity: { clusterId: 'c', nodeId: 1 },
    fileSystem,
    onWarning: ({ code }) => warnings.push(code),
    payload: 'json',
    entriesPerFile: Infinity,
    fileSizeBytes: FILE_SIZE_BYTES,
    tailCacheSizeBytes: 0,
  });
}

function logFilesOf(fileSystem: FaultyFileSystem): Record<string, number> {
  const files = [...fileSystem.disk.contents()].filter(([path]) => path.includes('/wal/'));
  return Object.fromEntries(
    files.map(([path, content]) => [path.slice('/data/raft/wal/'.length), content.length]),
  );
}

it('the next file is preallocated, so that an append to it needs only one write and one sync', async () => {
  const fileSystem = new FaultyFileSystem();
  const model = new ModelLog(openLog(fileSystem));
  await model.open();
  await model.append(1, 1, 1, undefined, 1000);
  expect(logFilesOf(fileSystem)).not.toHaveProperty('next.tmp');
  await model.append(2, 1, 1, undefined, 1000);
  await vi.waitFor(
    () => expect(logFilesOf(fileSystem)).toHaveProperty(['next.tmp'], FILE_SIZE_BYTES),
    60_000,
  );
  await model.append(3, 1, 1, undefined, 2000);
  await model.append(4, 1, 1);
  expect(Object.keys(logFilesOf(fileSystem))).toEqual(['1.json', '4.json']);

  const calls: string[] = [];
  fileSystem.observer = (call, path) => calls.push(`${call} ${path}`);
  await model.append(5, 1, 1);
  expect(calls).toEqual(['write /data/raft/wal/4.json', 'sync /data/raft/wal/4.json']);
  expect(logFilesOf(fileSystem)).toHaveProperty(['4.json'], FILE_SIZE_BYTES);
});

it('the preallocated file is deleted when the log is closed, or at the start after a crash', async () => {
  const fileSystem = new FaultyFileSystem();
  const store = openLog(fileSystem);
  const model = new ModelLog(store);
  await model.open();
  await model.append(1, 1, 1, undefined, 2500);
  await vi.waitFor(
    () => expect(logFilesOf(fileSystem)).toHaveProperty(['next.tmp'], FILE_SIZE_BYTES),
    60_000,
  );
  fileSystem.disk.syncDirectory(fileSystem.disk.directory('/data/raft/wal'));
  const left = new FaultyFileSystem(fileSystem.disk.afterPowerCut([]));
  expect(logFilesOf(left)).toHaveProperty('next.tmp');
  const warnings: string[] = [];
  await checkLog(() => openLog(left, warnings), model.promised);
  expect(warnings).toEqual(['temporaryRemoved']);
  await store.close();
  expect(Object.keys(logFilesOf(fileSystem))).toEqual(['1.json']);
});

it.each(['open', 'write', 'sync'] as const)(
  'if preallocation fails in %s, the log creates a file',
  async (call) => {
    const fileSystem = new FaultyFileSystem();
    const warnings: string[] = [];
    const model = new ModelLog(openLog(fileSystem, warnings));
    await model.open();
    fileSystem.inject({ call, path: /next/, code: 'ENOSPC', times: Infinity });
    for (let index = 1; index <= 6; index++) await model.append(index, 1, 1, undefined, 1500);
    expect(Object.keys(logFilesOf(fileSystem))).toEqual(['1.json', '4.json']);
    expect(warnings).toEqual([]);
    const left = new FaultyFileSystem(fileSystem.disk.afterPowerCut([]));
    await checkLog(() => openLog(left), model.promised);
  },
);
