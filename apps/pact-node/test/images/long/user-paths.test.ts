/** Declared paths in directories that an unprivileged user controls. `find` and `grep` check the results. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { PACT_NODE, run } from '../../../../../tests/system/node/image.ts';
import { inside, installDebian } from '../debian.ts';

const { applies, commit, ends, image, name, pact } = declaring(45);
const BOB = 4321;
const SETTINGS = '/home/bob/tool/file';
const SWAPPER = join(import.meta.dirname, '../swapper.ts');

const shell = (script: string, uid = 0) =>
  execFileSync('sh', ['-ec', `umask 022; ${script}`], { cwd: image().root, uid, gid: uid, encoding: 'utf8' });
const asBob = (script: string) => shell(script, BOB);
/** The time of the last change shows even a change that was reverted. */
const outside = () => shell("find srv -printf '%p %y %m %U %G %s %i %C@\\n' | sort");
const settings = (content: string) => ({ files: { [SETTINGS]: { content, owner: 'bob:bob' } } });
const fill = (directory: string, text: string) => `
  mkdir -p ${directory}; cd ${directory}; mkdir -p tool/directory tool/purged/deep/deeper tool/replaced; cd tool
  for name in file link absent lines mode purged/a purged/deep/b purged/deep/deeper/c replaced/d; do echo ${text} >$name; done`;

beforeEach(() => {
  image().put('/etc/passwd', `bob:x:${BOB}:${BOB}::/home/bob:/bin/sh\n`);
  image().put('/etc/group', `bob:x:${BOB}:\n`);
  shell(
    `chmod 755 .; install -d -o ${BOB} -g ${BOB} home/bob; install -d -m 700 srv/private; ${fill('srv/private', 'classified')}`,
  );
  asBob(fill('home/bob', 'mine'));
});

it("reports a user's link, and neither writes nor deletes through it", async () => {
  await applies(settings('first'));
  const before = outside();
  asBob('mv home/bob/tool home/bob/aside; ln -s ../../srv/private/tool home/bob/tool');
  await commit(settings('second'));
  for (const command of ['apply', 'diff'])
    expect(await ends(command, 1)).toContain('/home/bob/tool is a symbolic link that a user controls');
  expect((await image().run('commit', [SETTINGS, '-m', 'keep'])).output).toContain('a user controls');
  await pact('unset', 'files', SETTINGS, `--vcluster=${name()}`);
  await ends('apply', 1);
  expect(outside()).toBe(before);
  asBob('rm home/bob/tool; mv home/bob/aside home/bob/tool');
  await ends('apply', 0);
  expect(image().read(SETTINGS)).toBe('mine');
});

it('gives up a refused path only if its loss is accepted by name', async () => {
  await applies(settings('first'));
  const before = outside();
  asBob('mv home/bob/tool home/bob/aside; ln -s ../../srv/private/tool home/bob/tool');
  await pact('unset', 'files', SETTINGS, `--vcluster=${name()}`);
  expect((await image().run('apply', ['--accept-loss', 'item'])).code).toBe(1);
  expect((await image().run('apply', ['--accept-loss', `item:${SETTINGS}`])).code).toBe(0);
  await ends('diff', 0);
  expect([outside(), image().read('/home/bob/aside/file')]).toEqual([before, 'first']);
});

it("restores the other paths on shared storage after a diskless boot, despite a user's link", async () => {
  const [storage, home] = [mkdtempSync('/dev/shm/pact-home-'), image().at('/home')];
  onTestFinished(() => rmSync(storage, { recursive: true }));
  shell(`cp -a home/. ${storage}; mount --bind ${storage} home`);
  onTestFinished(() => void execFileSync('umount', ['--lazy', home]));
  await applies({ files: { ...settings('new').files, '/home/other': { content: 'new' } } });
  await pact('unset', 'files', SETTINGS, '/home/other', `--vcluster=${name()}`);
  asBob('mv home/bob/tool home/bob/aside; ln -s /srv home/bob/tool');
  shell('rm -r etc/pact/state run/*');
  for (const command of ['apply', 'diff'])
    expect(await ends(command, 1)).toContain(`differs: files ${SETTINGS} (failed: cannot restore it`);
  expect(shell('ls home')).toBe('bob\n');
  asBob('rm home/bob/tool; mv home/bob/aside home/bob/tool');
  await ends('apply', 0);
  expect(image().read(SETTINGS)).toBe('mine');
});

