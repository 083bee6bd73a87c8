/** The recipes in docs/guides/stock-linux.md work, with the real programs and a real server. */
import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { append, call, storeSecret, stubs, type Stubs } from '../../support/server/calls.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';

const PAGE = readFileSync(new URL('../../../docs/guides/stock-linux.md', import.meta.url), 'utf8');
const NODE = 'n1';

let cluster: SecuredCluster;
let client: Stubs;
/** The port without TLS. */
let plain: string;

beforeEach((context) => {
  needs(context, 'curl', 'cpio', 'python3', 'cloud-init', 'systemctl');
});

beforeAll(async () => {
  plain = `127.0.0.1:${String(await freePorts(1))}`;
  cluster = await SecuredCluster.start({ computeNodes: [NODE], flags: { 'listen-boot-http': plain } });
  client = stubs(cluster.localSocket(1));
  const packages = { slurm: '23.11', munge: '' };
  const services = { 'slurmd.service': 'enabled' };
  const key = { value: await storeSecret(client, 'a secret key\n'), spec: { mode: 0o400 } };
  await append(client, aCommit(vcluster('gpu'), { files: { '/etc/munge.key': key } }));
  await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '10' }, services, packages }));
  await append(client, aCommit(node(NODE), { network: { eth0: 'ip=127.0.0.1/8 mtu=9000' } }));
  const { nodes } = client;
  for (const nodeId of [NODE, 'other'])
    await call(nodes, nodes.assignNode.bind(nodes), { nodeId, vclusterId: 'gpu', author: undefined });
});

afterAll(async () => {
  client.close();
  await cluster.stop();
});

/** Returns the block of code after a text on the page. */
function recipe(after: string, language: string): string {
  const [, rest = ''] = PAGE.split(after);
  const [, code] = new RegExp(`\`\`\`${language}\n([^]*?)\n\`\`\``, 'u').exec(rest) ?? [];
  return code ?? expect.fail(`the page has no ${language} after ${after}`);
}

async function run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { env: { ...process.env, ...env } });
  return stdout;
}

function newRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'pact-root-'));
  onTestFinished(() => {
    rmSync(root, { recursive: true, force: true });
  });
  return root;
}

const SYSCTLS = 'etc/sysctl.d/90-pact.conf';

it('an archive from the client port has the secrets, and presets for the targets of the image', async () => {
  const ROOT = newRoot();
  const units = join(ROOT, 'usr/lib/systemd/system');
  mkdirSync(units, { recursive: true });
  writeFileSync(
    join(units, 'slurmd.service'),
    '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=hpc.target\n',
  );
  const command = `set -o pipefail; cd "$CERTS"
    curl --fail --silent --cacert server-ca.pem --cert node-n1/client.pem --key node-n1/client.key $URL | tar -x -C "$ROOT"
    systemctl --root="$ROOT" preset slurmd.service`;
  await run('bash', ['-ec', command], {
    ROOT,
    CERTS: cluster.folder,
    URL: `https://${cluster.only.grpc}/boot/self.tar`,
  });
  expect(readFileSync(join(ROOT, 'etc/munge.key'), 'utf8')).toBe('a secret key\n');
  expect(readdirSync(join(ROOT, 'etc/systemd/system/hpc.target.wants'))).toEqual(['slurmd.service']);
});

it('iPXE: the kernel gets the files as an additional initramfs', async () => {
  const script = recipe('## With iPXE', 'ipxe').replace('journal.example.org:9480', plain);
  const [, journal = ''] = /^set journal (.*)$/mu.exec(script) ?? [];
  const [, url = ''] = /^initrd --name node.img (.*)$/mu.exec(script) ?? [];
  const URL = url.replace('${journal}', journal).replace('${hostname}', NODE);
  const ROOT = newRoot();
  const command =
    'set -o pipefail; curl --fail --silent --http1.1 $URL | gzip -d | cpio --quiet -idm -D $ROOT';
  await run('bash', ['-ec', command], { URL, ROOT });
  expect(readFileSync(join(ROOT, SYSCTLS), 'utf8')).toContain('\n-vm.swappiness = 10\n');
  expect(existsSync(join(ROOT, 'etc/systemd/network/05-pact-eth0.network'))).toBe(true);
  expect(readdirSync(join(ROOT, 'etc')), 'this port has no TLS').not.toContain('munge.key');
});

