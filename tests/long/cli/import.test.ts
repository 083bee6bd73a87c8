/** Imports of nodes from Warewulf and Ansible. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NewFiles } from '@pact-journal/site-config/internal/files';
import { readSource } from '@pact-journal/site-config/internal/readers';
import { siteOf, wantedBy, Omissions } from '@pact-journal/site-config/internal/import';
import { itemsIn, NOTHING_PRESENT } from '@pact-journal/site-config/internal/plan';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

const NODES_CONF = `
nodeprofiles:
  default:
    comment: for every machine
    system overlay: [wwinit, fstab]
    kernel:
      args: [quiet, sysctl.vm.swappiness=10]
    ipmi: {template: ipmitool.tmpl}
    network devices:
      default: {device: eno1, netmask: 255.255.252.0, mtu: "9000"}
    resources:
      fstab:
        - {spec: "nas:/home", file: /home, mntops: "defaults,ro"}
  ib:
    kernel: {args: ["sysctl.net.ipv4.tcp_low_latency=1"]}
  gpu:
    profiles: [ib]
    image name: rocky-gpu
    kernel: {args: ["sysctl.vm.swappiness=1"]}
  login: {}
  storage: {}
nodes:
  g1: &g
    profiles: [default, gpu]
    network devices:
      default: {hwaddr: "02:00:00:00:00:0A", ipaddr: 10.0.1.1}
      ib: {device: ib0, type: infiniband, ipaddr: 10.2.0.1, netmask: 255.255.0.0}
    ipmi: {username: admin, password: hunter2, ipaddr: 10.9.0.1}
    tags: {rack: r1}
  g2:
    profiles: [default, gpu]
    filesystems:
      /dev/nvme0n1p1: {format: xfs, path: /local, mount_options: noatime}
      /dev/nvme0n1p2: {format: swap, path: swap}
  login1:
    profiles: [default, gpu, ~ib, login]
  spare: {}
`;

const INI = `
# an inventory
bastion ansible_connection=local
[gpu]
g[01:03] ansible_host=10.0.0.1 ansible_become_password='a b'   # three nodes
[cpu]
c[1:5:2]:2222
[compute:children]
gpu
cpu
[rack1]
g01
c1
[all:vars]
sysctl_settings={'vm.swappiness': '10', 'kernel.panic': 5}
domain = example.org
[gpu:vars]
sysctl_settings={'vm.swappiness': 1}
nfs_mounts=[{'path': '/home', 'src': 'nas:/home', 'fstype': 'nfs4', 'opts': 'hard'}, {'path': '/old', 'src': 'nas:/old', 'state': 'absent'}]
`;

const YAML = `
all:
  vars:
    sysctl_settings: {vm.swappiness: 10, kernel.panic: 5}
    slurm_key: !vault |
      $ANSIBLE_VAULT;1.1;AES256
      61
  children:
    compute:
      children:
        gpu:
          hosts:
            g[01:03]:
            g03:
              sysctl_settings:
                - {name: vm.swappiness, value: 60}
          vars:
            mounts:
              /home: {src: "nas:/home", fstype: nfs4, opts: hard}
              /share: {src: "//nas/share", fstype: cifs, opts: "username=x,password=hunter2"}
              /tmp/x: {src: "{{ scratch }}", fstype: xfs}
        cpu: {hosts: {"c[1:5:2]": {}}}
`;

interface Seen {
  readonly assignments: Record<string, string>;
  readonly vclusters: Record<string, Record<string, string | null>>;
  readonly groups: Record<string, Record<string, string | null>>;
  readonly nodes: Record<string, Record<string, string | null>>;
  readonly omitted: Record<string, readonly string[]>;
}

/** Returns what a file declares, as plain objects. */
function read(text: string, from?: readonly string[]): Seen {
  const omitted = new Omissions();
  const wanted = wantedBy(readSource({ name: 'file', text }, omitted), from, omitted);
  const options = { name: 'file', files: new NewFiles(), omitted, withGroups: true, force: false };
  const seen = { vclusters: {} as Seen['nodes'], groups: {} as Seen['nodes'], nodes: {} as Seen['nodes'] };
  for (const { scope, delta } of siteOf(wanted, NOTHING_PRESENT, options).tables) {
    const values = Object.fromEntries(
      itemsIn(delta)
        .filter(({ item }) => !/ansible_(?:group_order|value_types)$/u.test(item.key))
        .map(({ kind, item }) => [`${kind} ${item.key}`, item.value]),
    );
    if (scope === 'Global') continue;
    if ('VCluster' in scope) seen.vclusters[scope.VCluster] = values;
    else if ('Group' in scope) seen.groups[scope.Group] = values;
    else if (Object.keys(values).length > 0) seen.nodes[scope.nodes.join().slice(1)] = values;
  }
  return {
    ...seen,
    assignments: Object.fromEntries(wanted.assignments),
    omitted: Object.fromEntries(omitted.lists),
  };
}