it("reports an archive's leftover secret until it can delete it", async () => {
  image().put('/etc/pact/actions', `secret - ${SETTINGS}\n`);
  asBob('mv home/bob/tool home/bob/aside; ln -s /srv home/bob/tool');
  expect(await ends('apply', 1)).toContain(`differs: files ${SETTINGS}`);
  shell('rm -f etc/pact/actions');
  expect(await ends('diff', 1)).toContain(`differs: files ${SETTINGS}`);
  asBob('rm home/bob/tool; mv home/bob/aside home/bob/tool');
  await ends('apply', 0);
  expect(image().read(SETTINGS)).toBeUndefined();
});

it.each([
  ['in a home', 'true', settings('new')],
  [
    'in the directory of a group',
    'chown 0 home/bob; chmod 775 home/bob; chown -R 99 home/bob/x',
    settings('new'),
  ],
  ['in the place of another one of root', 'rm -r home/bob/tool; mkdir home/bob/tool', settings('new')],
  [
    'onto a declared directory',
    'chmod 700 home/bob/x',
    { files: { '/home/bob/tool': { directory: true, owner: 'bob:bob' } } },
  ],
])("refuses another owner's directory that a user has renamed %s", async (_, byRoot, values) => {
  shell(`cp -r srv/private/tool home/bob/x; ${byRoot}`);
  await applies(values);
  asBob('cd home/bob; mv tool aside; mv x tool');
  const listing = () => shell("find home/bob/tool -printf '%p %m %U %i %C@\\n'");
  const before = listing();
  expect(await ends('apply', 1)).toContain('/home/bob/tool is not the same directory as before');
  expect(listing()).toBe(before);
  expect(await image().run('apply', ['--accept-loss', 'item:/home/bob/tool'])).toMatchObject({ code: 0 });
  await ends('diff', 0);
});

it.each([
  ['a link of root that the user has renamed', 'ln -s ../../srv/private/tool home/bob/x', 'mv x tool'],
  [
    'a link to an own directory that the user cannot reach',
    `chown ${BOB} srv/private/tool`,
    'ln -s ../../srv/private/tool tool',
  ],
  ['a link to an open directory of root', 'chmod 755 srv/private', 'ln -s ../../srv/private/tool tool'],
  ['a link to a store', 'mkdir -m 700 srv/.pact-state', 'ln -s ../../srv/.pact-state tool'],
  ['a link to a missing directory', 'true', 'ln -s ../../srv/missing tool'],
  [
    'a link in a sticky directory',
    'chown 0:0 home/bob; chmod 1777 home/bob',
    'ln -s ../../srv/private/tool tool',
  ],
  [
    'a link in the directory of a group',
    'chown 0 home/bob; chmod 775 home/bob',
    'ln -s ../../srv/private/tool tool',
  ],
  ['a private directory that the user has renamed', 'mkdir -m 700 home/bob/x', 'mv x tool'],
])('refuses %s, and applies the other files', async (_, byRoot, byBob) => {
  shell(byRoot);
  asBob(`cd home/bob; rm -r tool; ${byBob}`);
  const before = outside();
  await commit(settings('new'));
  expect(await ends('apply', 1)).toMatch(/\/home\/bob\/tool is (?:a symbolic link|private)/u);
  expect([outside(), image().read('/etc/motd')]).toEqual([before, name()]);
});

