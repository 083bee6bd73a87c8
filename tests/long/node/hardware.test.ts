/** Hardware facts, from the /proc and /sys of images to entries and to slurm.conf. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { EnrollmentClient, hardware, newKeyRequest } from '../../support/server/enrolling.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, run } from '../../system/node/image.ts';

const PATIENCE = { timeout: 60_000, interval: 200 };
const PCI = '/sys/bus/pci/devices';

vi.setConfig({ testTimeout: 240_000 });

let cluster: SecuredCluster;

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    nodes: 3,
    computeNodes: ['a1', 'a2', 'a3', 'b1', 'c1', 'd1', 'f1'],
  });
  for (const nodes of ['a[1-3]', 'b1', 'c1', 'd1', 'f1'])
    await pact(`node assign ${nodes} ${nodes.charAt(0)} --create`);
});

afterAll(() => cluster.stop());

const pact = (line: string) => admin(cluster, ...line.split(' '));
const attempt = (line: string, id = 1) =>
  runHere(['--endpoint', cluster.localSocket(id), ...line.split(' ')]);
const shows = (line: string, text: string) => expect.poll(() => pact(line), PATIENCE).toContain(text);

async function as(role: string, line: string) {
  const token = String((await cluster.as(role)).get('authorization')[0]).replace('Bearer ', '');
  return runHere([
    '--endpoint',
    cluster.node(1).grpc,
    '--ca',
    cluster.file('server-ca.pem'),
    '--token',
    token,
    ...line.split(' '),
  ]);
}

const changes = async () =>
  ((await pact('log --type CapabilityChange --json')).match(/.+/gu) ?? [])
    .map((line) => JSON.parse(line) as ConfigEntry)
    .map(({ scope, message = '' }) => `${Object.values(scope).join()} ${message}`);

/** Starts a node from a clean image. */
async function boot(
  name: string,
  member: number,
  { gpus = 2, kib = 64 << 20, veth = 'veth0' } = {},
): Promise<Image> {
  const image = new Image(cluster, name, [cluster.node(member)]);
  for (let cpu = 0; cpu < 8; cpu += 1) {
    const topology = `/sys/devices/system/cpu/cpu${String(cpu)}/topology`;
    image.put(`${topology}/physical_package_id`, String(cpu % 2));
    image.put(`${topology}/thread_siblings_list`, [cpu % 4, (cpu % 4) + 4].join());
  }
  for (const [at, vendor] of ['0x1a03', ...Array<string>(gpus).fill('0x10de')].entries())
    for (const [file, text] of Object.entries({ vendor, class: '0x030200', device: '0x20b2' }))
      image.put(`${PCI}/${String(at)}/${file}`, `${text}\n`);
  for (const path of ['eth0/device/vendor', 'eth0v1/device/physfn', `${veth}/mtu`])
    image.put(`/sys/class/net/${path}`, '');
  image.put('/proc/meminfo', `MemTotal:   ${String(kib)} kB\n`);
  image.put('/proc/cpuinfo', 'cpu family\t: 25\nmodel name\t: AMD EPYC 7763\n');
  image.put('/proc/sys/kernel/osrelease', '6.1.0\n');
  image.put('/proc/sys/kernel/random/boot_id', 'aa\n');
  image.put('/etc/os-release', 'VERSION_ID="12"\nID=debian\nIMAGE_VERSION=7\n');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  return image;
}

it('makes one entry of a GPU that is lost while all nodes and members are off', async () => {
  for (const at of [1, 2, 3]) await boot(`a${String(at)}`, at);
  await boot('a2', 1, { kib: (64 << 20) - 12, veth: 'veth7' });
  await shows('node facts', 'a[1-3]');
  expect(JSON.parse(await pact('node facts a1 --json'))).toEqual({
    nodes: 'a1',
    count: 1,
    facts: {
      cpus: 8,
      sockets: 2,
      cores_per_socket: 2,
      threads_per_core: 2,
      memory_mib: 65_536,
      gpus: 2,
      cpu_model: 'AMD_EPYC_7763',
      gpu_models: '10de:20b2',
      interfaces: 'eth0',
      kernel: '6.1.0',
      image: 'debian-12-7',
    },
  });
  expect(await pact('node facts --differing')).toBe('no node differs\n');
  const restartAll = async (): Promise<void> => {
    await Promise.all(cluster.nodes.map(({ server }) => server.stop()));
    writeFileSync(join(cluster.dataDir(2), 'hardware.jsonl'), '{"texts":');
    await Promise.all([1, 2, 3].map((id) => cluster.startAlone(id)));
    await expect
      .poll(async () => (await attempt('set kernel vm.k 1 --vcluster none --create')).code, PATIENCE)
      .toBe(0);
  };
  await restartAll();
  await boot('a1', 2, { gpus: 1 });
  await expect.poll(changes, PATIENCE).toEqual(['a1 gpus: 2 -> 1']);
  await restartAll();
  await boot('a1', 3, { gpus: 1 });
  await boot('a3', 3, { kib: 48 << 20 });
  await expect.poll(changes, PATIENCE).toEqual(['a1 gpus: 2 -> 1', 'a3 memory_mib: 65536 -> 49152']);
  await expect
    .poll(() => pact('node facts --differing'), PATIENCE)
    .toMatch(/^.*\na3 +memory_mib +49152 +65\d+ +vcluster a\na1 +gpus +1 +2 +vcluster a\n$/u);
  expect((await as('pact-ops-b', 'node facts')).stdout).toBe('');
});

