/** Paths resolve as in the kernel, and what the node remembers about them ends in time. */
import fs from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { beginFileAccess } from '../../src/system/access/lookup.ts';
import {
  bestEffort,
  changeAttributes,
  createFile,
  exists,
  listFolder,
  makeDirectory,
  readBytes,
  readPieces,
  readText,
  realDirectory,
  removeFile,
  rename,
  statOf,
  statOfTarget,
  writeFile,
} from '../../src/system/files.ts';
import { hostAt } from '../../src/system/host.ts';
import { withHandles } from '../../src/system/trees.ts';
import { diskWith, errorOf, OTHER, refusalOfLink, TOOL } from './access.ts';
import { BOB, directory, failWith, justBefore, link, text, type Disk } from './disk.ts';

const FILE = `${TOOL}/file`;
const HOME = { [TOOL]: directory(BOB), [FILE]: text('mine', BOB), [OTHER]: link('/srv', BOB) };

const openPaths = ({ root }: Disk): string[] =>
  fs
    .readdirSync('/proc/self/fd')
    .flatMap((name) =>
      fs.existsSync(`/proc/self/fd/${name}`) ? fs.readlinkSync(`/proc/self/fd/${name}`) : [],
    )
    .flatMap((path) => (path.startsWith(root) ? path.slice(root.length) : []));

it('finds the same files as the kernel', () => {
  const targets = [
    '.',
    '..',
    'b/..',
    'b/../..',
    './b//',
    'b/.',
    'b/../',
    '/srv/file',
    'missing',
    'missing/deep',
    '../srv/file/deep',
    '0/1',
  ];
  const disk = diskWith({
    '/a/b/file': text(''),
    '/a/c/file': text(''),
    '/a/file': text(''),
    ...Object.fromEntries(targets.map((target, at) => [`/a/${at}`, link(target)])),
  });
  for (const name of ['b', 'c', './b', '/b', 'b/../c', ...targets.keys()])
    for (const path of [disk.at(`/a/${name}`), disk.at(`/a/${name}/file`)]) {
      const stat = fs.existsSync(path) ? fs.statSync(path) : undefined;
      expect(statOfTarget(path)?.ino, path).toBe(stat?.ino);
      expect(realDirectory(path), path).toBe(
        stat?.isDirectory() === true ? fs.realpathSync.native(path) : undefined,
      );
    }
  expect(realDirectory('/..')).toBe('/');
});

it.each(['/home/bob/tool/file', '/home/bob/file', '/home/bob/first/file'])(
  'does not mistake another directory for the parent of %s',
  (previous) => {
    const disk = diskWith({ ...HOME, '/home/bob/toolbox': text('box'), '/home/bob/first': directory(BOB) });
    statOf(disk.at(previous));
    expect(errorOf(() => statOf(disk.at(`${OTHER}/file`)))).toBe(refusalOfLink(OTHER));
    statOf(disk.at(previous));
    expect(statOf(disk.at('/home/bob/toolbox'))?.size).toBe(3);
  },
);

it.each([realDirectory, statOfTarget])('follows at most 40 links in %o', (resolve) => {
  const disk = diskWith(
    Object.fromEntries(
      Array.from({ length: 41 }, (_, at) => [`/${at + 1}`, link(at === 0 ? 'srv' : String(at))]),
    ),
  );
  expect(errorOf(() => resolve(disk.at('/41')))).toBe(`ELOOP: ${disk.at('/1')} is a loop of symbolic links`);
  expect(resolve(disk.at('/40'))).toBeDefined();
});

it('names the component at which a path ends', () => {
  const disk = diskWith();
  expect(
    [disk.at('/missing/a/b'), disk.at('/srv/file/a'), 'srv/file'].map((path) =>
      errorOf(() => readBytes(path)),
    ),
  ).toEqual([
    `ENOENT: ENOENT: no such file or directory, open '${disk.at('/missing')}'`,
    `ENOTDIR: ENOTDIR: not a directory, open '${disk.at('/srv/file')}'`,
    'ENOENT: "srv/file" is not an absolute path',
  ]);
});

it('names the real path in an error of the kernel or of a program', async () => {
  const disk = diskWith({ [`${TOOL}/deep`]: directory(BOB) });
  const path = disk.at(`${TOOL}/deep/missing`);
  expect(() => readBytes(path)).toThrow(`'${path}'`);
  await expect(
    withHandles([path], ([handle]) => Promise.reject(new Error(`${handle} /proc/1/fd/0`))),
  ).rejects.toThrow(`${path} /proc/1/fd/0`);
});

