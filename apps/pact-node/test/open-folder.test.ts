import fs, { statSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { makeOpenFolder } from '../src/system/files.ts';
import { folderWith } from './scratch.ts';

test('a folder is open to all users, even if the run ends right after it is created', () => {
  const path = `${folderWith({})}/new`;
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  const chmod = vi.spyOn(fs, 'fchmodSync').mockImplementation(() => {
    throw new Error('killed');
  });
  onTestFinished(() => chmod.mockRestore());
  expect(() => makeOpenFolder(path)).toThrow('killed');
  expect([statSync(path).mode & 0o777, process.umask(0o077)]).toEqual([0o755, 0o077]);
});
