import { describe, expect, it, vi } from 'vitest';
import { WalLogStore, isWalStorageError } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';
import type { InjectedFault } from '../src/testing/index.ts';
import { ModelLog, checkLog, contentsOf, toEntry } from './log-model.ts';

/** By default, each append gets its own file. */
function openLog(fileSystem: FaultyFileSystem, warnings: string[] = [], fileSizeBytes = 1): WalLogStore {
  return new WalLogStore({
    dataDir: '/data',
    identity: { clusterId: 'c', nodeId: 1 },
    fileSystem,
    onWarning: ({ code }) => warnings.push(code),
    payload: 'json',
    entriesPerFile: Infinity,
    fileSizeBytes,
    tailCacheSizeBytes: 0,
  });
}

interface Started {
  readonly fileSystem: FaultyFileSystem;
  readonly store: WalLogStore;
  readonly model: ModelLog;
  readonly warnings: string[];
}

async function started(): Promise<Started> {
  const fileSystem = new FaultyFileSystem();
  const warnings: string[] = [];
  const store = openLog(fileSystem, warnings);
  const model = new ModelLog(store);
  await model.open();
  await model.append(1, 3, 1, { term: 1, vote: 1 });
  return { fileSystem, store, model, warnings };
}

function usedOf(fileSystem: FaultyFileSystem): number {
  return [...fileSystem.disk.contents()].reduce((sum, [, content]) => sum + content.length, 0);
}

describe('a failing disk', () => {
  const faults: [string, InjectedFault, string][] = [
    ['fsync of the log fails', { call: 'sync', path: /wal/, code: 'EIO' }, 'io'],
    ['fsync of the directory fails', { call: 'syncDirectory', path: /wal/, code: 'EIO' }, 'io'],
    ['fsync of the vote fails', { call: 'sync', path: /vote/, code: 'EIO' }, 'io'],
    ['the vote cannot be renamed', { call: 'rename', path: /vote/, code: 'EIO' }, 'io'],
    [
      'fsync of the directory fails with ENOSPC',
      { call: 'syncDirectory', path: /wal/, code: 'ENOSPC' },
      'io',
    ],
  ];

  it.each(faults)('makes the store refuse all later writes if %s once', async (_, fault, code) => {
    const { fileSystem, store, model } = await started();
    fileSystem.inject(fault);
    const failed = await model.append(4, 2, 2, { term: 2, vote: 2 }).catch((error: unknown) => error);
    expect(failed).toMatchObject({ code });
    const calls = () =>
      [...fileSystem.calls]
        .filter(([call]) => /sync|write|rename|remove/.test(call))
        .map(([, count]) => count);
    const before = calls();
    await expect(store.append({ entries: [], hardState: undefined, mustSync: true })).rejects.toMatchObject({
      code: 'failed',
      cause: failed,
    });
    await expect(store.compact(store.lastIndex())).rejects.toMatchObject({ code: 'failed' });
    expect(calls(), 'calls that change the disk after the failure').toEqual(before);
    expect(contentsOf(store).entries, 'reads still work').toHaveLength(3);
    await store.close();
    for (const disk of [fileSystem.disk.afterPowerCut([]), fileSystem.disk.afterShutdown()]) {
      const left = new FaultyFileSystem(disk);
      await checkLog(() => openLog(left), model.promised);
    }
  });

  it('does not include invalid arguments: the store accepts later writes', async () => {
    const { store, model } = await started();
    await expect(
      store.append({
        entries: [toEntry({ index: 7, term: 1, text: '{}' })],
        hardState: undefined,
        mustSync: true,
      }),
    ).rejects.toMatchObject({ code: 'invalidArgument' });
    await model.append(4, 1, 1);
    expect(contentsOf(store).entries).toHaveLength(4);
    await store.close();
  });
});

