/** The witness is a job that runs on a reserved canary across the change, as users' jobs do on the later nodes. */
import { describe, expect, it } from 'vitest';
import type { ClusterJob } from './cluster.ts';
import { problemsIn, resultsOf, STEP } from './observing.ts';
import { OWN, ReservedCluster } from './reserving.ts';

const REQUEUED = { state: 'PENDING', nodes: '', restarts: 1 };
const WORKS = ['works job n1'];
const drainOf = (name: string): string =>
  `NodeName=${name} State=DRAIN Reason=pact-test: the test job failed`;

function alterWitness({ witnesses }: ReservedCluster, node: string, fate: Partial<ClusterJob>): void {
  for (const job of witnesses) if (job.nodes === node) Object.assign(job, fate);
}

describe('a witness', () => {
  it.each([1, 2])('runs on a canary with %d cores from one test until the next', async (cpus) => {
    const cluster = new ReservedCluster({ cpus }, 'n2');
    await cluster.prove('before', { peers: ['n2'] });
    expect(cluster.leftovers).toEqual(['pact-test-placeholder RUNNING n1']);
    expect(cluster.witnesses[0]?.options).toContain(`--reservation=${OWN}`);
    expect(problemsIn(await cluster.prove('after', { peers: ['n2'] }))).toEqual([]);
    expect([cluster.witnesses.map(({ state }) => state), cluster.leftovers]).toEqual([['COMPLETED'], []]);
  });

  it('does not start after a failed test', async () => {
    const cluster = new ReservedCluster().on(STEP, [1, '', 'no route']);
    await cluster.prove('before');
    expect(cluster.witnesses).toEqual([]);
  });

  it('is optional', async () => {
    const cluster = new ReservedCluster();
    cluster.obstacle = (job) => (cluster.witnesses.includes(job) ? 'Licenses' : undefined);
    expect([problemsIn(await cluster.prove('before')), cluster.leftovers]).toEqual([[], []]);
    expect(problemsIn(await cluster.prove('after'))).toEqual([]);
  });

  it.each<[Partial<ClusterJob>, string]>([
    [REQUEUED, 'was requeued'],
    [{ restarts: 1 }, 'was requeued'],
    [{ state: 'COMPLETING', restarts: 1 }, 'was requeued'],
    [{ state: 'FAILED' }, 'is FAILED'],
    [{ state: 'NODE_FAIL' }, 'is NODE_FAIL'],
  ])('with %j is evidence against the change', async (fate, words) => {
    const cluster = new ReservedCluster();
    const lines = await cluster.proveAcross(() => alterWitness(cluster, 'n1', fate));
    expect([resultsOf('job', lines), cluster.nodeUpdates, cluster.leftovers]).toEqual([
      [`broken job n1 job ${String(cluster.witnesses[0]?.id)} has run on n1 during the change, and ${words}`],
      [drainOf('n1')],
      [],
    ]);
  });

  it.each<Partial<ClusterJob>>([
    { state: 'CANCELLED' },
    { state: 'TIMEOUT' },
    { id: '1', state: 'COMPLETED' },
  ])('that is canceled, expired or forgotten is no evidence: %j', async (fate) => {
    const cluster = new ReservedCluster();
    expect(problemsIn(await cluster.proveAcross(() => alterWitness(cluster, 'n1', fate)))).toEqual([]);
  });

  it('reveals an epilog that fails only for a job from before the change', async () => {
    const cluster = new ReservedCluster();
    cluster.epilog = (job) => {
      if (cluster.witnesses.includes(job)) cluster.fail('n1', 'Epilog error');
    };
    expect(resultsOf('job', await cluster.proveAcross(() => undefined))).toEqual([
      expect.stringMatching(/^broken job n1 after job \d+: n1 drained Epilog error$/u),
    ]);
  });

  it("does not blame the change for a person's drain", async () => {
    const cluster = new ReservedCluster();
    const lines = await cluster.proveAcross(() =>
      cluster.change('n1', { state: 'draining', reason: 'bad DIMM' }),
    );
    expect([resultsOf('job', lines), cluster.leftovers]).toEqual([
      ['unknown job n1 the node is draining'],
      [],
    ]);
  });

  it.each([REQUEUED, { state: 'NODE_FAIL' }])(
    'does not blame the change if a person sets the canary down: %j',
    async (fate) => {
      const cluster = new ReservedCluster();
      const lines = await cluster.proveAcross(() => {
        cluster.change('n1', { state: 'down', reason: 'bad DIMM' });
        alterWitness(cluster, 'n1', fate);
      });
      expect([resultsOf('job', lines), cluster.nodeUpdates]).toEqual([
        ['unknown job n1 a person or a script has set it down: n1 down bad DIMM'],
        [],
      ]);
      expect(lines.filter((line) => line.startsWith('broken'))).toEqual([]);
    },
  );

  it('blames the change if Slurm sets the canary down', async () => {
    const cluster = new ReservedCluster();
    const lines = await cluster.proveAcross(() => {
      cluster.change('n1', { state: 'down', reason: 'Not responding' });
      alterWitness(cluster, 'n1', REQUEUED);
    });
    expect(resultsOf('job', lines)).toEqual([expect.stringMatching(/^broken job n1 .* was requeued$/u)]);
  });

  it.each([{}, { state: 'FAILED' }])('with %j does not count against the revert', async (fate) => {
    const cluster = new ReservedCluster({ cpus: 1 });
    await cluster.prove('before');
    alterWitness(cluster, 'n1', fate);
    expect([resultsOf('job', await cluster.prove('revert')), cluster.leftovers]).toEqual([WORKS, []]);
  });
});

describe('several canaries in one order', () => {
  const ALL = { nodes: ['n1', 'n2', 'n3'] };
  const threeCanaries = (): ReservedCluster =>
    new ReservedCluster({}, { name: 'n2', cpus: 2 }, { name: 'n3', cpus: 2 });

  it("are each other's peers, and each has a witness", async () => {
    const cluster = threeCanaries();
    cluster.nodes.push({ name: 'n4' });
    const lines = await cluster.proveAcross(() => undefined, ALL);
    expect([problemsIn(lines), resultsOf('step', lines)]).toEqual([
      [],
      ALL.nodes.map((name) => `works step ${name}`),
    ]);
    expect(cluster.witnesses.map(({ nodes }) => nodes)).toEqual(ALL.nodes);
    expect(cluster.testJobs.map(({ nodes }) => nodes)).not.toContain('n4');
  });

  it('fail one by one', async () => {
    const cluster = threeCanaries();
    const lines = await cluster.proveAcross(() => alterWitness(cluster, 'n2', REQUEUED), ALL);
    expect([resultsOf('job', lines), cluster.nodeUpdates, cluster.leftovers]).toEqual([
      [expect.stringMatching(/^broken job n2 .* was requeued$/u), 'works job n1', 'works job n3'],
      [drainOf('n2')],
      [],
    ]);
  });
});