describe('nodes.conf of Warewulf', () => {
  const QUIET = {
    'files /etc/pact/cmdline': `sha256:${createHash('sha256').update('quiet\n').digest('hex')}`,
  };

  test('the last profile is the virtual cluster, and later profiles win', () => {
    const { assignments, vclusters, nodes } = read(NODES_CONF);
    expect(assignments).toEqual({ g1: 'gpu', g2: 'gpu', login1: 'login' });
    const home = { 'mounts /home': 'nas:/home', ...QUIET };
    expect(vclusters).toEqual({
      gpu: { 'kernel vm.swappiness': '1', 'kernel net.ipv4.tcp_low_latency': '1', ...home },
      login: { 'kernel vm.swappiness': '1', ...home },
    });
    expect(nodes).toEqual({
      g1: {
        'network eno1': 'mtu=9000 address=02:00:00:00:00:0a ip=10.0.1.1/22 primary=yes',
        'files /etc/pact/variables/rack': expect.stringMatching(/^sha256:/u) as string,
        'network ib0': 'type=infiniband ip=10.2.0.1/16',
      },
      g2: {
        'network eno1': 'mtu=9000',
        'mounts /local': '/dev/nvme0n1p1',
        'mounts /dev/nvme0n1p2': '/dev/nvme0n1p2',
      },
      login1: { 'network eno1': 'mtu=9000' },
    });
  });

  test('what is not imported is listed by name', () => {
    const { omitted } = read(NODES_CONF);
    expect(omitted).toEqual({
      'settings that only Warewulf uses': ['comment', 'system overlay', 'image name'],
      'passwords and other secrets': ['ipmi.username', 'ipmi.password'],
      'IPMI settings': ['ipmi.template', 'ipmi.ipaddr'],
      'the renaming of interfaces by their MAC address, so the image must give them these names': ['eno1'],
      'nodes without a group and without settings': ['spare'],
      'profiles that no node uses': ['storage'],
    });
  });

  test('the other profiles are groups, with the values that the virtual cluster lacks', () => {
    const { vclusters, groups, nodes } = read(NODES_CONF, ['default']);
    expect(vclusters).toEqual({
      default: { ...QUIET, 'kernel vm.swappiness': '1', 'mounts /home': 'nas:/home' },
    });
    expect(groups).toEqual({ ib: { 'kernel net.ipv4.tcp_low_latency': '1' }, gpu: {}, login: {} });
    expect(nodes['g1']).not.toHaveProperty(['kernel net.ipv4.tcp_low_latency']);
  });

  test('--vcluster-from chooses other profiles', () => {
    const { assignments, nodes, omitted } = read(NODES_CONF, ['ib', 'login']);
    expect(assignments).toEqual({ g1: 'ib', g2: 'ib', login1: 'login' });
    expect(nodes['g1']).not.toHaveProperty('kernel vm.swappiness');
    expect(omitted).toMatchObject({ 'nodes outside of the groups in --vcluster-from': ['spare'] });
  });
});

