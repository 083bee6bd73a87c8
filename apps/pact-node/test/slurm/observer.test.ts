/** What the hook `observe` reports when it uses a sample as an ordinary user. */
import { describe, expect, it } from 'vitest';
import { Cluster, OUTAGE, type ClusterNode } from './cluster.ts';
import { across, LOGIN, observe, problemsIn, resultsOf, STEP } from './observing.ts';

/** `FROM>TO` for each step that the account has started through SSH. */
const stepsIn = ({ calls, jobs }: Cluster): readonly string[] =>
  calls
    .flatMap((line) => {
      const [, from, id] = / (\S+) exec .*srun --jobid=(\d+)/u.exec(line) ?? [];
      return from === undefined ? [] : `${from}>${String(jobs.find((job) => job.id === id)?.nodes)}`;
    })
    .toSorted();

const nodesUsedIn = ({ submitted }: Cluster): readonly string[] =>
  submitted.flatMap(({ nodes }) => nodes || []);

describe('a cluster', () => {
  it('that is healthy passes each check of a compute node, and keeps no job', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    const user = cluster.addJob('', { state: 'PENDING' });
    const lines = await across(cluster, ['n1'], () => undefined);
    expect(new Set(lines)).toEqual(
      new Set([
        ...['controller', 'submit', 'nodes', 'queue'].map((check) => `works ${check} *`),
        ...['login', 'tmp', 'home', 'copy', 'slurmd', 'step', 'job', 'scheduler'].map(
          (check) => `works ${check} n1`,
        ),
      ]),
    );
    expect([cluster.leftovers, cluster.nodeUpdates, user.state]).toEqual([[], [], 'PENDING']);
  });

  it('that is healthy passes each check of a login node, with a job on any compute node', async () => {
    const cluster = new Cluster(['n1']);
    const lines = await observe(cluster, 'before', ['login1']);
    expect(lines.filter((line) => !line.endsWith('*')).toSorted()).toEqual(
      ['copy', 'home', 'job', 'login', 'sbatch', 'srun', 'tmp'].map((check) => `works ${check} login1`),
    );
    expect(stepsIn(cluster)).toEqual(['login1>n1']);
  });

  it.each([
    ['works job login1', () => undefined],
    ['broken job login1 job 103 cannot start: BadConstraints', () => 'BadConstraints'],
  ])('gives a login node the result of one job that was tried: %s', async (line, obstacle) => {
    const cluster = Object.assign(new Cluster(['n1', 'n2']), { obstacle });
    cluster.addJob('n1');
    const lines = await observe(cluster, 'before', ['n1', 'n2', 'login1']);
    expect(resultsOf('job', lines).filter((each) => each.includes('login1'))).toEqual([line]);
  });

  it('needs no step through SSH on the observer itself', async () => {
    const cluster = new Cluster(['n2']);
    cluster.host.kernel.hostname = () => 'head.example.org';
    expect(problemsIn(await observe(cluster, 'before', ['head']))).toEqual([]);
    expect(stepsIn(cluster)).toEqual([]);
  });

  it('needs no step between nodes if it has only one', async () => {
    const lines = await observe(new Cluster(['n1']), 'before', ['n1']);
    expect([problemsIn(lines), resultsOf('step', lines)]).toEqual([[], []]);
  });

  it("gets short test jobs at the head of the queue, with the site's options", async () => {
    const cluster = new Cluster([{ name: 'n1', partitions: ['gpu'] }]);
    cluster.settings = 'job_options = --account=ops';
    await observe(cluster, 'before', ['n1']);
    const job = cluster.submitted.find(({ nodes }) => nodes === 'n1');
    expect(job).toMatchObject({ isFirst: true, state: 'COMPLETED' });
    expect(job?.options).toEqual(
      expect.arrayContaining([
        '--account=ops',
        '--time=4',
        '--requeue',
        '--output=/dev/null',
        '--partition=gpu',
      ]),
    );
    expect(cluster.submitted.filter((each) => each !== job)).toMatchObject([
      { state: 'CANCELLED', nodes: '' },
    ]);
  });
});

