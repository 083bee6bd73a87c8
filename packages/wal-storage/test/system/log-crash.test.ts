import { describe, expect, it } from 'vitest';
import { WalLogStore } from '../../src/index.ts';
import { FaultyFileSystem, exploreCrashes } from '../../src/testing/index.ts';
import { ModelLog, checkDurableAfterOpen, checkLog } from '../log-model.ts';

interface FileLimits {
  readonly entriesPerFile?: number;
  readonly fileSizeBytes?: number;
}

function openLog(fileSystem: FaultyFileSystem, limits: FileLimits): WalLogStore {
  return new WalLogStore({
    dataDir: '/data',
    identity: { clusterId: 'c', nodeId: 1 },
    fileSystem,
    onWarning: () => undefined,
    payload: 'json',
    entriesPerFile: Infinity,
    tailCacheSizeBytes: 0,
    ...limits,
  });
}

/**
 * Makes every kind of change: appends, new votes, conflicts within a file and across files, compactions and a reset.
 */
async function workload(model: ModelLog, store: WalLogStore): Promise<void> {
  await model.open();
  await model.append(1, 1, 1, { term: 1, vote: 1 });
  await model.append(2, 4, 1);
  await model.commit(2);
  await model.append(6, 1, 1);
  await model.append(4, 1, 2, { term: 2, vote: 3 });
  await model.append(5, 3, 2, undefined, 600);
  await model.append(8, 1, 2);
  await model.append(8, 2, 3, { term: 3, vote: 0 });
  await model.commit(8);
  await model.compact(2);
  await store.idle();
  await model.compact(6);
  await model.append(10, 2, 3);
  await store.idle();
  await model.compact(11);
  await model.append(12, 1, 4, { term: 4, vote: 2 });
  await model.reset(100, 7, { term: 7, vote: 0 });
  await model.append(101, 6, 8, { term: 8, vote: 1 });
  await model.commit(103);
  await model.compact(103);
  await model.append(105, 1, 9, { term: 9, vote: 1 });
  await store.close();
}

interface Exploration extends FileLimits {
  readonly workload?: typeof workload;
  readonly fileSystem?: FaultyFileSystem;
  readonly alsoDuringRecovery?: boolean;
  readonly cutsPerWrite?: number;
}

async function explore(options: Exploration): Promise<{ cuts: number; images: number }> {
  const { entriesPerFile = Infinity, fileSizeBytes = 3000, cutsPerWrite = 4 } = options;
  const fileSystem = options.fileSystem ?? new FaultyFileSystem();
  const limits = { entriesPerFile, fileSizeBytes };
  const store = openLog(fileSystem, limits);
  const model = new ModelLog(store);
  return exploreCrashes({
    fileSystem,
    cutsPerWrite,
    workload: () => (options.workload ?? workload)(model, store),
    promised: () => model.promised,
    check: (left, promised) => checkLog(() => openLog(left, limits), promised),
    checkKilled: (left, promised) =>
      checkDurableAfterOpen(
        (disk) => openLog(disk === undefined ? left : new FaultyFileSystem(disk), limits),
        left,
        promised,
      ),
    ...(options.alsoDuringRecovery === true
      ? {
          recover: async (left: FaultyFileSystem) => {
            const again = openLog(left, limits);
            await again.open();
            await again.close();
          },
        }
      : {}),
  });
}

/** Reports success for every sync of a directory, but does nothing. */
class UnsyncedDirectories extends FaultyFileSystem {
  override async syncDirectory(): Promise<void> {}
}

/** Ignores the sync of matching files, as if the store had forgotten it. */
class UnsyncedFiles extends FaultyFileSystem {
  readonly #which: RegExp;

  constructor(which: RegExp) {
    super();
    this.#which = which;
  }

