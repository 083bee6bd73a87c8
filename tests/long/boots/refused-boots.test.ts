/** `node status` names the nodes whose last boot a member has refused. */
import { get } from 'node:https';
import { stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const FOREIGN = 'boot refused: it asked for another node or virtual cluster';

let cluster: SecuredCluster;
let people: People;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: ['n1', 'n2', 'n3'] });
  const roles = { admin: ['pact-platform-admin'], viewer: ['pact-viewer-other'] };
  people = await People.of(cluster, roles);
  await people.done('admin', 'node', 'assign', 'n[1-2]', 'ml', '--create');
  await people.done('admin', 'set', 'kernel', 'vm.swappiness', '1', '--node', 'n3', '--create');
});
afterAll(() => cluster.stop());

const shows = (node: string, text: string) =>
  expect
    .poll(async () => (await people.as('admin', 'node', 'status', node)).stdout, { timeout: 60_000 })
    .toContain(text);

async function bootWithGrpc(caller: string, nodeId: string, member: number): Promise<void> {
  const channel = cluster.channel(cluster.identity(`node-${caller}/client`));
  const client = new stream.BootConfigServiceClient(cluster.node(member).grpc, channel);
  try {
    await client.streamBootConfig({ nodeId, vclusterId: '' }).toArray();
  } finally {
    client.close();
  }
}

const bootWithHttp = (caller: string, path: string): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const options = { ...cluster.tls(cluster.identity(`node-${caller}/client`)), agent: false };
    get(`https://${cluster.node(2).grpc}/boot/${path}`, options, (response) =>
      resolve(response.resume().statusCode),
    ).on('error', reject);
  });

it('blames the caller for a refusal, until it boots from any member', async () => {
  await bootWithGrpc('n2', 'n2', 1);
  await expect(bootWithGrpc('n1', 'n2', 2)).rejects.toThrow('PERMISSION_DENIED');
  await shows('n1', FOREIGN);
  await shows('n2', '1 current');
  await bootWithGrpc('n1', 'n1', 3);
  await shows('n1', '1 current');
});

it('names a refusal that follows the authorization', async () => {
  await expect(bootWithGrpc('n3', 'n3', 3)).rejects.toThrow('NOT_FOUND');
  await shows('n3', 'boot refused: it has no virtual cluster');
});

it('names a refused archive, but neither a wrong path nor the attempt of a person', async () => {
  expect(await bootWithHttp('n3', 'n2.tar')).toBe(403);
  expect(await bootWithHttp('n2', 'self.tar')).toBe(200);
  expect(await bootWithHttp('n2', 'self.zip')).toBe(404);
  await people.refused('viewer', 'boot', 'n2');
  await shows('n3', FOREIGN);
  await shows('n2', '1 current');
});