describe('an Ansible inventory', () => {
  const assignments = {
    ...{ g01: 'gpu', g02: 'gpu', g03: 'gpu', c1: 'cpu', c3: 'cpu', c5: 'cpu' },
  };

  const variable = (name: string): object => ({
    [`files /etc/pact/variables/${name}`]: expect.any(String) as unknown,
  });
  const sysctls = variable('sysctl_settings');

  test('in INI has ranges, groups of groups, and variables that replace wider ones', () => {
    const seen = read(INI, ['gpu', 'cpu']);
    expect(seen.assignments).toEqual(assignments);
    expect(seen.vclusters).toEqual({
      gpu: {
        ...sysctls,
        ...variable('nfs_mounts'),
        ...variable('domain'),
        'kernel vm.swappiness': '1',
        'mounts /home': 'nas:/home',
      },
      cpu: { ...sysctls, ...variable('domain'), 'kernel vm.swappiness': '10', 'kernel kernel.panic': '5' },
    });
    const host = variable('ansible_host');
    expect(seen.nodes).toEqual({ g01: host, g02: host, g03: host });
    expect(seen.omitted).toEqual({
      'connection settings of Ansible': ['ansible_connection'],
      'passwords and other secrets': ['ansible_become_password'],
      'kernel parameters and mounts that are incomplete or removed': ['nfs_mounts /old'],
      'nodes outside of the groups in --vcluster-from': ['bastion'],
    });
  });

  test('in YAML can have variables of single hosts', () => {
    const seen = read(YAML);
    expect(seen.assignments).toEqual(assignments);
    expect(seen.vclusters['gpu']).toEqual({ 'mounts /home': 'nas:/home' });
    expect(seen.nodes).toEqual({
      g01: { ...sysctls, 'kernel vm.swappiness': '10', 'kernel kernel.panic': '5' },
      g02: { ...sysctls, 'kernel vm.swappiness': '10', 'kernel kernel.panic': '5' },
      g03: { ...sysctls, 'kernel vm.swappiness': '60' },
    });
    expect(seen.omitted).toEqual({
      'passwords and other secrets': ['slurm_key', 'mounts /share'],
      'values with a template': ['mounts /tmp/x'],
    });
    expect(JSON.stringify(seen)).not.toContain('hunter2');
  });

  test.each([
    [INI, /^2 nodes are in several groups, for example g01 in rack1 and gpu: choose .* --vcluster-from /u],
    ['[a]\nn[1:x]\n', 'file: "1:x" in "n[1:x]" is not a range such as 001:512'],
    ['[a:b]\n', 'file, line 1: unknown section "b": use children or vars'],
    ['[a:vars]\nx\n', 'file, line 2: expected name=value'],
    ['[a:children]\nb\n[b:children]\na\n', 'contains itself'],
    ['a:\n  host: {}\n', 'file: a: unknown field "host": a group has hosts, vars and children'],
    ['a: {}\nb: {}\na: {}\n', 'file, line 3: the key "a" is repeated'],
    ['\n', 'file: is empty'],
    ['name;mac\nn1;02:00:00:00:00:01\n', /^file, line 1: expected a host .* xCAT stanzas$/u],
    ['plugin: constructed\n', 'import the output of "ansible-inventory --list"'],
    ['[a]\nn[5:1]\n', 'is not a range'],
    ['[a]\nr[0001:9999]n[0001:9999]\n', 'names more than 250000 nodes'],
    ['[a]\na[1:130000]\nb[1:130000]\n', 'more than 250000 nodes'],
  ])('%j is refused', (text, message) => {
    expect(() => read(text)).toThrow(message);
  });
});