describe('a full disk', () => {
  const shortages: [string, InjectedFault][] = [
    ['a write to the log fails', { call: 'write', path: /wal/, code: 'ENOSPC' }],
    ['a write to the log is incomplete', { call: 'write', path: /wal/, code: 'ENOSPC', writtenBytes: 70 }],
    ['only the fsync fails', { call: 'sync', path: /wal/, code: 'ENOSPC' }],
    ['a write of the vote fails', { call: 'write', path: /vote/, code: 'ENOSPC' }],
    ['a quota is exceeded', { call: 'open', path: /wal/, code: 'EDQUOT' }],
    ['no file descriptor is left', { call: 'open', path: /wal/, code: 'EMFILE' }],
  ];

  it.each(shortages)('makes an append wait if %s', async (_, fault) => {
    const { fileSystem, store, model, warnings } = await started();
    fileSystem.inject({ ...fault, times: Infinity });
    let acknowledged = false;
    const appending = model.append(4, 2, 2, { term: 2, vote: 2 }).then(() => (acknowledged = true));
    await vi.waitFor(
      () => expect(store.shortage).toBe(fault.code === 'EMFILE' ? 'tooManyFiles' : 'diskFull'),
      60_000,
    );
    expect(acknowledged).toBe(false);
    expect(contentsOf(store).entries, 'reads still work').toHaveLength(3);
    for (const disk of [fileSystem.disk.afterPowerCut([]), fileSystem.disk.afterShutdown()]) {
      const left = new FaultyFileSystem(disk);
      await checkLog(() => openLog(left), model.promised);
    }
    fileSystem.clearFaults();
    await appending;
    expect(store.shortage).toBeUndefined();
    expect(warnings).toEqual(['writesPaused', 'writesResumed']);
    await model.append(6, 1, 2);
    await store.close();
    const left = new FaultyFileSystem(fileSystem.disk.afterPowerCut([]));
    await checkLog(() => openLog(left), model.promised);
  });

  it('does not prevent closing the store and opening it again', async () => {
    const { fileSystem, store, model } = await started();
    fileSystem.limitCapacity(usedOf(fileSystem) + 200);
    const appending = expect(model.append(4, 1, 1, undefined, 500)).rejects.toMatchObject({
      code: 'diskFull',
    });
    await vi.waitFor(() => expect(store.shortage).toBe('diskFull'), 60_000);
    store.interrupt();
    await appending;
    await store.close();

    const stillFull = openLog(fileSystem);
    await stillFull.open();
    expect(contentsOf(stillFull).entries).toHaveLength(3);
    await stillFull.close();

    fileSystem.clearFaults();
    await checkLog(() => openLog(fileSystem), model.promised);
  });

  it('does not affect appends that fit into preallocated space', async () => {
    const fileSystem = new FaultyFileSystem();
    const warnings: string[] = [];
    const store = openLog(fileSystem, warnings, 1024 * 1024);
    const model = new ModelLog(store);
    await model.open();
    await model.append(1, 1, 1, { term: 1, vote: 1 });
    fileSystem.limitCapacity(usedOf(fileSystem));
    await model.append(2, 3, 1);
    expect(warnings).toEqual([]);
    const appending = model.append(5, 1, 1, undefined, 5000);
    await vi.waitFor(() => expect(warnings).toEqual(['writesPaused']), 60_000);
    const left = new FaultyFileSystem(fileSystem.disk.afterShutdown());
    await checkLog(() => openLog(left), model.promised);
    fileSystem.clearFaults();
    await appending;
    await store.close();
    await checkLog(() => openLog(fileSystem), model.promised);
  });
});

describe('a disk that is full at startup', () => {
  it('does not prevent the start', async () => {
    const { fileSystem, store } = await started();
    await store.close();
    const left = new FaultyFileSystem(fileSystem.disk.afterShutdown());
    left.limitCapacity(usedOf(left));
    const again = openLog(left);
    await again.open();
    expect(contentsOf(again).entries).toHaveLength(3);
    await again.close();
  });

  it('does not prevent the removal of an interrupted append', async () => {
    const { fileSystem, store, model } = await started();
    await model.append(4, 3, 1);
    await store.close();
    const left = new FaultyFileSystem(fileSystem.disk.afterShutdown());
    left.putFile('/data/raft/wal/4.json', left.content('/data/raft/wal/4.json').slice(0, -10));
    left.limitCapacity(usedOf(left));
    const again = openLog(left);
    await again.open();
    expect(contentsOf(again).entries).toHaveLength(3);
    await again.close();
    expect(left.disk.exists('/data/raft/wal/4.json')).toBe(false);
  });
});

describe('a log file that is deleted at run time', () => {
  it('makes the next append fail', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openLog(fileSystem, [], 1024 * 1024);
    const model = new ModelLog(store);
    await model.open();
    await model.append(1, 1, 1, { term: 1, vote: 1 });
    fileSystem.deleteFile('/data/raft/wal/1.json');
    await expect(model.append(2, 1, 1)).rejects.toMatchObject({ code: 'io', path: '/data/raft/wal/1.json' });
    await store.close();
  });
});

describe('a bit that flips at run time', () => {
  it('is reported when the entry is read', async () => {
    const { fileSystem, store } = await started();
    fileSystem.flipBit('/data/raft/wal/1.json', 8 * 150);
    const error = await Promise.resolve()
      .then(() => contentsOf(store))
      .catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'corrupt', path: '/data/raft/wal/1.json', index: 1, line: 1 });
    expect(isWalStorageError(error) && error.repair.length).toBeGreaterThan(0);
    await store.close();
  });
});
