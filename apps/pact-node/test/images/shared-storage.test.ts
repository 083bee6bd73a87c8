/** Each run of pact-node gets its own mount namespace, in which a folder of the test is /sw. */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { admin, Image, PACT_NODE, run } from '../../../../tests/system/node/image.ts';
import { SecuredCluster } from '../../../../tests/support/server/secured-cluster.ts';

const PACT_REPORT = join(import.meta.dirname, '../../../journal-server/deploy/pact-report.sh');
const unused = Array.from({ length: 40 }, (_, at) => `n${String(at)}`);
let [cluster, shared, scope, names, a, b] = [] as unknown as [
  SecuredCluster,
  string,
  string,
  string[],
  Image,
  Image,
];

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: [...unused] });
}, 90_000);
afterAll(() => cluster.stop());
beforeEach(async () => {
  names = unused.splice(0, 2);
  scope = `--vcluster=${String(names[0])}`;
  await admin(cluster, 'node', 'assign', names.join(), String(names[0]), '--create');
  [a, b] = [boot(0), boot(1)];
  // It is another device than the images, like all real storage.
  const folder = (shared = mkdtempSync('/dev/shm/pact-shared-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(`${shared}/data`);
  writeFileSync(`${shared}/data/results`, 'mine');
  writeFileSync(`${shared}/motd`, 'old');
  await commit({ '/etc/motd': { content: 'node' } });
});

function boot(index: number) {
  const image = new Image(cluster, String(names[index]));
  mkdirSync(image.at('/sw'));
  return image;
}

/** Returns a function that rolls the commit back. */
async function commit(files: object) {
  a.put('/run/values.json', JSON.stringify({ files }));
  const output = await admin(cluster, 'commit', '-f', a.at('/run/values.json'), scope);
  return () =>
    admin(cluster, 'rollback', scope, '--to', String(Number(/committed (\d+)/u.exec(output)?.[1]) - 1));
}

async function mounted(image: Image, command: string[], { code = 0, options = 'rw', folder = shared } = {}) {
  const script = `mount -o bind,${options} "$1" "$2" && shift 2 && exec sh "$@"`;
  const result = await run('unshare', [
    '--mount',
    'sh',
    '-c',
    script,
    'sh',
    folder,
    image.at('/sw'),
    ...command,
  ]);
  expect(result.code, result.output).toBe(code);
  return result.output;
}

const apply = (image: Image, options?: Parameters<typeof mounted>[2]) =>
  mounted(image, [PACT_NODE, 'apply', '--root', image.root], options);
const read = (name: string) => readFileSync(`${shared}/${name}`, 'utf8');
const tree = () => readdirSync(shared, { recursive: true }).sort();
const UNTOUCHED = ['data', 'data/results', 'motd'];
const BOTH = { '/sw/data': { directory: true, purge: true }, '/sw/motd': { content: 'new' } };

it('restores purged and replaced files after a boot from a clean image', async () => {
  const undo = await commit(BOTH);
  await apply(a);
  expect([read('motd'), readdirSync(`${shared}/data`)]).toEqual(['new', []]);
  await undo();
  expect(await apply(boot(0))).toContain('restored: files /sw/data');
  expect([read('motd'), read('data/results'), tree()]).toEqual(['old', 'mine', UNTOUCHED]);
});

it('keeps a file for the node that still declares it, and needs no node that is off for the undo', async () => {
  const undo = await commit(BOTH);
  await Promise.all([apply(a), apply(b)]);
  await admin(cluster, 'node', 'assign', String(names[0]), `away-${String(names[0])}`, '--create');
  await apply(a);
  expect(read('motd')).toBe('new');
  await admin(cluster, 'node', 'assign', String(names[0]), String(names[0]));
  await apply(a);
  await undo();
  await apply(a);
  expect([read('motd'), tree()]).toEqual(['old', UNTOUCHED]);
});

it('keeps what a user has written into a declared file on the same storage', async () => {
  const undo = await commit({ '/sw/notes': { content: 'declared' } });
  await apply(a);
  writeFileSync(`${shared}/notes`, 'a month of work');
  await undo();
  const [, kept = ''] = /that version is now \S*\/sw\/(\S+)/u.exec(await apply(a)) ?? [];
  expect(read(kept)).toBe('a month of work');
});

/** Leaves the originals in the state folder. */
async function asOlderVersion(image: Image) {
  execFileSync('cp', ['-a', `${shared}/.`, image.at('/sw')]);
  expect((await image.run('apply')).code).toBe(0);
  execFileSync('sh', ['-c', 'rm -r "$1"/*; mv "$0"/* "$1"', image.at('/sw'), shared]);
  image.put(
    '/etc/pact/state/records.json',
    String(image.read('/etc/pact/state/records.json')).replace(/,"withoutStoresUntil":-?\d+/u, ''),
  );
}

it('moves the originals of an older version to the storage, and prefers the oldest one', async () => {
  const undo = await commit(BOTH);
  await asOlderVersion(a);
  await commit({ '/sw/motd': { content: 'newer' } });
  await asOlderVersion(b);
  for (const image of [b, a, b]) await apply(image);
  await undo();
  await apply(boot(1));
  expect([read('motd'), read('data/results'), tree()]).toEqual(['old', 'mine', UNTOUCHED]);
});

it('prefers the true original if nodes of an older version have begun with the same commit', async () => {
  const undo = await commit({ '/sw/motd': { content: 'new' }, '/sw/notes': { content: 'new' } });
  for (const image of [a, b]) await asOlderVersion(image);
  await commit({ '/sw/motd': { content: 'newer' }, '/sw/notes': { content: 'newer' } });
  for (const image of [a, b]) await asOlderVersion(image);
  for (const image of [b, a]) await apply(image);
  await undo();
  await apply(b);
  expect([read('motd'), existsSync(`${shared}/notes`)]).toEqual(['old', false]);
});

it('does not bring an undone change back from a node that is upgraded late', async () => {
  const modes = () => ['data', 'data/results'].map((name) => statSync(`${shared}/${name}`).mode);
  const before = modes();
  const undo = await commit({
    '/sw/motd': { content: 'new' },
    '/sw/current': { link: 'data' },
    '/sw/data': { directory: true, mode: '0710' },
    '/sw/data/results': { mode: '0604' },
  });
  for (const image of [a, b]) await asOlderVersion(image);
  await undo();
  for (const image of [a, b]) await apply(image);
  expect([read('motd'), tree(), modes()]).toEqual(['old', UNTOUCHED, before]);
});

it('does not take the empty mount point for the former state of storage that is mounted late', async () => {
  const undo = await commit({ '/sw/motd': { content: 'new' } });
  expect((await a.run('apply')).code).toBe(0);
  await apply(a);
  await undo();
  await apply(a);
  expect([read('motd'), tree()]).toEqual(['old', UNTOUCHED]);
});

it('names a path whose declaration ends while its storage is away', async () => {
  const undo = await commit(BOTH);
  await apply(a);
  await undo();
  expect((await a.run('apply')).output).toContain('files /sw/motd (its file system is not mounted)');
  await apply(a);
  expect(tree()).toEqual(UNTOUCHED);
});

it('only compares on a read-only mount', async () => {
  const undo = await commit(BOTH);
  expect(await apply(b, { options: 'ro', code: 1 })).toContain('read-only file system');
  await apply(a);
  await apply(b, { options: 'ro' });
  await undo();
  await apply(b, { options: 'ro' });
  await apply(a);
  expect(tree()).toEqual(UNTOUCHED);
});

it('shares the original with a file server, for which the storage is an ordinary folder', async () => {
  cpSync(shared, b.at('/sw'), { recursive: true });
  const undo = await commit({ '/sw/motd': { content: 'new' } });
  await apply(a, { folder: b.at('/sw') });
  expect((await b.run('apply')).code).toBe(0);
  await undo();
  await apply(a, { folder: b.at('/sw') });
  expect((await b.run('apply')).code).toBe(0);
  expect([b.read('/sw/motd'), readdirSync(b.at('/sw'))]).toEqual(['old', ['data', 'motd']]);
});

it.each([
  ['an empty directory', 'mkdir $name', 0],
  ['a directory', 'mkdir $name; echo kept >$name/records.json', 3],
  ['a file', 'echo kept >$name', 2],
  ['a link', 'ln -s data $name', 0],
])(
  'applies and reverts a change although a user has put %s at each reserved name',
  async (_, create, kept) => {
    chmodSync(shared, 0o1777);
    writeFileSync(`${shared}/edited`, 'old\n');
    const asUser = (script: string) =>
      execFileSync('sh', ['-ec', script], { cwd: shared, uid: 1234, gid: 1234, encoding: 'utf8' });
    const temporary = `.pact-new-${String(names[0])}`;
    asUser(`for name in .pact-state ${temporary} .pact-stage-${temporary}; do ${create}; done`);
    const undo = await commit({ ...BOTH, '/sw/edited': { lines: ['new'] } });
    await Promise.all([apply(a), apply(b)]);
    expect([read('motd'), read('edited'), statSync(`${shared}/.pact-state`).uid]).toEqual([
      'new',
      'old\nnew\n',
      0,
    ]);
    await undo();
    await apply(boot(0));
    expect([read('motd'), read('edited'), read('data/results')]).toEqual(['old', 'old\n', 'mine']);
    expect(Number(asUser('grep -rls kept . | wc -l'))).toBe(kept);
  },
);

it('refuses a change if root has given the folder for the originals to a user', async () => {
  mkdirSync(`${shared}/.pact-state`);
  chownSync(`${shared}/.pact-state`, 1234, 1234);
  await commit(BOTH);
  expect(await apply(a, { code: 1 })).toContain('.pact-state belongs to another user');
  expect([read('motd'), read('data/results'), statSync(`${shared}/.pact-state`).uid]).toEqual([
    'old',
    'mine',
    1234,
  ]);
});

it('refuses a purge that would move files out of a mount below its directory', async () => {
  await commit({ '/srv/all': { directory: true, purge: true }, '/srv/all/sw/motd': { content: 'old' } });
  mkdirSync(a.at('/srv/all/sw'), { recursive: true });
  rmSync(a.at('/sw'), { recursive: true });
  execFileSync('ln', ['-s', 'srv/all/sw', a.at('/sw')]);
  expect(await apply(a, { code: 1 })).toContain('/srv/all/sw is another file system');
  expect(read('data/results')).toBe('mine');
});

it('keeps the original of pact-report on the storage too', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-disk-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(`${folder}/motd`, 'old');
  const report = (image: Image) => {
    const files = Object.entries({ cacert: 'server-ca.pem', cert: 'node.pem', key: 'node.key' });
    const flags = files.flatMap(([flag, name]) => [`--${flag}`, image.at(`/etc/pact/${name}`)]);
    const script =
      'mkdir -p "$1/etc/pact/state"; mount -t tmpfs tmpfs "$1/etc/pact/state"; shift; exec sh "$@"';
    return mounted(
      image,
      [
        '-c',
        script,
        'sh',
        image.root,
        PACT_REPORT,
        '--apply',
        '--root',
        image.root,
        ...flags,
        `https://${String(cluster.nodes[0]?.grpc)}`,
      ],
      { folder },
    );
  };
  await commit({ '/sw/motd': { content: 'new' } });
  await report(a);
  expect(readFileSync(`${folder}/motd`, 'utf8')).toBe('new');
  expect(execFileSync('grep', ['-rlx', 'old', folder], { encoding: 'utf8' })).toContain('.pact-original-');
  expect(existsSync(a.at('/etc/pact/state/items'))).toBe(false);
});