it.each([
  ['file', { owner: 'bob:bob' }],
  ['file', { mode: '0644' }],
  ['file', { lines: ['added'], owner: 'bob:bob' }],
  ['purged', { directory: true, owner: 'bob:bob' }],
])('exposes no private path that was renamed before the first run: %s %o', async (source, fields) => {
  shell(`cp -r srv/private/tool/${source} home/bob/x; chmod go= home/bob/x`);
  asBob('mv home/bob/x home/bob/y');
  await commit({ files: { '/home/bob/y': fields } });
  expect(await ends('apply', 1)).toContain('a user could have moved');
  await ends('apply', 1);
  expect(asBob('grep -rs classified home/bob || true')).toBe('');
  expect(await image().run('apply', ['--accept-loss', 'item:/home/bob/y'])).toMatchObject({ code: 0 });
  await ends('diff', 0);
});

it('exposes no renamed file when a declaration ends', async () => {
  shell('install -m 600 srv/private/tool/file home/bob/x');
  await applies({ files: { [SETTINGS]: { owner: 'bob:bob', mode: '0600' } } });
  asBob('mv home/bob/x home/bob/tool/file');
  await pact('unset', 'files', SETTINGS, `--vcluster=${name()}`);
  expect(await ends('apply', 1)).toContain('to gain access');
  expect(asBob('grep -rs classified home/bob || true')).toBe('');
});

it('opens the paths in a home again that a declaration has made private', async () => {
  const files = (mode: string) => ({
    files: { [SETTINGS]: { owner: '0:0', mode }, '/home/bob/tool/purged': { directory: true, mode } },
  });
  const undo = await applies(files('0700'));
  await applies(files('0750'));
  await undo();
  expect(asBob('cat home/bob/tool/file home/bob/tool/purged/a')).toBe('mine\nmine\n');
});

it('notices a renamed directory even if it could not write its list to the disk', async () => {
  shell('cp -r srv/private/tool home/bob/x; mkdir -p etc/pact/state/directories.json.new');
  await commit(settings('new'));
  expect(await ends('apply', 0)).toContain('can go unnoticed after a reboot');
  asBob('cd home/bob; mv tool aside; mv x tool');
  expect(await ends('apply', 1)).toContain('is not the same directory as before');
});

it("follows root's links, and a user's link to another directory of that user", async () => {
  shell(`mkdir export; mv home export; ln -s export/home home; install -d -o ${BOB} scratch/bob`);
  asBob('rm -r home/bob/tool; ln -s ../../../scratch/bob home/bob/tool');
  const undo = await applies({ files: { '/home/bob/tool/new/file': { content: 'new' } } });
  expect(image().read('/scratch/bob/new/file')).toBe('new');
  await undo();
  expect(shell('ls -A scratch/bob')).toBe('');
});

it('enters a private directory of root in a home if that directory is declared', async () => {
  const undo = await applies({
    files: { '/home/bob/keys': { directory: true, mode: '0700' }, '/home/bob/keys/a': { content: 'new' } },
  });
  expect(image().read('/home/bob/keys/a')).toBe('new');
  await undo();
  expect(shell('ls -A home/bob')).toBe('tool\n');
});

it.each([{ owner: 'bob:bob' }, { lines: ['added'], owner: 'bob:bob' }])(
  'gives no file away through a hard link: %o',
  async (fields) => {
    // Without fs.protected_hardlinks, the user can do this.
    shell('ln -f srv/private/tool/file home/bob/tool/file');
    await commit({ files: { [SETTINGS]: fields } });
    expect(await ends('apply', 1)).toContain('is a hard link');
    expect(shell('stat -c %u home/bob/tool/file')).toBe('0\n');
  },
);

it("does not turn a user's setuid program into one of root", async () => {
  asBob('chmod 4755 home/bob/tool/file');
  await commit({ files: { [SETTINGS]: { owner: '0:0' } } });
  expect(await ends('apply', 1)).toContain('cannot become setuid');
  expect(shell('find home -user 0 -perm /4000')).toBe('');
});

