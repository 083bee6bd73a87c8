/** How an observer judges its test jobs, and which failures drain a node. */
import { describe, expect, it } from 'vitest';
import { ACCOUNT, Cluster, OK, OUTAGE } from './cluster.ts';
import { across, greedyEpilog, LOGIN, observe, orderFor, problemsIn, resultsOf, STEP } from './observing.ts';
import type { Printed } from './replay.ts';
import { valueOf } from './words.ts';

const DRAINED = 'NodeName=n1 State=DRAIN Reason=pact-test: the test job failed';

describe('a test job', () => {
  const FAULTS: [string, (cluster: Cluster) => unknown, RegExp][] = [
    [
      'its step fails',
      (cluster) => cluster.on(STEP, [1, '', 'no route']),
      /no route; job \d+ on n1 is RUNNING None$/u,
    ],
    [
      'the scheduler ignores it',
      (cluster) => (cluster.obstacle = () => 'None'),
      /the scheduler ignores job \d+$/u,
    ],
    [
      'it can never start',
      (cluster) => (cluster.obstacle = () => 'BadConstraints'),
      /cannot start: BadConstraints$/u,
    ],
    [
      'it fails',
      (cluster) => (cluster.epilog = (job) => (job.state = 'FAILED')),
      /job \d+ on n1 is FAILED None$/u,
    ],
    [
      'its epilog hangs',
      (cluster) => (cluster.epilog = (job) => (job.state = 'COMPLETING')),
      /is COMPLETING None$/u,
    ],
    ['it ignores its signal', (cluster) => cluster.on(/--signal/u, OK), /is RUNNING None$/u],
    ['Slurm forgets it', (cluster) => cluster.on(/--jobs=/u, OK), /Slurm has forgotten job \d+$/u],
  ];

  it.each(FAULTS)('is broken and drains its node if %s after the change', async (_, fault, reason) => {
    const cluster = new Cluster(['n1']);
    const lines = await across(cluster, ['n1'], () => fault(cluster));
    expect(problemsIn(lines)).toEqual([
      expect.stringMatching(new RegExp(`^broken job n1 .*${reason.source}`, 'u')),
      'unknown scheduler n1 n1 drained pact-test: the test job failed',
    ]);
    expect([cluster.nodeUpdates, cluster.leftovers]).toEqual([[DRAINED], []]);
  });

  it('drains no node before the change, nor after it if it has failed before', async () => {
    const cluster = new Cluster(['n1']).on(STEP, [1, '', 'no route']);
    expect(resultsOf('job', await across(cluster, ['n1'], () => undefined))).toEqual([
      expect.stringMatching(/^broken /u),
    ]);
    expect(cluster.nodeUpdates).toEqual([]);
  });

  it('drains only the nodes on which it has worked, if it has failed on another one before', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    cluster.obstacle = ({ options }) => (options.includes('--nodelist=n2') ? 'InvalidQOS' : undefined);
    await across(cluster, ['n1', 'n2'], () => cluster.on(STEP, OUTAGE));
    expect(cluster.nodeUpdates).toEqual([DRAINED]);
  });

  it('drains a node that was full before, even if another check was broken then', async () => {
    const cluster = new Cluster(['n1']).on(/^bash /u, [1, '', 'refused']);
    const job = cluster.addJob('n1');
    await across(cluster, ['n1'], () => {
      job.state = 'COMPLETED';
      cluster.on(STEP, OUTAGE);
    });
    expect(cluster.nodeUpdates).toEqual([DRAINED]);
  });

  it('spares the nodes for which the check is turned off', async () => {
    const cluster = new Cluster(['n1', 'n2', 'n3']).on(STEP, OUTAGE);
    const order = orderFor(['n1', 'n2', 'n3'], { phase: 'after', spared: ['n2', 'n3'] });
    await observe(cluster, 'after', order.nodes, { order });
    expect(cluster.nodeUpdates).toEqual([DRAINED]);
  });

  it.each<[Printed, string]>([
    [[1, '', 'Invalid account'], 'Invalid account'],
    [[0, 'quota of 5 jobs'], 'sbatch has printed no job ID: quota of 5 jobs'],
  ])('drains no node if sbatch prints %j', async (printed, reason) => {
    const cluster = new Cluster(['n1']);
    expect(
      problemsIn(await across(cluster, ['n1'], () => cluster.on(/ sbatch --parsable/u, printed))),
    ).toEqual([`broken job n1 ${reason}`, `broken submit * ${reason}`]);
    expect(cluster.nodeUpdates).toEqual([]);
  });

  it.each([
    ['pact-rollout', [DRAINED]],
    ['bad DIMM', []],
  ])('replaces only the reason of a rollout when it fails: %s', async (reason, updates) => {
    const cluster = new Cluster(['n1']).on(STEP, () => {
      cluster.change('n1', { state: 'draining', reason });
      return OUTAGE;
    });
    await observe(cluster, 'after', ['n1']);
    expect(cluster.nodeUpdates).toEqual(updates);
  });

  it('reports a drain that fails', async () => {
    const cluster = new Cluster(['n1']).on(STEP, OUTAGE).on(/update NodeName/u, [1, '', 'Access denied']);
    expect(resultsOf('job', await observe(cluster, 'after', ['n1']))).toEqual([
      expect.stringMatching(/^broken job n1 .*; cannot drain n1: Access denied$/u),
    ]);
  });

  it('is broken if its epilog drains the node, which keeps that reason', async () => {
    const cluster = new Cluster(['n1']);
    cluster.epilog = () => cluster.change('n1', { state: 'drained', reason: 'Epilog error' });
    expect(resultsOf('job', await observe(cluster, 'after', ['n1']))).toEqual([
      'broken job n1 after job 102: n1 drained Epilog error',
    ]);
    expect(cluster.nodeUpdates).toEqual([]);
  });

  it('is broken if the node leaves service while it waits', async () => {
    const cluster = new Cluster(['n1']);
    cluster.obstacle = () => void cluster.change('n1', { state: 'drained', reason: 'Prolog error' });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([
      'broken job n1 while job 102 waited: n1 drained Prolog error',
    ]);
  });

  it('outlasts a slow epilog, and the drain of another node', async () => {
    const cluster = new Cluster(['n1', { name: 'n2', state: 'drained', reason: 'fan' }]);
    cluster.epilog = (job) => Object.assign(job, { state: 'COMPLETING', endsAt: cluster.now + 10 });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual(['works job n1']);
  });

  it.each([
    ['None', 100, 'RUNNING', 'alice', 'works'],
    ['Priority', 10, 'RUNNING', 'alice', 'works'],
    ['Priority', 25, 'RUNNING', 'alice', 'unknown'],
    ['Resources', 5, 'RUNNING', 'alice', 'unknown'],
    ['Resources', 5, 'SUSPENDED', 'alice', 'unknown'],
    ['Resources', 35, 'RUNNING', ACCOUNT, 'works'],
    ['Resources', 35, 'COMPLETING', 'alice', 'works'],
    ['Resources', 70, 'RUNNING', ACCOUNT, 'unknown'],
    ['PartitionDown', 5, 'RUNNING', ACCOUNT, 'broken'],
    ['ReqNodeInvalid', 5, 'RUNNING', ACCOUNT, 'works'],
  ])(
    'that waits with %s for %d s next to a %s job of %s gives %s',
    async (reason, seconds, state, user, result) => {
      const cluster = new Cluster([{ name: 'n1', cpus: 2 }]);
      cluster.addJob('n1', { state, user });
      cluster.obstacle = () => (cluster.now < seconds ? reason : undefined);
      const [line] = resultsOf('job', await observe(cluster, 'before', ['n1']));
      expect(line?.split(' ')[0]).toBe(result);
      expect(cluster.leftovers).toEqual([]);
    },
  );

  it.each([
    [5, 'works job n1'],
    [25, 'unknown job n1 the test job found no free CPU: Resources'],
  ])("waits only briefly for the epilog of a user's job on a shared node: %d s", async (endsAt, line) => {
    const cluster = new Cluster([{ name: 'n1', cpus: 2, state: 'mixed' }]);
    cluster.addJob('n1');
    cluster.addJob('n1', { state: 'COMPLETING', endsAt });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([line]);
  });

  it('that has found no CPU leaves the queue before the logins begin', async () => {
    const cluster = new Cluster([{ name: 'n1', state: 'mixed' }]);
    const atLogins: (readonly string[])[] = [];
    cluster.addJob('n1');
    cluster.on(LOGIN, () => void atLogins.push(cluster.leftovers));
    await observe(cluster, 'before', ['n1']);
    expect(atLogins).toEqual([[]]);
  });

  it('that works never waits for a time limit', async () => {
    const cluster = new Cluster([{ name: 'n1', cpus: 2 }]);
    cluster.settings = 'step_seconds = 999';
    cluster.on(/^squeue/u, () => (cluster.now > 100 ? OUTAGE : undefined));
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([]);
  });

  it('leaves a placeholder alone that has started since the test began', async () => {
    const cluster = new Cluster([{ name: 'n1', cpus: 2 }]);
    cluster.on(/ sbatch .*--hold/u, () => void cluster.addPlaceholder('n1'));
    await observe(cluster, 'before', ['n1']);
    expect(cluster.leftovers).toEqual(['pact-test-placeholder RUNNING n1']);
  });

  it("does not blame the epilog if a user's job never ends", async () => {
    const cluster = new Cluster([{ name: 'n1', state: 'completing' }]);
    cluster.addJob('n1', { state: 'COMPLETING' });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([
      'unknown job n1 the test job found no free CPU: Resources',
    ]);
  });

  it('blames the epilog if an earlier test job never ends', async () => {
    const cluster = new Cluster(['n1']);
    cluster.addJob('n1', { state: 'COMPLETING', user: ACCOUNT });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([
      'broken job n1 the epilog hangs: job 101 on n1 is still COMPLETING',
    ]);
  });

  it.each([
    ['mixed-', 'OFF', 'works job n1'],
    ['planned', 'OFF', 'works job n1'],
    ['idle', 'REQUEUE', 'works job n1'],
    ['mixed', 'REQUEUE', 'unknown job n1 the node is mixed'],
    ['mixed*', 'OFF', 'unknown job n1 the node is mixed*: none'],
    ['drained', 'OFF', 'unknown job n1 the node is drained: fan'],
  ])('on a node that is %s, with PreemptMode=%s, gives: %s', async (state, mode, line) => {
    const cluster = new Cluster([{ name: 'n1', state, reason: 'fan' }]);
    cluster.config = `PreemptMode             = ${mode}\n`;
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([line]);
  });

  it.each([
    ['REQUEUE', 'Resources', 'unknown job n1 it could preempt a job from the queue'],
    [
      'REQUEUE',
      'ReqNodeNotAvail, UnavailableNodes:n1',
      'unknown job n1 it could preempt a job from the queue',
    ],
    ['REQUEUE', 'JobHeldUser', 'works job n1'],
    ['OFF', 'Resources', 'works job n1'],
  ])(
    'on an idle node, with PreemptMode=%s and a job that waits for %s, gives: %s',
    async (mode, reason, line) => {
      const cluster = new Cluster(['n1']);
      cluster.config = `PreemptMode             = ${mode}\n`;
      cluster.addJob('', { state: 'PENDING', reason });
      expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([line]);
    },
  );

  it('does not wait for a full or a draining node because of other test jobs', async () => {
    const cluster = new Cluster(['n1', { name: 'n2', state: 'draining', reason: 'fan' }]);
    cluster.addJob('n1');
    cluster.addJob('n1', { user: ACCOUNT, state: 'COMPLETED' });
    cluster.addJob('n2', { user: ACCOUNT });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1', 'n2']))).toEqual([
      'unknown job n1 the node is allocated',
      'unknown job n2 the node is draining: fan',
    ]);
  });

  it.each([
    [2, 'OFF', ['COMPLETED', 'COMPLETED']],
    [1, 'OFF', ['COMPLETED']],
    [2, 'REQUEUE', ['COMPLETED']],
  ])('gets a neighbor only if that displaces no job: %d CPUs, PreemptMode=%s', async (cpus, mode, states) => {
    const cluster = new Cluster([{ name: 'n1', cpus }]);
    cluster.config = `PreemptMode = ${mode}\n`;
    cluster.obstacle = () =>
      cluster.leftovers.includes('pact-test RUNNING n1') && cluster.now < 2 ? 'Priority' : undefined;
    await observe(cluster, 'before', ['n1']);
    expect(cluster.submitted.flatMap(({ isFirst, state }) => (isFirst ? state : []))).toEqual(states);
  });
});

