/** Token files, and the lock around the saved logins. */
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withFileLock } from '../src/connection/file-lock.ts';
import { tokenSourceOf } from '../src/connection/token.ts';

it('takes over the lock of a dead command, and leaves no file after a failure', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'pact-lock-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'lock');
  await writeFile(path, 'dead');
  await expect(withFileLock(path, () => Promise.reject(new Error('has run')), 100)).rejects.toThrow(
    'has run',
  );
  expect(await readdir(folder)).toEqual([]);
});

it('a running command gets the new token from its file', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'pact-token-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const tokenFile = join(folder, 'token');
  const others = {
    endpoints: [],
    hasDefaultEndpoint: true,
    contextName: undefined,
    tls: undefined,
    json: false,
  };
  const source = await tokenSourceOf({ env: {}, globals: { ...others, token: 'first', tokenFile } });
  await writeFile(tokenFile, 'second\n');
  await expect.poll(() => source?.(), { timeout: 60_000 }).toBe('second');
});