it('does not believe the records in a store that a user has forged', async () => {
  shell('mkdir srv/empty');
  asBob(`mkdir home/bob/given; echo '{"format":2,"folders":["/srv/empty"]}' >home/bob/given/records.json`);
  await applies({ files: { '/home/bob/given': { directory: true } } });
  asBob('mv home/bob/given home/bob/.pact-state');
  await commit(settings('new'));
  expect(await ends('apply', 1)).toContain('.pact-state belongs to another user');
  await pact('unset', 'files', SETTINGS, `--vcluster=${name()}`);
  await image().run('apply');
  expect(shell('ls srv')).toContain('empty');
});

it('builds no copy in a staging directory that the user can look into', async () => {
  shell('mkdir -p home/bob/tool/open/kept');
  asBob(`cd home/bob/tool; mv open .pact-stage-.pact-new-${name()}`);
  await commit({ files: { [SETTINGS]: { lines: ['added'] } } });
  expect(await ends('apply', 1)).toContain('was replaced');
  expect(image().read(SETTINGS)).toBe('mine');
});

it('works in an image whose directories belong to a user', async () => {
  shell(`chown ${BOB} . etc etc/pact run`);
  const undo = await applies(settings('new'));
  await undo();
  expect(image().read(SETTINGS)).toBe('mine');
});

const MEMBER =
  '. etc/pact/node.conf; set -- --cacert etc/pact/server-ca.pem --cert etc/pact/node.pem --key etc/pact/node.key';
/** The member runs in this process, so its clients must not block it. */
const asClient = async (script: string) =>
  (await run('sh', ['-c', `cd '${image().root}'; ${MEMBER}; ${script}`])).output;
const WITHOUT_AGENT = {
  [SETTINGS]: { content: 'new', owner: `${BOB}:${BOB}` },
  '/home/bob/tool/new/link': { link: '../file' },
  '/home/bob/tool/absent': { absent: true },
  '/home/bob/tool/directory': { directory: true, mode: '0777' },
};

it('pact-report --apply changes a home, but follows no link of its user', async () => {
  const script = join(import.meta.dirname, '../../../../journal-server/deploy/pact-report.sh');
  const report = () => asClient(`sh '${script}' --apply --root . "$@" https://$MEMBERS`);
  const home = () => shell("find home -printf '%p %m %U %s\\n' | sort");
  const [before, original] = [outside(), home()];
  await commit({ files: WITHOUT_AGENT });
  expect(await report()).not.toContain('differs');
  expect(image().read('/home/bob/tool/new/link')).toBe('new');
  asBob('mv home/bob/tool home/bob/aside; ln -s ../../srv/private/tool home/bob/tool');
  expect(await report()).toContain(`differs: files ${SETTINGS}`);
  await pact('unset', 'files', ...Object.keys(WITHOUT_AGENT), `--vcluster=${name()}`);
  expect(await report()).toContain(`differs: files ${SETTINGS}`);
  asBob('rm home/bob/tool; mv home/bob/aside home/bob/tool');
  expect(await report()).not.toContain('differs');
  expect([outside(), home()]).toEqual([before, original]);
});

