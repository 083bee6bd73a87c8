import { createServer } from 'node:net';
import { once } from 'node:events';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LOCK_FILE_NAME, acquireDirectoryLock } from '../src/fs/directory-lock.ts';
import { matching } from './matching.ts';
import { temporaryDirectory } from './temporary-directory.ts';

describe('the lock of a directory', () => {
  it('has one owner, reports its PID, and is free after its release', async () => {
    const directory = join(temporaryDirectory(), 'raft');
    const lock = await acquireDirectoryLock(directory);
    await expect(acquireDirectoryLock(directory)).rejects.toMatchObject({
      code: 'locked',
      message: matching(/this process/),
    });
    await lock.release();
    const again = await acquireDirectoryLock(directory);
    await again.release();
    expect(existsSync(join(directory, LOCK_FILE_NAME))).toBe(false);
  });

  it('has one owner if many try at the same time', async () => {
    const directory = temporaryDirectory();
    const outcomes = await Promise.allSettled(
      Array.from({ length: 8 }, () => acquireDirectoryLock(directory)),
    );
    const held = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
    expect(held).toHaveLength(1);
    for (const lock of held) await lock.release();
  });

  it('is also visible as a file, which is replaced after a crash', async () => {
    const directory = temporaryDirectory();
    const path = join(directory, LOCK_FILE_NAME);
    const other = createServer((socket) => socket.end('4242\n')).listen(path);
    await once(other, 'listening');
    await expect(acquireDirectoryLock(directory)).rejects.toMatchObject({
      code: 'locked',
      message: matching(/another process uses it \(PID 4242\)/),
    });
    other.close();
    await once(other, 'close');
    mkdirSync(join(directory, 'unrelated'));
    const lock = await acquireDirectoryLock(directory);
    await lock.release();
  });

  it.each([
    ['names its namespace', 'pid:[1]\n', /another process uses it \(PID \d+ in another PID namespace/],
    ['is an earlier version', '', /another process uses it \(PID \d+\)/],
  ])('reports an owner with the same PID in another container that %s', async (_what, rest, message) => {
    const directory = temporaryDirectory();
    const other = createServer((socket) => socket.end(`${process.pid}\n${rest}`));
    await once(other.listen(join(directory, LOCK_FILE_NAME)), 'listening');
    onTestFinished(() => void other.close());
    await expect(acquireDirectoryLock(directory)).rejects.toMatchObject({
      code: 'locked',
      message: matching(message),
    });
  });

  it('supports paths that are too long for a socket address', async () => {
    const directory = join(temporaryDirectory(), 'd'.repeat(90), 'e'.repeat(90));
    const lock = await acquireDirectoryLock(directory);
    await expect(acquireDirectoryLock(directory)).rejects.toMatchObject({ code: 'locked' });
    expect(existsSync(join(directory, LOCK_FILE_NAME))).toBe(true);
    await lock.release();
  });
});
