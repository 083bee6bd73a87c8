/** Tests `apply` with files of the Rust journal, and `promote`, on a running journal. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal();
});

afterAll(() => journal.stop());

const run = (
  args: readonly string[],
  options: { stdin?: string; terminal?: boolean } = {},
): Promise<CliResult> => runHere(args, { env: journal.env, ...options });

async function done(args: readonly string[], stdin?: string): Promise<string> {
  const result = await run(args, stdin === undefined ? {} : { stdin });
  expect(result.code, result.stderr).toBe(0);
  return result.stdout;
}

const declares = (...scope: readonly string[]): Promise<string> => done(['export', ...scope]);

/** Creates a virtual cluster with three nodes, of which the last one has its own value. */
async function site(vcluster: string): Promise<readonly [string, string, string]> {
  const nodes = [1, 2, 3].map((number) => `${vcluster}${String(number)}`);
  for (const node of nodes) await done(['node', 'assign', '--create', node, vcluster]);
  const [first = '', second = '', third = ''] = nodes;
  await done(['set', 'kernel', 'vm.swappiness', '10', '--node', first]);
  await done(['set', 'mounts', '/scratch', 'nas01:/export', '--type', 'nfs4', '--node', first]);
  await done(['set', 'services', 'slurmd', 'running', '--node', first]);
  await done(['set', 'kernel', 'vm.swappiness', '60', '--node', third]);
  return [first, second, third];
}

test('apply reads a file of the Rust journal', async () => {
  const file = `
[vcluster.old.sysctl]
"vm.swappiness" = "10"
[vcluster.old.mounts]
"/scratch" = { type = "nfs4", source = "nas01:/export", options = "rw" }
[vcluster.old.files."/etc/motd"]
content_hash = "sha256:00"
mode = "0640"
owner = "root:adm"
[vcluster.old.services.slurmd]
state = "running"
[vcluster.old.network]
hsn0 = "up"
[vcluster.old.packages]
nvidia-driver = "570"
`;
  await done(['apply', '-', '--format', 'toml', '--create'], file);
  const { kernel, mounts, files, services, network, packages } = JSON.parse(
    await done(['export', '--vcluster', 'old', '--json']),
  ) as Record<string, unknown>;
  expect({ kernel, mounts, files, services, network, packages }).toEqual({
    kernel: { 'vm.swappiness': '10' },
    mounts: { '/scratch': { source: 'nas01:/export', type: 'nfs4', options: 'rw' } },
    files: { '/etc/motd': { hash: 'sha256:00', mode: '0640', owner: 'root:adm' } },
    services: { 'slurmd.service': 'running' },
    network: { hsn0: 'up' },
    packages: { 'nvidia-driver': '570' },
  });
  expect(await done(['apply', '-', '--format', 'toml'], file)).toBe('nothing to change\n');
});

test('promote prints a file that apply commits to the virtual cluster', async () => {
  const [tried, , different] = await site('file');
  const { code, stdout, stderr } = await run(['promote', tried]);
  expect(code, stderr).toBe(0);
  expect(stdout).toContain('[vcluster.file.sysctl]');
  expect(stderr).toContain(`kernel vm.swappiness: ${different} declares 60 instead of 10, and keeps it`);
  await done(['apply', '-', '--format', 'toml', '--create'], stdout);
  expect(await declares('--vcluster', 'file')).toBe(await declares('--node', tried));
});

test('promote --commit moves the changes from the node to its virtual cluster', async () => {
  const [tried, other, different] = await site('kept');
  const before = await declares('--node', tried);
  const plan = await done(['promote', tried, '--dry-run']);
  expect(plan).toContain('would commit to vcluster kept');
  expect(await declares('--node', tried)).toBe(before);

  const undecided = await run(['promote', tried, '--commit']);
  expect(undecided.code).toBe(2);
  expect(undecided.stderr).toContain('pass --conflicts keep, or --conflicts overwrite');

  await done(['promote', tried, '--commit', '--conflicts', 'keep']);
  expect(await declares('--vcluster', 'kept')).toBe(before);
  expect(await declares('--node', tried)).toBe('');
  expect(await declares('--node', different)).toContain('60');
  expect(await done(['export', '--node', other, '--effective'])).toBe(before);
  expect(failureLine(await run(['promote', tried]))).toBe(`${tried} has no own changes`);
});

test('promote keeps the other attributes of an interface, and a value that a group would override', async () => {
  const file = `
vclusters.p = { nodes = "p[1-2]", network.eth0 = { dhcp4 = true, mtu = 9000 } }
groups.first = { nodes = "p1", kernel."vm.a" = 2 }
nodes.p1.kernel."vm.a" = 7
`;
  await done(['apply', '-', '--format', 'toml'], file);
  await done(['set', 'network', 'eth0', 'mtu=1400', '--node', 'p1']);
  expect(await done(['promote', 'p1'])).toContain('ip=dhcp mtu=1400');
  await done(['promote', 'p1', '--commit']);
  for (const node of ['p1', 'p2'])
    expect(JSON.parse(await declares('--node', node, '--effective', '--json'))).toMatchObject({
      kernel: { 'vm.a': '7' },
      network: { eth0: 'ip=dhcp mtu=1400' },
    });
  expect(await declares('--node', 'p1')).not.toContain('eth0');
});

test('promote asks for each other value on a terminal', async () => {
  const [tried, , different] = await site('asked');
  const commit = ['promote', tried, '--commit'];
  expect((await run(commit, { stdin: 'n\n', terminal: true })).code).toBe(1);
  const { code, stderr } = await run(commit, { stdin: 'overwrite\n', terminal: true });
  expect(code, stderr).toBe(0);
  expect(stderr).toContain(`${different} declares 60 instead of 10. Keep it there, or overwrite it?`);
  expect(await declares('--node', different)).toBe('');
});

test.each([
  ['a type', { value: 'nas01:/export' }],
  ['a source', { spec: { fs_type: 'nfs4' } }],
])('a mount without %s is refused', async (_, item) => {
  const delta = { mounts: [{ action: 'Add', key: '/scratch', ...item }] };
  const { code, stderr } = await run(['commit', '--global', '-f', '-'], { stdin: JSON.stringify(delta) });
  expect(code).toBe(4);
  expect(stderr).toContain('the mount "/scratch" needs a type and a source');
});

test('a mount with a password is refused, and one with a file of credentials is not', async () => {
  const mount = (options: string) => [
    ...'set --global mounts /lab //nas/lab --type cifs --options'.split(' '),
    options,
  ];
  const { code, stderr } = await run(mount('username=lab,password2=correct'));
  expect(code).toBe(4);
  expect(stderr).toContain('mounts /lab: contains a password');
  await done(mount('credentials=/etc/lab.credentials'));
});
