/** A node without an agent compares itself with its configuration, and reports what differs. */
import { execFile } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { NodeSummary } from '@pact-journal/journal-state';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { append, call, storeSecret, stubs, type Stubs } from '../../support/server/calls.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { runHere } from '../../support/server/run-cli.ts';

const NODES = ['node-1', 'node-2', 'node-3', 'node-4'];
const SECRET = 'the secret of the cluster';

let cluster: SecuredCluster;
let client: Stubs;
let script: string;
let root: string;

beforeEach((context) => {
  needs(context, 'curl', 'systemctl');
});

beforeAll(async () => {
  // The reports of node-1 reach a member that must forward them to the leader, or the leader itself.
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: NODES });
  client = stubs(cluster.localSocket(1));
  const key = { value: await storeSecret(client, SECRET), spec: { mode: 0o400 } };
  const files = { '/etc/munge.key': key };
  const services = { 'chronyd.service': 'enabled', 'cups.service': 'disabled' };
  const kernel = { 'vm.swappiness': '10', 'net.ipv4.tcp_rmem': '4096 131072 6291456' };
  await append(client, aCommit(vcluster('gpu'), { files, services, kernel }));
  const { nodes } = client;
  for (const nodeId of NODES)
    await call(nodes, nodes.assignNode.bind(nodes), { nodeId, vclusterId: 'gpu', author: undefined });
});

afterAll(async () => {
  client.close();
  await cluster.stop();
});

interface Result {
  readonly code: number;
  readonly output: string;
}

function run(program: string, args: readonly string[]): Promise<Result> {
  return new Promise((resolve) => {
    execFile(program, args, (error, stdout, stderr) => {
      resolve({ code: typeof error?.code === 'number' ? error.code : 0, output: stdout + stderr });
    });
  });
}

const as = (name: string): readonly string[] => [
  ...['--cacert', cluster.file('server-ca.pem')],
  ...['--cert', cluster.file(`node-${name}/client.pem`), '--key', cluster.file(`node-${name}/client.key`)],
];

const urls = (): readonly string[] => cluster.nodes.map(({ grpc }) => `https://${grpc}`);

/** Runs the script for a node, whose system is in `root`. */
const report = (name: string, ...options: readonly string[]): Promise<Result> =>
  run('sh', [script, ...as(name), '--node', name, '--root', root, ...options, ...urls()]);

function put(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  // Not everybody can write to a file that only its owner can read.
  rmSync(join(root, path), { force: true });
  writeFileSync(join(root, path), text);
}

/** Creates the system of a node that has just booted. */
async function boot(name: string): Promise<void> {
  root = mkdtempSync(join(tmpdir(), 'pact-root-'));
  const folder = root;
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
  });
  const [url = ''] = urls();
  script = join(root, 'pact-report');
  const fetched = await run('curl', ['-sf', ...as(name), '-o', script, `${url}/boot/pact-report.sh`]);
  expect(fetched).toEqual({ code: 0, output: '' });
  for (const unit of ['chronyd', 'cups'])
    put(
      `usr/lib/systemd/system/${unit}.service`,
      '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n',
    );
  put('proc/sys/vm/swappiness', '10\n');
  put('proc/sys/net/ipv4/tcp_rmem', '4096\t131072\t6291456\n');
  const tar = join(root, 'boot.tar');
  expect(await run('curl', ['-sf', ...as(name), '-o', tar, `${url}/boot/${name}.tar`])).toMatchObject({
    code: 0,
  });
  expect(await run('tar', ['-x', '-f', tar, '-C', root])).toMatchObject({ code: 0 });
}

/** Asks the leader, because a follower applies an acknowledged entry a moment later. */
async function shown(name: string): Promise<NodeSummary> {
  const status = await runHere(['--endpoint', cluster.localSocket(1), '--json', 'status']);
  const { leader_id } = JSON.parse(status.stdout) as { readonly leader_id: number };
  const { stdout } = await runHere(['--endpoint', cluster.localSocket(leader_id), '--json', 'node', 'list']);
  const nodes = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as NodeSummary);
  return nodes.find(({ node_id }) => node_id === name) ?? expect.fail(`${name} is not listed`);
}

it('a node as it booted has no differences, and the journal shows its version', async () => {
  await boot('node-1');
  expect(await report('node-1')).toEqual({ code: 0, output: '' });
  const booted_version = Number(readFileSync(join(root, 'etc/pact/version'), 'utf8'));
  expect(await shown('node-1')).toMatchObject({ booted_version });
  expect(await shown('node-1')).not.toHaveProperty('outdated');
  await append(client, aCommit(node('node-1'), { kernel: { 'vm.swappiness': '20' } }));
  expect(await shown('node-1')).toMatchObject({ booted_version, outdated: true });
});

