/** A user changes a path in the middle of an access. */
import { linkSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { forgetPaths } from '../../src/system/access/lookup.ts';
import {
  changeAttributes,
  listFolder,
  makeOpenFolder,
  readBytes,
  realPath,
  refillFile,
  removeFile,
  writeFile,
} from '../../src/system/files.ts';
import { removeTree } from '../../src/system/trees.ts';
import { diskWith, errorOf, OTHER, refusalOfLink, REPLACED, TOOL } from './access.ts';
import {
  ADA,
  BOB,
  directory,
  intercept,
  justBefore,
  link,
  ROOT,
  text,
  type Disk,
  type Layout,
} from './disk.ts';

const FILE = `${TOOL}/file`;
const TO_BOB = { uid: BOB, gid: BOB };
type Access = (path: string, seen: ReturnType<Disk['stat']>) => unknown;
const ON_SEEN_FILE: Readonly<Record<string, Access>> = {
  'a read': readBytes,
  'an edit': (path, seen) => refillFile(path, seen, () => undefined),
  'a new owner': (path, seen) => changeAttributes(path, seen, TO_BOB, 0o666),
};
const IN_PLACE: Readonly<Record<string, Access>> = {
  ...ON_SEEN_FILE,
  'a write': (path) => writeFile(path, 'declared'),
};
const ACCESSES: Readonly<Record<string, Access>> = {
  ...IN_PLACE,
  'a removal': removeFile,
  'a new directory': (path) => makeOpenFolder(`${path}.d`),
  'the removal of a tree': (path) => removeTree(path.replace(/\/file$/u, '')),
};
const STEPS = ['lstat', 'fstat', 'open', 'readdir', 'mkdir', 'unlink', 'chown', 'chmod'] as const;

describe.each(['', '/deep', '/deep/file'])(
  'a link that replaces ~/tool%s before any system call',
  (swapped) => {
    it.each(Object.entries(ACCESSES))('does not redirect %s', (_, access) => {
      const disk = diskWith({ '/srv/deep/file': text('classified') });
      const [before, path] = [disk.snapshot('/srv'), `${TOOL}/deep/file`];
      let callsLeft = -1;
      for (const step of STEPS)
        intercept(`${step}Sync`, (proceed) => {
          if (callsLeft-- === 0) errorOf(() => disk.swap(TOOL + swapped, OTHER));
          return proceed();
        });
      for (let calls = 0, isRaced = true; isRaced; calls += 1) {
        const owned = directory(swapped === '' ? ROOT : BOB);
        disk.remove('/home/bob');
        disk.add({
          '/home/bob': directory(BOB),
          [TOOL]: owned,
          [`${TOOL}/deep`]: owned,
          [path]: text('mine', BOB),
          [OTHER]: link(`/srv${swapped}`, BOB),
        });
        forgetPaths();
        const [seen, results] = [disk.stat(path), [] as unknown[]];
        callsLeft = calls;
        const error = errorOf(() => results.push(access(disk.at(path), seen)));
        [isRaced, callsLeft] = [callsLeft < 0, -1];
        expect(disk.snapshot('/srv'), `after ${calls} calls`).toEqual(before);
        expect(results.join()).not.toBe('classified');
        if (!isRaced) expect(error).toBe('none');
      }
    });
  },
);

it.each<[string, Layout[string], string]>([
  ['a link', link('/srv', BOB), REPLACED],
  ['a private directory', directory(ROOT, 0o700), 'is private'],
])('refuses %s that replaces a directory just before it is opened', (_, other, message) => {
  const disk = diskWith({ [TOOL]: directory(BOB), [OTHER]: other });
  justBefore('openSync', '/tool', () => disk.swap(TOOL, OTHER));
  expect(errorOf(() => listFolder(disk.at(TOOL)))).toContain(`UNSAFE: ${disk.at(TOOL)} ${message}`);
});

it.each<[string, (disk: Disk) => void]>([
  ['replaced', (disk) => disk.swap(TOOL, OTHER)],
  ['moved away and back', (disk) => disk.simulate(TOOL, { ctimeMs: 2 })],
  ['removed', (disk) => disk.remove(TOOL)],
])('does not trust a link of root that is %s while it is read', (_, change) => {
  const disk = diskWith({
    [TOOL]: { ...link('v2'), ctimeMs: 1 },
    [OTHER]: { ...link('audit', BOB), ctimeMs: 1 },
  });
  intercept('readlinkSync', (proceed) => [proceed(), change(disk)][0]);
  expect(() => listFolder(disk.at(TOOL))).toThrow(REPLACED);
});

it.each(['/srv/file', '/srv/missing/file', '..'])(
  'refuses a link to %s that appears between two lookups',
  (target) => {
    const disk = diskWith({ [TOOL]: text('mine', BOB), [OTHER]: link(target, BOB) });
    let looks = 0;
    intercept('lstatSync', (proceed, path: string) => {
      if (path === disk.at(TOOL) && (looks += 1) === 2) disk.swap(TOOL, OTHER);
      return proceed();
    });
    expect(errorOf(() => realPath(disk.at(TOOL)))).toBe(refusalOfLink(TOOL));
  },
);

describe.each(Object.entries(ON_SEEN_FILE))('%s', (_, access) => {
  it.each([{ ino: 1 }, { dev: 1 }, { uid: ADA }, { mode: 0o010_644 }])(
    'is refused if the node has seen a file with %o',
    (fields) => {
      const disk = diskWith({ [FILE]: text('mine', BOB) });
      expect(() => access(disk.at(FILE), Object.assign(disk.stat(FILE), fields))).toThrow(REPLACED);
    },
  );

  it('accepts a file that only root can have replaced', () => {
    const disk = diskWith({ '/srv/former': text('') });
    expect(errorOf(() => access(disk.at('/srv/file'), disk.stat('/srv/former')))).toBe('none');
  });
});

describe.each(Object.entries(IN_PLACE))('%s through a hard link', (_, access) => {
  function linked(around: Layout[string], owner: number): Disk {
    const disk = diskWith({
      [TOOL]: around,
      [OTHER]: text('mine', BOB),
      '/srv/file': text('classified', owner),
    });
    linkSync(disk.at('/srv/file'), disk.at(FILE));
    return disk;
  }

  it.each([
    ["root's file in a home", directory(BOB), ROOT],
    ["another user's file in a home", directory(BOB), ADA],
    ["root's file in a sticky directory", directory(ROOT, 0o1777), ROOT],
  ])('is refused for %s', (_what, around, owner) => {
    const disk = linked(around, owner);
    const before = disk.snapshot('/srv');
    expect(errorOf(() => access(disk.at(FILE), disk.stat(FILE)))).toBe(
      `UNSAFE: ${disk.at(FILE)} is a hard link that a user could have made: replace it with a copy`,
    );
    expect(disk.snapshot('/srv')).toEqual(before);
  });

  it.each([BOB, ROOT])('is allowed if only the owner %i can have made the link', (owner) => {
    const disk = linked(directory(owner), owner);
    expect(errorOf(() => access(disk.at(FILE), disk.stat(FILE)))).toBe('none');
  });

  it.each(['removes', 'replaces', 'removes and restores'])(
    'is refused if the user %s the link once it is open',
    (trick) => {
      const disk = linked(directory(BOB), ROOT);
      intercept('openSync', (proceed, path: string) => {
        const descriptor = proceed();
        if (!path.endsWith('/file')) return descriptor;
        if (trick === 'replaces') disk.swap(FILE, OTHER);
        disk.remove(trick === 'replaces' ? OTHER : FILE);
        if (trick === 'removes and restores')
          justBefore('lstatSync', '/file', () => linkSync(disk.at('/srv/file'), disk.at(FILE)));
        return descriptor;
      });
      expect(errorOf(() => access(disk.at(FILE), disk.stat(FILE)))).toMatch(/^UNSAFE/u);
    },
  );
});

it('neither reads nor creates a file through a link at the end of the path', () => {
  const disk = diskWith({ [TOOL]: link('/srv/file', BOB), [OTHER]: link('/srv/new', BOB) });
  expect(() => readBytes(disk.at(TOOL))).toThrow('ELOOP');
  expect(() => writeFile(disk.at(OTHER), '')).toThrow('ELOOP');
  expect(disk.list('/srv')).toEqual(['file']);
});

it('changes the owner of a link, and nothing of its target', () => {
  const disk = diskWith({ [TOOL]: link('/srv/file') });
  changeAttributes(disk.at(TOOL), disk.stat(TOOL), TO_BOB, 0o666);
  expect([disk.stat(TOOL).uid, disk.permissions('/srv/file')]).toEqual([BOB, '0:0 644']);
});

it('changes only the requested attributes', () => {
  const disk = diskWith({ [TOOL]: text(''), [OTHER]: directory() });
  changeAttributes(disk.at(TOOL), disk.stat(TOOL), TO_BOB);
  changeAttributes(disk.at(OTHER), disk.stat(OTHER), undefined, 0o750);
  expect([disk.permissions(TOOL), disk.permissions(OTHER)]).toEqual([`${BOB}:${BOB} 644`, '0:0 750']);
});

it('does not open a private directory that a user has put in place of a new one', () => {
  const disk = diskWith({ [OTHER]: directory(ROOT, 0o700), [`${OTHER}/file`]: text('classified') });
  justBefore('openSync', '/tool', () => disk.swap(TOOL, OTHER));
  makeOpenFolder(disk.at(TOOL), TO_BOB);
  expect(disk.permissions(TOOL)).toBe('0:0 700');
});
