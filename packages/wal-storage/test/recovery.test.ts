/** Tests every row of RECOVERY.md. */
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { describe, expect, it } from 'vitest';
import { WalLogStore } from '../src/index.ts';
import type { WalStorage } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';
import { ALL, RAFT, cut, damage, directory, listing, save, storageOn, wal } from './damaged-directory.ts';
import { ModelLog, contentsOf } from './log-model.ts';
import { matching } from './matching.ts';

async function refused(
  fileSystem: FaultyFileSystem,
  identity?: { clusterId?: string; nodeId?: number },
): Promise<unknown> {
  const before = listing(fileSystem);
  const { storage } = storageOn(fileSystem, identity);
  const error = await storage.log.open().then(
    () => 'opened without an error',
    (thrown: unknown) => thrown,
  );
  expect(listing(fileSystem), 'a refused directory is unchanged').toEqual(before);
  return error;
}

async function accepted(
  fileSystem: FaultyFileSystem,
): Promise<{ indexes: number[]; warnings: string[]; storage: WalStorage }> {
  const { storage, warnings } = storageOn(fileSystem);
  await storage.log.open();
  await storage.snapshots.open();
  const indexes = contentsOf(storage.log).entries.map((entry) => entry.index);
  return { indexes, warnings: warnings.map((warning) => warning.code), storage };
}

describe('the directory', () => {
  it('R1: an empty directory is initialized', async () => {
    const fileSystem = new FaultyFileSystem();
    const { indexes, warnings } = await accepted(fileSystem);
    expect([indexes, warnings]).toEqual([[], []]);
    for (const name of ['identity', 'vote', 'bounds'])
      expect(fileSystem.disk.exists(`${RAFT}/${name}.json`)).toBe(true);
  });

  it('R2: an interrupted initialization is repeated', async () => {
    const fileSystem = new FaultyFileSystem();
    fileSystem.inject({ call: 'rename', path: /identity/, code: 'EIO' });
    expect(
      await storageOn(fileSystem)
        .storage.log.open()
        .catch((error: unknown) => error),
    ).toMatchObject({ code: 'io' });
    expect((await accepted(fileSystem)).indexes).toEqual([]);
  });

  it('R3: a directory with data but without an identity is refused', async () => {
    const fileSystem = await directory();
    fileSystem.deleteFile(`${RAFT}/identity.json`);
    expect(await refused(fileSystem)).toMatchObject({
      code: 'metadataMissing',
      path: `${RAFT}/identity.json`,
    });
    for (const file of [1, 4, 6, 7]) fileSystem.deleteFile(wal(file));
    expect(await refused(fileSystem), 'with only the vote').toMatchObject({ code: 'metadataMissing' });
  });

  it('R4: the directory of another cluster or member is refused', async () => {
    const fileSystem = await directory();
    expect(await refused(fileSystem, { clusterId: 'other' })).toMatchObject({ code: 'foreignDirectory' });
    expect(await refused(fileSystem, { nodeId: 2 })).toMatchObject({
      code: 'foreignDirectory',
      message: matching(/member 1 of cluster alps.*member 2/),
    });
  });

  it('R5: a newer format is refused', async () => {
    const fileSystem = await directory();
    const { encodeDocument } = await import('../src/checksum.ts');
    fileSystem.putFile(`${RAFT}/identity.json`, encodeDocument({ format: 4, something: 'new' }));
    expect(await refused(fileSystem)).toMatchObject({ code: 'newerFormat', message: matching(/format 4/) });
  });

  it('R6: a directory in use is refused', async () => {
    const fileSystem = await directory();
    const { storage } = await accepted(fileSystem);
    expect(await refused(fileSystem)).toMatchObject({ code: 'locked' });
    await storage.log.close();
    expect((await accepted(fileSystem)).indexes).toEqual(ALL);
  });

  it.each(['wal', 'snapshots'])('R7: a directory without %s/ is refused', async (name) => {
    const whole = await directory();
    const fileSystem = new FaultyFileSystem();
    fileSystem.disk.makeDirectory(RAFT);
    for (const [path, content] of whole.disk.contents()) {
      if (path.split('/').length === 4) fileSystem.putFile(path, content);
    }
    if (name === 'snapshots') fileSystem.disk.makeDirectory(`${RAFT}/wal`);
    expect(await refused(fileSystem)).toMatchObject({ code: 'metadataMissing', path: `${RAFT}/${name}` });
  });

  it.each([
    ['a log file cannot be read', { call: 'readSync', path: /wal/, code: 'EACCES' }],
    ['the directory cannot be listed', { call: 'list', path: /wal/, code: 'EACCES' }],
    ['the vote cannot be read', { call: 'readSync', path: /vote/, code: 'EPERM' }],
  ] as const)('R8: the directory is refused if %s', async (_, fault) => {
    const fileSystem = await directory();
    fileSystem.inject(fault);
    expect(await refused(fileSystem)).toMatchObject({
      code: 'permission',
      message: matching(/must own the data directory/),
    });
  });
});