  override async open(
    ...[path, mode]: Parameters<FaultyFileSystem['open']>
  ): ReturnType<FaultyFileSystem['open']> {
    const file = await super.open(path, mode);
    if (!this.#which.test(path)) return file;
    return { ...file, sync: async () => undefined, writeDurably: file.write };
  }
}

/** A disk that is full during the first write to each file. The second attempt succeeds. */
class TemporarilyFullDisk extends FaultyFileSystem {
  readonly #refused = new Set<string>();

  get refusedWrites(): number {
    return this.#refused.size;
  }

  override async open(
    ...[path, mode]: Parameters<FaultyFileSystem['open']>
  ): ReturnType<FaultyFileSystem['open']> {
    const file = await super.open(path, mode);
    const refusing =
      (write: typeof file.write): typeof file.write =>
      async (data, position) => {
        // Before the log is open, writes are not retried.
        if (this.#refused.has(path) || !this.disk.exists('/data/raft/identity.json'))
          return write(data, position);
        this.#refused.add(path);
        await file.write(data.subarray(0, data.length / 2), position);
        throw Object.assign(new Error('ENOSPC: write'), { code: 'ENOSPC', errno: -1, syscall: 'write' });
      };
    return { ...file, write: refusing(file.write), writeDurably: refusing(file.writeDurably) };
  }
}

describe('a power failure at every system call', () => {
  it('loses no acknowledged entry if the disk is sometimes full', async () => {
    const fileSystem = new TemporarilyFullDisk();
    const { images } = await explore({
      fileSizeBytes: 1,
      fileSystem,
      cutsPerWrite: 2,
      workload: async (model, store) => {
        await model.open();
        await model.append(1, 3, 1, { term: 1, vote: 1 });
        await model.append(3, 1, 2, { term: 2, vote: 2 });
        await model.commit(2);
        await model.compact(2);
        await store.close();
      },
    });
    expect(fileSystem.refusedWrites).toBeGreaterThan(5);
    expect(images).toBeGreaterThan(50);
  });

  it.each<[string, FileLimits]>([
    ['all in one file', { fileSizeBytes: 1_000_000 }],
    ['several appends per file', {}],
    ['one append per file', { fileSizeBytes: 1 }],
    ['one entry per file', { entriesPerFile: 1 }],
  ])('loses no acknowledged entry and brings no deleted one back, with %s', async (_, limits) => {
    const { cuts, images } = await explore({ ...limits, cutsPerWrite: 12 });
    expect(cuts).toBeGreaterThan(100);
    expect(images).toBeGreaterThan(300);
  });

  it('loses no acknowledged entry if a write is torn at any byte', async () => {
    const fileSystem = new FaultyFileSystem();
    const store = openLog(fileSystem, { fileSizeBytes: 1 });
    const model = new ModelLog(store);
    await model.open();
    await model.append(1, 2, 1, { term: 1, vote: 1 });
    const { images } = await exploreCrashes({
      fileSystem,
      cutsPerWrite: Infinity,
      workload: () => model.append(3, 3, 1),
      promised: () => model.promised,
      check: (left, promised) => checkLog(() => openLog(left, {}), promised),
    });
    expect(images).toBeGreaterThan(400);
  });

  it('loses no acknowledged entry if the power fails again during recovery', async () => {
    const { images } = await explore({ alsoDuringRecovery: true });
    expect(images).toBeGreaterThan(600);
  });

  it.each([
    ['directories are not synced', new UnsyncedDirectories()],
    ['the log is not synced', new UnsyncedFiles(/wal\/[0-9]+\.json$/)],
    ['rewritten log files are not synced', new UnsyncedFiles(/wal\/[0-9]+\.json\.tmp$/)],
    ['the vote is not synced', new UnsyncedFiles(/vote\.json/)],
    ['the bounds are not synced', new UnsyncedFiles(/bounds\.json/)],
  ])('is detected by this test if %s', async (_, fileSystem) => {
    await expect(explore({ fileSystem })).rejects.toThrow(/after a power cut at call/);
  });
});
