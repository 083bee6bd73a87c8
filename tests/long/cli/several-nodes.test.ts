/** Commands that change several nodes with one entry. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pact-nodes-'));
  journal = await startJournal();
  await run(['set', 'kernel', 'vm.x', '0', '--vcluster', 'gpu']);
  await run(['set', 'kernel', 'vm.x', '0', '--vcluster', 'cpu', '--create']);
  await run(['node', 'assign', 'g[1-3]', 'gpu']);
  await run(['node', 'assign', 'c[1-2]', 'cpu', '--create']);
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

const run = (args: readonly string[], stdin = ''): Promise<CliResult> =>
  runHere(args, { env: journal.env, stdin });

async function entries(): Promise<readonly ConfigEntry[]> {
  const { stdout } = await run(['log', '--json']);
  return stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as ConfigEntry);
}

/** Returns the scopes of the entries that a command appends. */
async function scopesOf(args: readonly string[], stdin = ''): Promise<readonly unknown[]> {
  const { length } = await entries();
  expect(await run(args, stdin), args.join(' ')).toMatchObject({ code: 0, stderr: '' });
  return (await entries()).slice(length).map(({ scope }) => scope);
}

const set = (...selection: readonly string[]): readonly string[] => [
  'set',
  'kernel',
  'vm.y',
  '1',
  '--create',
  ...selection,
];

test('names, groups and files select nodes, and one entry changes all of them', async () => {
  const file = join(folder, 'nodes');
  writeFileSync(file, '# the login nodes\nlogin[1-2] # both\n\n@cpu\n');
  for (const [selection, nodes] of [
    [
      ['--node', '@gpu'],
      ['g1', 'g2', 'g3'],
    ],
    [
      ['--node', 'g1,@cpu', '--node', 'g1'],
      ['c1', 'c2', 'g1'],
    ],
    [
      ['--node', `file:${file}`],
      ['c1', 'c2', 'login1', 'login2'],
    ],
    [['--all'], ['c1', 'c2', 'g1', 'g2', 'g3', 'login1', 'login2']],
  ] as const)
    expect(await scopesOf(set(...selection))).toEqual([{ Nodes: nodes }]);
  expect(await scopesOf(set('--node', 'file:-'), 'g2\ng3\n')).toEqual([{ Nodes: ['g2', 'g3'] }]);
  expect(await scopesOf(set('--node', 'file:-'), 'g2\n')).toEqual([{ Node: 'g2' }]);
});

test('a selection without nodes is refused with the reason', async () => {
  const empty = join(folder, 'empty');
  writeFileSync(empty, '# nothing\n');
  const loop = join(folder, 'loop');
  writeFileSync(loop, `g1\nfile:${loop}\n`);
  await run(['set', 'kernel', 'vm.x', '0', '--vcluster', 'new', '--create']);
  for (const [selection, reason, code] of [
    [['--node', '@gpo'], /^there is no virtual cluster "gpo": use one of gpu/u, 4],
    [['--node', '@new'], /^@new: virtual cluster new has no nodes/u, 4],
    [['--node', `file:${empty}`], /empty: contains no nodes$/u, 2],
    [['--node', `file:${loop}`], /loop, line 2: a list of nodes cannot contain file:$/u, 2],
    [['--node', `file:${folder}/missing`], /missing: no such file/u, 2],
    [['--node', 'g[1-250001]'], /more than 250000 nodes/u, 2],
    [['--all', '--node', 'g1'], /cannot be used with/u, 2],
  ] as const) {
    const result = await run(set(...selection));
    expect(failureLine(result)).toMatch(reason);
    expect(result).toMatchObject({ code, stdout: '' });
  }
  expect(failureLine(await run(['log', '--node', '@gpu']))).toBe(
    '--node: this command takes one node, not @gpu',
  );
});

