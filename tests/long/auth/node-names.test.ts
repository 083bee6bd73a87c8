/** The forms of certificates that identify a compute node. */
import type { Client, Metadata } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { nodeUri } from '@pact-journal/journal-auth/internal/tls';
import type { Subject } from '@pact-journal/journal-auth/internal/certs';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
const clients: Client[] = [];

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: [] });
  const admin = await cluster.as('pact-platform-admin');
  for (const nodeId of ['n1', 'n2']) expect(await setState(nodeId, { metadata: admin })).toBe(status.OK);
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

/** Sets the state of a node. A compute node can do this only for itself. */
async function setState(
  nodeId: string,
  by: { readonly metadata?: Metadata; readonly identity?: { readonly cert: string; readonly key: string } },
): Promise<status> {
  const client = clientOf(cluster.only.grpc, cluster.channel(by.identity));
  clients.push(client);
  const { path, requestSerialize } = journal.NodeServiceDefinition.updateNodeState;
  const request = requestSerialize({ nodeId, configState: 'Committed' });
  return (await callPath(client, path, request, by.metadata)).code;
}

const FORMS: readonly (readonly [string, Partial<Subject>])[] = [
  ['a common name', { commonName: 'n1' }],
  ['the subject of a journal', { commonName: `pact-service-agent/n1@${CLUSTER_ID}` }],
  ['a DNS name', { dns: ['n1'] }],
  ['a SPIFFE ID', { uris: ['spiffe://example.org/pact-agent/n1'] }],
  ['a SPIFFE ID before a DNS name', { uris: ['spiffe://example.org/pact-agent/n1'], dns: ['n2'] }],
  [
    'a pact:// URI before a SPIFFE ID',
    { uris: ['spiffe://example.org/pact-agent/n2', nodeUri(CLUSTER_ID, 'n1')], dns: ['n2'] },
  ],
];

it.each(FORMS)('%s identifies one node, and no other', async (_form, subject) => {
  const authority = await cluster.authority('client-ca');
  const identity = await authority.issue({ commonName: 'n2', usages: ['client'], ...subject });
  expect(await setState('n1', { identity })).toBe(status.OK);
  expect(await setState('n2', { identity })).toBe(status.PERMISSION_DENIED);
});

it('the path of SPIFFE IDs is a setting', async () => {
  const flags = { 'tls-spiffe-path': '/hpc/node/' };
  const other = await SecuredCluster.start({ computeNodes: [], flags });
  const authority = await other.authority('client-ca');
  const reasons = ['spiffe://a/hpc/node/n1', 'spiffe://a/pact-agent/n1'].map(async (uri) => {
    const identity = await authority.issue({ commonName: 'x', uris: [uri], usages: ['client'] });
    const client = clientOf(other.only.grpc, other.channel(identity));
    const { path, requestSerialize } = journal.NodeServiceDefinition.updateNodeState;
    const ended = await callPath(client, path, requestSerialize({ nodeId: 'n1', configState: 'Committed' }));
    client.close();
    return `${status[ended.code]} ${ended.details}`;
  });
  const [right, wrong] = await Promise.all(reasons);
  await other.stop();
  expect(right).toMatch(/^OK/);
  expect(wrong).toMatch(/^UNAUTHENTICATED .*its path must be \/hpc\/node\/NODE \(tls\.spiffe_path\)/);
});
