/** An upgrade defers the effects that an earlier release did not derive from its declarations. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { withHead } from '@pact-journal/boot-files/internal/protocol';
import { converge } from '../../src/apply/converge.ts';
import { differenceLines } from '../../src/apply/outcome.ts';
import type { Bundle } from '../../src/bundle/bundle.ts';
import type { Host } from '../../src/system/host.ts';
import { bundleOf, file as fileOfRoot } from './changes.ts';
import { Machine } from './machine.ts';

const CHANGING = /^(?:modprobe|systemd-tmpfiles|systemd-sysusers|groupadd)$/u;

/** Only root manages accounts. The model claims to be root, so its files must belong to the user of this test. */
const file = (path: string, text: string) => ({
  ...fileOfRoot(path, text),
  owner: [process.getuid?.(), process.getgid?.()].join(':'),
});

beforeAll(() => {
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockReturnValue(true);
});

/** Stands for vipw, which locks the accounts until its input ends. */
function start(): ChildProcess {
  const child = new EventEmitter();
  const stdin = new PassThrough().on('finish', () => child.emit('close'));
  return Object.assign(child, {
    stdin,
    stdout: new PassThrough().end('is-locked\n'),
  }) as unknown as ChildProcess;
}

async function startNode({ isRoot = true } = {}) {
  const machine = new Machine();
  onTestFinished(() => machine.remove());
  const root = (await machine.run(async (host) => host.root)) ?? '';
  for (const table of ['passwd', 'group']) machine.write(`/etc/${table}`, '');
  /** Returns the programs that have changed the node, and the report. */
  const apply = async (bundle: Bundle) => {
    const programs: string[] = [];
    const outcome = await machine.run((host) => {
      const run: Host['programs']['run'] = async (program, args, options) => {
        if (program === 'getent' && args.includes('group:ldap'))
          return { status: 0, stdout: 'lab:*:7000:\n', output: '' };
        if (!CHANGING.test(program)) return host.programs.run(program, args, options);
        programs.push(program);
        if (program === 'systemd-tmpfiles') mkdirSync(`${root}/srv/made`, { recursive: true });
        if (program === 'groupadd') machine.write('/etc/group', 'lab:x:900:\n');
        return { status: 0, stdout: '', output: '' };
      };
      const has = (program: string) => /^(?:user|group)/u.test(program);
      return converge({ ...host, isRoot, programs: { ...host.programs, has, run, start } }, bundle, {
        task: 'correct',
      });
    });
    return { programs, report: differenceLines(outcome?.differences ?? []).join('\n') };
  };
  /** Leaves the records of a release that knew neither the matching items nor the jobs that load files. */
  const downgrade = (unknown: RegExp) => {
    const path = `${root}/etc/pact/state/records.json`;
    const stored = JSON.parse(readFileSync(path, 'utf8').replaceAll(/load\/[^\\"]*/gu, '')) as Record<
      string,
      [string][]
    >;
    const [records, originals] = ['records', 'originals'].map((name) =>
      stored[name]?.filter(([key]) => !unknown.test(key)),
    );
    writeFileSync(path, JSON.stringify({ ...stored, records, originals, deferrals: undefined }));
  };
  return { machine, root, apply, downgrade };
}

const DEFERRED = { programs: [], report: expect.stringContaining('unchanged by the upgrade') as string };

it.each([
  ['/etc/modules-load.d/site.conf', 'lustre', /^module/u, 'modprobe'],
  ['/etc/tmpfiles.d/site.conf', 'd /srv/made 0755', /^tmpfile/u, 'systemd-tmpfiles'],
  ['/etc/sysusers.d/site.conf', 'g lab 900', /^(?:group|note-file)/u, 'groupadd'],
])('reports the effect of %s until a commit changes that file', async (path, line, unknown, program) => {
  const { machine, root, apply, downgrade } = await startNode();
  const declared = file(path, `${line}\n`);
  expect((await apply(bundleOf(1, [declared]))).programs).toContain(program);
  downgrade(unknown);
  rmSync(`${root}/srv/made`, { recursive: true, force: true });
  machine.write('/etc/group', '');
  expect(await apply(bundleOf(1, [declared]))).toEqual(DEFERRED);
  expect(await apply(bundleOf(2, [declared, file('/etc/motd', 'unrelated')]))).toEqual(DEFERRED);
  expect((await apply(bundleOf(3, [file(path, `# reviewed\n${line}\n`)]))).programs).toContain(program);
});

it('writes resolv.conf only when a commit changes the interface, and deletes it with the rollback', async () => {
  // Root would give this file to root, which the user of this test might not be able to do.
  const { root, apply, downgrade } = await startNode({ isRoot: false });
  const withServer = (sequence: number, server: string): Bundle => {
    const bundle = bundleOf(sequence, [
      file('/etc/systemd/network/05-pact-eth0.network', `[Network]\nDNS=${server}\n`),
    ]);
    return { ...bundle, items: bundle.items.map((item) => withHead(item, { name: 'network eth0' })) };
  };
  const path = `${root}/etc/resolv.conf`;
  await apply(withServer(1, '192.0.2.1'));
  downgrade(/resolv/u);
  rmSync(path);
  for (const sequence of [1, 2]) expect(await apply(withServer(sequence, '192.0.2.1'))).toEqual(DEFERRED);
  expect(existsSync(path)).toBe(false);
  await apply(withServer(3, '192.0.2.2'));
  expect(readFileSync(path, 'utf8')).toContain('nameserver 192.0.2.2');
  await apply(withServer(4, '192.0.2.1'));
  expect(existsSync(path)).toBe(false);
});

it.each([
  ['changes', '{"gid":7000}'],
  ['ends', undefined],
])('keeps a local account that hides one of LDAP until a commit %s its declaration', async (_, next) => {
  const { machine, root, apply, downgrade } = await startNode();
  const path = '/etc/pact/groups/lab';
  const withGroup = (sequence: number, fields: string | undefined) =>
    bundleOf(sequence, fields === undefined ? [] : [file(path, fields), { type: 'account', path }]);
  expect(await apply(withGroup(1, '{}'))).toEqual({ programs: ['groupadd'], report: '' });
  downgrade(/^$/u);
  machine.write('/etc/nsswitch.conf', 'group: files ldap\n');
  for (const sequence of [1, 2]) expect(await apply(withGroup(sequence, '{}'))).toEqual(DEFERRED);
  const groups = () => readFileSync(`${root}/etc/group`, 'utf8');
  expect(groups()).toContain('lab');
  const { report } = await apply(withGroup(3, next));
  expect(groups(), report).not.toContain('lab');
});
