/** `pact-report` on the root of a small system. It runs in a chroot, with a curl that returns a real bundle, and a systemctl that logs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { BootFiles } from '@pact-journal/boot-files';
import { buildBundle } from '@pact-journal/boot-files/internal/plans';
import type { FileSpec } from '@pact-journal/journal-state';
import { aCommit, anIdentity, JournalFixture, node } from '@pact-journal/journal-state/testing';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { reportScript } from '../../src/server/boots/report-script.ts';

const PROGRAMS =
  'sh cat chmod chown comm cp cut grep gzip head id ln mkdir mktemp mv readlink realpath rm rmdir sed sha256sum sleep sort stat sync tar timeout touch tr';
const CURL = `#!/bin/sh
case "$*" in *'if-none-match: "same"'*) printf 304 && exit ;; esac
while [ "$1" != --output ]; do shift; done
cp /bundle "$2" && printf 200`;

let tagLine = '';
let root: string;
let fixture: JournalFixture;

function put(path: string, content: string | Uint8Array, mode = 0o644): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content, { mode });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'pact-chroot-'));
  const list = `for name in ${PROGRAMS}; do ldd "$(which $name)" | grep -o '/[^ ]*'; done | sort -u`;
  const linesOf = (script: string): readonly string[] =>
    execFileSync('sh', ['-c', script]).toString().trim().split('\n');
  for (const library of linesOf(list)) put(library, readFileSync(library), 0o755);
  for (const program of linesOf(`which ${PROGRAMS}`))
    put(program.replace(/.*\//u, '/bin/'), readFileSync(program), 0o755);
  put('/bin/curl', CURL, 0o755);
  put('/bin/systemctl', '#!/bin/sh\necho "$*" >>/jobs; [ "$1" != show ] || echo active', 0o755);
  for (const path of ['/dev/null', '/jobs', '/run/systemd/system/running', '/image/empty']) put(path, '');
  put('/pact-report', reportScript());
  fixture = new JournalFixture();
  fixture.assign('n1', 'gpu');
});

afterEach(() => rmSync(root, { recursive: true }));

function declare(path: string, spec: FileSpec, content?: string): void {
  if (content !== undefined) fixture.try({ type: 'StoreContent', author: anIdentity(), data: btoa(content) });
  const value = content === undefined ? null : `sha256:${createHash('sha256').update(content).digest('hex')}`;
  fixture.append(aCommit('Global', { files: { [path]: { value, spec } } }));
}

function inChroot(...command: readonly string[]): readonly string[] {
  const chroot = ['env', 'PATH=/bin:/usr/bin:/usr/sbin', 'chroot', root, '/bin/sh', ...command];
  const [program = '', ...args] =
    process.getuid?.() === 0 ? chroot : ['unshare', '--map-root-user', ...chroot];
  const { stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  return (stdout + stderr).split('\n').filter((line) => line !== '' && !line.endsWith('/etc/hostname'));
}

async function report(...options: readonly string[]): Promise<readonly string[]> {
  const bundle = buildBundle(await new BootFiles({ view: () => fixture.journal }).bundle('n1').plan());
  put('/bundle', Buffer.concat(await bundle.read('format 1\nnode n1\nsequence 1\nmode observe\n' + tagLine)));
  put('/jobs', '');
  return inChroot('/pact-report', '--no-report', ...options, 'http://127.0.0.1');
}

const jobs = (): readonly string[] =>
  readFileSync(join(root, 'jobs'), 'utf8')
    .split('\n')
    .filter((line) => /^(?:restart|reload)/u.test(line));

it('a file that must be absent differs, and --apply deletes it, but never a directory', async () => {
  for (const path of ['/etc/sudoers.d/vendor', '/etc/a b ', '/etc/own', '/etc/folder/kept']) put(path, 'x');
  fixture.append(aCommit('Global', { files: { '/etc/sudoers.d/vendor': null } }));
  fixture.append(aCommit(node('n1'), { files: { '/etc/own': null } }));
  for (const path of ['/etc/a b ', '/etc/folder', '/etc/never']) declare(path, { type: 'absent' });
  expect(await report()).toEqual(
    ['/etc/a b ', '/etc/folder', '/etc/own', '/etc/sudoers.d/vendor'].map((path) => `differs: files ${path}`),
  );
  expect(await report('--apply')).toContain('corrected: files /etc/sudoers.d/vendor');
  expect(await report()).toEqual(['differs: files /etc/folder']);
  expect(
    ['a b ', 'own', 'sudoers.d/vendor', 'folder/kept'].map((name) => existsSync(join(root, 'etc', name))),
  ).toEqual([false, false, false, true]);
});

it('each boot deletes an absent file, until the declaration ends', async () => {
  declare('/etc/50% a ', { type: 'absent' });
  const archive = await new BootFiles({ view: () => fixture.journal }).archive('n1').read('tar');
  execFileSync('tar', ['-x', '-C', root], { input: Buffer.concat(archive) });
  const unit = readFileSync(join(root, 'etc/systemd/system/pact-absent.service'), 'utf8');
  const script = (/^ExecStart=\/bin\/sh -c '(.*)'$/mu.exec(unit)?.[1] ?? '').replaceAll(/([$%])\1/gu, '$1');
  const survivesBoot = (): boolean => {
    put('/etc/50% a ', 'x');
    expect(inChroot('-c', script)).toEqual([]);
    return existsSync(join(root, 'etc/50% a '));
  };
  expect(survivesBoot()).toBe(false);
  fixture.append(aCommit('Global', { files: { '/etc/50% a ': { action: 'Unset' } } }));
  await report('--apply');
  expect(survivesBoot()).toBe(true);
});

it('--apply creates directories and links, and corrects them', async () => {
  const wanted = '/etc/systemd/system/a.target.wants/b.service';
  put('/opt/old/file', '');
  symlinkSync('old', join(root, 'opt/current'));
  mkdirSync(join(root, 'opt/shared'));
  execFileSync('chmod', ['2775', join(root, 'opt/shared')]);
  declare('/opt/current', { type: 'link', target: 'new' });
  declare(wanted, { type: 'link', target: '../b.service' });
  declare('/opt/shared', { type: 'directory' });
  declare('/var/spool/slurmd', { type: 'directory', mode: 0o750 });
  expect(await report()).toEqual(
    [wanted, '/opt/current', '/opt/shared', '/var/spool/slurmd'].map((path) => `differs: files ${path}`),
  );
  await report('--apply');
  expect(await report()).toEqual([]);
  expect(readlinkSync(join(root, 'opt/current'))).toBe('new');
  expect(['opt/shared', 'var/spool/slurmd'].map((path) => statSync(join(root, path)).mode & 0o7777)).toEqual([
    0o755, 0o750,
  ]);
});

it('--apply reloads or restarts each unit of a changed file once, but not for an image', async () => {
  declare('/etc/a', { reload: ['slurmd.service', 'munge.service'] }, 'a');
  declare('/etc/b', { reload: ['slurmd.service'], restart: ['munge.service'] }, 'b');
  expect(await report('--apply', '--root', '/image')).toHaveLength(2);
  expect(jobs()).toEqual([]);
  await report();
  expect(jobs()).toEqual([]);
  await report('--apply');
  expect(jobs()).toEqual(['restart -- munge.service', 'reload-or-restart -- slurmd.service']);
  await report('--apply');
  expect(jobs()).toEqual([]);
  declare('/etc/b', { type: 'absent', reload: ['sshd.service'] });
  await report('--apply');
  expect(jobs()).toEqual([
    'restart -- munge.service',
    'reload-or-restart -- slurmd.service',
    'reload-or-restart -- sshd.service',
  ]);
});

it('a later run compares the node with the last download if its tag is still valid', async () => {
  onTestFinished(() => void (tagLine = ''));
  tagLine = 'tag same\n';
  declare('/etc/first', {}, 'one');
  expect(await report()).toContain('differs: files /etc/first');
  declare('/etc/second', {}, 'two');
  expect((await report()).filter((line) => /first|second/u.test(line))).toEqual([
    'differs: files /etc/first',
  ]);
});

it.each([
  ['pid:[7]', ['8.ended', '7.running']],
  [undefined, ['7.ended', '8.ended', '7.running']],
])(
  'in the PID namespace %s, removes only the folders of runs that it sees have ended',
  async (link, kept) => {
    const ended = String(spawnSync('true').pid);
    const folders = {
      '7.ended': `/run/pact-report.7.${ended}.abcdef`,
      '8.ended': `/run/pact-report.8.${ended}.abcdef`,
      '7.running': `/run/pact-report.7.${String(process.pid)}.abcdef`,
    };
    for (const folder of Object.values(folders)) put(`${folder}/download`, '');
    mkdirSync(join(root, 'proc/self/ns'), { recursive: true });
    if (link !== undefined) symlinkSync(link, join(root, 'proc/self/ns/pid'));
    expect(await report()).toEqual([]);
    const remaining = Object.entries(folders).filter(([, folder]) => existsSync(join(root, folder)));
    expect(remaining.map(([name]) => name)).toEqual(kept);
  },
);
