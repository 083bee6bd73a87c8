/** Tests the main path with three real server processes. The system tests cover its variations. */
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../../../tests/support/server/run-cli.ts';
import { TestCluster } from '../../../../tests/support/server/test-cluster.ts';

test('after kill -9 of the leader, commits continue and every member boots a node with all of them', async () => {
  const cluster = await TestCluster.prepare({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  await cluster.startAll();
  const all = cluster.places.map(({ grpc }) => grpc).join(',');
  const cli = async (endpoint: string, ...args: string[]): Promise<unknown> => {
    const result = await runHere(['--endpoint', endpoint, '--json', ...args]);
    expect(result.code, result.stderr).toBe(0);
    return JSON.parse(result.stdout);
  };

  await cli(all, 'set', 'kernel', 'vm.swappiness', '10', '--vcluster', 'ml', '--create');
  const leader = await cluster.leader();
  await leader.kill('SIGKILL');
  expect(await leader.exited).toEqual({ code: null, signal: 'SIGKILL' });
  await cluster.leader();
  await cli(all, 'set', 'kernel', 'kernel.panic', '30', '--vcluster', 'ml');

  await cluster.startNode(leader.place.id).ready();
  for (const { grpc } of cluster.places) {
    await expect
      .poll(() => cli(grpc, 'boot', 'n1', '--vcluster', 'ml'))
      .toMatchObject({
        config: { kernel: { 'vm.swappiness': { value: '10' }, 'kernel.panic': { value: '30' } } },
      });
  }
});