describe('the metadata', () => {
  it('R9: a missing vote is refused', async () => {
    const fileSystem = await directory();
    fileSystem.deleteFile(`${RAFT}/vote.json`);
    expect(await refused(fileSystem)).toMatchObject({
      code: 'voteMissing',
      path: `${RAFT}/vote.json`,
      message: matching(/repair/),
    });
  });

  it('R10: a torn or damaged vote is refused', async () => {
    const fileSystem = await directory();
    damage(fileSystem, `${RAFT}/vote.json`, 30);
    expect(await refused(fileSystem)).toMatchObject({ code: 'voteCorrupt' });
    cut(fileSystem, `${RAFT}/vote.json`, 0);
    expect(await refused(fileSystem)).toMatchObject({ code: 'voteCorrupt' });
  });

  it('R11: missing or damaged bounds are refused', async () => {
    const fileSystem = await directory();
    damage(fileSystem, `${RAFT}/bounds.json`, 30);
    expect(await refused(fileSystem)).toMatchObject({ code: 'corrupt', path: `${RAFT}/bounds.json` });
    fileSystem.deleteFile(`${RAFT}/bounds.json`);
    expect(await refused(fileSystem)).toMatchObject({ code: 'metadataMissing' });
  });

  it('R12: a missing commit hint is accepted', async () => {
    const fileSystem = await directory({ commit: 8 });
    fileSystem.deleteFile(`${RAFT}/committed.json`);
    expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: [] });
  });

  it('R13: a torn commit hint is ignored', async () => {
    const fileSystem = await directory({ commit: 8 });
    cut(fileSystem, `${RAFT}/committed.json`, 50);
    expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: ['commitHintIgnored'] });
  });

  it('R14: a commit hint beyond the log is refused', async () => {
    const fileSystem = await directory({ commit: 8 });
    fileSystem.deleteFile(wal(7));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'committedBeyondLog',
      index: 7,
      message: matching(/entries 7 to 8 are lost/),
    });
  });
});

describe('a reset', () => {
  it('limits the commit hint to the end of the log', async () => {
    const fileSystem = await directory();
    const { storage } = await accepted(fileSystem);
    const hardState = { term: toTerm(5), vote: toNodeId(0), commit: toLogIndex(70) };
    await storage.log.reset(toLogIndex(50), toTerm(4), hardState);
    await storage.log.close();
    const log = new WalLogStore({
      dataDir: '/data',
      identity: { clusterId: 'alps', nodeId: 1 },
      fileSystem: new FaultyFileSystem(fileSystem.disk.afterShutdown()),
      onWarning: () => undefined,
      payload: 'json',
      entriesPerFile: 10,
      tailCacheSizeBytes: 0,
    });
    expect(await log.open()).toMatchObject({ lastIndex: 50, hardState: { term: 5, commit: 50 } });
  });
});

