/** Whole runs on paths that users control, and on shared storage. The expected results come from docs/guides/shared-paths.md. */
import { describe, expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { OTHER, TOOL } from '../paths/access.ts';
import {
  ADA,
  BOB,
  directory,
  failWith,
  justBefore,
  link,
  PROJECT,
  ROOT,
  text,
  type Layout,
} from '../paths/disk.ts';
import { edit, folder, ModelNode, purge } from './node.ts';

const FILE = `${TOOL}/file`;
const MINE = { [TOOL]: directory(BOB), [FILE]: text('mine\n', BOB) };
const NEW = file(FILE, 'new');
const TO_BOB = { owner: 'bob:bob' };
const accepting = (path: string) => ({ accepts: [`item:${path}`] });

describe("a user's link", () => {
  async function redirected() {
    const node = new ModelNode({ ...MINE, [OTHER]: link('/srv', BOB), '/srv/file': text('classified') });
    expect(await node.apply([NEW])).toBe('');
    node.disk.swap(TOOL, OTHER);
    return node;
  }

  it('is reported, and all other items are applied', async () => {
    const node = await redirected();
    expect(await node.apply([file(FILE, 'newer'), file('/etc/motd', 'new')])).toBe(
      `files ${FILE}: failed: ${TOOL} is a symbolic link that a user controls: remove it, or declare the real path`,
    );
    expect([node.disk.read('/srv/file'), node.disk.read('/etc/motd')]).toEqual(['classified', 'new']);
  });

  it('is reported after an unset, until the node can restore the original', async () => {
    const node = await redirected();
    expect(await node.apply([], { accepts: ['item'] })).toContain('a user controls');
    node.disk.swap(TOOL, OTHER);
    expect([await node.apply([]), node.disk.read(FILE)]).toEqual(['', 'mine\n']);
  });

  it('is left alone once the loss of the original is accepted by name', async () => {
    const node = await redirected();
    expect([await node.apply([], accepting(FILE)), await node.apply([])]).toEqual(['', '']);
    expect(node.disk.read('/srv/file')).toBe('classified');
  });
});

describe('a directory that a user can rename, but cannot write to', () => {
  const AUDIT = { [`${TOOL}/log`]: text('audit') };
  const TEAM = { '/home/bob': directory(ROOT, 0o775, PROJECT) };
  const REFUSAL = "has another owner's files";

  it.each<[string, Layout, Declared[]]>([
    ['a new file', {}, [NEW]],
    ['a replaced file', {}, [file(`${TOOL}/log`, 'new')]],
    ['a removal', {}, [{ type: 'absent', path: `${TOOL}/log` }]],
    ['another owner', {}, [folder(TOOL, 0o755, 'bob:0')]],
    ['another mode', {}, [edit(TOOL, { mode: 0o777 })]],
    ['a purge, although its attributes are declared', {}, [folder(TOOL), purge(TOOL)]],
    ["a file below a group's directory", TEAM, [NEW]],
    [
      "a file, although root's group can write to both",
      { '/home/bob': directory(BOB, 0o775, ROOT), [TOOL]: directory(ROOT, 0o770) },
      [NEW],
    ],
    ['a file, although another group can write to it', { ...TEAM, [TOOL]: directory(ADA, 0o775) }, [NEW]],
    [
      'a file, although the same group can read it',
      { ...TEAM, [TOOL]: directory(ADA, 0o755, PROJECT) },
      [NEW],
    ],
    [
      'a file, if users outside its group can rename it',
      { '/home/bob': directory(ROOT, 0o777, PROJECT), [TOOL]: directory(ADA, 0o775, PROJECT) },
      [NEW],
    ],
    [
      "a file, although the user's subdirectory has a declared one",
      { [`${TOOL}/own`]: directory(BOB), [`${TOOL}/own/file`]: text('new', BOB) },
      [NEW, file(`${TOOL}/own/file`, 'new')],
    ],
    [
      'a file, although the user has planted a declared one',
      { [`${TOOL}/open`]: directory(ROOT, 0o1777), [`${TOOL}/open/file`]: text('new', BOB) },
      [NEW, file(`${TOOL}/open/file`, 'new')],
    ],
  ])('is refused at first sight for %s', async (_, layout, items) => {
    const node = new ModelNode({ ...AUDIT, ...layout });
    const before = node.disk.snapshot(TOOL);
    expect(await node.apply(items)).toContain(REFUSAL);
    expect(await node.apply(items)).toContain(REFUSAL);
    expect([await node.apply([]), node.disk.snapshot(TOOL)]).toEqual(['', before]);
  });

  it.each<[string, Layout, Declared[]]>([
    ['it has no files', { [TOOL]: directory() }, []],
    ['a declared path in it is already as declared', AUDIT, [file(`${TOOL}/log`, 'audit')]],
    ['it is declared with its present attributes', AUDIT, [folder(TOOL)]],
    ['it is private and declared', { [TOOL]: directory(ROOT, 0o700) }, [folder(TOOL, 0o700)]],
    ['that user is a system account', { ...AUDIT, '/home/bob': directory(999) }, []],
    ['that user has no login shell', { ...AUDIT, '/home/bob': directory(64_030) }, []],
    [
      'root protects it with the sticky bit',
      { ...AUDIT, '/home/bob': directory(ROOT, 0o1777), [TOOL]: directory(ADA) },
      [],
    ],
  ])('is used if %s', async (_, layout, items) => {
    const node = new ModelNode(layout);
    expect([await node.apply([...items, NEW]), node.disk.read(FILE)]).toEqual(['', 'new']);
  });

  it.each([
    ['is used in the image during a diskless boot', true, false, 'new'],
    ['is refused on other storage during a diskless boot', true, true, undefined],
    ['is refused in the image after a diskless boot', false, false, undefined],
  ])('%s', async (_, isBooting, isMounted, content) => {
    const node = new ModelNode(
      { ...AUDIT, '/proc/self/mountinfo': text('1 0 0:1 / / rw - tmpfs root rw\n') },
      { isBooting, isLive: true },
    );
    if (isMounted) for (const path of ['/home', '/home/bob', TOOL]) node.disk.simulate(path, { dev: 1 });
    expect(await node.apply([NEW])).toMatch(content === undefined ? REFUSAL : /^$/u);
    expect(node.disk.read(FILE)).toBe(content);
  });

  it('is remembered once it is accepted, and a different one is refused', async () => {
    const node = new ModelNode({ ...AUDIT, [OTHER]: directory(ADA), [`${OTHER}/file`]: text('new') });
    expect([await node.apply([NEW], accepting(TOOL)), await node.apply([NEW])]).toEqual(['', '']);
    node.disk.swap(TOOL, OTHER);
    expect(await node.apply([NEW])).toContain('is not the same directory as before');
  });

  it('is recognized by an earlier declaration after a diskless boot', async () => {
    const node = new ModelNode({ [TOOL]: directory() });
    node.mount('/home');
    await node.apply([NEW]);
    node.disk.add(AUDIT);
    node.forget();
    expect([await node.apply([file(FILE, 'newer')]), node.disk.read(FILE)]).toEqual(['', 'newer']);
  });
});

describe("another owner's path in a home", () => {
  const SECRET = { [TOOL]: text('classified\n', ROOT, 0o600) };

  it.each<[string, Layout, Declared]>([
    ['an owner', SECRET, edit(TOOL, TO_BOB)],
    ['a user without a group', SECRET, edit(TOOL, { owner: 'bob' })],
    ['a mode with the present owner', SECRET, edit(TOOL, { owner: '0:0', mode: 0o644 })],
    ['a mode', SECRET, edit(TOOL, { mode: 0o644 })],
    ['a group', { [TOOL]: text('classified', ROOT, 0o640) }, edit(TOOL, { owner: ':bob' })],
    ['lines with an owner', SECRET, edit(TOOL, TO_BOB, 'added\n')],
    ['the setuid bit', { [TOOL]: text('', ROOT, 0o755) }, edit(TOOL, { mode: 0o4755 })],
    ['the setgid bit', { [TOOL]: text('', ROOT, 0o755) }, edit(TOOL, { mode: 0o2755 })],
    [
      "a directory's owner",
      { [TOOL]: directory(ROOT, 0o700), [FILE]: text('classified') },
      folder(TOOL, 0o700, 'bob:bob'),
    ],
  ])('is not exposed by %s, unless that is accepted', async (_, layout, item) => {
    const node = new ModelNode(layout);
    const before = node.disk.snapshot(TOOL);
    expect(await node.apply([item])).toContain('a user could have moved');
    expect(node.disk.snapshot(TOOL)).toEqual(before);
    expect(await node.apply([item], accepting(TOOL))).toBe('');
  });

  it('is not exposed if the user can rename a directory above it', async () => {
    const node = new ModelNode({ [FILE]: SECRET[TOOL] });
    const items = [folder(TOOL), edit(FILE, TO_BOB)];
    expect(await node.apply(items)).toContain('to gain access');
    expect(node.disk.permissions(FILE)).toBe('0:0 600');
    expect(await node.apply(items, accepting(FILE))).toBe('');
  });

  it('is not exposed by the end of a declaration', async () => {
    const node = new ModelNode({ [TOOL]: text('mine', BOB), [OTHER]: SECRET[TOOL] });
    await node.apply([edit(TOOL, { ...TO_BOB, mode: 0o600 })]);
    node.disk.swap(TOOL, OTHER);
    expect(await node.apply([])).toContain('to gain access');
    expect(node.disk.permissions(TOOL)).toBe('0:0 600');
  });

  it('is opened again if a declaration has made it private', async () => {
    const node = new ModelNode(MINE);
    await node.apply([edit(FILE, { owner: '0:0', mode: 0o600 })]);
    expect([await node.apply([]), node.disk.permissions(FILE)]).toEqual(['', `${BOB}:${BOB} 644`]);
  });
});

it.each([
  ['setuid', 0o4755],
  ['setgid', 0o2755],
])("does not make a user's program %s for another owner", async (_, mode) => {
  const node = new ModelNode({ [TOOL]: text('', BOB, mode) });
  expect(await node.apply([edit(TOOL, { owner: '0:0' })])).toContain('cannot become setuid');
  expect(node.disk.stat(TOOL).uid).toBe(BOB);
});

it.each([
  ['restores', '/usr/bin/tool', true],
  ['does not restore', TOOL, false],
])('%s the capabilities of %s after a change of the owner', async (_, path, restores) => {
  const node = new ModelNode({ [path]: text('', ROOT, 0o755) });
  node.programs.add('getcap');
  node.respond = ([program, target]) => (program === 'getcap' ? `${target} cap_net_raw=ep\n` : '');
  expect([await node.apply([edit(path, { owner: ':bob' })]), node.disk.permissions(path)]).toEqual([
    '',
    `0:${BOB} 755`,
  ]);
  expect(node.commands.filter((command) => command.startsWith('setcap'))).toEqual(
    restores ? [`setcap cap_net_raw=ep ${node.disk.at(path)}`] : [],
  );
});

it.each<[string, Declared, string]>([
  ['file', { ...file('/opt/tool', 'new'), mode: 0o6755, owner: 'ada:bob' }, '6755'],
  ['directory', folder('/opt/tool', 0o2755, 'ada:bob'), '2755'],
])('a %s is neither setuid nor setgid until its owner is known', async (_, item, mode) => {
  const node = new ModelNode();
  expect(await node.apply([item])).toContain('does not know the owner ada:bob');
  expect(node.disk.permissions('/opt/tool')).toBe('0:0 755');
  node.disk.add({ '/etc/passwd': text(`ada:x:${ADA}:${BOB}::/:/bin/sh\n`) });
  expect([await node.apply([item]), node.disk.permissions('/opt/tool')]).toEqual([
    '',
    `${ADA}:${BOB} ${mode}`,
  ]);
});

describe('on shared storage, a node', () => {
  const MOTD = file('/sw/motd', 'new');
  function sharing(layout: Layout = {}) {
    const node = new ModelNode({ '/sw/motd': text('old\n'), ...layout });
    node.mount('/sw');
    return node;
  }

  it('keeps the original in a private .pact-state, and restores it after a diskless boot', async () => {
    const node = sharing();
    expect([await node.apply([MOTD]), node.disk.permissions('/sw/.pact-state')]).toEqual(['', '0:0 700']);
    node.forget();
    expect(await node.apply([], { askJournal: () => Promise.resolve(false) })).toBe('');
    expect([node.disk.read('/sw/motd'), node.disk.list('/sw')]).toEqual(['old\n', ['motd']]);
  });

  it.each<[string, Layout, number]>([
    ['empty directory', { '/sw/.pact-state': directory(BOB) }, 0],
    ['directory', { '/sw/.pact-state': directory(BOB), '/sw/.pact-state/kept': text('', BOB) }, 1],
    ['file', { '/sw/.pact-state': text('kept', BOB) }, 1],
    ['link', { '/sw/.pact-state': link('/home/bob', BOB) }, 1],
  ])("takes the name .pact-state from a user's %s", async (_, layout, displaced) => {
    const node = sharing({ '/sw': directory(ROOT, 0o1777), ...layout });
    expect([await node.apply([MOTD]), node.disk.permissions('/sw/.pact-state')]).toEqual(['', '0:0 700']);
    expect(node.disk.list('/sw').filter((name) => name.startsWith('.pact-displaced-'))).toHaveLength(
      displaced,
    );
  });

  it('refuses an item if it cannot save the original', async () => {
    const node = sharing();
    justBefore('copyFileSync', 'motd', failWith('ENOSPC'));
    expect(await node.apply([MOTD])).toContain('cannot keep the former state');
    expect([node.disk.read('/sw/motd'), await node.apply([MOTD])]).toEqual(['old\n', '']);
  });

  it('refuses an item if root has given .pact-state to a user', async () => {
    const node = sharing({ '/sw/.pact-state': directory(BOB) });
    expect(await node.apply([MOTD])).toContain('.pact-state belongs to another user');
    expect(node.disk.read('/sw/motd')).toBe('old\n');
  });

  it("refuses an item if it cannot rename a user's .pact-state", async () => {
    const node = sharing({ '/sw': directory(ROOT, 0o1777), '/sw/.pact-state': text('kept', BOB) });
    justBefore('renameSync', '.pact-state', failWith('EPERM'));
    expect(await node.apply([MOTD])).toContain('cannot keep the former state');
    expect(node.disk.read('/sw/motd')).toBe('old\n');
  });

  it('refuses a purge that would move files out of another mount, until the mount point is declared', async () => {
    const node = new ModelNode({
      '/srv/sw': { ...directory(), dev: 1 },
      '/srv/sw/results': { ...text('mine'), dev: 1 },
    });
    node.mount('/srv/sw');
    const items = [purge('/srv'), file('/srv/sw/motd', 'new')];
    expect(await node.apply(items)).toContain('/srv/sw is another file system');
    expect([await node.apply([...items, folder('/srv/sw')]), node.disk.read('/srv/sw/results')]).toEqual([
      '',
      'mine',
    ]);
  });

  it('refuses to edit a file that another node declares as a whole', async () => {
    const node = sharing();
    await node.apply([MOTD]);
    node.forget();
    node.header = { node: 'other' };
    expect(await node.apply([edit('/sw/motd', {}, 'added\n')])).toContain('change it for all nodes at once');
    expect(node.disk.read('/sw/motd')).toBe('new');
  });

  it('refuses to end a declaration until its file system is mounted', async () => {
    const node = sharing({ '/away': directory() });
    await node.apply([MOTD]);
    node.disk.swap('/sw', '/away');
    node.mount();
    expect(await node.apply([])).toBe('files /sw/motd: its file system is not mounted');
    node.disk.swap('/sw', '/away');
    node.mount('/sw');
    expect([await node.apply([]), node.disk.read('/sw/motd')]).toEqual(['', 'old\n']);
  });
});
