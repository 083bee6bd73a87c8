/** Boots without an agent: curl fetches the configuration, and tar and systemd understand it. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Metadata } from '@grpc/grpc-js';
import { GENERATED_MARK } from '@pact-journal/boot-files';
import { MIN_SEQUENCE_KEY } from '@pact-journal/boot-stream';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { append, call, storeSecret, stubs, type Stubs } from '../../support/server/calls.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let client: Stubs;

beforeEach((context) => {
  needs(context, 'curl');
});

beforeAll(async () => {
  cluster = await SecuredCluster.start({ flags: { 'max-concurrent-boot-streams': '1' } });
  client = stubs(cluster.localSocket(1));
  const mount = { source: '10.0.0.1:/home', fs_type: 'nfs', options: 'vers=4.2', read_only: false };
  await append(
    client,
    aCommit(vcluster('gpu'), {
      kernel: { 'vm.swappiness': '10' },
      mounts: { '/cluster/home-1': { value: mount.source, spec: mount } },
    }),
  );
  await append(client, aCommit(node('node-1'), { kernel: { 'kernel.sysrq': '0' } }));
  const { nodes } = client;
  for (const nodeId of ['node-1', 'node-2'])
    await call(nodes, nodes.assignNode.bind(nodes), { nodeId, vclusterId: 'gpu', author: undefined });
});

afterAll(async () => {
  client.close();
  await cluster.stop();
});

/** Runs a command of the shell with these variables, and returns its output. */
async function shell(command: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const env = { ...process.env, ...variables };
  const { stdout } = await promisify(execFile)('bash', ['-o', 'pipefail', '-ec', command], { env });
  return stdout;
}

/** Variables for a command that uses the certificate of a node. */
const as = (nodeId: string): Readonly<Record<string, string>> => ({
  URL: `https://${cluster.only.grpc}/boot`,
  CA: cluster.file('server-ca.pem'),
  CERT: cluster.file(`node-${nodeId}/client.pem`),
  KEY: cluster.file(`node-${nodeId}/client.key`),
});

const CURL = 'curl --silent --cacert $CA --cert $CERT --key $KEY';
const STATUS = '--output /dev/null --write-out "%{http_code}"';

function newRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'pact-root-'));
  onTestFinished(() => {
    rmSync(root, { recursive: true, force: true });
  });
  return root;
}

it.for([
  ['tar', 'tar -x -C $ROOT'],
  ['tar.zst', 'tar --zstd -x -C $ROOT'],
  ['cpio.gz', 'gzip -d | cpio --quiet -idm -D $ROOT'],
])('a node unpacks its own configuration from a %s', async ([format, unpack], context) => {
  needs(context, 'cpio', 'zstd', 'systemd-analyze');
  const ROOT = newRoot();
  await shell(`${CURL} --fail $URL/node-1.${String(format)} | ${String(unpack)}`, { ...as('node-1'), ROOT });
  const sysctls = readFileSync(join(ROOT, 'etc/sysctl.d/90-pact.conf'), 'utf8');
  expect(sysctls.trim().split('\n').sort()).toEqual([
    GENERATED_MARK,
    '-kernel.sysrq = 0',
    '-vm.swappiness = 10',
  ]);
  const units = join(ROOT, 'etc/systemd/system');
  const name = await shell('systemd-escape --path --suffix=mount /cluster/home-1');
  expect(readdirSync(units)).toContain(name.trim());
  expect(await shell('systemd-analyze verify "$UNITS"/*.mount 2>&1', { UNITS: units })).toBe('');
});

