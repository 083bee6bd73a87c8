/** The links and private directories on the way to a declared path, as in "Paths that users control" of the manual. */
import { describe, expect, it } from 'vitest';
import { beginFileAccess } from '../../src/system/access/lookup.ts';
import {
  listFolder,
  makeOpenFolder,
  readText,
  realDirectory,
  realPath,
  removeFile,
  statOf,
  writeFile,
} from '../../src/system/files.ts';
import { hostAt } from '../../src/system/host.ts';
import { buildPath, canUsersReplace } from '../../src/system/trees.ts';
import { diskWith, errorOf, OTHER, refusalOfLink, TOOL } from './access.ts';
import {
  ADA,
  BOB,
  directory,
  failWith,
  intercept,
  justBefore,
  link,
  PROJECT,
  ROOT,
  text,
  type Layout,
} from './disk.ts';

const OWN = { '/scratch/bob': directory(BOB, 0o700) };
const toOwn = (uid = BOB): Layout => ({ ...OWN, [TOOL]: link('/scratch/bob', uid) });
const home = (...args: Parameters<typeof directory>): Layout => ({ '/home/bob': directory(...args) });

it.each<[string, Layout, string]>([
  ['a link that only root can change', { ...home(ROOT), [TOOL]: link('/srv') }, '/srv'],
  ["a user's link that only root can change", { ...home(ROOT), [TOOL]: link('../../srv', BOB) }, '/srv'],
  ['a link of root in a sticky directory', { ...home(ROOT, 0o1777), [TOOL]: link('/srv') }, '/srv'],
  ["a link in a directory of root's group", { ...home(ROOT, 0o775), [TOOL]: link('/srv') }, '/srv'],
  ['a relative link of root without ..', { [OTHER]: directory(), [TOOL]: link('./other/') }, OTHER],
  [
    "a relative link of root without .. in a group's directory",
    { ...home(ROOT, 0o775, PROJECT), [OTHER]: directory(), [TOOL]: link('other') },
    OTHER,
  ],
  ["a user's link into that user's own directory", toOwn(), '/scratch/bob'],
  [
    "a user's relative link out of a private home",
    { ...home(BOB, 0o700), ...OWN, [TOOL]: link('../../scratch/bob', BOB) },
    '/scratch/bob',
  ],
  ["a link of root that a user can rename, into that user's own directory", toOwn(ROOT), '/scratch/bob'],
  ["a user's link in a sticky directory", { ...home(ROOT, 0o1777), ...toOwn() }, '/scratch/bob'],
  [
    "a user's link in a home that the user's own group can write to",
    { ...home(BOB, 0o775), ...toOwn() },
    '/scratch/bob',
  ],
  [
    "a user's link in a home that a group can only read",
    { ...home(BOB, 0o750, PROJECT), ...toOwn() },
    '/scratch/bob',
  ],
  [
    "a user's link through a directory that all users can pass",
    { '/scratch': directory(ROOT, 0o711), ...toOwn() },
    '/scratch/bob',
  ],
  [
    "a user's link through a link of root",
    { ...OWN, '/fast': link('/scratch'), [TOOL]: link('/fast/bob', BOB) },
    '/scratch/bob',
  ],
])('follows %s', (_, layout, real) => {
  const disk = diskWith(layout);
  writeFile(disk.at(`${TOOL}/new`), 'declared');
  expect([disk.read(`${real}/new`), realDirectory(disk.at(TOOL))]).toEqual(['declared', disk.at(real)]);
});