describe('an import', () => {
  let journal: RunningJournal;
  let folder: string;
  const run = (args: readonly string[], stdin = '', terminal = false): Promise<CliResult> =>
    runHere(args, { env: journal.env, stdin, terminal });
  const load = (...options: string[]): Promise<CliResult> =>
    run(['node', 'import', '-', ...options], NODES_CONF);

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'pact-import-'));
    journal = await startJournal();
  });

  afterAll(async () => {
    await journal.stop();
    rmSync(folder, { recursive: true });
  });

  test('shows a plan, changes nothing without consent, and finds nothing to change afterwards', async () => {
    const plan = await load('--plan');
    expect(plan.code).toBe(6);
    expect(plan.stdout).toContain('new virtual clusters: gpu, login\nassign 2 nodes (g[1-2]) to gpu\n');
    expect(plan.stdout).not.toContain('hunter2');
    expect(failureLine(await load('--yes'))).toBe(
      'new virtual clusters need --create: gpu, login; --vcluster-from chooses others',
    );
    expect((await load('--create')).stderr).toContain('no terminal to ask: pass --yes, or --plan');
    expect((await run(['node', 'list', '--json'])).stdout).toBe('');

    const done = await load('--create', '--yes', '--author', 'ann', '--left-out');
    expect(done.code).toBe(0);
    expect(done.stderr).toContain('network eno1: not in the boot archive of g2,login1');
    expect(done.stdout).toContain('assigned nodes: 3; scopes with new values: 5\n');
    const boot = await run(['boot', 'g1']);
    for (const value of ['vm.swappiness = 1', '/home = nas:/home nfs defaults,ro', 'ib0 = type=infiniband'])
      expect(boot.stdout).toContain(value);
    expect((await run(['log', '--author', 'ann'])).stdout).toContain('imported from standard input');
    const again = await load('--yes');
    expect(again.code).toBe(0);
    expect(again.stdout).toMatch(/\nnothing to change\n$/u);
  });

  test('is one entry, tags are variables, and values follow the groups', async () => {
    const text = `
nodeprofiles:
  base: {tags: {rack: none}}
  big: {kernel: {args: [sysctl.vm.nr_hugepages=64]}, tags: {rack: r7}}
nodes:
  t1: {profiles: [base, big]}
  t2: {profiles: [base]}
`;
    const options = ['--vcluster-from', 'base', '--create', '--yes', '--author', 'bo', '--json'];
    const { stdout } = await run(['node', 'import', '-', ...options], text);
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    ).toMatchObject([
      {
        created: ['base'],
        vclusters: [{ scope: { VCluster: 'base' } }],
        groups: [{ name: 'big', nodes: ['t1'] }],
      },
      { assigned: 2, changed: 2, pending: 0 },
    ]);
    expect((await run(['log', '--author', 'bo', '--json'])).stdout.trim().split('\n')).toHaveLength(1);
    const rackOf = async (node: string): Promise<string> =>
      (await run(['file', 'get', '/etc/pact/variables/rack', '--node', node])).stdout;
    expect([await rackOf('t1'), await rackOf('t2')]).toEqual(['r7\n', 'none\n']);
    await run(['group', 'set', 'big', 't2']);
    expect((await run(['boot', 't2'])).stdout).toContain('vm.nr_hugepages = 64');
    expect((await run(['boot', 't1'])).stdout).not.toContain('vm.nr_hugepages');
  });

  test('refuses an address that two nodes have', async () => {
    const device = '{network devices: {a: {device: eth0, ipaddr: 10.7.0.1, netmask: 255.255.0.0}}}';
    const result = await run(['node', 'import', '-', '--plan'], `nodes:\n  d1: ${device}\n  d2: ${device}\n`);
    expect(failureLine(result)).toContain('d[1-2] would all have the address 10.7.0.1');
  });

  test('a terminal is asked', async () => {
    const file = join(folder, 'nodes.conf');
    writeFileSync(file, NODES_CONF.replace('vm.swappiness=1"', 'vm.swappiness=2"'));
    const no = await run(['node', 'import', file], 'n\n', true);
    expect(no).toMatchObject({ code: 1 });
    expect(no.stderr).toContain('nothing was changed');
    const yes = await run(['node', 'import', file], 'y\n', true);
    expect(yes.stdout).toContain('assigned nodes: 0; scopes with new values: 2');
    expect((await run(['boot', 'login1'])).stdout).toContain('vm.swappiness = 2');
  });
});
