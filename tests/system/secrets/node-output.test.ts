/** The problems that a node reports can quote its secrets. */
import { get } from 'node:https';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { admin } from '../node/image.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

test('only administrators see the output of a program on a node with secrets', async () => {
  const cluster = await SecuredCluster.start({ computeNodes: ['n1', 'n2'] });
  onTestFinished(() => cluster.stop());
  const { grpc } = cluster.only;
  await admin(cluster, 'node', 'assign', 'n[1-2]', 'v', '--create');
  await admin(cluster, ...'set files /etc/db --content quietmeadow --secret --node n1'.split(' '));
  for (const name of ['n1', 'n2']) {
    const tls = cluster.tls(cluster.identity(`node-${name}/client`));
    const headers = { 'pact-applied': '1', 'pact-problems': `1 services db: failed: quote-of-${name}` };
    const poll = get(`https://${grpc}/boot/self/changes`, { ...tls, headers }).on('error', () => undefined);
    onTestFinished(() => void poll.destroy());
  }
  const seenBy = async (role: string, line: string): Promise<string> => {
    const token = String((await cluster.as(role)).get('authorization')[0]).replace('Bearer ', '');
    const { stdout, stderr } = await runHere([
      '--endpoint',
      grpc,
      '--ca',
      cluster.file('server-ca.pem'),
      '--token',
      token,
      ...line.split(' '),
    ]);
    return stdout + stderr;
  };
  for (const line of ['node status', 'node show n1']) {
    await vi.waitFor(
      async () => expect(await seenBy('pact-platform-admin', line)).toContain('quote-of-n1'),
      60_000,
    );
    const seen = await seenBy('pact-viewer-v', line);
    expect(seen).toContain('services db: failed (only administrators');
    expect(seen).not.toContain('quote-of-n1');
  }
  expect(await seenBy('pact-viewer-v', 'node show n2')).toContain('quote-of-n2');
});