it('differences are shown, and --apply corrects them', async () => {
  await boot('node-2');
  put('proc/sys/vm/swappiness', '60\n');
  put('etc/munge.key', 'something else');
  rmSync(join(root, 'etc/systemd/system/multi-user.target.wants/chronyd.service'));
  const found = ['files /etc/munge.key', 'services chronyd.service', 'kernel vm.swappiness'];
  const { code, output } = await report('node-2');
  expect(output.trim().split('\n').sort()).toEqual(found.map((each) => `differs: ${each}`).sort());
  expect(code).toBe(1);
  const { drift, config_state } = await shown('node-2');
  expect(config_state).toBe('Drifted');
  expect(drift).toMatchObject({ count: 3, first: found });
  const entry = JSON.stringify(
    await runHere(['--endpoint', cluster.localSocket(1), 'show', String(drift?.sequence)]),
  );
  expect(entry).toContain('/etc/munge.key');
  expect(entry).not.toContain(SECRET);

  const corrected = await report('node-2', '--apply');
  expect(corrected.output.trim().split('\n').sort()).toEqual(
    found.map((each) => `corrected: ${each}`).sort(),
  );
  expect(corrected.code).toBe(0);
  expect(readFileSync(join(root, 'proc/sys/vm/swappiness'), 'utf8')).toBe('10\n');
  expect(readFileSync(join(root, 'etc/munge.key'), 'utf8')).toBe(SECRET);
  expect(statSync(join(root, 'etc/munge.key')).mode & 0o777).toBe(0o400);
  expect(await shown('node-2')).toMatchObject({ config_state: 'Committed' });
  expect(await shown('node-2')).not.toHaveProperty('drift');
});

it('a changed mode and an enabled unit are differences too', async () => {
  await boot('node-3');
  chmodSync(join(root, 'etc/munge.key'), 0o444);
  const link = join(root, 'etc/systemd/system/multi-user.target.wants/cups.service');
  rmSync(link);
  symlinkSync('/usr/lib/systemd/system/cups.service', link);
  expect((await report('node-3', '--no-report')).output).toBe(
    'differs: files /etc/munge.key\ndiffers: services cups.service\n',
  );
  expect(await shown('node-3')).not.toHaveProperty('booted_version');
  expect(await report('node-3', '--apply')).toMatchObject({ code: 0 });
  expect(existsSync(link)).toBe(false);
});

it('nothing is corrected during an emergency', async () => {
  await boot('node-4');
  put('proc/sys/vm/swappiness', '60\n');
  const emergency = { ...aCommit(node('node-4')), state_delta: null, emergency_reason: 'a switch fails' };
  await append(client, { ...emergency, entry_type: 'EmergencyStart' });
  const { code, output } = await report('node-4', '--apply');
  expect([code, output]).toEqual([1, expect.stringContaining('emergency, so nothing is corrected')]);
  expect(readFileSync(join(root, 'proc/sys/vm/swappiness'), 'utf8')).toBe('60\n');
  await append(client, { ...emergency, entry_type: 'EmergencyEnd' });
  expect(await report('node-4', '--apply')).toEqual({ code: 0, output: 'corrected: kernel vm.swappiness\n' });
});

it('mounts and interfaces are compared, but never changed', async () => {
  const mount = { source: 'nas:/home', fs_type: 'nfs', options: '', read_only: false };
  await append(
    client,
    aCommit(node('node-3'), {
      mounts: { '/my home': { value: mount.source, spec: mount } },
      network: { eth0: 'ip=10.0.0.3/24' },
    }),
  );
  await boot('node-3');
  put('proc/self/mounts', 'nas:/home /my\\040home nfs rw 0 0\n');
  expect(await report('node-3')).toEqual({ code: 0, output: '' });
  put('proc/self/mounts', 'proc /proc proc rw 0 0\n');
  const network = 'etc/systemd/network/05-pact-eth0.network';
  put(network, '[Match]\nName=eth0\n');
  for (const options of [[], ['--apply']])
    expect(await report('node-3', ...options)).toEqual({
      code: 1,
      output: 'differs: mounts /my home\ndiffers: network eth0\n',
    });
  expect(readFileSync(join(root, network), 'utf8')).toBe('[Match]\nName=eth0\n');
});

it('files of an earlier configuration are differences, if a disk still has them', async () => {
  const services = (state: string | null): Promise<unknown> =>
    append(client, aCommit(node('node-1'), { services: { 'cups.service': state } }));
  await services('masked');
  await boot('node-1');
  put('proc/sys/vm/swappiness', '20\n');
  await services('enabled');
  put('etc/systemd/system/own.service', '');
  const mask = 'etc/systemd/system/cups.service';
  expect((await report('node-1')).output).toBe(`differs: files /${mask}\ndiffers: services cups.service\n`);
  expect(await report('node-1', '--apply')).toMatchObject({ code: 0 });
  expect(existsSync(join(root, mask))).toBe(false);
  expect(existsSync(join(root, 'etc/systemd/system/own.service'))).toBe(true);
  expect(await report('node-1')).toEqual({ code: 0, output: '' });
});