test('nodes of one virtual cluster move with one entry, and others with one per virtual cluster', async () => {
  expect(await scopesOf(['node', 'assign', '@cpu', 'gpu'])).toEqual([{ Nodes: ['c1', 'c2'] }]);
  expect(await scopesOf(['node', 'assign', 'c1', 'cpu'])).toEqual([{ Node: 'c1' }]);
  const { stdout } = await run(['node', 'assign', 'c[1-2],new[1-2]', 'cpu', '--create']);
  expect(stdout).toBe('4 nodes belong to cpu (in 3 steps, one per former virtual cluster)\n');
  expect((await entries()).slice(-2).map(({ scope, assignment }) => [scope, assignment])).toEqual([
    [{ Node: 'c2' }, { from: 'gpu', to: 'cpu' }],
    [{ Nodes: ['new1', 'new2'] }, { from: null, to: 'cpu' }],
  ]);
});

test('a reset, a site file and a restored key are one entry for all nodes too', async () => {
  await run(['set', 'kernel', 'vm.a', '1', '--node', 'g1']);
  await run(['set', 'kernel', 'vm.b', '1', '--node', 'g2']);
  const before = (await entries()).length - 1;
  expect(await scopesOf(['node', 'reset', 'g[1-2]'])).toEqual([{ Nodes: ['g1', 'g2'] }]);
  expect((await run(['node', 'list', '--deviating'])).stdout).not.toMatch(/^g[12]/mu);

  const restore = ['rollback', '--to', String(before), '--only', 'kernel/vm.a', '--node', '@gpu'];
  expect(await scopesOf(restore)).toEqual([{ Nodes: ['g1', 'g2', 'g3'] }]);
  expect((await run(['blame', '--node', 'g1'])).stdout).toMatch(/vm\.a = 1/u);
  expect((await run(['blame', '--node', 'g2'])).stdout).not.toMatch(/vm\.b/u);

  const site = join(folder, 'site.toml');
  writeFileSync(site, '[nodes."@gpu".packages]\nslurm = "23"\n');
  expect(await scopesOf(['apply', '-f', site])).toEqual([{ Nodes: ['g1', 'g2', 'g3'] }]);
  expect((await run(['apply', '-f', site, '--plan'])).stdout).toBe('nothing to change\n');
});

test('a reset also ends values that equal the ones of the virtual cluster', async () => {
  const set = (value: string, ...scope: readonly string[]): Promise<CliResult> =>
    run(['set', 'kernel', 'vm.e', value, ...scope]);
  await set('1', '--vcluster', 'gpu');
  await set('1', '--node', 'g1');
  expect((await run(['node', 'reset', 'g1'])).code).toBe(0);
  await set('2', '--vcluster', 'gpu');
  expect((await run(['boot', 'g1'])).stdout).toContain('vm.e = 2');
});

test('a restored key of a virtual cluster follows it again as soon as it changes', async () => {
  const dirty = (value: string): Promise<CliResult> =>
    run(['set', 'kernel', 'vm.dirty_ratio', value, '--vcluster', 'gpu', '--json']);
  const { sequence } = JSON.parse((await dirty('20')).stdout) as { sequence: number };
  await dirty('30');
  await run(['set', 'kernel', 'vm.c', '5', '--node', 'g1']);
  const restore = ['rollback', '--to', String(sequence), '--node', 'g1', '--only'];
  expect((await run([...restore, 'kernel/vm.dirty_ratio'])).code).toBe(0);
  const restored = await run(['boot', 'g1']);
  expect(restored.stdout).toContain('vm.dirty_ratio = 20');
  expect(restored.stdout).toContain('vm.c = 5');
  expect((await run(['log', '-n', '1'])).stdout).toContain(
    `kernel vm.dirty_ratio as after entry ${String(sequence)}`,
  );
  await dirty('40');
  expect((await run(['boot', 'g1'])).stdout).toContain('vm.dirty_ratio = 40');
  expect(failureLine(await run([...restore, 'kernel/vm.dirty_rati']))).toBe(
    'no entry has ever set kernel vm.dirty_rati',
  );
});

