/** What an observer reports about the reserved candidates, so that the leader can choose a canary. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { describe, expect, it } from 'vitest';
import { failureLines } from '../../src/slurm/observe/room.ts';
import { Cluster, OUTAGE, type ClusterNode } from './cluster.ts';
import { orderFor } from './observing.ts';

type BusyNode = Partial<ClusterNode> & { readonly jobs?: number };

/** The nodes are n1, n2 and so on, and have four cores by default. */
function clusterOf(...nodes: readonly BusyNode[]): Cluster {
  const cluster = new Cluster(nodes.map((node, at) => ({ name: `n${String(at + 1)}`, cpus: 4, ...node })));
  for (const [at, { jobs = 0 }] of nodes.entries())
    for (let left = jobs; left > 0; left -= 1) cluster.addJob(`n${String(at + 1)}`);
  return cluster;
}

const roomIn = (
  cluster: Cluster,
  nodes: readonly string[],
  fields: Partial<ObserverOrder> = {},
): Promise<string | readonly string[]> =>
  cluster.hooks.room(orderFor(nodes, { phase: 'reserve', ...fields }));

const EMPTY = ['works cpu n1', 'works room n1', 'works empty n1'];
const twoFit = (state: string): readonly string[] => [
  'works cpu n1',
  'works room n1',
  `unknown empty n1 the node is ${state}`,
];
const noneFits = (state: string): readonly string[] => [
  `unknown room n1 the node is ${state}`,
  `unknown empty n1 the node is ${state}`,
];
const oneFits = (state: string): readonly string[] => ['works cpu n1', ...noneFits(state)];
const isOut = (state: string): readonly string[] => [`broken room n1 the node is ${state}`];

it.each<[BusyNode, readonly string[]]>([
  [{}, EMPTY],
  [{ cpus: 1 }, EMPTY],
  [{ cpus: 0 }, EMPTY],
  [{ jobs: 2 }, twoFit('mixed')],
  [{ jobs: 3 }, oneFits('mixed')],
  [{ jobs: 4 }, noneFits('allocated')],
  [{ jobs: 2, threads: 2 }, twoFit('mixed')],
  [{ jobs: 3, threads: 2 }, oneFits('mixed')],
  [{ jobs: 1, usedMemory: 999 }, twoFit('mixed')],
  [{ jobs: 1, usedMemory: 1_000 }, noneFits('mixed')],
  [{ partitions: ['owner', 'cpu*'] }, EMPTY],
  [{ state: 'maint' }, EMPTY],
  [{ reason: 'Epilog error' }, EMPTY],
  [{ state: 'drained', reason: 'pact-rollout' }, EMPTY],
  [{ state: 'draining', reason: 'pact-rollout', jobs: 2 }, twoFit('draining')],
  [{ state: 'drained', reason: 'Epilog error' }, EMPTY],
  [{ state: 'draining', reason: 'Prolog error', jobs: 3 }, oneFits('draining')],
  [{ state: 'drained*', reason: 'Epilog error' }, isOut('drained*')],
  [{ state: 'down', reason: 'Epilog error' }, isOut('down')],
  [{ state: 'drained', reason: 'Low RealMemory' }, isOut('drained')],
  [{ state: 'drained', reason: 'bad DIMM' }, isOut('drained')],
  [{ state: 'idle*' }, isOut('idle*')],
])('a node with %j gives %j', async (node, lines) => {
  expect(await roomIn(clusterOf(node), ['n1'])).toEqual(lines);
});

it('a node that Slurm has drained has room in a maintenance too', async () => {
  const cluster = clusterOf({ state: 'drained', reason: 'Epilog error' });
  cluster.reservations.add('upgrade', 'n1', { flags: ['MAINT'] });
  expect(await roomIn(cluster, ['n1'])).toEqual(EMPTY);
});

it('lists the candidates and peers with the most room first, and those out of service last', async () => {
  const cluster = clusterOf(
    { state: 'drained', reason: 'Epilog error' },
    { jobs: 4 },
    { jobs: 3 },
    { cpus: 64, jobs: 1 },
    { cpus: 1 },
    {},
  );
  const lines = await roomIn(cluster, ['login1', 'n1', 'n2', 'n3'], { peers: ['n4', 'n5'] });
  expect([...new Set([...lines].map((line) => line.split(' ')[2]))]).toEqual([
    'n5',
    'n4',
    'n3',
    'n2',
    'login1',
    'n1',
  ]);
  expect(cluster.calls).toHaveLength(1);
});

describe("a candidate's name", () => {
  const IS_HOST = ['works host a.example.org', 'broken room a.example.org the node runs no slurmd'];
  const IS_MISSING = ['broken room a.example.org no partition has the node'];
  const IS_EMPTY = EMPTY.map((line) => line.replace('n1', 'a.example.org'));

  it.each([
    ['a', undefined, IS_EMPTY],
    ['a.example.org', undefined, IS_EMPTY],
    ['b', undefined, IS_HOST],
    ['b', ['b'], IS_EMPTY],
    ['b', ['c', 'b'], IS_EMPTY],
    ['a', ['b'], IS_MISSING],
  ])('with %s in Slurm and the reported names %j gives %j', async (name, names, lines) => {
    const slurmNames = names === undefined ? {} : { 'a.example.org': names };
    expect(await roomIn(new Cluster([name]), ['a.example.org'], { slurmNames })).toEqual(lines);
  });

  it('can equal a property of every object', async () => {
    expect(await roomIn(new Cluster([]), ['constructor'])).toContain('works host constructor');
  });
});

describe('if Slurm fails', () => {
  const order = orderFor(['n1', 'login1'], { peers: ['n2'], slurmNames: { n1: ['n1'] } });
  const linesOf = (result: string): readonly string[] =>
    ['n1', 'login1', 'n2'].map((name) => `${result} room ${name} cannot reserve the node: no route`);

  it('the observer gets its error', async () => {
    expect(await roomIn(clusterOf({}).on(/^sinfo/u, OUTAGE), ['n1'])).toBe(
      'Unable to contact slurm controller',
    );
  });

  it('the room is unknown at first', () => {
    expect(failureLines(order, 'no \n route', false)).toEqual(linesOf('unknown'));
  });

  it('only a candidate that is known to run no slurmd can be the canary in the end', () => {
    expect(failureLines(order, 'no route', true)).toEqual(
      linesOf('broken').toSpliced(1, 0, 'works host login1'),
    );
    expect(failureLines({ nodes: ['n1', 'login1', 'n2'] }, 'no route', true)).toEqual(linesOf('broken'));
  });

  it('the report has only the end of a long error', () => {
    expect(failureLines({ nodes: ['n1'] }, `a${'b'.repeat(200)}`, false)).toEqual([
      `unknown room n1 cannot reserve the node: ${'b'.repeat(200)}`,
    ]);
  });
});