it.each<[string, Layout]>([
  ["a user's link to a directory of root", { [TOOL]: link('/srv', BOB) }],
  ["a user's link to another user's directory", { '/home/ada': directory(ADA), [TOOL]: link('../ada', BOB) }],
  ["a user's link to the parent directory", { [TOOL]: link('..', BOB) }],
  [
    "a user's relative link without .. to a directory of root",
    { [OTHER]: directory(), [TOOL]: link('other', BOB) },
  ],
  ["a user's link to a missing directory", { [TOOL]: link('/srv/missing/deep', BOB) }],
  ["a user's link to a link of root", { '/work': link('/srv'), [TOOL]: link('/work', BOB) }],
  ["a user's link to a relative link of root", { '/work': link('srv'), [TOOL]: link('/work', BOB) }],
  [
    "a user's link to a store",
    { '/srv/.pact-state': directory(ROOT, 0o700), [TOOL]: link('/srv/.pact-state', BOB) },
  ],
  [
    "a user's link to a staging directory",
    { '/srv/.pact-stage-a': directory(ROOT, 0o700), [TOOL]: link('/srv/.pact-stage-a', BOB) },
  ],
  [
    "a user's link in a sticky directory to a directory of root",
    { ...home(ROOT, 0o1777), [TOOL]: link('/srv', BOB) },
  ],
  ['an absolute link of root that a user can rename', { [TOOL]: link('/srv') }],
  ['a link of root with .. that a user can rename', { [TOOL]: link('../../srv') }],
  [
    'a link of root whose directory a user can rename',
    { '/home': directory(BOB), ...home(ROOT), [TOOL]: link('/srv') },
  ],
  ['a link to an own directory below a private one', { '/scratch': directory(ROOT, 0o700), ...toOwn() }],
  [
    'a link to an own directory that only a group can reach',
    { '/scratch': directory(ROOT, 0o750), ...toOwn() },
  ],
  [
    'a link to an own directory that a group cannot reach',
    { '/scratch': directory(ROOT, 0o705), ...toOwn() },
  ],
  ['any link that a group can rename', { ...home(BOB, 0o775, PROJECT), ...toOwn() }],
  ['any link that all users can rename', { ...home(ROOT, 0o757), ...toOwn() }],
  [
    'any link below a directory that a group can rename',
    { '/home': directory(ROOT, 0o775, PROJECT), ...toOwn() },
  ],
  ["one user's link in another user's directory", { ...home(ADA), ...toOwn() }],
  ["another user's link in the directory of the target's owner", toOwn(ADA)],
])('refuses %s', (_, layout) => {
  const disk = diskWith(layout);
  const [before, path] = [disk.snapshot(''), disk.at(`${TOOL}/file`)];
  for (const access of [statOf, removeFile, listFolder, makeOpenFolder, () => writeFile(path, 'declared')])
    expect(errorOf(() => access(path))).toBe(refusalOfLink(TOOL));
  expect(disk.snapshot('')).toEqual(before);
});

it("stays in the user's own directories behind that user's link, and gives new ones to the user", () => {
  const disk = diskWith({ ...toOwn(), '/scratch/bob/audit': directory() });
  expect(errorOf(() => writeFile(disk.at(`${TOOL}/audit/new`), ''))).toBe(refusalOfLink(TOOL));
  makeOpenFolder(disk.at(`${TOOL}/new/deep`));
  expect(disk.permissions('/scratch/bob/new/deep')).toBe(`${BOB}:${BOB} 755`);
});

it("refuses a link that a group can rename, even behind a user's link and into that user's directory", () => {
  const disk = diskWith({
    ...toOwn(),
    '/scratch/bob/team': directory(BOB, 0o775, PROJECT),
    '/scratch/bob/team/link': link('/home/bob', ADA),
  });
  expect(errorOf(() => listFolder(disk.at(`${TOOL}/team/link`)))).toBe(
    refusalOfLink('/scratch/bob/team/link'),
  );
});

it("builds no path in a user's staging directory", async () => {
  const disk = diskWith({ '/home/bob/.pact-stage-tool': directory(BOB, 0o700) });
  await expect(buildPath(disk.at(TOOL), () => Promise.resolve())).rejects.toThrow('belongs to another user');
});

it("resolves a user's link to a file only within that user's directories", () => {
  const disk = diskWith({
    '/home/bob/notes': text('', BOB),
    [OTHER]: link('notes', BOB),
    [TOOL]: link('/srv/file', BOB),
  });
  expect(realPath(disk.at(OTHER))).toBe(disk.at('/home/bob/notes'));
  expect(errorOf(() => realPath(disk.at(TOOL)))).toBe(refusalOfLink(TOOL));
});

it('reads what a system program would read, through any link and private directory', () => {
  const disk = diskWith({
    [TOOL]: link('other', BOB),
    [OTHER]: directory(ROOT, 0o700),
    [`${OTHER}/file`]: link('/srv/file'),
  });
  expect(readText(disk.at(`${TOOL}/file`))).toBe('classified');
});

it('names a link outside the image by its whole path', () => {
  const disk = diskWith({ [TOOL]: link('/srv', BOB) });
  beginFileAccess(hostAt(disk.at('/image')));
  expect(errorOf(() => listFolder(disk.at(TOOL)))).toBe(refusalOfLink(disk.at(TOOL)));
});

it.each([
  ['/srv/file', false],
  ['/tmp/file', true],
  ['/tmp/root/file', false],
  [TOOL, true],
  [`${TOOL}/deep/file`, true],
])('reports whether a user can replace %s, although a user owns the top of the image', (path, expected) => {
  const disk = diskWith({
    '': directory(BOB),
    '/tmp': directory(ROOT, 0o1777),
    '/tmp/root': directory(),
    [`${TOOL}/deep`]: directory(),
  });
  expect(canUsersReplace(disk.at(path))).toBe(expected);
});

