/** How an observer tests a drained node inside its reservation, and leaves it drained. */
import { describe, expect, it } from 'vitest';
import { OUTAGE } from './cluster.ts';
import { LOGIN, orderFor, problemsIn, resultsOf, STEP } from './observing.ts';
import { ReservedCluster } from './reserving.ts';

const FOR_ROLLOUT = { state: 'drained', reason: 'pact-rollout' };
const LIFT = 'NodeName=n1 State=UNDRAIN';
const drain = (reason: string): string => `NodeName=n1 State=DRAIN Reason=${reason}`;

describe('a drain from before the change', () => {
  it.each(['pact-rollout', 'pact-rollout : Not responding', 'Epilog error', 'Prolog error'])(
    'with the reason %j is lifted for each test, and then restored',
    async (reason) => {
      const cluster = new ReservedCluster({ state: 'drained', reason });
      const waiting = cluster.queueJob('n1');
      expect(resultsOf('job', await cluster.proveAcross(() => undefined))).toEqual(['works job n1']);
      expect([cluster.nodeUpdates, waiting.state]).toEqual([
        [LIFT, drain(reason), LIFT, drain(reason)],
        'PENDING',
      ]);
    },
  );

  it.each([
    ['drained', 'bad DIMM'],
    ['drained', 'Low RealMemory'],
    ['drained', 'NHC: check_fs_mount'],
    ['drained*', 'Epilog error'],
    ['fail', 'pact-rollout'],
  ])('stays in the state %s with the reason %j', async (state, reason) => {
    const cluster = new ReservedCluster({ state, reason });
    expect([resultsOf('job', await cluster.prove('before')), cluster.nodeUpdates]).toEqual([
      [`unknown job n1 the node is ${state}`],
      [],
    ]);
  });

  it.each([[['cpu*']], [['a', 'b']]])(
    'is no obstacle if a node in %j needs a moment to register again',
    async (partitions) => {
      const cluster = Object.assign(new ReservedCluster({ ...FOR_ROLLOUT, partitions }), {
        registrationSeconds: 2,
      });
      expect(problemsIn(await cluster.prove('before'))).toEqual([]);
    },
  );

  it('does not hide a failed epilog, whose reason the node keeps', async () => {
    const cluster = new ReservedCluster(FOR_ROLLOUT);
    const lines = await cluster.proveAcross(
      () => (cluster.epilog = () => cluster.fail('n1', 'Epilog error')),
    );
    expect(resultsOf('job', lines)).toEqual([
      expect.stringMatching(/^broken job n1 after job \d+: n1 drained Epilog error$/u),
    ]);
    expect(cluster.nodeUpdates).toEqual([LIFT, drain('pact-rollout'), LIFT]);
  });

  it('gives way to the drain for a failed test job', async () => {
    const cluster = new ReservedCluster(FOR_ROLLOUT);
    await cluster.proveAcross(() => cluster.on(STEP, OUTAGE));
    expect(cluster.nodeUpdates.slice(2)).toEqual([LIFT, drain('pact-test: the test job failed')]);
  });

  it("is restored during each wait, while the peer's stays lifted for its job", async () => {
    const cluster = new ReservedCluster(FOR_ROLLOUT, { name: 'n2', ...FOR_ROLLOUT });
    cluster.addJob('n1', { endsAt: 18 });
    expect(problemsIn(await cluster.prove('before', { peers: ['n2'] }))).toEqual([]);
    const updatesOf = (name: string): readonly string[] =>
      cluster.nodeUpdates.flatMap((line) => new RegExp(`${name} State=(\\w+)`, 'u').exec(line)?.[1] ?? []);
    expect([updatesOf('n1'), updatesOf('n2')]).toEqual([
      ['UNDRAIN', 'DRAIN', 'UNDRAIN', 'DRAIN'],
      ['UNDRAIN', 'DRAIN'],
    ]);
  });

  it('is restored after a short outage of the controller', async () => {
    const cluster = new ReservedCluster(FOR_ROLLOUT);
    cluster.on(/State=DRAIN/u, () => (cluster.now < 20 ? OUTAGE : undefined));
    await cluster.prove('before');
    expect(cluster.nodes).toMatchObject([FOR_ROLLOUT]);
  });

  it('is restored after an abort', async () => {
    const [cluster, abort] = [new ReservedCluster(FOR_ROLLOUT), new AbortController()];
    cluster.on(LOGIN, () => void abort.abort());
    const options = { order: orderFor(['n1'], { reserves: true }), signal: abort.signal };
    expect(await cluster.runHook('observe', ['n1'], options)).toMatch(/^124 /u);
    expect([cluster.nodeUpdates, cluster.leftovers]).toEqual([[LIFT, drain('pact-rollout')], []]);
  });
});

describe('a later drain', () => {
  it('by Slurm is not lifted, because the change has caused it', async () => {
    const cluster = new ReservedCluster({}, { name: 'n2', state: 'drained', reason: 'Epilog error' });
    const lines = await cluster.proveAcross(() => cluster.fail('n1', 'Epilog error'));
    expect([resultsOf('job', lines), resultsOf('scheduler', lines), cluster.nodeUpdates]).toEqual([
      ['unknown job n1 the node is drained'],
      ['broken scheduler n1 n1 drained Epilog error'],
      [],
    ]);
  });

  it('for another rollout is lifted before the test jobs end, or Slurm would not report their epilog', async () => {
    const cluster = new ReservedCluster().on(LOGIN, () => void cluster.change('n1', FOR_ROLLOUT));
    cluster.epilog = () => cluster.fail('n1', 'Epilog error');
    expect(resultsOf('job', await cluster.prove('after'))).toEqual([
      expect.stringMatching(/^broken job n1 .* Epilog error$/u),
    ]);
  });

  it('is never lifted on a node outside the reservation', async () => {
    const cluster = new ReservedCluster().on(LOGIN, () => void cluster.change('n2', FOR_ROLLOUT));
    cluster.nodes.push({ name: 'n2' });
    expect([problemsIn(await cluster.prove('before')), cluster.nodeUpdates]).toEqual([[], []]);
  });
});