it('changes slurm.conf only when a person adopts the facts', async () => {
  const template = readFileSync(
    join(import.meta.dirname, '../../../apps/examples/slurm-site/files/slurm.liquid'),
    'utf8',
  );
  await pact('set files /etc/pact/variables/hardware --content Gres=gpu:1 --vcluster b');
  await admin(
    cluster,
    ...'set files /etc/slurm.conf --template --vcluster b --content'.split(' '),
    template.slice(template.indexOf('{% assign')),
  );
  const file = async () => (await pact('file get /etc/slurm.conf --node b1')).trim();
  expect((await attempt('node adopt b1')).stderr).toContain('b1: no facts');
  await boot('b1', 1);
  expect(await attempt('node adopt b1 --plan')).toMatchObject({
    code: 6,
    stdout: expect.stringContaining('RealMemory=64225') as string,
  });
  expect((await as('pact-viewer-b', 'node adopt b1')).code).toBe(4);
  expect(await file()).toBe('NodeName=b1 Gres=gpu:1');
  expect(await as('pact-ops-b', 'node adopt @b')).toMatchObject({ code: 0, stderr: '' });
  const adopted = 'NodeName=b1 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=64225 Gres=gpu:2';
  await expect.poll(file, PATIENCE).toBe(adopted);
  await boot('b1', 1, { kib: (64 << 20) - 12 });
  expect((await as('pact-ops-b', 'node adopt b1')).stdout).toContain('nothing to change');

  writeFileSync(cluster.file('site.toml'), 'nodes.b1.variables.rack = "1"');
  await pact(`apply --prune ${cluster.file('site.toml')}`);
  expect(await file()).toBe(adopted);
  expect((await pact('promote b1')).match(/variables\/\w+/gu)).toEqual(['variables/rack']);

  await boot('b1', 1, { gpus: 1 });
  await pact('policy set b --set two_person_approval=true');
  expect((await as('pact-ops-b', 'node adopt b1 --rollout 1 --reboot --max-down 3')).stdout).toContain(
    'approv',
  );
  const approval = /^(\d+) .* with reboots: /mu.exec(await pact('policy approvals'))?.[1];
  expect(await pact(`show ${String(approval)}`)).toContain('reboots each node, at most 3 at a time');
  expect(await file()).toBe(adopted);
});

it('takes only plain words from a node, and only about itself', async (context) => {
  needs(context, 'curl');
  const pair = cluster.file('node-c1/client');
  const report = async (node: string, words: string) => {
    const header = `pact-facts: cpus=1 sockets=1 cores_per_socket=1 threads_per_core=1 memory_mib=9 gpus=0 cpu_model= gpu_models= interfaces= kernel= image= ${words}`;
    const tls = ['--cacert', cluster.file('server-ca.pem'), '--cert', `${pair}.pem`, '--key', `${pair}.key`];
    return (
      await run('curl', [
        '-s',
        ...tls,
        '-o',
        '/dev/null',
        '-w',
        '%{http_code}',
        '-H',
        header,
        '-d',
        '',
        `https://${cluster.node(1).grpc}/boot/${node}/report`,
      ])
    ).output;
  };
  expect(await report('d1', '')).toBe('403');
  for (const words of ['cpus=0', 'gpus=1e9', 'sockets=two']) expect(await report('self', words)).toBe('400');
  expect(await report('self', `image=a"#{{b}}$(c)\\ kernel=${'k'.repeat(900)}`)).toBe('204');
  expect(JSON.parse(await pact('node facts c1,d1 --json'))).toMatchObject({
    nodes: 'c1',
    facts: { image: 'a_b_c_', kernel: 'k'.repeat(200) },
  });
});