describe('the log', () => {
  it.each([
    ['in its last line', -1],
    ['between two lines', undefined],
    ['in its first line', 100],
    ['after one byte', 1],
  ])('R15: an append that was interrupted %s is removed', async (_, length) => {
    const fileSystem = await directory({ commit: 6 });
    const text = Buffer.from(fileSystem.content(wal(7))).toString('latin1');
    cut(fileSystem, wal(7), length ?? text.indexOf('\n', text.indexOf('\n') + 1) + 1);
    const indexes = [1, 2, 3, 4, 5, 6];
    expect(await accepted(fileSystem)).toMatchObject({ indexes, warnings: ['tornTailDropped'] });
    expect(await accepted(new FaultyFileSystem(fileSystem.disk.afterPowerCut([])))).toMatchObject({
      indexes,
      warnings: [],
    });
  });

  it.each([
    ['zeros', 0],
    ['newlines', 0x0a],
  ])('R15: an append is removed if one of its sectors contains only %s', async (_, byte) => {
    const fileSystem = await directory();
    const content = Uint8Array.from(fileSystem.content(wal(7)));
    fileSystem.putFile(wal(7), content.fill(byte, 1024, 1536));
    expect(await accepted(fileSystem)).toMatchObject({
      indexes: [1, 2, 3, 4, 5, 6],
      warnings: ['tornTailDropped'],
    });
  });

  it('R15: complete appends before an interrupted one are kept', async () => {
    const fileSystem = await directory();
    const content = fileSystem.content(wal(7));
    fileSystem.putFile(wal(7), Buffer.concat([content, Buffer.from('{"crc32c":"0123')]));
    expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: ['tornTailDropped'] });
    expect(fileSystem.content(wal(7))).toEqual(content);
  });

  it('R16: an empty last file is removed', async () => {
    const fileSystem = await directory();
    fileSystem.putFile(wal(11), new Uint8Array());
    expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: ['tornTailDropped'] });
    expect(fileSystem.disk.exists(wal(11))).toBe(false);
  });

  it('R17: an interrupted append is refused if one of its entries was committed', async () => {
    const fileSystem = await directory({ commit: 9 });
    cut(fileSystem, wal(7), 700);
    expect(await refused(fileSystem)).toMatchObject({ code: 'committedBeyondLog', index: 7 });
  });

  it('R18: an incomplete append is refused if it is not in the last file', async () => {
    const fileSystem = await directory();
    cut(fileSystem, wal(4), -1);
    expect(await refused(fileSystem)).toMatchObject({ code: 'corrupt', path: wal(4), line: 2, index: 5 });
    cut(fileSystem, wal(4), 0);
    expect(await refused(fileSystem)).toMatchObject({ code: 'hole', index: 4 });
  });

  it('R18: an incomplete append is refused if some of its entries were compacted', async () => {
    const fileSystem = await directory({ snapshots: [8], compactTo: 8 });
    cut(fileSystem, wal(7), -1);
    expect(await refused(fileSystem)).toMatchObject({ code: 'corrupt', path: wal(7), line: 4, index: 10 });
  });

  it.each([1, 4, 6, 7])('R19: a wrong checksum in file %i is refused', async (file) => {
    const fileSystem = await directory();
    damage(fileSystem, wal(file));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'corrupt',
      path: wal(file),
      line: 1,
      index: file,
      repair: [
        /call repairWal .* "pact-journal wal repair" if/,
        /copies the data from the other members/,
      ].map((text) => expect.stringMatching(text) as unknown),
    });
  });

  it('R20: a missing file is refused', async () => {
    const fileSystem = await directory();
    fileSystem.deleteFile(wal(4));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'hole',
      index: 4,
      path: wal(6),
      message: matching(/entries 4 to 5 are missing/),
    });
  });

  it('R21: a missing first file is refused', async () => {
    const fileSystem = await directory();
    fileSystem.deleteFile(wal(1));
    expect(await refused(fileSystem)).toMatchObject({ code: 'hole', index: 1 });
    const compacted = await directory({ snapshots: [5], compactTo: 5 });
    compacted.deleteFile(wal(6));
    expect(await refused(compacted)).toMatchObject({ code: 'hole', index: 6 });
  });

  it('R22: overlapping and duplicate files are refused', async () => {
    const fileSystem = await directory();
    fileSystem.putFile(wal(5), fileSystem.content(wal(4)));
    expect(await refused(fileSystem)).toMatchObject({ code: 'overlap', path: wal(5), index: 5 });
  });

  it('R23: a valid file of another log is refused', async () => {
    const fileSystem = await directory();
    const other = new FaultyFileSystem();
    const { storage } = storageOn(other);
    const model = new ModelLog(storage.log);
    await model.open();
    await model.append(1, 5, 1, { term: 1, vote: 1 }, 30);
    await model.append(6, 1, 1);
    fileSystem.putFile(wal(6), other.content(wal(6)));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'corrupt',
      path: wal(6),
      line: 1,
      message: matching(/does not follow entry 5/),
    });
  });

  it('R24: an unfinished truncation is finished', async () => {
    const fileSystem = await directory();
    fileSystem.inject({ call: 'remove', path: /wal.7.json$/, code: 'EIO' });
    const { storage } = storageOn(fileSystem);
    await storage.log.open();
    const conflict = {
      index: toLogIndex(5),
      term: toTerm(3),
      type: 'normal' as const,
      data: Buffer.from('{}'),
    };
    const hardState = { term: toTerm(3), vote: toNodeId(0), commit: toLogIndex(0) };
    await expect(
      storage.log.append({ entries: [conflict], hardState, mustSync: true }),
    ).rejects.toMatchObject({ code: 'io' });
    const left = new FaultyFileSystem(fileSystem.disk.afterPowerCut([]));
    expect(left.disk.exists(wal(7))).toBe(true);
    expect((await accepted(left)).indexes).toEqual([1, 2, 3, 4]);
  });

  it('R25: compacted files are deleted', async () => {
    const fileSystem = await directory({ snapshots: [6], compactTo: 6 });
    const before = await directory();
    for (const file of [1, 4]) fileSystem.putFile(wal(file), before.content(wal(file)));
    expect((await accepted(fileSystem)).indexes).toEqual([7, 8, 9, 10]);
    expect(fileSystem.disk.exists(wal(1))).toBe(false);
    expect(fileSystem.disk.exists(wal(7))).toBe(true);
  });

  it('R26: temporary files are deleted', async () => {
    const fileSystem = await directory();
    fileSystem.putFile(`${RAFT}/vote.json.tmp`, Buffer.from('half'));
    fileSystem.putFile(`${wal(6)}.tmp`, Buffer.from('half'));
    expect(await accepted(fileSystem)).toMatchObject({
      indexes: ALL,
      warnings: ['temporaryRemoved', 'temporaryRemoved'],
    });
    expect(Object.keys(listing(fileSystem)).filter((path) => path.endsWith('.tmp'))).toEqual([]);
  });

  it.each(['README', '7.json.bak', '007.json', 'x.json', '-1.json'])(
    'R27: an unknown file %s is ignored',
    async (name) => {
      const fileSystem = await directory();
      fileSystem.putFile(`${RAFT}/wal/${name}`, Buffer.from('not ours'));
      expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: ['foreignFile'] });
      expect(fileSystem.content(`${RAFT}/wal/${name}`)).toEqual(Uint8Array.from(Buffer.from('not ours')));
    },
  );

  it('R28: an append that a killed process did not sync is made durable', async () => {
    const fileSystem = new FaultyFileSystem();
    const { storage } = storageOn(fileSystem);
    const model = new ModelLog(storage.log);
    await model.open();
    fileSystem.inject({ call: 'syncDirectory', path: /wal$/, code: 'EIO' });
    fileSystem.inject({ call: 'sync', path: /wal/, code: 'EIO' });
    await expect(model.append(1, 2, 1, { term: 1, vote: 1 })).rejects.toMatchObject({ code: 'io' });
    const next = new FaultyFileSystem(fileSystem.disk.fork());
    expect((await accepted(next)).indexes).toEqual([1, 2]);
    expect((await accepted(new FaultyFileSystem(next.disk.afterPowerCut([])))).indexes).toEqual([1, 2]);
  });
});

