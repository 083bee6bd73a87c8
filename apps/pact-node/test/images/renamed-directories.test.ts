/** Directories of other owners that a user can rename, on a node that has no memory of them. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { declaring } from '../../../../tests/system/node/declaring.ts';
import { PACT_NODE, run } from '../../../../tests/system/node/image.ts';

const { applies, commit, ends, image, name, pact } = declaring(18);
const [BOB, PROJECT] = [4321, 5000];
const NEW = { content: 'new' };
const REFUSAL = "has another owner's files, and a user could have moved it there";
const REPORT = join(import.meta.dirname, '../../../journal-server/deploy/pact-report.sh');

const shell = (script: string, uid = 0, gid = 0) =>
  execFileSync('sh', ['-ec', `umask 022; ${script}`], { cwd: image().root, uid, gid, encoding: 'utf8' });
const asBob = (script: string) => shell(script, BOB, PROJECT);
const listing = (paths: string) => shell(`find ${paths} -printf '%p %m %U %s %i %C@\\n' | sort`);
const forget = () => shell('rm -r etc/pact/state run/*');
const unset = (...paths: string[]) => pact('unset', 'files', ...paths, `--vcluster=${name()}`);

function mount(options: string, path: string): void {
  const point = image().at(path);
  shell(`mount ${options} ${point}`);
  onTestFinished(() => void execFileSync('umount', ['--lazy', point]));
}

/** Homes are on shared storage, behind a link of root. */
function shareHomes(): void {
  const storage = mkdtempSync('/dev/shm/pact-home-');
  onTestFinished(() => rmSync(storage, { recursive: true }));
  shell(`cp -a home/. ${storage}; mv home export; ln -s export home`);
  mount(`--bind ${storage}`, '/export');
}

// bob comes from a directory service, so the new directories in his home belong to root.
beforeEach(() => {
  image().put(
    '/etc/passwd',
    'slurm:x:64030:64030::/:/usr/sbin/nologin\nada:x:1001:1002::/home/ada:/bin/sh\n',
  );
  image().put('/etc/group', 'slurm:x:64030:\nada:x:1002:\n');
  shell(`chmod 755 .; install -d -o ${BOB} home/bob; install -d -m 2775 -g ${PROJECT} home/project`);
});

describe.each([
  ['pact-node', () => `sh '${PACT_NODE}' apply --root '${image().root}'`],
  [
    'pact-report',
    () => `cd '${image().root}/etc/pact'; . ./node.conf
      sh '${REPORT}' --apply --root ../.. --cacert server-ca.pem --cert node.pem --key node.key https://$MEMBERS`,
  ],
])('%s', (_, script) => {
  const apply = () => run('sh', ['-c', script()]);
  const succeeds = async () => {
    const { code, output } = await apply();
    expect(code, output).toBe(0);
  };

  it('changes no directory that was renamed before the first run, and can end its declarations', async () => {
    const files = {
      '/home/bob/a/new': NEW,
      '/home/bob/b/file': { ...NEW, owner: `${BOB}:0` },
      '/home/bob/c/file': { absent: true },
      '/home/bob/d/deep/link': { link: 'file' },
      '/home/bob/e': { directory: true, owner: `${BOB}:0` },
      '/home/bob/f': { directory: true, mode: '0777' },
      '/home/project/g/new': NEW,
    };
    const all = 'home/bob/a home/bob/b home/bob/c home/bob/d home/bob/e home/bob/f home/project/g';
    shell(`for each in ${all}; do mkdir $each.x; echo old >$each.x/file; done; chown -R 1001 home/project/*`);
    asBob(`for each in ${all}; do mv $each.x $each; done`);
    const before = listing(all);
    await commit({ files });
    for (const attempt of ['first', 'second'])
      expect((await apply()).output.match(new RegExp(REFUSAL, 'gu')), attempt).toHaveLength(7);
    await unset(...Object.keys(files));
    await succeeds();
    expect([listing(all), image().read('/etc/motd')]).toEqual([before, name()]);
  });

  it('recognizes its own directory after a diskless boot, and refuses another one', async () => {
    shareHomes();
    const declare = (content: string) => commit({ files: { '/home/bob/tool/deep/file': { content } } });
    await declare('first');
    await succeeds();
    shell('cd home/bob; touch tool/log; mkdir -p x/deep; touch x/deep/other');
    forget();
    await declare('second');
    await succeeds();
    expect(image().read('/home/bob/tool/deep/file')).toBe('second');
    forget();
    asBob('cd home/bob; mv tool aside; mv x tool');
    const before = listing('home/bob/tool');
    expect((await apply()).output).toContain('differs: files /home/bob/tool/deep/file');
    expect(listing('home/bob/tool')).toBe(before);
  });

  it('gives the user no private directory that was renamed before an undo', async () => {
    shell('mkdir -m 700 home/bob/private; touch home/bob/private/file');
    asBob('mkdir home/bob/tool');
    await commit({ files: { '/home/bob/tool': { directory: true, mode: '0700', owner: '0:0' } } });
    await succeeds();
    asBob('cd home/bob; mv tool aside; mv private tool');
    await unset('/home/bob/tool');
    expect((await apply()).output).toContain('is not the same directory as before');
    expect(shell('stat -c %u:%a home/bob/tool')).toBe('0:700\n');
  });

  it("does not take the user for a member of root's group", async () => {
    shell('mkdir -m 770 home/bob/private; touch home/bob/private/file');
    asBob('cd home/bob; chmod g+w .; mv private tool');
    await commit({ files: { '/home/bob/tool/new': NEW } });
    expect((await apply()).output).toContain(REFUSAL);
    expect(shell('ls home/bob/tool')).toBe('file\n');
  });

  it('changes the homes of an image without /proc, but no mounted ones', async () => {
    const applyBare = () =>
      run('unshare', ['--mount', 'sh', '-ec', `mount -t tmpfs none /proc; ${script()}`]);
    await commit({ files: { '/home/bob/first': NEW } });
    expect(await applyBare()).toMatchObject({ code: 0 });
    shareHomes();
    await commit({ files: { '/home/bob/second': NEW } });
    expect((await applyBare()).output).toContain('differs: files /home/bob/second');
    expect(shell('ls home/bob')).toBe('first\n');
    await succeeds();
  });

  it('applies and reverts files in ordinary layouts', async () => {
    const layouts = [
      ['var/log', '-g 104 -m 775', ''],
      ['usr/local', '-g 50 -m 2775', ''],
      ['var/lib/munge', '-o 105 -m 711', ''],
      ['var/spool/slurm', '-o 64030 -g 64030', ''],
      ['scratch', '-m 1777', '-o 1001'],
      ['home/ada', '-o 1001 -g 1002 -m 775', '-o 1001'],
      ['home/team', `-o ${BOB} -g ${PROJECT} -m 2775`, `-o 1001 -g ${PROJECT} -m 2775`],
      ['home/declared', `-o ${BOB}`, '-o 1001'],
    ] as const;
    for (const [path, parent, child] of layouts)
      shell(`install -d ${parent} ${path}; install -d ${child} ${path}/sub; touch ${path}/sub/other`);
    const files = {
      ...Object.fromEntries(layouts.map(([path]) => [`/${path}/sub/added`, NEW])),
      '/home/declared/sub': { directory: true, owner: 'ada:0' },
    };
    await commit({ files });
    await succeeds();
    expect(shell('find . -name added -printf x')).toHaveLength(layouts.length);
    await unset(...Object.keys(files));
    await succeeds();
    expect(shell('find . -name added')).toBe('');
  });
});