it("a boot with cloud-init skips the paths below a user's link", async () => {
  await commit({
    files: { ...WITHOUT_AGENT, '/home/bob/tool/mode': { content: 'new', owner: 'daemon:daemon' } },
  });
  const userData = await asClient(`curl -sf "$@" https://$MEMBERS/boot/self/user-data`);
  const [script] = (JSON.parse(userData.replace(/^#.*/u, '')) as { bootcmd: [string] }).bootcmd;
  installDebian(image());
  asBob('rm -r home/bob/tool; ln -s /srv/private/tool home/bob/tool');
  const before = outside();
  // The rest of the script would change the hostname and the sysctls of this machine.
  const unpacking = script.split('\nhostname -F')[0] ?? '';
  expect(unpacking).not.toMatch(/^(?:hostname|sysctl) /mu);
  expect(inside(image(), unpacking)).toContain('skipping /home/bob/tool');
  const [, owners = ''] =
    /-c '(.*)'$/mu.exec(image().read('/etc/systemd/system/pact-owners.service') ?? '') ?? [];
  expect(inside(image(), owners.replaceAll(/([$%])\1/gu, '$1'))).toContain('skipping /home/bob/tool/mode');
  expect([outside(), image().read('/etc/motd')]).toEqual([before, name()]);
});

const EVERY_KIND = {
  file: { content: 'declared', owner: 'bob:bob' },
  'new/deep/file': { content: 'declared', owner: 'bob:bob' },
  initial: { content: 'declared', owner: 'bob:bob', initial: true },
  link: { link: 'file' },
  replaced: { link: 'directory' },
  absent: { absent: true },
  lines: { lines: ['declared'], owner: 'bob:bob' },
  mode: { mode: '0666', owner: 'bob:bob' },
  directory: { directory: true, mode: '0777', owner: 'bob:bob' },
  purged: { directory: true, purge: true, owner: 'bob:bob' },
};
const FIRST_SEED = 1_000 * Number(process.env['PACT_SEED'] ?? 1);
const ROUNDS = Number(process.env['PACT_TEST_SEEDS'] ?? 6);

for (const place of ['the system disk', 'another file system', 'shared storage'])
  it(
    `a user who keeps swapping links and directories on ${place} reaches nothing outside the home`,
    { timeout: 600_000 },
    async () => {
      const storage = mkdtempSync('/dev/shm/pact-home-');
      onTestFinished(() => rmSync(storage, { recursive: true }));
      if (place !== 'the system disk') {
        const home = image().at('/home/bob');
        shell(
          `mount ${place === 'shared storage' ? `--bind ${storage}` : '-t tmpfs tmpfs'} ${home}; install -d -o ${BOB} -g ${BOB} ${home}`,
        );
        onTestFinished(() => void execFileSync('umount', ['--lazy', home]));
      }
      await ends('apply', 0);
      shell('cp etc/pact/state/bundle reverted');
      const files = Object.entries(EVERY_KIND).map(([path, fields]) => [`/home/bob/tool/${path}`, fields]);
      asBob(fill('home/bob', 'mine'));
      const undo = await applies({ files: Object.fromEntries(files) });
      shell('cp etc/pact/state/bundle declared');
      await undo();
      expect(shell('cat home/bob/tool/purged/deep/deeper/c home/bob/tool/lines; ls -A home/bob')).toBe(
        'mine\nmine\ntool\n',
      );

      const before = outside();
      let printed = '';
      for (let seed = FIRST_SEED; seed < FIRST_SEED + ROUNDS; seed += 1) {
        shell('find home/bob etc/pact/state -mindepth 1 -delete');
        asBob(fill('home/bob', 'mine'));
        const env = {
          TREE: image().at('/home/bob'),
          VICTIM: image().at('/srv/private'),
          SEED: String(seed),
          USER_ID: String(BOB),
        };
        const racer = seed % 2 === 0 ? spawn(process.execPath, [SWAPPER], { env }) : undefined;
        onTestFinished(() => void racer?.kill());
        for (const bundle of ['declared', 'reverted']) {
          const program = ['--import', SWAPPER, join(PACT_NODE, '../../pact-node.cjs')];
          const { code, output } = await run(
            process.execPath,
            [...program, 'apply', '--root', image().root, '--bundle', image().at(bundle)],
            env,
          );
          printed += output;
          expect(outside(), `seed ${seed}: ${output}`).toBe(before);
          expect([0, 1], `seed ${seed}: ${output}`).toContain(code);
        }
        if (racer?.kill() === true) await once(racer, 'exit');
        expect(shell('grep -rl classified home etc || true'), `seed ${seed}`).toBe('');
      }
      for (const event of ['applied: files /home', 'restored: files /home']) expect(printed).toContain(event);
      // The race decides at which step the node notices a swap.
      expect(printed).toMatch(/a user controls|was replaced while|the path is a link/u);
    },
  );
