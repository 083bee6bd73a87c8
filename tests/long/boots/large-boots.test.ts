/** A node with its own large template does not read its archives. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished } from 'vitest';
import { append, call, storeSecret, stubs } from '../../support/server/calls.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

/** 32 MiB are reached with this many templates of a million bytes. */
const FITTING = 34;

it('further boots wait, and then contain what was committed meanwhile', async () => {
  const cluster = await SecuredCluster.start();
  onTestFinished(() => cluster.stop());
  const client = stubs(cluster.localSocket(1));
  onTestFinished(() => client.close());
  const value = await storeSecret(client, `{{node.name}}${'x'.repeat(1_000_000)}`);
  const spec = { mode: 0o600, owner: 'root:root', template: true } as const;
  await append(client, aCommit(vcluster('gpu'), { files: { '/etc/large': { value, spec } } }));
  const { nodes } = client;
  await call(nodes, nodes.assignNode.bind(nodes), { nodeId: 'node-1', vclusterId: 'gpu', author: undefined });
  const [ca, cert, key] = ['server-ca.pem', 'node-node-1/client.pem', 'node-node-1/client.key'].map((name) =>
    readFileSync(cluster.file(name)),
  );
  const session = connect(`https://${cluster.only.grpc}`, { ca, cert, key });
  onTestFinished(() => session.destroy());
  const get = (ending: string) => session.request({ ':path': `/boot/self${ending}` });

  const unread = Array.from({ length: FITTING }, () => get('.tar'));
  await Promise.all(unread.map((stream) => once(stream, 'response')));
  const statuses: unknown[] = [];
  const waiting = ['.tar', '/bundle', '/user-data'].map((ending) =>
    text(get(ending).on('response', (headers) => statuses.push(headers[':status']))),
  );
  expect(await text(get('/meta-data'))).toContain('node-1');
  await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '17' } }));
  expect(statuses).toEqual([]);

  for (const stream of unread) stream.resume();
  const [tar] = await Promise.all(waiting);
  expect([statuses, tar?.includes('vm.swappiness = 17')]).toEqual([[200, 200, 200], true]);
});
