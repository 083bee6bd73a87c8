/** Runs the configuration of the page about balancers with HAProxy. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { JournalClient } from '@pact-journal/journal-client';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';

const page = new URL('../../../docs/operations/balancers.md', import.meta.url);

test('many clients share HAProxy, which follows the members and serves reads without a majority', async (context) => {
  needs(context, 'haproxy');
  const manual = await readFile(page, 'utf8');
  const flags = {
    'max-connections-per-address': '8',
    'connection-rate-per-address': '1',
    'ready-timeout': /^ready_timeout = "(.*)"/mu.exec(manual)?.[1] ?? '',
  };
  const cluster = await SecuredCluster.start({
    nodes: 3,
    flags: { ...flags, gateway: ['127.0.0.1'] as never },
  });
  onTestFinished(() => cluster.stop());
  const address = `127.0.0.1:${String(await freePorts(1))}`;
  const example = /```haproxy\n(.*?)```/su.exec(manual)?.[1] ?? '';
  const configuration = example
    .replace('10.0.0.9:9443', address)
    .replaceAll(/10\.0\.0\.(\d):9443 check port 9091/gu, (_, id: string) => {
      const { grpc, metrics } = cluster.node(Number(id));
      return `${grpc} check port ${metrics.split(':')[1] ?? ''}`;
    });
  await writeFile(cluster.file('haproxy.cfg'), configuration);
  const haproxy = spawn('haproxy', ['-db', '-f', cluster.file('haproxy.cfg')]);
  let log = '';
  haproxy.stderr.on('data', (text) => (log += String(text)));
  onTestFinished(async () => {
    if (haproxy.kill('SIGKILL')) await once(haproxy, 'close');
  });
  const token = await cluster.provider.token({ pact_role: ['pact-platform-admin'] });
  const connect = (): JournalClient => {
    const client = new JournalClient({ endpoints: [address], token, credentials: cluster.channel() });
    onTestFinished(() => client.close());
    return client;
  };
  const set = (value: string) => connect().commit({ vcluster: 'ml' }, { kernel: { 'vm.swappiness': value } });
  await expect.poll(() => set('1')).toMatchObject({ sequence: 0 });

  const answers = await Promise.all(Array.from({ length: 60 }, () => connect().status()));
  expect(new Set(answers.map(({ node_id }) => node_id)).size, log).toBe(3);
  expect(await cluster.failures()).toMatchObject({ tooManyConnections: 0 });

  await cluster.node(1).server.stop();
  expect(await set('2')).toMatchObject({ sequence: 1 });
  await cluster.node(2).server.stop();
  await expect.poll(() => log).toContain("backend 'ready' has no server available");
  expect(await connect().entry(0 as never)).toMatchObject({ sequence: 0 });
});
