/** The node itself never touches a mount that can hang. The mount table is simulated, and the helper process is real. */
import { syncBuiltinESMExports } from 'node:module';
import { expect, it } from 'vitest';
import { atEntry } from '../../src/system/access/lookup.ts';
import { isWithin, readMounts, remoteMounts } from '../../src/system/access/mounts.ts';
import { readText, statOf, writeFile } from '../../src/system/files.ts';
import { isPlainPath } from '../../src/system/trees.ts';
import { diskWith } from './access.ts';
import { directory, failWith, intercept, justBefore, text } from './disk.ts';

/** Takes the type for each mount point. */
function mount(types: Readonly<Record<string, string>>): void {
  const lines = Object.entries(types).map(([point, type]) => `2 1 0:2 / ${point} rw - ${type} server:/ rw\n`);
  intercept('readFileSync', (proceed, path: unknown) =>
    path === '/proc/self/mountinfo' ? lines.join('') : proceed(),
  );
  syncBuiltinESMExports();
}

it('reads the mount table, and finds no mount without /proc', () => {
  const disk = diskWith({
    '/proc/self/mountinfo': text(
      '36 35 98:0 /sub /my\\040disk rw,noatime master:1 - ext3 /dev/root ro,acl\n',
    ),
  });
  expect(readMounts(disk.at('/proc'))).toEqual([
    {
      id: '36',
      device: '98:0',
      folder: '/sub',
      point: '/my disk',
      type: 'ext3',
      source: '/dev/root',
      options: ['rw', 'noatime', 'ro', 'acl'],
    },
  ]);
  expect(readMounts(disk.at('/missing'))).toEqual([]);
});

it("takes every mount for remote, except local types and the kernel's own", () => {
  const remote = {
    '/a': 'nfs4',
    '/b': 'lustre',
    '/c': 'fuse.xfs',
    '/d': 'xfs_remote',
    '/a/proc/b': 'nfs',
    '/dev/shm/a': 'nfs',
  };
  mount({
    ...remote,
    '/': 'ext4',
    '/run': 'tmpfs',
    '/dev': 'devtmpfs',
    '/dev/pts': 'devpts',
    '/sys/fs/bpf': 'bpf',
    '/proc/fs/nfsd': 'nfsd',
  });
  expect([...remoteMounts().keys()]).toEqual(Object.keys(remote));
});

it('compares whole components of paths', () => {
  expect(
    ['/', '/home', '/home/bob', '/home/bo', '/bob'].map((folder) => isWithin('/home/bob', folder)),
  ).toEqual([true, true, true, false, false]);
});

it('leaves each call on a remote mount to the helper, beginning with the mount point', () => {
  const disk = diskWith({ '/nfs/deep': directory() });
  mount({ [disk.at('/nfs')]: 'nfs' });
  for (const call of ['lstatSync', 'openSync'] as const) justBefore(call, '/nfs', failWith('EHANGS'));
  expect(statOf(disk.at('/nfs'))?.isDirectory()).toBe(true);
  writeFile(disk.at('/nfs/deep/file'), 'new');
  expect(readText(disk.at('/nfs/deep/file'))).toBe('new');
  expect(['/nfs/deep/file', '/srv/file'].map((path) => isPlainPath(disk.at(path)))).toEqual([false, true]);
});

it('takes each name in an automounted directory for a separate mount', () => {
  const disk = diskWith({ '/auto/bob/deep': directory() });
  mount({ [disk.at('/auto')]: 'autofs' });
  expect(atEntry(disk.at('/auto/bob/deep/file'), ({ remote }) => remote?.point)).toBe(disk.at('/auto/bob'));
});

it('has no timeout for the root file system, even on NFS', () => {
  const disk = diskWith();
  mount({ [disk.root]: 'nfs' });
  expect(isPlainPath(disk.at('/srv/file'))).toBe(true);
});
