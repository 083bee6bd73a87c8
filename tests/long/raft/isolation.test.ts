import { status } from '@grpc/grpc-js';
import { cpSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { append, commitOf, endOf, stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

test('a member whose journal differs from most others boots no node', async () => {
  const cluster = await TestCluster.start({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const [one, two, three] = cluster.places;
  if (one === undefined || two === undefined || three === undefined)
    throw new Error('expected three members');
  const commit = async (value: string): Promise<void> => {
    const client = stubs((await cluster.leader()).place.grpc);
    await append(client, commitOf('vm.swappiness', value, { VCluster: 'ml' }));
    client.close();
  };
  const boot = async (endpoint: string): Promise<status> => {
    const client = stubs(endpoint);
    const code = await endOf(
      client.boot.streamBootConfig({ nodeId: 'n1', vclusterId: 'ml', lastKnownVersion: undefined }),
    );
    client.close();
    return code;
  };
  const kill = (...ids: number[]): Promise<unknown> =>
    Promise.all(ids.map((id) => cluster.node(id).kill('SIGKILL')));

  await commit('10');
  await kill(three.id);
  const copy = `${three.dataDir}.copy`;
  cpSync(three.dataDir, copy, { recursive: true });
  await cluster.startNode(three.id).ready();
  // Members 1 and 3 acknowledge entries. Afterwards, only member 1 has them.
  expect((await runHere(['--endpoint', one.grpc, 'member', 'transfer', String(one.id)])).code).toBe(0);
  await kill(two.id);
  await commit('11');
  await commit('12');
  await kill(one.id, three.id);
  rmSync(three.dataDir, { recursive: true });
  cpSync(copy, three.dataDir, { recursive: true });
  for (const { id } of [two, three]) cluster.startNode(id);
  await cluster.leader();
  await commit('20');
  cluster.startNode(one.id);

  const shown = async (): Promise<string> => (await runHere(['--endpoint', one.grpc, 'status'])).stdout;
  await expect.poll(shown, { timeout: 60_000 }).toContain('alarm historiesDiffer');
  expect(await boot(one.grpc)).toBe(status.UNAVAILABLE);
  expect([await boot(two.grpc), await boot(three.grpc)]).toEqual([status.OK, status.OK]);
});