it('iPXE: a script sets the declared kernel command line', async () => {
  const [, url = ''] = /^chain --autofree \$\{journal\}(.*)$/mu.exec(recipe('## With iPXE', 'ipxe')) ?? [];
  const script = (): Promise<string> =>
    run('curl', ['--silent', `http://${plain}/boot${url.replace('${hostname}', NODE)}`]);
  expect(await script()).toBe('#!ipxe\nset cmdline \n');
  const set = [
    'set',
    'files',
    '/etc/pact/cmdline',
    '--template',
    '--content',
    '# serial\nconsole=ttyS0\nid={{ node.name | upcase }}',
  ];
  expect(await runHere(['--endpoint', cluster.localSocket(1), ...set, '--node', NODE])).toMatchObject({
    code: 0,
  });
  expect(await script()).toBe(`#!ipxe\nset cmdline console=ttyS0 id=${NODE.toUpperCase()}\n`);
});

it('cloud-init: it reads the seed, accepts it, and its command unpacks the files', async () => {
  const [, seed = ''] = /;s=(.*)$/u.exec(recipe('## With cloud-init', 'text')) ?? [];
  const url = seed.replace('journal.example.org:9480', plain);
  const ROOT = newRoot();
  // The data source NoCloud reads a seed with this function.
  const read = `
import json, os, sys
from cloudinit import util
meta_data, user_data = util.read_seeded(sys.argv[1])[:2]
open(os.environ['ROOT'] + '/user-data', 'wb').write(user_data)
print(json.dumps(meta_data))`;
  const metaData = await run('/usr/bin/python3', ['-c', read, url], { ROOT });
  expect(JSON.parse(metaData)).toEqual({ 'instance-id': NODE, 'local-hostname': NODE });

  const userData = join(ROOT, 'user-data');
  expect(await run('cloud-init', ['schema', '--config-file', userData])).toContain('Valid');
  const config = JSON.parse(readFileSync(userData, 'utf8').replace(/^#.*\n/u, '')) as {
    readonly bootcmd: readonly [string];
    readonly packages: unknown;
  };
  expect(config.packages).toEqual(['munge', ['slurm', '23.11']]);
  const [unpack = ''] = config.bootcmd[0].split('\nEND\n');
  await run('sh', ['-ec', `${unpack.replace('-C /', '-C "$ROOT"')}\nEND\n`], { ROOT });
  expect(readFileSync(join(ROOT, SYSCTLS), 'utf8')).toContain('\n-vm.swappiness = 10\n');
  expect(readlinkSync(join(ROOT, 'etc/systemd/system/multi-user.target.wants/slurmd.service'))).toContain(
    'slurmd.service',
  );
});

it('cloud-init: the network has the declared addresses', async () => {
  const text = await run('curl', ['--silent', `http://${plain}/boot/${NODE}/network-config`]);
  expect(JSON.parse(text)).toEqual({
    version: 2,
    ethernets: { eth0: { addresses: ['127.0.0.1/8'], mtu: 9000 } },
  });
});

it('without TLS, a node gets nothing from another address, and the attempt is logged', async () => {
  const status = async (nodeId: string, from: string): Promise<string> => {
    const output = ['--output', '/dev/null', '--write-out', '%{http_code}'];
    return run('curl', ['--silent', ...output, '--interface', from, `http://${plain}/boot/${nodeId}.tar`]);
  };
  expect(await status(NODE, '127.0.0.1')).toBe('200');
  expect(await status(NODE, '127.0.0.7')).toBe('403');
  expect([await status('self', '127.0.0.1'), await status('self', '127.0.0.7')]).toEqual(['200', '403']);
  expect(await status('other', '127.0.0.1')).toBe('403');
  expect(cluster.only.log.join('')).toContain('"address":"127.0.0.7"');
});

it('without TLS, a node cannot report, because each of its users could', async () => {
  const report = ['--silent', '--data', 'kernel a', `http://${plain}/boot/${NODE}/report`];
  expect(await run('curl', report)).toBe(
    'this port accepts no reports: use the client port with the certificate of the node\n',
  );
});
