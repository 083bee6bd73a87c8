/** The promises of a store in a directory, on which the fencing of leaders and the retention rely. */
import { Dir, existsSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DiskFileSystem } from '@pact-journal/wal-storage';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DirectoryStore, listAll, sourceOf } from '../src/internal/backup.ts';
import { fileCalls } from '../src/store/file-calls.ts';
import { scratchDirectory } from './scratch.ts';

function storeIn(root: string): DirectoryStore {
  const store = new DirectoryStore(root);
  onTestFinished(() => store.close());
  return store;
}

const textOf = async (store: DirectoryStore, key: string): Promise<string> =>
  Buffer.from(await store.get(key, 100)).toString();

test('only one of several writers creates an object, and no later one replaces it', async () => {
  const root = scratchDirectory();
  const store = storeIn(root);
  const outcomes = await Promise.allSettled(
    ['0', '1', '2'].map((text) => store.create('log/a', Buffer.from(text))),
  );
  const winners = outcomes.flatMap(({ status }, at) => (status === 'fulfilled' ? String(at) : []));
  await expect(store.create('log/a', Buffer.from('late'))).rejects.toMatchObject({ code: 'exists' });
  expect([await textOf(store, 'log/a')]).toEqual(winners);
  expect(readdirSync(join(root, 'log'))).toEqual(['a']);
});

test('a write that fails in the middle leaves the previous object', async () => {
  const store = storeIn(scratchDirectory());
  await store.write('chunks/a', sourceOf(Buffer.from('previous')));
  const read = (offset: number) =>
    offset === 0 ? Promise.resolve(Buffer.from('ne')) : Promise.reject(new Error('cut'));
  await expect(store.write('chunks/a', { sizeBytes: 3, read })).rejects.toThrow('cut');
  expect(await textOf(store, 'chunks/a')).toBe('previous');
  await store.write('chunks/a', {
    sizeBytes: 3,
    read: (offset) => Promise.resolve(Buffer.from('new'.charAt(offset))),
  });
  expect(await textOf(store, 'chunks/a')).toBe('new');
});

test('a missing mount is neither created nor taken for an empty store', async () => {
  const root = join(scratchDirectory(), 'unmounted');
  const store = storeIn(root);
  await expect(store.create('log/a', Buffer.from('a'))).rejects.toMatchObject({ code: 'unavailable' });
  await expect(listAll(store, 'log/')).rejects.toMatchObject({ code: 'unavailable' });
  expect(existsSync(root)).toBe(false);
});

test('a listing is in order, and has neither links nor unfinished files', async () => {
  const root = scratchDirectory();
  const store = storeIn(root);
  for (const name of 'cadb') await store.create(`log/${name}`, Buffer.from(name));
  writeFileSync(join(root, 'log/.tmp-1'), '');
  symlinkSync('a', join(root, 'log/link'));
  expect((await listAll(store, 'log/')).map(({ key }) => key)).toEqual(['log/a', 'log/b', 'log/c', 'log/d']);
  expect((await listAll(store, 'log/', 'log/c')).map(({ key }) => key)).toEqual(['log/d']);
  await expect(store.get('log/link', 100)).rejects.toMatchObject({ code: 'damaged' });
  await expect(store.get('../outside', 100)).rejects.toThrow('assertion failed');
});

test('a listing is complete if a file vanishes on a file system that lists no types', async () => {
  const root = scratchDirectory();
  writeFileSync(join(root, 'a'), '');
  symlinkSync('a', join(root, 'link'));
  // Node then calls lstat for each name, and ends the listing with its error.
  const iterate = vi.spyOn(Dir.prototype, Symbol.asyncIterator).mockImplementation(function (this: Dir) {
    this.closeSync();
    throw Object.assign(new Error('lstat .tmp-1'), { code: 'ENOENT' });
  });
  onTestFinished(() => iterate.mockRestore());
  const { fileNames } = fileCalls(() => undefined);
  expect(await fileNames(root)).toEqual(['a']);
  expect(await new DiskFileSystem().list(root)).toHaveLength(2);
  await expect(fileNames(join(root, 'missing'))).rejects.toMatchObject({ code: 'ENOENT' });
});

test('the cleanup deletes only unfinished files, and only old ones', async () => {
  const root = scratchDirectory();
  const store = storeIn(root);
  await store.create('log/a', Buffer.from('a'));
  for (const name of ['.tmp-old', '.tmp-new']) writeFileSync(join(root, 'log', name), '');
  for (const name of ['.tmp-old', 'a']) utimesSync(join(root, 'log', name), 1, 1);
  await store.removeUnfinished('log/', Date.now() - 3_600_000);
  expect(readdirSync(join(root, 'log')).sort()).toEqual(['.tmp-new', 'a']);
});