describe('steps between nodes', () => {
  it.each([
    [['n1'], ['n1>n4', 'n4>n1']],
    [
      ['n1', 'n2'],
      ['n1>n2', 'n2>n1'],
    ],
    [
      ['n1', 'n2', 'n3'],
      ['n1>n2', 'n2>n3', 'n3>n1'],
    ],
  ])('give each node of %j both roles', async (sample, steps) => {
    const cluster = new Cluster(['n1', 'n2', 'n3', 'n4']);
    const lines = await observe(cluster, 'before', sample);
    expect(stepsIn(cluster)).toEqual(steps);
    expect(resultsOf('job', lines)).toEqual(sample.map((name) => `works job ${name}`));
  });

  it.each([
    ['n1', 'n2'],
    ['n2', 'n1'],
  ])('are broken if %s cannot reach %s', async (from, to) => {
    const cluster = new Cluster(['n1', 'n2']).on(new RegExp(` ${from} exec .*srun`, 'u'), [
      1,
      '',
      'timed out',
    ]);
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([
      `broken step n1 srun from ${from} to ${to}: timed out`,
    ]);
  });

  it('are unknown without a second free node', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    cluster.addJob('n2');
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([
      'unknown step n1 no other compute node has a free CPU',
    ]);
  });

  it('start on a full node too, if another node of the sample has a job', async () => {
    const cluster = new Cluster(['n1', 'n2', 'n3']);
    cluster.addJob('n1');
    const lines = await observe(cluster, 'before', ['n2', 'n1']);
    expect(problemsIn(lines)).toEqual(['unknown job n1 the node is allocated']);
    expect(stepsIn(cluster)).toEqual(['n1>n2', 'n2>n3', 'n3>n2']);
  });

  it('occupy no other node if the whole sample is full', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    cluster.addJob('n1');
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([
      'unknown job n1 the node is allocated',
      'unknown step n1 the node is allocated',
    ]);
    expect(nodesUsedIn(cluster)).toEqual([]);
  });
});

describe('the node outside the sample', () => {
  it.each<[string, Partial<ClusterNode>]>([
    ['outside the default partition', { partitions: ['gpu'] }],
    ['partly in use', { state: 'mixed' }],
  ])('is the last one that is not %s', async (_, last) => {
    const cluster = new Cluster(['n1', 'n2', { name: 'n3', ...last }]);
    await observe(cluster, 'before', ['login1']);
    expect(nodesUsedIn(cluster)).toEqual(['n2']);
  });

  it('is the same one after the change', async () => {
    const cluster = new Cluster([{ name: 'n1', partitions: ['gpu'] }]);
    await across(cluster, ['login1'], () => cluster.nodes.push({ name: 'n2' }));
    expect(nodesUsedIn(cluster)).toEqual(['n1', 'n1']);
  });

  it('is not drained if its job fails', async () => {
    const cluster = new Cluster(['n1']);
    const lines = await across(cluster, ['login1'], () => cluster.on(STEP, [1, '', 'no route']));
    expect(problemsIn(lines)).toEqual([
      expect.stringMatching(/^broken job login1 no route; job \d+ on n1 /u),
    ]);
    expect(cluster.nodeUpdates).toEqual([]);
  });

  it('can be missing, so that the job of a login node is unknown', async () => {
    const cluster = new Cluster(['n1']);
    cluster.addJob('n1');
    expect(problemsIn(await observe(cluster, 'before', ['login1']))).toEqual([
      'unknown job login1 no compute node has a free CPU',
    ]);
  });
});

describe('what cannot be checked does not count as working', () => {
  it('without a controller, only the logins have a result', async () => {
    const cluster = new Cluster(['n1']);
    const lines = await across(cluster, ['n1', 'login1'], () =>
      cluster.on(/^sinfo/u, OUTAGE).on(LOGIN, [255, 'Connection closed']),
    );
    expect(lines.toSorted()).toEqual([
      'broken controller * Unable to contact slurm controller',
      'broken login login1 Connection closed',
      'unknown copy n1 the node refuses a user without a job',
      'unknown job * the controller does not respond',
      'unknown login n1 the node refuses a user without a job',
      'unknown tmp n1 the node refuses a user without a job',
    ]);
  });

  it('without a controller, a login does not try to submit', async () => {
    const lines = await observe(new Cluster(['n1']).on(/^sinfo/u, OUTAGE), 'before', ['login1']);
    expect([resultsOf('login', lines), resultsOf('sbatch', lines)]).toEqual([['works login login1'], []]);
  });

  it('a controller that stops during the test leaves the nodes and the queue without a result', async () => {
    const cluster = new Cluster(['n1']);
    cluster.epilog = () => cluster.on(/show config/u, OUTAGE);
    const lines = await observe(cluster, 'before', ['n1']);
    expect(problemsIn(lines)).toEqual(['broken controller * Unable to contact slurm controller']);
    expect(lines.join('\n')).not.toMatch(/ (?:scheduler|nodes|queue) /u);
  });

  it('without the earlier state, the nodes and the queue stay unknown', async () => {
    const cluster = new Cluster(['n1']);
    await observe(cluster, 'after', ['n1']);
    expect(problemsIn(await observe(cluster, 'after', ['n1']))).toEqual(
      ['nodes', 'queue'].map(
        (check) => `unknown ${check} * the observer lacks Slurm's state from before the change`,
      ),
    );
  });

  it('each test after the change is compared with the one before it', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    const job = cluster.addJob('n2');
    await across(cluster, ['n1'], () => (job.state = 'NODE_FAIL'));
    expect(resultsOf('queue', await observe(cluster, 'after', ['n1']))).toEqual([
      'broken queue * Slurm has lost jobs: 101 (dropped)',
    ]);
    expect(resultsOf('queue', await observe(cluster, 'before', ['n1']))).toEqual(['works queue *']);
  });
});
