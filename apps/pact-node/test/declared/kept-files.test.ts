/** No declaration and no undo destroys what a user or a program has written. */
import { describe, expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { ADA, BOB, directory, failWith, intercept, justBefore, ROOT, text } from '../paths/disk.ts';
import { edit, folder, ModelNode, purge } from './node.ts';

const PATH = '/srv/conf';
const ABSENT: Declared = { type: 'absent', path: PATH };
const initial = (content: string): Declared => ({ ...file(PATH, content), type: 'initial' });

/** Returns the contents of the manual versions that a state folder has kept. */
const keptIn = ({ disk }: ModelNode, state = '/etc/pact/state'): (string | undefined)[] =>
  disk.list(state).includes('manual')
    ? disk
        .list(`${state}/manual`)
        .map((name) => disk.read(`${state}/manual/${name}`))
        .sort()
    : [];

describe('a file of the image', () => {
  it.each<Declared>([file(PATH, 'new'), ABSENT, { type: 'link', path: PATH, target: 'other' }])(
    'returns with its owner and mode after the type $type',
    async (item) => {
      const node = new ModelNode({ [PATH]: text('image', BOB, 0o600) });
      const before = node.disk.snapshot('/srv');
      expect(await node.apply([item])).toBe('');
      expect(node.disk.snapshot('/srv')).not.toEqual(before);
      await node.apply([]);
      expect(node.disk.snapshot('/srv')).toEqual(before);
    },
  );

  it.each([
    ['copyFileSync', 'conf'],
    ['renameSync', 'records.json'],
  ] as const)('is not replaced if %s cannot save what its undo needs', async (call, part) => {
    const node = new ModelNode({ [PATH]: text('image') });
    await node.apply([]);
    justBefore(call, part, failWith('ENOSPC'));
    expect(await node.apply([file(PATH, 'new')])).not.toBe('');
    expect(node.disk.read(PATH)).toBe('image');
  });
});

describe('a manual change of a declared file', () => {
  it.each<[string, Declared[]]>([
    ['a correction', [file(PATH, 'declared')]],
    ['a new version', [file(PATH, 'newer')]],
    ['an undo', []],
  ])('is kept in the state folder before %s', async (_, items) => {
    const node = new ModelNode({ [PATH]: text('image') });
    await node.apply([file(PATH, 'declared')]);
    node.disk.add({ [PATH]: text('by hand') });
    expect([await node.apply(items), keptIn(node)]).toEqual(['', ['by hand']]);
  });

  it('is kept before an undo deletes a file that had no original', async () => {
    const node = new ModelNode();
    await node.apply([file(PATH, 'declared')]);
    node.disk.add({ [PATH]: text('by hand') });
    expect([await node.apply([]), node.disk.read(PATH), keptIn(node)]).toEqual(['', undefined, ['by hand']]);
  });

  it('stays in place unless a correction is requested', async () => {
    const node = new ModelNode();
    await node.apply([file(PATH, 'declared')]);
    node.disk.add({ [PATH]: text('by hand') });
    expect(await node.apply([file(PATH, 'declared')], { task: 'follow' })).not.toBe('');
    expect(node.disk.read(PATH)).toBe('by hand');
  });
});

describe('an initial file', () => {
  it('does not replace an existing one, nor remove it', async () => {
    const node = new ModelNode({ [PATH]: text('database') });
    for (const items of [[initial('seed')], []])
      expect([await node.apply(items), node.disk.read(PATH)]).toEqual(['', 'database']);
  });

  it('follows its declaration only until a program has changed it', async () => {
    const node = new ModelNode();
    for (const content of ['first', 'second'])
      expect([await node.apply([initial(content)]), node.disk.read(PATH)]).toEqual(['', content]);
    node.disk.add({ [PATH]: text('database') });
    for (const items of [[initial('third')], []])
      expect([await node.apply(items), node.disk.read(PATH)]).toEqual(['', 'database']);
  });
});

describe('a directory with files', () => {
  it.each([file(PATH, 'new'), ABSENT])('is not removed for the type $type', async (item) => {
    const node = new ModelNode({ [`${PATH}/results`]: text('mine', BOB) });
    expect(await node.apply([item])).toContain('the path is a directory');
    await node.apply([]);
    expect(node.disk.read(`${PATH}/results`)).toBe('mine');
  });

  it.each([folder(PATH), file(`${PATH}/declared`, 'new')])(
    'outlasts the $type that has created it',
    async (item) => {
      const node = new ModelNode();
      await node.apply([item]);
      node.disk.add({ [`${PATH}/results`]: text('mine', BOB) });
      expect([await node.apply([]), node.disk.list(PATH)]).toEqual(['', ['results']]);
    },
  );

  it('is not moved aside for a link if it contains a mount point', async () => {
    const node = new ModelNode({ [`${PATH}/project/results`]: text('mine', BOB) });
    node.mount(`${PATH}/project`);
    expect(await node.apply([{ type: 'link', path: PATH, target: 'other' }])).toContain(
      'contains a mount point',
    );
    expect(node.disk.read(`${PATH}/project/results`)).toBe('mine');
  });
});

describe('an undo keeps', () => {
  it('a file that has appeared since its path was declared absent', async () => {
    const node = new ModelNode({ [PATH]: text('image') });
    await node.apply([ABSENT]);
    node.disk.add({ [PATH]: text('mine', BOB) });
    expect([await node.apply([]), node.disk.read(PATH)]).toEqual(['', 'mine']);
  });

  it('the lines that others have added to a file that an edit has created', async () => {
    const node = new ModelNode();
    await node.apply([edit(PATH, { mode: 0o644 }, 'declared\n')]);
    node.disk.add({ [PATH]: text('declared\nmine\n') });
    expect([await node.apply([]), node.disk.read(PATH)]).toEqual(['', 'mine\n']);
  });
});

describe('a purge', () => {
  it('waits for a whole bundle, because a partial one lacks the secrets', async () => {
    const node = new ModelNode({ [PATH]: text('secret') });
    node.header = { isPartial: true };
    await node.apply([purge('/srv')]);
    expect(node.disk.read(PATH)).toBe('secret');
  });

  it.each([
    ['its owner', BOB, ['new', 'results']],
    ['another user', ADA, ['new']],
  ])("returns a directory's files only to its owner; the name now belongs to %s", async (_, uid, names) => {
    const node = new ModelNode({
      '/srv': directory(BOB),
      [PATH]: directory(BOB),
      [`${PATH}/results`]: text('mine', BOB),
    });
    await node.apply([purge('/srv')]);
    node.disk.add({ [PATH]: directory(uid), [`${PATH}/new`]: text('', uid) });
    await node.apply([]);
    expect(node.disk.list(PATH)).toEqual(names);
  });

  it('returns a file when the later declaration of its path ends', async () => {
    const node = new ModelNode({ [PATH]: text('mine', BOB) });
    for (const items of [[purge('/srv')], [purge('/srv'), file(PATH, 'new')], [file(PATH, 'new')], []])
      expect(await node.apply(items)).toBe('');
    expect(node.disk.read(PATH)).toBe('mine');
  });

  it('deletes a file on another file system only after its copy is complete', async () => {
    const node = new ModelNode({ [PATH]: text('mine', BOB) });
    intercept('renameSync', (proceed, from: string) =>
      from.endsWith('/conf') ? failWith('EXDEV')() : proceed(),
    );
    justBefore('copyFileSync', '', failWith('ENOSPC'));
    expect([await node.apply([purge('/srv')]), node.disk.read(PATH)]).toEqual([
      expect.stringContaining('failed'),
      'mine',
    ]);
    expect([await node.apply([purge('/srv')]), node.disk.read(PATH)]).toEqual(['', undefined]);
    expect(node.disk.snapshot('/etc/pact/state/purged').join()).toContain('mine');
  });

  it('keeps each version of a name that returns, and its undo replaces no newer file', async () => {
    const node = new ModelNode();
    for (const content of ['first', 'second']) {
      node.disk.add({ [PATH]: text(content, BOB) });
      await node.apply([purge('/srv')]);
    }
    node.disk.add({ [PATH]: text('third', BOB) });
    await node.apply([]);
    expect(node.disk.read(PATH)).toBe('third');
    const kept = node.disk.snapshot('/etc/pact/state/purged').join();
    for (const content of ['first', 'second']) expect(kept).toContain(content);
  });
});

describe('on storage that two nodes share', () => {
  const STORE = '/srv/.pact-state';
  const DECLARED = [file(PATH, 'declared')];

  /** Both nodes have applied the declaration. `on` returns the same machine with the state of one of them. */
  async function twoNodes() {
    const folders = ['/etc/pact/state/a', '/etc/pact/state/b', '/run/pact-node/a', '/run/pact-node/b'];
    const node = new ModelNode({
      [PATH]: text('original'),
      ...Object.fromEntries(folders.map((path) => [path, directory(ROOT, 0o700)])),
    });
    node.mount('/srv');
    const { host } = node;
    const on = (name: string): ModelNode => {
      node.header = { node: name };
      node.host = { ...host, state: `${host.state}/${name}`, run: `${host.run}/${name}` };
      return node;
    };
    for (const name of ['a', 'b']) expect(await on(name).apply(DECLARED)).toBe('');
    return { on, disk: node.disk };
  }

  it('a file stays for the node that still declares it, and the last node restores the original', async () => {
    const { on, disk } = await twoNodes();
    const askJournal = () => Promise.resolve(true);
    expect([await on('a').apply([], { askJournal }), disk.read(PATH)]).toEqual(['', 'declared']);
    expect([await on('b').apply([], { askJournal }), disk.read(PATH)]).toEqual(['', 'original']);
  });

  it('an undo needs no node that is off, but does not guess while the journal is away', async () => {
    const { on, disk } = await twoNodes();
    expect(await on('a').apply([], { askJournal: () => Promise.reject(new Error('no member')) })).not.toBe(
      '',
    );
    expect(disk.read(PATH)).toBe('declared');
    expect([await on('a').apply([], { askJournal: () => Promise.resolve(false) }), disk.read(PATH)]).toEqual([
      '',
      'original',
    ]);
  });

  it('each version that a user has written is kept, also after the declaration has ended', async () => {
    const { on, disk } = await twoNodes();
    for (const content of ['first', 'second']) {
      disk.add({ [PATH]: text(content) });
      await on('a').apply(DECLARED);
    }
    await on('a').apply([], { askJournal: () => Promise.resolve(false) });
    expect(keptIn(on('a'), STORE)).toEqual(['first', 'second']);
  });

  it('a node changes nothing after another one has broken its lock', async () => {
    const { on, disk } = await twoNodes();
    justBefore('renameSync', 'records.json', () =>
      justBefore('renameSync', 'records.json', () => disk.remove(`${STORE}/lock`)),
    );
    expect(await on('a').apply([file(PATH, 'newer')])).toContain('another node has taken');
    expect(disk.read(PATH)).toBe('declared');
  });

  it('a node waits for the lock of a live node, and breaks only the lock of a silent one', async () => {
    const { on, disk } = await twoNodes();
    const node = on('a');
    const holder = `${STORE}/lock/holder`;
    disk.add({ [holder]: text('b') });
    let seconds = 0;
    let isAlive = true;
    const sleep = (): Promise<void> => {
      seconds += 20;
      if (isAlive) disk.simulate(holder, { mtimeMs: seconds });
      return Promise.resolve();
    };
    node.host = { ...node.host, clock: { ...node.host.clock, uptime: () => seconds, sleep } };
    expect(await node.apply([file(PATH, 'newer')])).toContain('b holds');
    expect(disk.read(PATH)).toBe('declared');
    isAlive = false;
    expect([await node.apply([file(PATH, 'newer')]), disk.read(PATH)]).toEqual(['', 'newer']);
  });
});