test('a changed attribute of an interface keeps the others on each node', async () => {
  for (const [node, ip] of [
    ['g1', '10.0.0.1/22'],
    ['g2', '10.0.0.2/22'],
  ] as const)
    await run(['set', 'network', 'eth0', `mtu=1500 ip=${ip}`, '--node', node]);
  await run(['set', 'network', 'eth0', 'ip=dhcp', '--vcluster', 'gpu']);
  const changed = await run(['set', 'network', 'eth0', 'mtu=9000', '--node', 'g[1-3]']);
  expect(changed).toMatchObject({ code: 0, stderr: '' });
  const eth0 = async (node: string): Promise<string | undefined> =>
    /eth0 = .*/u.exec((await run(['boot', node])).stdout)?.[0];
  expect(await eth0('g1')).toBe('eth0 = mtu=9000 ip=10.0.0.1/22');
  expect(await eth0('g2')).toBe('eth0 = mtu=9000 ip=10.0.0.2/22');
  expect(await eth0('g3')).toBe('eth0 = ip=dhcp mtu=9000');
  const delta = '{"network":[{"action":"Modify","key":"eth0","value":"mtu="}]}';
  expect((await run(['commit', '--node', 'g1', '-f', '-'], delta)).code).toBe(0);
  expect(await eth0('g1')).toBe('eth0 = ip=10.0.0.1/22');
  expect((await run(['set', 'network', 'ib0', 'mtu=4092', '--vcluster', 'new-ib', '--create'])).code).toBe(0);
});

test('an attribute of a mount can be set alone, and a unit has one name', async () => {
  await run(['set', 'mounts', '/scratch', 'nas:/s', '--type', 'nfs', '--vcluster', 'gpu']);
  expect((await run(['set', 'mounts', '/scratch', '--options', 'ro', '--vcluster', 'gpu'])).code).toBe(0);
  await run(['set', 'services', 'slurmd', 'enabled', '--vcluster', 'gpu']);
  await run(['set', 'services', 'slurmd.service', 'disabled', '--vcluster', 'gpu']);
  const { stdout } = await run(['boot', 'g3']);
  expect(stdout).toContain('/scratch = nas:/s nfs ro');
  expect(stdout).toContain('services (1)\n  slurmd.service = disabled\n');
  expect(failureLine(await run(['set', 'mounts', '/scratch', '--vcluster', 'gpu']))).toContain(
    'pass a value',
  );
});

test('the log shows a list of nodes shortened, and show in full', async () => {
  const odd = Array.from({ length: 30 }, (_, at) => `o${String(2 * at + 1)}`);
  await run(set('--node', odd.join(',')));
  const { sequence } = (await entries()).at(-1) ?? { sequence: -1 };
  expect((await run(['log', '-n', '1'])).stdout).toContain('  30 nodes  ');
  expect((await run(['show', String(sequence)])).stdout).toContain('nodes o[1,3,5,');
});

test('a change can have thousands of nodes', async () => {
  const many = 'm[00001-12000]';
  expect((await run(['node', 'assign', many, 'cpu', '--create'])).stdout).toBe(
    '12,000 nodes belong to cpu\n',
  );
  expect((await run(set('--node', many))).stdout).toMatch(
    /^committed \d+ to nodes m\[00001-12000\]: \+1\n$/u,
  );
  expect((await run(['boot', 'm11999'])).stdout).toContain('vm.y = 1');
});

test('a list whose names exceed an entry is divided, and a refusal of its last part commits nothing', async () => {
  const named = (numbers: string): string => `nid${numbers}.${'x'.repeat(240)}`;
  const list = named('[00001-17000]');
  const printed = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(args);
    expect(code, stderr).toBe(0);
    return stdout + stderr;
  };
  expect(await printed('node', 'assign', list, 'cpu', '--create')).toMatch(/^17,000 nodes .*in 2 steps/u);
  expect(await printed('group', 'set', 'long', list, '--create')).toBe('@long has 17,000 nodes\n');
  expect(await printed(...set('--node', list))).toMatch(/to 17,000 nodes: .*needs 2 entries/su);
  await printed('set', 'kernel', 'vm.y', '2', '--node', named('17000'));
  const delta = JSON.stringify({ kernel: [{ action: 'Modify', key: 'vm.y', previous: '1', value: '3' }] });
  expect((await run(['commit', '--node', list, '--create', '-f', '-'], delta)).stderr).toContain(
    'would refuse',
  );
  expect(await printed('node', 'status', named('[00001-00300]'))).toMatch(/^0 of 300 booted/u);
  await printed('op', 'list', '--node', list);
});
