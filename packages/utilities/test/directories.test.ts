import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeDirectory } from '../src/directories.ts';

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'pact-directories-'));
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('creates all missing parents, and accepts an existing directory', async () => {
  const path = join(folder, 'a', 'b', 'c');
  await makeDirectory(path);
  await makeDirectory(path);
  expect(statSync(path).isDirectory()).toBe(true);
});

test('supports concurrent calls', async () => {
  const path = join(folder, 'shared', 'x', 'y');
  await Promise.all([makeDirectory(path), makeDirectory(path), makeDirectory(path)]);
  expect(statSync(path).isDirectory()).toBe(true);
});

test.each(['/proc/x', '/proc/x/y/z'])(
  'fails if the parent exists, but the directory cannot be created: %s',
  async (path) => {
    await expect(makeDirectory(path)).rejects.toThrow(/^cannot create the directory \/proc\/x \(E/u);
  },
);

test('fails with the path if there is a file with this name', async () => {
  const path = join(folder, 'file');
  writeFileSync(path, '');
  await expect(makeDirectory(path)).rejects.toThrow(`${path} exists and is not a directory`);
  await expect(makeDirectory(join(path, 'below'))).rejects.toThrow(/file\/below \(ENOTDIR/u);
});