describe('snapshots', () => {
  const snapshot = (index: number, term: number): string => `${RAFT}/snapshots/snap-${term}-${index}.json`;

  it('R29: an incomplete snapshot is deleted', async () => {
    const fileSystem = await directory({ snapshots: [5] });
    fileSystem.putFile(`${snapshot(6, 1)}.tmp`, fileSystem.content(snapshot(5, 1)).slice(0, 200));
    const { warnings, storage } = await accepted(fileSystem);
    expect([warnings, storage.snapshots.latest()?.meta.index]).toEqual([['temporaryRemoved'], 5]);
  });

  it.each(['the snapshot', 'its chunk'])('R30: if %s is damaged, an older snapshot is used', async (what) => {
    const fileSystem = await directory({ snapshots: [5, 8], compactTo: 5 });
    damage(fileSystem, what === 'the snapshot' ? snapshot(8, 2) : newestChunk(fileSystem, 8), 20);
    const { warnings, storage, indexes } = await accepted(fileSystem);
    expect([warnings, storage.snapshots.latest()?.meta.index]).toEqual([['snapshotIgnored'], 5]);
    expect(indexes).toEqual([6, 7, 8, 9, 10]);
  });

  it('R31: a log is refused if no usable snapshot contains the entries before it', async () => {
    const fileSystem = await directory({ snapshots: [5, 8], compactTo: 8 });
    damage(fileSystem, snapshot(8, 2));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'logWithoutSnapshot',
      message: matching(/starts at entry 9.*ends at entry 5/),
    });
    fileSystem.deleteFile(snapshot(5, 1));
    fileSystem.deleteFile(snapshot(8, 2));
    expect(await refused(fileSystem)).toMatchObject({
      code: 'logWithoutSnapshot',
      message: matching(/no usable snapshot/),
    });
  });

  it.each([
    ['is newer than the log', 50, 3],
    ['has a different entry than the log', 9, 3],
  ])('R32: the log is reset if a snapshot %s', async (_, index, term) => {
    const fileSystem = await directory();
    const { storage: other } = storageOn(new FaultyFileSystem(), { nodeId: 2 });
    await other.log.open();
    await other.snapshots.open();
    await save(other, index, term);
    const stored = other.snapshots.latest();
    if (stored === undefined) throw new Error('no snapshot was saved');
    const { storage } = await accepted(fileSystem);
    await storage.snapshots.receive(stored, other.snapshots, new AbortController().signal);
    await storage.snapshots.install(stored);

    const left = new FaultyFileSystem(fileSystem.disk.afterPowerCut([]));
    const again = await accepted(left);
    expect(again.warnings).toEqual(['snapshotBeyondLog']);
    expect([again.storage.log.firstIndex(), again.storage.log.lastIndex()]).toEqual([index + 1, index]);
    expect(again.storage.log.term(toLogIndex(index))).toBe(term);
    expect(JSON.parse(Buffer.from(left.content(`${RAFT}/vote.json`)).toString())).toMatchObject({
      term: 3,
      vote: 0,
    });
    expect((await accepted(new FaultyFileSystem(left.disk.afterPowerCut([])))).warnings).toEqual([]);
  });

  it('R33: a partly received snapshot is kept', async () => {
    const fileSystem = await directory();
    fileSystem.putFile(`${RAFT}/snapshots/partial/${'a'.repeat(64)}.part`, Buffer.from('half'));
    expect(await accepted(fileSystem)).toMatchObject({ indexes: ALL, warnings: [] });
    expect(fileSystem.disk.exists(`${RAFT}/snapshots/partial/${'a'.repeat(64)}.part`)).toBe(true);
  });

  it('R34: a snapshot of another cluster is ignored', async () => {
    const fileSystem = await directory();
    const foreign = new FaultyFileSystem();
    const { storage } = storageOn(foreign, { clusterId: 'other' });
    await storage.log.open();
    await save(storage, 20, 1);
    fileSystem.putFile(snapshot(20, 1), foreign.content(snapshot(20, 1)));
    const opened = await accepted(fileSystem);
    expect([opened.indexes, opened.warnings]).toEqual([ALL, ['snapshotIgnored']]);
    expect(opened.storage.snapshots.latest()).toBeUndefined();
  });

  function newestChunk(fileSystem: FaultyFileSystem, index: number): string {
    const text = Buffer.from(fileSystem.content(snapshot(index, 2))).toString('utf8');
    const sha256 = /"sha256":"([0-9a-f]{64})"/.exec(text)?.[1];
    return `${RAFT}/snapshots/chunks/${sha256 ?? 'none'}.jsonl.zst`;
  }
});