it('compares declared GPUs with the hardware', async () => {
  const image = await boot('d1', 1);
  image.watch();
  expect(await pact('set gpu 1 10de:20b2 --node d1 --wait-timeout 1m')).toContain('applied on 1 of 1');
  expect((await attempt('set gpu 0 10de:2330 --node d1 --rollout 1 --wait')).stdout).toContain(
    'd1: failed: gpu 0: the node has 10de:20b2',
  );
  expect((await attempt('set gpu 2 spare --node d1 --wait')).stdout).toContain(
    'gpu 2: the node has no such GPU',
  );
  await image.stop();
  await admin(cluster, 'set', 'gpu', '0', 'name=NVIDIA A100 driver=550', '--node', 'd1');
  const withDriver = async (version: string) => {
    image.put('/bin/nvidia-smi', `#!/bin/sh\necho '0, NVIDIA A100, 81920, ${version}'\n`, 0o755);
    return (await image.run('apply', [], { PATH: `${image.at('/bin')}:${String(process.env['PATH'])}` }))
      .output;
  };
  expect(await withDriver('550')).not.toMatch(/gpu [01]/u);
  expect(await withDriver('535')).toContain(
    'gpu 0 (the node has name=NVIDIA A100 memory_mib=81920 driver=535)',
  );
  writeFileSync(image.at(`${PCI}/2/config`), Buffer.alloc(64, 0xff));
  expect((await image.run('diff')).output).toContain('gpu 1 (the node has no such GPU)');
  rmSync(image.at('/proc'), { recursive: true });
  expect((await image.run('diff')).output).not.toContain('gpu');
});

it('blames an outdated capture on no move, but a new package on its change', async (context) => {
  needs(context, 'dpkg-query');
  const packages = Array.from({ length: 600 }, (_, at) => `packages.p${String(at)} = "1"\n`);
  writeFileSync(cluster.file('capture.toml'), `gpu.5 = "name=A100"\n${packages.join('')}`);
  await pact(`commit --create --vcluster captured -f ${cluster.file('capture.toml')}`);
  const image = await boot('f1', 1);
  image.put(
    '/var/lib/dpkg/status',
    'Package: p1\nStatus: install ok installed\nVersion: 2\nArchitecture: all\nMaintainer: a\nDescription: a\n',
  );
  image.watch();
  await pact('set files /etc/motd --content up --node f1 --wait-timeout 1m');
  const waves = '--rollout 1 --healthy-for 0s';
  for (const move of ['captured', 'f', `captured ${waves}`])
    await pact(`node assign f1 ${move} --wait-timeout 1m`);
  for (const way of [`${waves} --wait`, '--wait'])
    expect((await attempt(`set packages new 1 --node f1 ${way}`)).stdout).toContain(
      'packages new: is not installed',
    );
  await image.stop();
  expect(await image.run('apply')).toMatchObject({
    code: 0,
    output: expect.stringContaining('packages p1 (has the version 2') as string,
  });
});

it('lists the unknown machines of all members, and registers one', async () => {
  const machine = new EnrollmentClient(cluster.node(2).grpc, cluster.channel());
  onTestFinished(() => machine.close());
  const { csr } = await newKeyRequest();
  const enroll = (end: number) =>
    machine.refusal('enroll', { csr, hardwareIdentity: hardware(String(end), 'S1') });
  for (let end = 10; end <= 20; end += 1) expect(await enroll(end)).toContain('NODE_NOT_ENROLLED');
  expect((await pact('node unknown')).match(/^127\.0\.0\.1 +02:\S+ +S1 /gmu)).toHaveLength(8);
  expect((await as('pact-ops-a', 'node unknown')).code).toBe(4);
  expect((await attempt('node unknown --register e1')).stderr).toContain('one address per name');
  expect((await attempt('node unknown 127.0.0.1 --register e1')).stderr).toContain('several machines');
  expect((await attempt('node unknown 10.0.1.[4-5] --register e[1-2]')).stderr).toContain(
    'no unknown machine has the address 10.0.1.4',
  );
  expect(await pact('node unknown 02:00:00:00:00:20 --register e1')).toBe('registered e1\n');
  expect(await enroll(20)).toContain('accepted');
  expect(await pact('node unknown')).not.toContain(':20 ');
});