it('purges, edits and overwrites only in accepted directories, and reverts that after a diskless boot', async () => {
  shareHomes();
  shell('cd home/bob; for each in a b c; do mkdir $each; echo old >$each/file; done');
  const before = listing('home/bob');
  const undo = await commit({
    files: {
      '/home/bob/a': { directory: true, purge: true, mode: '0755', owner: '0:0' },
      '/home/bob/b/file': { lines: ['added'] },
      '/home/bob/c/file': NEW,
    },
  });
  for (const attempt of ['first', 'second']) expect(await ends('apply', 1), attempt).toContain(REFUSAL);
  expect(listing('home/bob')).toBe(before);
  const accepts = ['a', 'b', 'c'].flatMap((each) => ['--accept-loss', `item:/export/bob/${each}`]);
  expect(await image().run('apply', accepts)).toMatchObject({ code: 0 });
  expect(shell('cat home/bob/*/file')).toBe('old\nadded\nnew');
  forget();
  await undo();
  expect(shell('cat home/bob/*/file')).toBe('old\nold\nold\n');
});

it("merges no purged directory into another owner's directory", async () => {
  asBob(
    'cd home/bob; mkdir -p tool/audit tool/own next/own next/private; touch tool/audit/forged tool/own/file',
  );
  shell('cd home/bob; mkdir next/audit; mkdir -m 700 tool/private; touch next/audit/log tool/private/secret');
  const undo = await applies({ files: { '/home/bob/tool': { directory: true, purge: true } } });
  asBob('cd home/bob; mv tool aside; mv next tool');
  await undo();
  expect(shell('cd home/bob/tool; echo */*')).toBe('audit/log own/file\n');
  expect(shell('cd etc/pact/state/purged/*/in; echo */*')).toBe('audit/forged private/secret\n');
});

it('sets no mode on a refused directory, and can roll that declaration back', async () => {
  shell('mkdir home/bob/tool; touch home/bob/tool/other');
  const before = listing('home/bob');
  const undo = await commit({ files: { '/home/bob/tool': { mode: '0777' } } });
  expect(await ends('apply', 1)).toContain(REFUSAL);
  await undo();
  expect(listing('home/bob')).toBe(before);
});

it('corrects a manual change in its own directory after a diskless boot', async () => {
  shareHomes();
  await applies({ files: { '/home/bob/a/file': { ...NEW, owner: `${BOB}:0` }, '/home/bob/b/file': NEW } });
  shell('cd home/bob; echo changed | tee a/file a/other b/file');
  forget();
  await ends('apply', 0);
  expect(shell('cat home/bob/*/file')).toBe('newnew');
});

it("takes no file that the user has planted as evidence for another owner's directory", async () => {
  shell('install -d -m 1777 home/bob/tool/open; touch home/bob/tool/other');
  asBob('printf new >home/bob/tool/open/file');
  await commit({ files: { '/home/bob/tool/open/file': NEW, '/home/bob/tool/other': NEW } });
  expect(await ends('apply', 1)).toContain(REFUSAL);
  expect(image().read('/home/bob/tool/other')).toBe('');
});

it('trusts the directories of a clean image during a diskless boot, but not those on shared storage', async () => {
  shareHomes();
  shell(`mkdir -p opt etc/pact/state`);
  mount('-t tmpfs -o mode=755 tmpfs', '/opt');
  shell(`mkdir -m 700 opt/state; install -d -o ${BOB} opt/app`);
  mount('--bind opt/state', '/etc/pact/state');
  shell('mkdir opt/app/etc home/bob/etc; touch opt/app/etc/other home/bob/etc/other');
  await commit({ files: { '/opt/app/etc/file': NEW, '/home/bob/etc/file': NEW } });
  await image().run('boot');
  expect((await ends('diff', 1)).match(/^differs: files \S+/gmu)).toEqual([
    'differs: files /home/bob/etc/file',
  ]);
});
