/** Tests the port for boots without TLS with clients that do not behave like curl. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished } from 'vitest';
import { plainWaitingPlaces } from '../../../apps/journal-server/src/server/rpc/port-limits.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { append, call, stubs } from '../../support/server/calls.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';

it('a client starts only one boot per connection, and can name its node by a MAC address', async () => {
  const port = await freePorts(1);
  const flags = { 'listen-boot-http': `127.0.0.1:${String(port)}` };
  const cluster = await SecuredCluster.start({ flags });
  onTestFinished(() => cluster.stop());
  const client = stubs(cluster.localSocket(1));
  onTestFinished(() => {
    client.close();
  });
  await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '10' } }));
  await append(
    client,
    aCommit(node('node-1'), { network: { eth0: 'ip=127.0.0.1/8 macaddress=02:00:00:00:00:0A' } }),
  );
  const { nodes } = client;
  await call(nodes, nodes.assignNode.bind(nodes), { nodeId: 'node-1', vclusterId: 'gpu', author: undefined });

  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.write('GET /boot/node-1.tar HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(20));
  expect(await text(socket)).toMatch(/^HTTP\/1\.1 200 OK\r\n/u);
  const metrics = await (await fetch(`http://${cluster.only.metrics}/metrics`)).text();
  const boots = [...metrics.matchAll(/^pact_journal_boot_streams_total\{[^}]*\} (\d+)$/gmu)].map(
    ([, count]) => Number(count),
  );
  expect(boots.reduce((sum, count) => sum + count, 0)).toBe(1);

  for (const [name, mac] of [
    ['node-1', '02:00:00:00:00:0b'],
    ['node-2', '02:00:00:00:00:0c'],
  ] as const)
    await runHere(['--endpoint', cluster.localSocket(1), 'node', 'register', name, '--mac', mac]);
  const get = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${String(port)}/boot/${path}/meta-data`)).text();
  for (const own of [
    'self',
    '02:00:00:00:00:0a',
    '02-00-00-00-00-0B',
    encodeURIComponent('02:00:00:00:00:0b'),
  ])
    expect(await get(own)).toContain('node-1');
  expect(await get('02:00:00:00:00:0c')).toContain(
    '127.0.0.1 is not a declared address of a node with the MAC address 02:00:00:00:00:0c',
  );
});

const WAVE = 200;

it.skipIf(plainWaitingPlaces() < WAVE)(
  'nodes wait while the port is full, also behind silent clients',
  async () => {
    const port = await freePorts(1);
    const flags = { 'listen-boot-http': `127.0.0.1:${String(port)}`, 'max-connections': '64' };
    const cluster = await SecuredCluster.start({ flags });
    onTestFinished(() => cluster.stop());
    const client = stubs(cluster.localSocket(1));
    onTestFinished(() => {
      client.close();
    });
    const addresses = Array.from({ length: WAVE }, (_, at) => `127.0.8.${String(at + 1)}`);
    await Promise.all(
      addresses.map((ip, at) =>
        append(client, aCommit(node(`n${String(at)}`), { network: { eth0: `ip=${ip}/8` } })),
      ),
    );
    await append(client, aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': '10' } }));
    await runHere([
      '--endpoint',
      cluster.localSocket(1),
      'node',
      'assign',
      `n[0-${String(WAVE - 1)}]`,
      'gpu',
    ]);
    const sockets = addresses.map((localAddress) => connect({ host: '127.0.0.1', port, localAddress }));
    const responses = sockets.map((socket) => text(socket).catch(String));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    // The first clients take all places until they time out. The others send their requests late.
    const silent = 30;
    await Promise.all(responses.slice(0, silent));
    await runHere(['--endpoint', cluster.localSocket(1), 'status']);
    for (const socket of sockets.slice(silent))
      socket.write('GET /boot/self.tar HTTP/1.1\r\nhost: x\r\n\r\n');
    const statuses = (await Promise.all(responses.slice(silent))).map((response) => response.split('\r')[0]);
    expect(new Set(statuses)).toEqual(new Set(['HTTP/1.1 200 OK']));
  },
);
