/** The manual's client keeps gRPC's default limit of 4 MiB per message. */
import { deltaOf } from '@pact-journal/journal-state';
import { anIdentity, aRollback } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { LocalCluster } from '../../system/backup/local-cluster.ts';
import { effective, usePythonClient, type PythonClient } from '../../system/replay/python-client.ts';

const LIMIT_BYTES = 4 * 1024 * 1024;
const LONG = 'x'.repeat(4000);

const pythonClient = usePythonClient();

/** Expects that the newest entry is above the limit, and that the client then has the values of these nodes. */
async function expectReadable(python: PythonClient, cluster: LocalCluster, nodes: readonly string[]) {
  const address = cluster.address(1);
  const steps = await python.read(expect.getState().currentTestName ?? '', { address }, nodes);
  const last = steps.at(-1) ?? expect.fail();
  const pieces = steps.filter(({ sequence }) => sequence === last.sequence);
  expect(pieces.reduce((bytes, { raw }) => bytes + raw.length, 0)).toBeGreaterThan(LIMIT_BYTES);
  for (const node of nodes) expect(last.values[node]).toEqual(await effective(cluster.journal, node));
}

test('a rollback that restores more than 4 MiB is readable', async (context) => {
  const python = await pythonClient(context);
  const cluster = await LocalCluster.start(1, '');
  const { journal } = cluster;
  const commit = (half: number, value: string) => {
    const items = Array.from({ length: 600 }, (_, at) => [`vm.k${half}_${at}`, value] as const);
    return journal.commit({ vcluster: 'lab' }, { kernel: Object.fromEntries(items) });
  };
  await journal.assignNode('n1', 'lab');
  await commit(0, LONG);
  const { sequence } = await commit(1, LONG);
  for (const half of [0, 1]) await commit(half, 'short');
  await journal.append(aRollback({ VCluster: 'lab' }, sequence));
  await expectReadable(python, cluster, ['n1']);
});

test('a change that gives many nodes more than 4 MiB is readable', async (context) => {
  const python = await pythonClient(context);
  const cluster = await LocalCluster.start(1, '');
  const nodes = Array.from({ length: 1200 }, (_, at) => `n${1000 + at}`);
  await cluster.journal.submit({
    change: {
      groups: [{ name: 'all', nodes, order: 1 }],
      moves: [{ from: null, nodes, to: 'lab' }],
      values: [
        { scope: { Group: 'all' }, state_delta: deltaOf({ kernel: { 'vm.shared': '1' } }) },
        ...nodes.map((Node) => ({
          scope: { Node },
          state_delta: deltaOf({ kernel: { 'vm.own': Node + LONG } }),
        })),
      ],
    },
    author: anIdentity(),
  });
  await expectReadable(python, cluster, ['n1000', 'n1600', 'n2199']);
});
