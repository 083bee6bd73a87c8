/** How test jobs start in a reservation: what they wait for, and what ends the wait. */
import { describe, expect, it } from 'vitest';
import { ACCOUNT, OUTAGE } from './cluster.ts';
import { greedyEpilog, LOGIN, problemsIn, resultsOf, STEP } from './observing.ts';
import { OWN, ReservedCluster } from './reserving.ts';
import { valueOf } from './words.ts';

const DRAINED = 'NodeName=n1 State=DRAIN Reason=pact-test: the test job failed';
const WORKS = ['works job n1'];
const PREEMPTS = 'PreemptMode             = REQUEUE\n';

const statesIn = ({ testJobs }: ReservedCluster): readonly string[] => testJobs.map(({ state }) => state);
const jobBefore = async (cluster: ReservedCluster): Promise<readonly string[]> =>
  resultsOf('job', await cluster.prove('before'));

describe('a reserved canary', () => {
  it("runs two test jobs side by side, and no user's job", async () => {
    const cluster = new ReservedCluster();
    const [waiting, atLogins] = [cluster.queueJob('n1'), [] as (readonly string[])[]];
    cluster.on(LOGIN, () => void atLogins.push(statesIn(cluster)));
    expect(problemsIn(await cluster.prove('before'))).toEqual([]);
    expect([atLogins, statesIn(cluster)]).toEqual([[['RUNNING', 'RUNNING']], ['COMPLETED', 'COMPLETED']]);
    expect([waiting.state, cluster.waits, cluster.nodeUpdates]).toEqual(['PENDING', [], []]);
    for (const { isFirst, options } of cluster.testJobs)
      expect([isFirst, ...options.slice(-4, -1)]).toEqual([
        true,
        `--reservation=${OWN}`,
        '--nodelist=n1',
        '--partition=cpu',
      ]);
    expect(cluster.calls.join()).not.toContain('--test-only');
  });

  it('is tested in a maintenance', async () => {
    const cluster = new ReservedCluster();
    cluster.reservations.add('upgrade', 'n1', { flags: ['MAINT'] });
    Object.assign(cluster.reservations.find(OWN) ?? {}, { flags: ['MAINT', 'OVERLAP'] });
    expect(problemsIn(await cluster.proveAcross(() => undefined))).toEqual([]);
  });

  it("is broken by an epilog that ends the user's other jobs", async () => {
    const cluster = new ReservedCluster();
    expect(
      resultsOf('job', await cluster.proveAcross(() => (cluster.epilog = greedyEpilog(cluster)))),
    ).toEqual([
      expect.stringMatching(/^broken job n1 after job \d+ has ended next to it: .* is FAILED None$/u),
    ]);
    expect(cluster.nodeUpdates).toEqual([DRAINED]);
  });

  it('with one core needs only one job', async () => {
    const cluster = new ReservedCluster({ cpus: 1 });
    expect([await jobBefore(cluster), statesIn(cluster)]).toEqual([WORKS, ['COMPLETED']]);
  });

  it.each([
    ['Resources', WORKS, ['COMPLETED', 'CANCELLED']],
    [
      'QOSMaxJobsPerUserLimit',
      ['unknown job n1 the test job cannot start: QOSMaxJobsPerUserLimit'],
      ['CANCELLED', 'CANCELLED'],
    ],
  ])('that is empty, and whose second job waits with %s, gives %j', async (reason, lines, states) => {
    const cluster = new ReservedCluster();
    const atLogins: (string | undefined)[] = [];
    cluster.obstacle = (job) => (job === cluster.testJobs[0] ? undefined : reason);
    cluster.on(LOGIN, () => void atLogins.push(...statesIn(cluster)));
    expect([await jobBefore(cluster), statesIn(cluster)]).toEqual([lines, states]);
    expect(atLogins).toEqual(states.map((state) => state.replace('COMPLETED', 'RUNNING')));
  });

  it.each([
    ['CR_CORE_MEMORY', 'UNLIMITED', '', '256M'],
    ['CR_CORE_MEMORY', 'UNLIMITED', 'job_options = --account=ops', '256M'],
    ['CR_CORE_MEMORY', 'UNLIMITED', 'job_options = --account=ops --mem-per-cpu=1G', undefined],
    ['CR_CORE_MEMORY', '2048', '', undefined],
    ['CR_CORE', 'UNLIMITED', '', undefined],
  ])(
    'with %s, DefMemPerNode=%s and %j, gives each job the memory %s',
    async (select, memory, settings, asked) => {
      const cluster = Object.assign(new ReservedCluster(), { settings });
      cluster.config += `DefMemPerNode           = ${memory}\nSelectTypeParameters    = ${select}\n`;
      await cluster.prove('before');
      expect(cluster.testJobs.map(({ options }) => valueOf(options, '--mem'))).toEqual([asked, asked]);
    },
  );

  it('with less memory than that runs one job without the limit', async () => {
    const cluster = new ReservedCluster({ cpus: 1 });
    cluster.config += 'DefMemPerNode           = UNLIMITED\nSelectTypeParameters    = CR_CORE_MEMORY\n';
    cluster.on(/--mem=256M/u, [1, '', 'Requested node configuration is not available']);
    expect(await jobBefore(cluster)).toEqual(WORKS);
  });

  it('that is out of service gets no job', async () => {
    const cluster = new ReservedCluster({ state: 'drained', reason: 'bad DIMM' });
    expect([await jobBefore(cluster), cluster.testJobs, cluster.nodeUpdates]).toEqual([
      ['unknown job n1 the node is drained'],
      [],
      [],
    ]);
  });
});