it.each([
  ['ENOENT', 'none'],
  ['ENOTDIR', 'none'],
  ['EACCES', 'EACCES: EACCES'],
  ['EIO', 'EIO: EIO'],
])('takes a path for absent only if the file system confirms that: %s', (code, error) => {
  const disk = diskWith();
  justBefore('lstatSync', '/srv/file', failWith(code));
  expect(errorOf(() => exists(disk.at('/srv/file')))).toBe(error);
});

it.each([new Error('bug'), Object.assign(new TypeError('bug'), { code: 'ERR_INVALID_ARG_TYPE' })])(
  'does not hide a $name of the program in a cleanup',
  (error) => {
    expect(() =>
      bestEffort(() => {
        throw error;
      }),
    ).toThrow(error);
  },
);

it('reads a file up to the limit', () => {
  const content = 'abc'.repeat(30_000);
  const path = diskWith({ '/large': text(content) }).at('/large');
  expect(readText(path, 90_000)).toBe(content);
  expect(errorOf(() => readText(path, 89_999))).toBe(`EFBIG: ${path} has more than 89999 bytes`);
});

it('finds a directory that was missing a moment ago', () => {
  const disk = diskWith();
  expect(statOf(disk.at(FILE))).toBeUndefined();
  expect(readText(disk.at(TOOL))).toBeUndefined();
  makeDirectory(disk.at(TOOL), 0o755);
  writeFile(disk.at(FILE), '');
  expect(disk.permissions(FILE)).toBe('0:0 600');
});

it('stops trusting the links in a directory that it has just given to a user', () => {
  const disk = diskWith({ '/opt/link': link('/srv') });
  expect(listFolder(disk.at('/opt/link'))).toEqual(['file']);
  changeAttributes(disk.at('/opt'), disk.stat('/opt'), { uid: BOB, gid: BOB });
  expect(errorOf(() => listFolder(disk.at('/opt/link')))).toBe(refusalOfLink('/opt/link'));
});

it.each([statOf, statOfTarget])('does not use a directory that it has renamed in %o', (look) => {
  const disk = diskWith({ [`${TOOL}/a/file`]: text('') });
  expect(look(disk.at(`${TOOL}/a/file`))).toBeDefined();
  rename(disk.at(`${TOOL}/a`), disk.at(`${TOOL}/b`));
  expect(look(disk.at(`${TOOL}/a/file`))).toBeUndefined();
});

it.each<[string, (disk: Disk) => unknown]>([
  ['the event loop turns', () => setImmediate()],
  ['the next run begins', ({ root }) => beginFileAccess(hostAt(root))],
  ['a program has run', (disk) => withHandles([disk.at(FILE)], () => Promise.resolve())],
])("opens a user's directory once, and closes it when %s", async (_, end) => {
  const disk = diskWith(HOME);
  exists(disk.at('/srv/file'));
  writeFile(disk.at(FILE), '');
  removeFile(disk.at(FILE));
  expect(openPaths(disk)).toEqual([TOOL]);
  await end(disk);
  expect(openPaths(disk)).toEqual([]);
});

it('keeps at most 200 directories open', () => {
  const paths = Array.from({ length: 201 }, (_, at) => `/home/bob/${at}`);
  const disk = diskWith(Object.fromEntries(paths.map((path) => [path, directory(BOB)])));
  for (const path of paths.slice(1)) realDirectory(disk.at(path));
  expect(openPaths(disk)).toHaveLength(200);
  realDirectory(disk.at('/home/bob/0'));
  expect(openPaths(disk)).toEqual([]);
});

it('gives a program a path that the user cannot redirect', async () => {
  const disk = diskWith(HOME);
  const read = withHandles([disk.at(`${OTHER}/file`), disk.at(FILE)], async (handles) => {
    await setImmediate();
    disk.swap(TOOL, OTHER);
    return handles.map((handle) => fs.readFileSync(handle, 'utf8'));
  });
  expect(await read).toEqual(['mine']);
});

it('resolves a path again after a stale NFS handle', () => {
  const disk = diskWith({ ...HOME, '/home/bob/new/file': text('new') });
  justBefore('openSync', '/file', () => {
    disk.swap(TOOL, '/home/bob/new');
    failWith('ESTALE')();
  });
  expect(readText(disk.at(FILE))).toBe('new');
});

it('retries a stale handle only once, and only from the outermost access', () => {
  const disk = diskWith(HOME);
  let attempts = 0;
  const stale = () =>
    readPieces(disk.at(FILE), () => {
      attempts += 1;
      failWith('ESTALE')();
    });
  expect([errorOf(stale), attempts]).toEqual(['ESTALE: ESTALE', 2]);
  expect(errorOf(() => createFile(disk.at('/new'), stale))).toMatch(/^EEXIST/u);
  expect(attempts).toBe(3);
});