it('a node gets only its own configuration, and the attempt is logged with its address', async () => {
  expect(await shell(`${CURL} ${STATUS} $URL/node-2.tar`, as('node-1'))).toBe('403');
  expect(await shell(`${CURL} $URL/node-2.tar`, as('node-1'))).toBe(
    'compute node node-1 is not allowed to read compute node "node-2"\n',
  );
  await vi.waitFor(() => {
    const refusals = cluster.only.log.filter((line) => line.includes('scopeForbidden'));
    expect(refusals.map((line) => JSON.parse(line) as unknown)).toContainEqual(
      expect.objectContaining({ address: '127.0.0.1', caller: 'node:node-1' }),
    );
  }, 60_000);
});

it('secret files are only for their nodes and for administrators', async () => {
  const value = await storeSecret(client, 'a secret key\n');
  const spec = { mode: 0o444, owner: 'root:root' };
  await append(client, aCommit(vcluster('gpu'), { files: { '/etc/munge.key': { value, spec } } }));
  const names = (variables: Readonly<Record<string, string>>, credentials: string): Promise<string> =>
    shell(`curl --silent --fail --cacert $CA ${credentials} $URL/node-1.tar | tar -t`, variables);
  expect(await names(as('node-1'), '--cert $CERT --key $KEY')).toContain('etc/munge.key');
  const withRole = async (role: string): Promise<string> => {
    const [token = ''] = (await cluster.as(role)).get('authorization');
    return names({ ...as('node-1'), TOKEN: String(token) }, '--header "authorization: $TOKEN"');
  };
  expect(await withRole('pact-platform-admin')).toContain('etc/munge.key');
  const seen = await withRole('pact-viewer-gpu');
  expect(seen).toContain('etc/sysctl.d/90-pact.conf');
  expect(seen).not.toContain('etc/munge.key');
});

it('without credentials there is no configuration', async () => {
  expect(await shell(`curl --silent --cacert $CA ${STATUS} $URL/node-1.tar`, as('node-1'))).toBe('401');
});

it('firmware can ask for the size of a file before it loads it', async () => {
  const variables = as('node-1');
  const headers = await shell(`${CURL} --head --fail $URL/node-1.cpio.gz`, variables);
  const size = await shell(`${CURL} --fail $URL/node-1.cpio.gz | wc -c`, variables);
  expect(headers).toContain(`content-length: ${size.trim()}`);
});

it('an unchanged configuration is not sent again', async () => {
  const TAGS = join(newRoot(), 'tag');
  const again = `${CURL} --etag-save $TAGS --etag-compare $TAGS ${STATUS} $URL/node-1.tar`;
  const variables = { ...as('node-1'), TAGS };
  expect(await shell(again, variables)).toBe('200');
  expect(await shell(again, variables)).toBe('304');
  await append(client, aCommit('Global', { kernel: { 'vm.dirty_ratio': '5' } }));
  expect(await shell(again, variables)).toBe('200');
});

it('a member with too many boots names a time to try again', async () => {
  const metadata = new Metadata();
  metadata.set(MIN_SEQUENCE_KEY, '1000000');
  // This boot waits for an entry that does not come.
  const request = { nodeId: 'node-1', vclusterId: '', lastKnownVersion: undefined };
  const waiting = client.boot.streamBootConfig(request, metadata);
  waiting.on('error', () => undefined);
  await once(waiting, 'metadata');
  const answer = await shell(`${CURL} --include $URL/node-1.tar`, as('node-1'));
  waiting.cancel();
  expect(answer).toMatch(/^HTTP\/2 503[^]+retry-after: [12]\r\n[^]+this member already serves 1 boots/);
});

it('paths without a format and nodes without a virtual cluster are not found', async () => {
  expect(await shell(`${CURL} $URL/node-1.zip`, as('node-1'))).toContain(
    'there is no such path: use /boot/NODE.tar, /boot/NODE.tar.zst',
  );
  const { nodes } = client;
  await call(nodes, nodes.assignNode.bind(nodes), {
    nodeId: 'node-2',
    vclusterId: undefined,
    author: undefined,
  });
  expect(await shell(`${CURL} ${STATUS} $URL/node-2.tar`, as('node-2'))).toBe('404');
});