describe('the partition of a test job', () => {
  const partitionsIn = ({ testJobs }: ReservedCluster): readonly unknown[] => [
    ...new Set(testJobs.map(({ options }) => valueOf(options, '--partition'))),
  ];

  it.each([
    [[], WORKS, ['owner']],
    [['owner'], WORKS, ['open']],
    [
      ['owner', 'open'],
      ["unknown job n1 the test job cannot start: User's group not permitted to use this partition"],
      [],
    ],
  ])('with the restricted ones %j gives %j', async (restricted, lines, used) => {
    const cluster = Object.assign(new ReservedCluster({ partitions: ['owner', 'open'] }), { restricted });
    expect([await jobBefore(cluster), partitionsIn(cluster)]).toEqual([lines, used]);
  });

  it('is named by its first error if none admits the job', async () => {
    const cluster = Object.assign(new ReservedCluster({ partitions: ['a', 'b'] }), { restricted: ['b'] });
    cluster.on(/--partition=a --test-only/u, [1, '', 'Invalid qos']);
    expect(await jobBefore(cluster)).toEqual(['unknown job n1 the test job cannot start: Invalid qos']);
  });

  it.each([
    [['high'], []],
    [['high', 'low'], []],
    [['owner', 'high'], ['owner']],
    [['high', 'owner'], ['owner']],
  ])("among %j never preempts a user's job", async (partitions, restricted) => {
    const cluster = new ReservedCluster({ partitions });
    Object.assign(cluster, { config: PREEMPTS, preempting: ['high'], restricted });
    const job = cluster.addJob('n1', { endsAt: 100 });
    expect([await jobBefore(cluster), job.state, job.restarts]).toEqual([WORKS, 'COMPLETED', 0]);
    expect([new Set(cluster.waits), statesIn(cluster).slice(-2)]).toEqual([
      new Set(['Resources']),
      ['COMPLETED', 'COMPLETED'],
    ]);
  });
});

