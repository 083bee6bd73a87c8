import { expect, it } from 'vitest';
import { toNodeId } from '../../src/index.ts';
import { Tickets } from '../sim/machines.ts';
import { bytes, Cluster } from './cluster.ts';

/** Starts a member per text. Each letter is a name in its existing data. */
async function start(
  data: readonly string[],
  digest?: (machine: Tickets) => string,
  transferFailureProbability = 0,
) {
  const machines: Tickets[] = [];
  const stateMachine = (): Tickets => {
    const machine = new Tickets();
    for (const name of data[machines.length] ?? '') machine.data.held.set(name, 0);
    machines.push(Object.assign(machine, digest && { stateDigest: () => digest(machine) }));
    return machine;
  };
  const cluster = await Cluster.start({ stateMachine, faults: { transferFailureProbability } });
  const reports: string[] = [];
  const listen = (id: number) =>
    cluster.node(id).on('stateDiffers', ({ member }) => void reports.push(`${id}:${member}`));
  [1, 2, 3].forEach(listen);
  return { cluster, machines, reports, listen };
}
const namesOf = ({ data }: Tickets): string => [...data.held.keys()].join('');

it.each(['a,,', ',,a', ',a,a', 'a,a,a'])(
  'all members get the existing data of %s, also if transfers fail',
  async (data) => {
    for (const failures of [0, 0.6]) {
      const { cluster, machines, reports } = await start(data.split(','), undefined, failures);
      const leader = await cluster.leader();
      cluster.network.setFaults({ transferFailureProbability: 0 });
      await cluster.clock.resolve(leader.propose(bytes('b')));
      await cluster.converge();
      expect([machines.map(namesOf), reports]).toEqual([['ab', 'ab', 'ab'], []]);
    }
  },
);

it('starts no group from certainly different data, and keeps it', async () => {
  const { cluster, machines } = await start(['a', '', 'b'], namesOf);
  await cluster.clock.advance(5_000);
  for (const node of cluster.nodes)
    expect(node.status().fatal?.message).toContain('member 3 differs from the data of member 1');
  expect(machines.map(namesOf)).toEqual(['a', '', 'b']);
});

it.each([
  [undefined, ['1:3', '2:3', '3:1', '3:2']],
  [() => 'equal', []],
  [() => Promise.resolve('equal') as never, ['1:3', '2:3', '3:1', '3:2']],
])(
  'keeps running with different snapshots, and reports them unless the digests agree: %#',
  async (digest, expected) => {
    const { cluster, reports } = await start(['a', 'a', 'b'], digest);
    await cluster.clock.resolve((await cluster.leader()).propose(bytes('c')));
    await cluster.clock.advance(500);
    expect(reports.sort()).toEqual(expected);
  },
);

it('reports once a change that went around the log of an idle group', async () => {
  const { cluster, machines, reports } = await start([]);
  await cluster.clock.advance(10_000);
  machines[1]?.data.held.set('x', 1);
  await cluster.clock.advance(130_000);
  expect(reports.sort()).toEqual(['1:2', '2:1', '2:3', '3:2']);
  expect(cluster.node(1).status().lastIndex).toBe(4);
});

it('compares a member soon after its restart', async () => {
  const { cluster, machines, reports, listen } = await start([]);
  const { id } = cluster.follower(await cluster.leader());
  await cluster.clock.advance(2_000);
  await cluster.clock.resolve(cluster.node(id).stop());
  await cluster.startNode(toNodeId(id));
  listen(id);
  machines[3]?.data.held.set('x', 1);
  await cluster.clock.advance(3_000);
  expect(reports).toHaveLength(4);
});