describe("another owner's private directory in a user's directory", () => {
  const PRIVATE = { [TOOL]: directory(ROOT, 0o700) };

  it.each([undefined, [OTHER, '/srv/tool', '/missing/tool']].map((declared) => ({ declared })))(
    'is refused with the declared directories $declared',
    ({ declared }) => {
      const disk = diskWith(PRIVATE, declared);
      expect(errorOf(() => writeFile(disk.at(`${TOOL}/new`), ''))).toBe(
        `UNSAFE: ${disk.at(TOOL)} is private, and the owner of ${disk.at('/home/bob')} could have moved it there: declare it as a directory`,
      );
    },
  );

  it('is refused for other programs too', async () => {
    await expect(buildPath(diskWith(PRIVATE).at(`${TOOL}/new`), () => Promise.resolve())).rejects.toThrow(
      'is private',
    );
  });

  it.each<[string, Layout, string[]]>([
    ['it is declared', PRIVATE, [TOOL]],
    ['it is declared through a link', { ...PRIVATE, '/users': link('home') }, ['/users/bob/tool']],
    ['it is a mount point', { [TOOL]: { ...directory(ROOT, 0o700), dev: 1 } }, []],
    ['its group can enter it', { [TOOL]: directory(ROOT, 0o710) }, []],
    ['the parent belongs to a squashed root', { ...home(65_534), ...PRIVATE }, []],
    [
      'the parent is a sticky directory of root',
      { ...home(ROOT, 0o1777), [TOOL]: directory(ADA, 0o700) },
      [],
    ],
    ['the user owns it after all', { [TOOL]: directory(BOB, 0o700) }, []],
  ])('is entered if %s', (_, layout, declared) => {
    const disk = diskWith({ ...layout, [`${TOOL}/file`]: text('') }, declared);
    expect(listFolder(disk.at(TOOL))).toEqual(['file']);
  });

  it.each(['/etc/pact/state', '/run/pact-node'])("is entered if it is the node's own %s", (path) => {
    const disk = diskWith({
      '/etc/pact': directory(BOB),
      '/run': directory(BOB),
      [path]: directory(ROOT, 0o700),
    });
    expect(realDirectory(disk.at(path))).toBe(disk.at(path));
  });
});

describe('the directory for originals', () => {
  const STORE = '/home/bob/.pact-state';
  const OURS = { [STORE]: directory(ROOT, 0o700) };

  it.each<[string, Layout]>([
    ['a user owns it', { [STORE]: directory(BOB, 0o700) }],
    ['a group can write to it', { [STORE]: directory(ROOT, 0o770) }],
    ['all users can write to it', { [STORE]: directory(ROOT, 0o707) }],
    ['a part is a link', { ...OURS, [`${STORE}/originals`]: link('/srv') }],
    ...['records.json', 'records.json.new', 'originals', 'edits', 'purged'].map((part): [string, Layout] => [
      `a user has planted ${part}`,
      { ...OURS, [`${STORE}/${part}`]: text('', BOB) },
    ]),
  ])('is refused if %s', (_, layout) => {
    const disk = diskWith(layout);
    const before = disk.snapshot(STORE);
    expect(errorOf(() => listFolder(disk.at(STORE)))).toBe(
      `FOREIGN: ${disk.at(STORE)} belongs to another user`,
    );
    expect(disk.snapshot(STORE)).toEqual(before);
  });

  it('is refused if it is a link', () => {
    const disk = diskWith({ [OTHER]: directory(BOB), [STORE]: link('other', BOB) });
    expect(errorOf(() => listFolder(disk.at(STORE)))).toBe(`FOREIGN: ${disk.at(STORE)} is not a directory`);
  });

  it.each(['EACCES', 'EPERM', 'EROFS'])('must belong to root if a write fails with %s', (code) => {
    const disk = diskWith({ ...OURS, '/srv/.pact-state': directory(BOB, 0o700) });
    justBefore('openSync', '.pact-probe-', failWith(code));
    expect(listFolder(disk.at(STORE))).toEqual([]);
    expect(errorOf(() => listFolder(disk.at('/srv/.pact-state')))).toMatch(/^FOREIGN/u);
  });

  it.each([
    ['maps root to another user', { uid: ADA, mode: 0o700 }],
    ['has fixed modes', { uid: ROOT, mode: 0o777 }],
  ])('is private on a file system that %s', (_, fixed) => {
    const store = '/tmp/.pact-state';
    const disk = diskWith({
      '/tmp': directory(ROOT, 0o1777),
      [store]: fixed,
      [`${store}/edits`]: fixed,
      [`${store}/purged`]: directory(),
      '/srv/.pact-state': fixed,
    });
    intercept('fstatSync', (proceed) => Object.assign(proceed() as object, fixed));
    expect(listFolder(disk.at(store)).toSorted()).toEqual(['edits', 'purged']);
    expect(canUsersReplace(disk.at('/srv/.pact-state/records.json'))).toBe(false);
  });

  it("can be reached behind a user's link, and through a link of root", () => {
    const disk = diskWith({
      ...toOwn(),
      '/scratch/bob/.pact-state': directory(ROOT, 0o700),
      '/store': link('/scratch/bob/.pact-state'),
    });
    for (const path of [`${TOOL}/.pact-state`, '/store'])
      expect(realDirectory(disk.at(path))).toBe(disk.at('/scratch/bob/.pact-state'));
  });
});