describe('a test job that cannot start', () => {
  /** Returns the result after the change, from which on each job waits for that reason. */
  async function afterWait(
    cluster: ReservedCluster,
    reason: string,
    seconds: number,
  ): Promise<readonly string[]> {
    const lines = await cluster.proveAcross(() => {
      const end = cluster.now + seconds;
      cluster.obstacle = () => (cluster.now < end ? reason : undefined);
    });
    expect(cluster.leftovers).toEqual([]);
    return resultsOf('job', lines);
  }

  it('waits while users have filled the queue, which is no evidence against the change', async () => {
    const cluster = new ReservedCluster();
    const refusal = 'sbatch: error: Batch job submission failed: Resource temporarily unavailable';
    const lines = await cluster.proveAcross(() => {
      const end = cluster.now + 300;
      cluster.on(/ sbatch /u, () => (cluster.now < end ? [1, '', refusal] : undefined));
    });
    expect([resultsOf('job', lines), lines.filter((line) => line.startsWith('broken'))]).toEqual([WORKS, []]);
    expect(cluster.waits).toContainEqual(expect.stringContaining('Resource temporarily unavailable'));
  });

  it('is broken by a limit on processes, whose error has the same end', async () => {
    const cluster = new ReservedCluster();
    const lines = await cluster.proveAcross(() =>
      cluster.on(/ sbatch /u, [1, '', 'sh: fork: Resource temporarily unavailable']),
    );
    expect(resultsOf('job', lines)).toEqual([expect.stringMatching(/^broken job n1 /u)]);
  });

  it('does not wait for the jobs that a restarted observer has left', async () => {
    const cluster = new ReservedCluster();
    const options = ['--job-name=pact-test', `--reservation=${OWN}`];
    const lines = await cluster.proveAcross(() => {
      for (const _ of [1, 2]) cluster.addJob('n1', { user: ACCOUNT, options });
    });
    expect([resultsOf('job', lines), cluster.waits, cluster.leftovers]).toEqual([WORKS, [], []]);
    expect(cluster.witnesses.map(({ state }) => state)).toEqual(['COMPLETED']);
  });

  it("gets a new job on its peer, because that one's would expire during a long wait", async () => {
    const cluster = new ReservedCluster({}, 'n2');
    const onNode = (name: string) =>
      cluster.testJobs.filter(({ options }) => options.includes(`--nodelist=${name}`));
    cluster.obstacle = (job) => (onNode('n1').includes(job) && cluster.now < 600 ? 'Licenses' : undefined);
    const ages: number[] = [];
    cluster.on(LOGIN, () => {
      for (const { state, submittedAt } of cluster.testJobs)
        if (state === 'RUNNING') ages.push(cluster.now - submittedAt);
      return undefined;
    });
    expect(problemsIn(await cluster.prove('before', { peers: ['n2'] }))).toEqual([]);
    expect(onNode('n2').map(({ state }) => state)).toEqual(['CANCELLED', 'COMPLETED']);
    expect(Math.max(...ages)).toBeLessThan(120);
  });

  const NODE_REASONS = [
    'Resources',
    'Priority',
    'ReqNodeNotAvail, May be reserved',
    'Nodes required for job are DOWN',
  ];

  it.each(NODE_REASONS)("waits with %s as long as a user's job is on the node", async (reason) => {
    const cluster = new ReservedCluster({ cpus: 3 });
    cluster.addJob('n1');
    expect([await afterWait(cluster, reason, 300), new Set(cluster.waits)]).toEqual([
      WORKS,
      new Set([reason]),
    ]);
  });

  it.each(NODE_REASONS)(
    "is unknown after a second attempt with %s and without users' jobs",
    async (reason) => {
      const cluster = new ReservedCluster({ cpus: 3 }, 'n2');
      cluster.addJob('n1', { user: ACCOUNT });
      cluster.addJob('n2');
      expect([await afterWait(cluster, reason, Infinity), cluster.waits, cluster.nodeUpdates]).toEqual([
        [`unknown job n1 the test job cannot start: ${reason}`],
        [reason],
        [],
      ]);
    },
  );

  it.each(['Licenses', 'AssocGrpCpuLimit', 'QOSGrpJobsLimit'])(
    'waits with %s on an empty node too',
    async (reason) => {
      expect(await afterWait(new ReservedCluster(), reason, 300)).toEqual(WORKS);
    },
  );

  it.each([
    'PartitionDown',
    'QOSMinGRES',
    'QOSResources',
    'AssocGrpCPUMinutesLimit',
    'QOSGrpWallLimit',
    'MaxLicenses',
    'JobHeldAdmin',
  ])('with %s is unknown before the change, and broken after it', async (reason) => {
    const [before, after] = [new ReservedCluster(), new ReservedCluster({ cpus: 3 })];
    before.obstacle = () => reason;
    after.addJob('n1');
    expect([await jobBefore(before), before.waits]).toEqual([
      [`unknown job n1 the test job cannot start: ${reason}`],
      [],
    ]);
    expect([await afterWait(after, reason, Infinity), after.nodeUpdates]).toEqual([
      [`broken job n1 the test job cannot start: ${reason}`],
      [DRAINED],
    ]);
  });

  it.each([
    ['BeginTime', 14, 'works job n1'],
    ['BeginTime', 20, 'broken job n1 the test job cannot start: BeginTime'],
    ['JobHeldAdmin', 2, 'broken job n1 the test job cannot start: JobHeldAdmin'],
    ['None', 125, 'works job n1'],
    ['None', 150, 'broken job n1 the test job cannot start: the scheduler ignores it'],
  ])('with %s for %d s gives: %s', async (reason, seconds, line) => {
    expect(await afterWait(new ReservedCluster(), reason, seconds)).toEqual([line]);
  });

  it('is broken even before the change if its launch fails', async () => {
    const cluster = new ReservedCluster();
    cluster.obstacle = () => 'launch failed requeued held';
    expect(await jobBefore(cluster)).toEqual([
      'broken job n1 job 102 on n1 is PENDING launch failed requeued held',
    ]);
  });

  it('is broken if its prolog drains the node', async () => {
    const cluster = new ReservedCluster();
    cluster.obstacle = () => void cluster.fail('n1', 'Prolog error');
    expect(await jobBefore(cluster)).toEqual(['broken job n1 while job 102 waited: n1 drained Prolog error']);
  });

  it('is broken if its step fails', async () => {
    expect(await jobBefore(new ReservedCluster().on(STEP, [1, '', 'no route']))).toEqual([
      'broken job n1 no route; job 102 on n1 is RUNNING None',
    ]);
  });

  it.each([[['cpu*']], [['a', 'b']]])('drains no node in %j if Slurm refuses it', async (partitions) => {
    const cluster = new ReservedCluster({ partitions });
    const lines = await cluster.proveAcross(() =>
      cluster.on(/--nodelist=n1 --partition/u, [1, '', 'Invalid account']),
    );
    expect([problemsIn(lines), cluster.nodeUpdates]).toEqual([
      ['broken job n1 the test job cannot start: Invalid account'],
      [],
    ]);
  });

  it.each([
    [40, 'works job n1'],
    [Infinity, 'broken job n1 the epilog hangs: job 101 on n1 is still COMPLETING'],
  ])('behind an epilog of %d s gives: %s', async (endsAt, line) => {
    const cluster = new ReservedCluster({ cpus: 1 });
    cluster.addJob('n1', { state: 'COMPLETING', endsAt, user: ACCOUNT });
    expect(await jobBefore(cluster)).toEqual([line]);
    expect(cluster.waits).toHaveLength(2);
  });

  it("does not blame the change for a user's job that ends slowly", async () => {
    const cluster = new ReservedCluster({ cpus: 1 });
    const lines = await cluster.proveAcross(() => cluster.addJob('n1', { state: 'COMPLETING', endsAt: 100 }));
    expect([resultsOf('job', lines), cluster.nodeUpdates]).toEqual([
      [expect.not.stringMatching(/^broken/u)],
      [],
    ]);
  });

  it('pauses longer after each attempt, up to a minute, and keeps no job in the queue meanwhile', async () => {
    const cluster = Object.assign(new ReservedCluster(), { config: PREEMPTS, preempting: ['cpu'] });
    const [{ clock }, pauses] = [cluster.host, [] as (readonly unknown[])[]];
    const sleep = clock.sleep.bind(clock);
    cluster.addJob('n1', { endsAt: 1_000 });
    clock.sleep = (seconds) => {
      pauses.push([seconds, ...statesIn(cluster).filter((state) => state !== 'CANCELLED')]);
      return sleep(seconds);
    };
    await cluster.prove('before');
    expect(pauses.filter(([seconds]) => Number(seconds) >= 1)).toEqual(
      Array.from({ length: 32 }, (_, at) => [Math.min(60, 2 * (at + 1))]),
    );
  });
});

