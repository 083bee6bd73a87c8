/** Nodes without an agent get certificates with the commands of the documentation. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { People } from '../../support/server/people.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const home = mkdtempSync(join(tmpdir(), 'pact-registry-'));
let cluster: SecuredCluster;
let people: People;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: [] });
  people = await People.of(cluster, { ada: ['pact-platform-admin'] });
});
afterAll(async () => {
  await cluster.stop();
  rmSync(home, { recursive: true });
});

/** Runs the example for compute nodes on this machine, with another address of the journal and of the node. */
async function asNode(mac: string, name: 'enroll' | 'renew'): Promise<string> {
  const page = readFileSync(new URL('../../../docs/guides/node-certificates.md', import.meta.url), 'utf8');
  const [script = ''] = page.match(/(?<=```sh\n)#!\/bin\/sh[\s\S]+?(?=```)/u) ?? [];
  const own = script
    .replaceAll('/etc/pact', home)
    .replaceAll('10.0.0.1:9443 10.0.0.2:9443 10.0.0.3:9443', cluster.only.grpc)
    .replaceAll('cat /sys/class/net/*/address', `echo ${mac}`)
    .replaceAll('cat /sys/class/dmi/id/board_serial', 'echo board');
  writeFileSync(join(home, 'certificate.sh'), own);
  writeFileSync(join(home, 'server-ca.pem'), readFileSync(cluster.file('server-ca.pem')));
  const { stdout } = await promisify(execFile)('sh', [join(home, 'certificate.sh'), name]);
  return stdout;
}

const curl = async (path: string): Promise<string> => {
  const identity = ['--cert', join(home, 'node.pem'), '--key', join(home, 'node.key')];
  const url = `https://${cluster.only.grpc}${path}`;
  const flags = [
    '--silent',
    '--cacert',
    cluster.file('server-ca.pem'),
    ...identity,
    '--write-out',
    '%{http_code}',
  ];
  const { stdout } = await promisify(execFile)('curl', [...flags, '--output', join(home, 'out'), url]);
  return stdout;
};

it('a file registers many nodes, and each one gets, uses and renews its certificate', async (context) => {
  needs(context, 'curl', 'openssl');
  const file = join(home, 'nodes.txt');
  writeFileSync(file, '# name mac serial\nn1 aa:bb:cc:dd:ee:01 board\n\nn2,aa:bb:cc:dd:ee:02\n');
  expect(await people.done('ada', 'node', 'register', '-f', file)).toBe('registered 2 nodes\n');
  expect(await people.as('ada', 'node', 'register', 'n3', '--mac', 'AA:BB:CC:DD:EE:01')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('already registered') as string,
  });
  await asNode('aa:bb:cc:dd:ee:01', 'enroll');
  expect(await curl('/boot/self.tar')).toBe('200');
  const first = readFileSync(join(home, 'node.pem'), 'utf8');
  await asNode('aa:bb:cc:dd:ee:01', 'renew');
  expect(readFileSync(join(home, 'node.pem'), 'utf8')).not.toBe(first);
  expect(await curl('/boot/self.tar')).toBe('200');
  expect(await people.done('ada', 'node', 'list')).toMatch(
    /ENROLLMENT[\s\S]*n1 .*Active[\s\S]*n2 .*Registered/u,
  );
  expect(await people.done('ada', 'node', 'show', 'n1')).toMatch(/enrollment +Active/u);
  expect(await people.done('ada', 'node', 'decommission', 'n1')).toBe('decommissioned n1\n');
  await vi.waitFor(async () => expect(await curl('/boot/self.tar')).toBe('403'), 60_000);
});