it('a rollback takes back what --apply or an archive has brought, or it stays a difference', async () => {
  const declare = (path: string, value: string | null): Promise<unknown> =>
    runHere([
      ...['--endpoint', cluster.localSocket(1), value === null ? 'unset' : 'set', 'files', path],
      ...(value === null ? [] : ['--content', value]),
      ...['--node', 'node-4'],
    ]);
  const paths = ['/etc/issue', '/etc/sudoers.d/early', '/etc/sudoers.d/late'];
  for (const path of paths.slice(0, 2)) await declare(path, 'from the archive');
  await boot('node-4');
  await declare('/etc/sudoers.d/late', 'from --apply');
  expect(await report('node-4', '--apply')).toEqual({
    code: 0,
    output: 'corrected: files /etc/sudoers.d/late\n',
  });
  expect(await shown('node-4')).not.toHaveProperty('outdated');
  for (const path of paths) await declare(path, null);
  expect((await report('node-4')).output).toBe(paths.map((path) => `differs: files ${path}\n`).join(''));
  expect((await report('node-4', '--apply')).output).toContain('differs: files /etc/issue\n');
  expect(paths.map((path) => existsSync(join(root, path)))).toEqual([true, false, false]);
  put('etc/issue', 'of the image');
  expect(await report('node-4', '--apply')).toMatchObject({ code: 0 });
});

it('paths can contain any character, and root also compares owners that are names', async () => {
  const value = await storeSecret(client, 'text');
  const spec = { mode: 0o640, owner: 'daemon:daemon' };
  const path = '/etc/a b/100% [x] \\ "q" *';
  await append(client, aCommit(node('node-2'), { files: { [path]: { value, spec } } }));
  await boot('node-2');
  if (process.getuid?.() !== 0) {
    expect(await report('node-2')).toEqual({ code: 0, output: '' });
    return;
  }
  // The service pact-owners has not run.
  expect(await report('node-2')).toEqual({ code: 1, output: `differs: files ${path}\n` });
  expect((await shown('node-2')).drift?.first).toEqual([`files ${path}`]);
  expect(await report('node-2', '--apply')).toEqual({ code: 0, output: `corrected: files ${path}\n` });
  const { mode, uid } = statSync(join(root, path));
  expect([mode & 0o777, uid]).toEqual([0o640, 1]);
});

it('a member that does not respond is skipped', async () => {
  await boot('node-1');
  put('proc/sys/vm/swappiness', '20\n');
  const closed = `https://127.0.0.1:${String(await freePorts(1))}`;
  const options = [...as('node-1'), '--node', 'node-1', '--root', root];
  expect(await run('sh', [script, ...options, closed, ...urls()])).toEqual({ code: 0, output: '' });
});

it('the list of nodes shows that a full report can miss differences', async () => {
  const lines = Array.from({ length: 100 }, (_, at) => `files /etc/${String(at)}\n`).join('');
  const [url = ''] = urls();
  const sent = ['-sf', ...as('node-4'), '--data-binary', lines, `${url}/boot/node-4/report`];
  expect(await run('curl', sent)).toEqual({ code: 0, output: '' });
  const { stdout } = await runHere(['--endpoint', cluster.localSocket(1), 'node', 'list']);
  expect(stdout).toContain('at least 95 more');
});

it('only the node itself can send its records', async () => {
  const batch = {
    stream: 'a'.repeat(16),
    first: 0,
    records: [{ type: 'boot', at: new Date(), detail: 'booted' }],
  };
  const post = async (credentials: readonly string[]): Promise<string> =>
    (
      await run('curl', [
        '-s',
        ...credentials,
        '--data',
        JSON.stringify(batch),
        `${String(urls()[0])}/boot/node-2/records`,
      ])
    ).output;
  const [token = ''] = (await cluster.as('pact-platform-admin')).get('authorization');
  expect(await post(as('node-1'))).toContain('node-1 is not allowed');
  expect(
    await post(['--cacert', cluster.file('server-ca.pem'), '-H', `authorization: ${String(token)}`]),
  ).toContain('only the node');
  expect(await post(as('node-2'))).toBe('');
});

it('only the node itself can report', async () => {
  await boot('node-1');
  const [url = ''] = urls();
  const post = async (credentials: readonly string[]): Promise<string> =>
    (await run('curl', ['-s', ...credentials, '--data', 'kernel a', `${url}/boot/node-2/report`])).output;
  expect(await post(as('node-1'))).toBe(
    'compute node node-1 is not allowed to administer compute node "node-2"\n',
  );
  const [token = ''] = (await cluster.as('pact-platform-admin')).get('authorization');
  const withToken = [
    '--cacert',
    cluster.file('server-ca.pem'),
    '--header',
    `authorization: ${String(token)}`,
  ];
  expect(await post(withToken)).toBe('only the node can report: use its certificate\n');
});

it('wrong arguments and refusals have clear errors', async () => {
  await boot('node-1');
  const { output } = await run('sh', [script, '--help']);
  expect(output).toContain('Usage: pact-report');
  expect(await run('sh', [script])).toEqual({
    code: 2,
    output:
      'pact-report: missing address of a member, such as https://journal.example.org:9443: see --help\n',
  });
  expect(await run('sh', [script, '--aply', ...urls()])).toMatchObject({ code: 2 });
  const stranger = await run('sh', [script, ...as('node-1'), '--node', 'node-2', ...urls()]);
  expect(stranger.code).toBe(3);
  expect(stranger.output).toContain('compute node node-1 is not allowed to read compute node "node-2"');
});