describe('a reserved peer', () => {
  const WITH_PEER = { peers: ['n2.example.org'] };
  const nodesIn = ({ testJobs }: ReservedCluster): readonly string[] =>
    testJobs.flatMap(({ nodes, state }) => (state === 'COMPLETED' ? nodes : [])).toSorted();

  it('runs one job, for a step in each direction', async () => {
    const cluster = new ReservedCluster({}, { name: 'n2', cpus: 2 }, 'n3');
    const lines = await cluster.prove('before', WITH_PEER);
    expect([problemsIn(lines), resultsOf('job', lines), nodesIn(cluster)]).toEqual([
      [],
      WORKS,
      ['n1', 'n1', 'n2'],
    ]);
    expect(cluster.calls.flatMap((line) => / (\S+) exec .*srun --jobid/u.exec(line)?.[1] ?? [])).toEqual([
      'n1',
      'n2.example.org',
    ]);
  });

  it('is replaced by a free node if the order has none', async () => {
    const cluster = new ReservedCluster();
    cluster.nodes.push({ name: 'n2' });
    expect([resultsOf('step', await cluster.prove('before')), nodesIn(cluster)]).toEqual([
      ['works step n1'],
      ['n1', 'n1', 'n2'],
    ]);
  });

  it.each<[string | undefined, string]>([
    [undefined, 'works job login1'],
    ['PartitionDown', 'unknown job login1 the test job cannot start: PartitionDown'],
  ])('with the obstacle %s gives a login node: %s', async (obstacle, line) => {
    const cluster = Object.assign(new ReservedCluster({}, 'n2'), { obstacle: () => obstacle });
    expect(resultsOf('job', await cluster.prove('before', { ...WITH_PEER, nodes: ['login1'] }))).toEqual([
      line,
    ]);
  });

  it('is not drained if its job fails', async () => {
    const cluster = new ReservedCluster({}, 'n2');
    const lines = await cluster.proveAcross(() => cluster.on(STEP, OUTAGE), {
      ...WITH_PEER,
      nodes: ['login1'],
    });
    expect([resultsOf('job', lines), cluster.nodeUpdates]).toEqual([
      [expect.stringMatching(/^broken job login1 /u)],
      [],
    ]);
  });
});

it('a failed test of a revert drains no node, because it is repeated', async () => {
  const cluster = new ReservedCluster();
  await cluster.prove('before');
  const lines = await cluster.on(STEP, OUTAGE).prove('revert');
  expect([resultsOf('job', lines), cluster.nodeUpdates]).toEqual([
    [expect.stringMatching(/^broken job n1 /u)],
    [],
  ]);
});