describe('the neighbor of a test job', () => {
  const twoCpus = (): Cluster => new Cluster([{ name: 'n1', cpus: 2 }]);

  it("reveals an epilog that ends the user's other jobs", async () => {
    const cluster = twoCpus();
    const lines = await across(cluster, ['n1'], () => (cluster.epilog = greedyEpilog(cluster)));
    expect(resultsOf('job', lines)).toEqual([
      expect.stringMatching(
        /^broken job n1 after job \d+ has ended next to it: .*; job \d+ on n1 is FAILED None$/u,
      ),
    ]);
    expect(cluster.nodeUpdates).toEqual([DRAINED]);
  });

  it('must complete too', async () => {
    const cluster = twoCpus();
    cluster.epilog = (job) => (job.state = job === cluster.submitted.at(-1) ? 'FAILED' : job.state);
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([
      'broken job n1 job 103 on n1 is FAILED None',
    ]);
  });

  it.each([
    ['Resources', 1, 'CANCELLED'],
    ['Priority', 14, 'COMPLETED'],
    ['Priority', 20, 'CANCELLED'],
  ])('that waits with %s for %d s ends as %s, and the job still works', async (reason, seconds, state) => {
    const cluster = twoCpus();
    const atLogins: (string | undefined)[] = [];
    cluster.obstacle = ({ id }) => (id === '103' && cluster.now < seconds ? reason : undefined);
    cluster.on(LOGIN, () => void atLogins.push(cluster.jobs[2]?.state));
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([]);
    expect([cluster.jobs[2]?.state, atLogins]).toEqual([state, [state.replace('COMPLETED', 'RUNNING')]]);
  });
});

describe("on a node that is in an owner's partition", () => {
  it.each([
    [[], 'works job n1', ['owner']],
    [['owner'], 'works job n1', ['open']],
    [['owner', 'open'], "broken job n1 User's group not permitted to use this partition", []],
  ])('with the restricted partitions %j, a test job gives: %s', async (restricted, line, used) => {
    const cluster = Object.assign(new Cluster([{ name: 'n1', partitions: ['owner', 'open'] }]), {
      restricted,
    });
    expect(resultsOf('job', await observe(cluster, 'before', ['n1']))).toEqual([line]);
    expect(cluster.submitted.flatMap(({ options }) => valueOf(options, '--partition') ?? [])).toEqual(used);
  });
});

it('a test job takes the CPU that an older observer has kept, and leaves the CPUs of other nodes', async () => {
  const cluster = new Cluster(['n1', 'n2', 'n3']);
  const jobs = ['n1', 'n2', 'n3'].map((name) => cluster.addPlaceholder(name));
  expect(problemsIn(await observe(cluster, 'before', ['n1', 'n2']))).toEqual([]);
  expect(jobs.map(({ state }) => state)).toEqual(['CANCELLED', 'CANCELLED', 'RUNNING']);
});
