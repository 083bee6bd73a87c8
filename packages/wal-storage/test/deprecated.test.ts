/** Programs that were written for the first release. */
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import type { Entry, LogStore } from '@pact-journal/raft-core';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DiskFileSystem, openWalStorage } from '../src/index.ts';
import type { FileSystem, Identity, OpenFile, StorageWarning } from '../src/index.ts';
import { FaultyFileSystem } from '../src/testing/index.ts';
import type { CallObserver, SystemCall } from '../src/testing/index.ts';

const identity: Identity = { clusterId: 'test', nodeId: 1 };
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (data: Uint8Array): string => new TextDecoder().decode(data);

/** Its files have neither `truncate` nor `isAt`, and only `renameDurably` renames at once. */
class FirstFileSystem extends FaultyFileSystem {
  override async open(path: string, mode: 'read' | 'create' | 'update'): Promise<OpenFile> {
    const { read, write, empty, writeDurably, sync, close } = await super.open(path, mode);
    return { read, write, empty, writeDurably, sync, close } as OpenFile;
  }

  override async rename(from: string, to: string): Promise<void> {
    await this.size(from);
    await super.rename(from, to);
  }

  override async renameDurably(from: string, to: string): Promise<void> {
    await super.rename(from, to);
    await this.syncDirectory(join(to, '..'));
  }
}

async function openLog(fileSystem: FileSystem, warnings: StorageWarning[] = []): Promise<LogStore> {
  const onWarning = (warning: StorageWarning): void => void warnings.push(warning);
  const { log } = openWalStorage({ ...identity, dataDir: '/data', fileSystem, onWarning });
  await log.open();
  return log;
}

function append(log: LogStore, from: number, term: number, ...texts: string[]): Promise<void> {
  const entries = texts.map((text, at): Entry => ({
    type: 'normal',
    index: toLogIndex(from + at),
    term: toTerm(term),
    data: bytes(text),
  }));
  return log.append({ entries, hardState: undefined, mustSync: true });
}

function textsIn(log: LogStore): readonly string[] {
  return log
    .entries(toLogIndex(1), toLogIndex(log.lastIndex() + 1), Infinity)
    .map(({ data }) => textOf(data));
}

async function logFile(fileSystem: FileSystem): Promise<string> {
  const items = await fileSystem.list('/data/raft/wal');
  return `/data/raft/wal/${items.find(({ name }) => name.endsWith('.json'))?.name ?? ''}`;
}

describe('a file system without truncate and isAt', () => {
  it('keeps the log through a conflict, a torn append and a power failure', async () => {
    const first = new FirstFileSystem();
    let log = await openLog(first);
    await append(log, 1, 1, 'a', 'b', 'c');
    await append(log, 3, 2, 'C');
    await log.close();
    const path = await logFile(first);
    first.put(path, bytes(`${textOf(first.content(path)).trimEnd()}\n{"torn`));

    const warnings: StorageWarning[] = [];
    log = await openLog(first, warnings);
    expect(warnings.map(({ code }) => code)).toEqual(['tornTailDropped']);
    expect(textOf(first.content(path))).not.toContain('torn');
    await append(log, 4, 2, 'd');

    const second = new FirstFileSystem(first.disk.afterPowerCut([]));
    expect(textsIn(await openLog(second))).toEqual(['a', 'b', 'C', 'd']);
  });

  it('does not acknowledge an append to a deleted file', async () => {
    const fileSystem = new FirstFileSystem();
    const log = await openLog(fileSystem);
    await append(log, 1, 1, 'a');
    const path = await logFile(fileSystem);
    fileSystem.take(path);
    await expect(append(log, 2, 1, 'b')).rejects.toThrow(path);
  });
});

describe('FaultyFileSystem', () => {
  it('puts, renames, empties and takes a file', async () => {
    const fileSystem = new FaultyFileSystem();
    await fileSystem.makeDirectory('/d');
    const calls: SystemCall[] = [];
    const observer: CallObserver = (call) => void calls.push(call);
    fileSystem.observer = observer;
    fileSystem.put('/d/a', bytes('text'));
    await fileSystem.renameDurably('/d/a', '/d/b');
    const file = await fileSystem.open('/d/b', 'update');

    fileSystem.inject({ call: 'empty', code: 'EIO', times: 5 });
    await expect(file.empty()).rejects.toMatchObject({ code: 'EIO' });
    expect(textOf(fileSystem.content('/d/b'))).toBe('text');
    fileSystem.heal();
    await file.empty();
    expect(fileSystem.content('/d/b')).toHaveLength(0);

    fileSystem.take('/d/b');
    expect(fileSystem.disk.exists('/d/b')).toBe(false);
    expect(calls).toEqual(['rename', 'syncDirectory', 'open', 'empty', 'empty']);
  });
});

describe('DiskFileSystem', () => {
  it('renames and empties a file', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'wal-deprecated-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const [from, to] = [join(directory, 'a'), join(directory, 'b')];
    writeFileSync(from, 'text');
    const disk = new DiskFileSystem();
    await disk.renameDurably(from, to);
    expect(readFileSync(to, 'utf8')).toBe('text');
    const file = await disk.open(to, 'update');
    await file.empty();
    await file.close();
    expect(readFileSync(to, 'utf8')).toBe('');
  });
});
