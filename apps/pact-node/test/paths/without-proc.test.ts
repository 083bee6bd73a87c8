/** File access in a chroot without /proc, by a user other than root. @isolated, because the sources read both facts when they load. */
import { expect, it, vi } from 'vitest';
import { changeAttributes, listFolder, readText } from '../../src/system/files.ts';
import { withHandles } from '../../src/system/trees.ts';
import { diskWith, errorOf, OTHER, refusalOfLink, REPLACED, TOOL } from './access.ts';
import { BOB, directory, Disk, link, PROJECT, ROOT, text } from './disk.ts';

const { uid, gid } = vi.hoisted(() => {
  const [fs, own] = [process.getBuiltinModule('node:fs'), { uid: 777, gid: 778 }];
  const { existsSync } = fs;
  fs.existsSync = (path) => path !== '/proc/self/fd' && existsSync(path);
  Object.assign(process, { getuid: () => own.uid, getgid: () => own.gid });
  return own;
});

it('refuses a private directory below a system account before any run has begun', () => {
  const disk = new Disk({ '/home/bob': directory(999), [TOOL]: directory(ROOT, 0o700) });
  expect(() => listFolder(disk.at(TOOL))).toThrow('is private');
});

it("uses an image's homes by their names, and still refuses a user's link", async () => {
  const disk = diskWith({ [TOOL]: directory(BOB), [OTHER]: link('/srv', BOB) });
  const paths = [disk.at(`${TOOL}/file`)];
  expect(await withHandles(paths, (handles) => Promise.resolve(handles))).toEqual(paths);
  expect(errorOf(() => listFolder(disk.at(OTHER)))).toBe(refusalOfLink(OTHER));
});

it.each([
  ['the first regular user', directory(1_000)],
  ['the first regular group', directory(ROOT, 0o775, 1_000)],
  ['the group users', directory(ROOT, 0o775, 100)],
  ['all users', directory(ROOT, 0o777)],
])('only reads in a directory of %s on mounted storage', (_, entry) => {
  const disk = diskWith({ '/mnt': { ...entry, dev: 1 }, '/mnt/file': text('mine') });
  expect(errorOf(() => listFolder(disk.at('/mnt')))).toBe(
    `UNSAFE: users can change ${disk.at('/mnt')}, and safe access to it needs /proc: mount it`,
  );
  expect(readText(disk.at('/mnt/file'))).toBe('mine');
});

it.each([
  ['a system account', directory(999)],
  ['a system group', directory(ROOT, 0o775, 999)],
  ['a squashed root', directory(65_534)],
  ['an owner that NFS cannot map', directory(4_294_967_294)],
  ['a group that can only read', directory(ROOT, 0o755, PROJECT)],
  ['root with the sticky bit', directory(ROOT, 0o1777)],
])('uses a directory of %s on mounted storage', (_, entry) => {
  expect(listFolder(diskWith({ '/mnt': { ...entry, dev: 1 } }).at('/mnt'))).toEqual([]);
});

it('changes no attribute through a link', () => {
  const disk = diskWith({ [TOOL]: link('/srv/file'), [OTHER]: text('') });
  const change = (path: string, seen: string) =>
    changeAttributes(disk.at(path), disk.stat(seen), { uid: BOB, gid: BOB }, 0o666);
  for (const path of [TOOL, '/missing']) expect(() => change(path, OTHER)).toThrow(REPLACED);
  for (const path of [TOOL, OTHER]) change(path, path);
  expect([TOOL, OTHER, '/srv/file'].map((path) => disk.permissions(path))).toEqual([
    `${BOB}:${BOB} 777`,
    `${BOB}:${BOB} 666`,
    '0:0 644',
  ]);
});

it('trusts root, and the user and the group that run it', () => {
  const disk = diskWith({ '/opt': directory(uid, 0o775, gid), '/opt/link': link('/home/bob') });
  expect(listFolder(disk.at('/opt/link'))).toEqual([]);
});
