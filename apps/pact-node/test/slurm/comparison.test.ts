/** How an observer compares Slurm's nodes and jobs with those before the change. */
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { describe, expect, it } from 'vitest';
import { SlurmClient } from '../../src/slurm/client.ts';
import { CheckResults } from '../../src/slurm/observe/results.ts';
import { compareJobs, compareNode, compareNodes, takeView } from '../../src/slurm/observe/view.ts';
import { ACCOUNT, Cluster, OUTAGE, SQUEUE_LINE, type ClusterJob, type ClusterNode } from './cluster.ts';

const REQUEUED = { state: 'PENDING', nodes: '', restarts: 1 };
const FINE = 'works queue *';

const names = (length: number): readonly string[] => Array.from({ length }, (_, at) => `n${String(at + 1)}`);
const clientOf = ({ host }: Cluster): SlurmClient => new SlurmClient(host, parseSlurmSettings(''));

/** The sample is n1. The first view is 1,000 s after the observer's boot, and the second one `seconds` later. */
async function compare(
  cluster: Cluster,
  change: () => unknown,
  seconds = 0,
): Promise<Readonly<Record<'scheduler' | 'nodes' | 'queue', string | undefined>>> {
  const [slurm, results] = [clientOf(cluster), new CheckResults()];
  await slurm.sleep(1_000);
  const before = await takeView(slurm);
  change();
  await slurm.sleep(seconds);
  const after = await takeView(slurm);
  compareNode(results, before, after, 'n1', {});
  compareNodes(results, before, after);
  await compareJobs(slurm, results, [before, after], ['n1']);
  const [scheduler, nodes, queue] = results.lines;
  return { scheduler, nodes, queue };
}

describe('a node of the sample', () => {
  it.each<[Partial<ClusterNode>, string]>([
    [{ partitions: [] }, 'broken scheduler n1 no partition has n1'],
    [{ state: 'drained', reason: 'Prolog error' }, 'broken scheduler n1 n1 drained Prolog error'],
    [
      { state: 'drained', reason: 'fan' },
      'unknown scheduler n1 a person or a script has drained it since the change: n1 drained fan',
    ],
    [{ state: 'drained', reason: 'pact-rollout' }, 'works scheduler n1'],
  ])('that changes to %j gives: %s', async (changed, line) => {
    const cluster = new Cluster(['n1']);
    expect((await compare(cluster, () => cluster.change('n1', changed))).scheduler).toBe(line);
  });

  it("is not blamed for a person's earlier drain", async () => {
    const cluster = new Cluster([{ name: 'n1', state: 'drained', reason: 'fan' }]);
    expect((await compare(cluster, () => undefined)).scheduler).toBe('works scheduler n1');
  });

  it.each([
    ['n1', 'unknown', 'idle'],
    ['n1', 'completing', 'idle'],
    ['n1', 'idle*', 'idle'],
    ['n1', 'mixed', 'mixed'],
    ['n2', 'unknown', 'unknown'],
  ])('gets a moment to settle: with the sample %s, %s is seen as %s', async (sample, state, seen) => {
    const cluster = new Cluster([{ name: 'n1', state }, 'n2']);
    cluster.on(/^sinfo/u, () => void (cluster.now > 10 && cluster.change('n1', { state: 'idle' })));
    expect((await takeView(clientOf(cluster), ({ name }) => name === sample)).nodes[0]?.state).toBe(seen);
  });
});

describe('the other nodes', () => {
  it.each([
    [10, 1, 'Not responding', /^works nodes \*$/u],
    [
      10,
      2,
      'Not responding',
      /^broken nodes \* Slurm has drained or lost n1 down Not responding, n2 down Not responding$/u,
    ],
    [10, 2, 'fan', /^unknown nodes \* a person or a script has drained n1 down fan, n2 down fan$/u],
    [10, 4, 'fan', /, n4 down fan$/u],
    [10, 6, 'fan', /, n4 down fan and 2 more$/u],
    [200, 2, 'Not responding', /^works /u],
    [200, 3, 'Not responding', /^broken /u],
  ])('of %d, the loss of %d with %j gives %s', async (total, lost, reason, line) => {
    const cluster = new Cluster(names(total));
    const { nodes } = await compare(cluster, () => {
      for (const name of names(lost)) cluster.change(name, { state: 'down', reason });
    });
    expect(nodes).toMatch(line);
  });

  it.each(['unknown', 'unknown~', 'drained'])('do not count if they were %s before', async (state) => {
    const cluster = new Cluster(names(3).map((name) => ({ name, state, reason: 'fan' })));
    const { nodes } = await compare(cluster, () => {
      for (const name of names(3)) cluster.change(name, { state: 'down*' });
    });
    expect(nodes).toBe('works nodes *');
  });
});

describe('the queue', () => {
  const DROPPED = 'broken queue * Slurm has lost jobs: 101 (dropped)';
  const DOUBTFUL = 'unknown queue * Slurm or their users have requeued jobs: 101';
  const WAITS = { state: 'PENDING', nodes: '' };

  it.each<[Partial<ClusterJob>, Partial<ClusterJob>, string]>([
    [{}, {}, FINE],
    [{}, { state: 'FAILED' }, FINE],
    [WAITS, {}, FINE],
    [{ state: 'SUSPENDED' }, REQUEUED, FINE],
    [{}, { state: 'NODE_FAIL' }, DROPPED],
    [{ state: 'CONFIGURING' }, { state: 'NODE_FAIL' }, DROPPED],
    [{ state: 'NODE_FAIL' }, {}, FINE],
    [WAITS, { state: 'CANCELLED', reason: 'PartitionDown' }, DROPPED],
    [WAITS, { state: 'CANCELLED', reason: 'Priority' }, FINE],
    [WAITS, { reason: 'PartitionDown' }, FINE],
    [{ ...WAITS, reason: 'PartitionDown' }, { state: 'CANCELLED' }, FINE],
    [{}, WAITS, DOUBTFUL],
    [{}, { restarts: 1 }, DOUBTFUL],
    [{ nodes: 'n[1-2]' }, REQUEUED, DOUBTFUL],
    [{ nodes: 'n2' }, REQUEUED, FINE],
    [{ user: ACCOUNT }, { state: 'NODE_FAIL' }, FINE],
    [{ task: '100_1' }, REQUEUED, DOUBTFUL],
    [{ task: '100_1', nodes: 'n2' }, REQUEUED, FINE],
    [{ user: ACCOUNT, nodes: 'n2' }, REQUEUED, FINE],
    [{ nodes: 'n2,n3' }, { state: 'NODE_FAIL' }, FINE],
    [{ nodes: 'n4' }, { state: 'NODE_FAIL' }, FINE],
  ])('with a job %j that changes to %j gives: %s', async (before, after, line) => {
    const setDown = { name: 'n4', state: 'down', reason: 'bad DIMM' };
    const cluster = new Cluster(['n1', 'n2', { name: 'n3', state: 'down*' }, setDown]);
    const job = cluster.addJob('n1', before);
    expect((await compare(cluster, () => Object.assign(job, after))).queue).toBe(line);
  });

  it.each([
    ['MinJobAge               = 300 sec', 299, true],
    ['MinJobAge               = 300 sec', 300, false],
    ['MinJobAge               = 0 sec', 5_000, true],
    ['', 5_000, true],
  ])('with %j, a job that is forgotten after %d s is lost: %s', async (config, seconds, isLost) => {
    const cluster = new Cluster([{ name: 'n1', state: 'down*' }]);
    cluster.config = config;
    cluster.addJob('n1');
    expect((await compare(cluster, () => cluster.jobs.pop(), seconds)).queue).toBe(
      isLost ? 'broken queue * Slurm has lost jobs: 101 (forgotten)' : FINE,
    );
  });

  it('tells requeued tasks of an array from a forgotten job, with one more call', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    const tasks = ['100_1', '100_2'].map((task) => cluster.addJob('n2', { task }));
    for (const node of ['n1', 'n2']) cluster.addJob(node);
    const { queue } = await compare(cluster, () => {
      for (const task of tasks) Object.assign(task, REQUEUED);
      cluster.jobs.pop();
    });
    expect(queue).toBe('broken queue * Slurm has lost jobs: 104 (forgotten)');
    expect(cluster.calls.filter((line) => line.includes('--array'))).toEqual([
      `${SQUEUE_LINE} --states=all --array --jobs=101,102,104`,
    ]);
  });

  it('does not take an outage of the controller for a forgotten job', async () => {
    const cluster = new Cluster(['n1']).on(/--array/u, OUTAGE);
    const task = cluster.addJob('n1', { task: '100_1' });
    await expect(compare(cluster, () => Object.assign(task, REQUEUED))).rejects.toThrow('Unable to contact');
  });

  it('ignores a requeued job if Slurm can preempt', async () => {
    const cluster = new Cluster(['n1']);
    cluster.config = 'PreemptMode             = REQUEUE';
    const job = cluster.addJob('n1');
    expect((await compare(cluster, () => Object.assign(job, REQUEUED))).queue).toBe(FINE);
  });

  it.each([
    [2, 2, FINE],
    [3, 6, FINE],
    [3, 5, `${DOUBTFUL} 102 103`],
    [12, 12, `${DOUBTFUL} 102 103 104 105 106 107 108 109 110`],
  ])('with %d of %d running jobs requeued outside the sample gives: %s', async (requeued, total, line) => {
    const cluster = new Cluster(['n1', 'n2']);
    const jobs = Array.from({ length: total }, () => cluster.addJob('n2'));
    cluster.addJob('', WAITS);
    const { queue } = await compare(cluster, () => {
      for (const job of jobs.slice(0, requeued)) Object.assign(job, REQUEUED);
    });
    expect(queue).toBe(line);
  });

  it('finds one dropped job behind hundreds of requeued ones, without a call for each', async () => {
    const cluster = new Cluster(['n1', 'n2']);
    const jobs = Array.from({ length: 250 }, () => cluster.addJob('n1,n2'));
    const last = cluster.addJob('n2');
    cluster.on(/hostnames/u, [0, 'n1\nn2\n']);
    const { queue } = await compare(cluster, () => {
      for (const job of jobs) Object.assign(job, REQUEUED);
      last.state = 'NODE_FAIL';
    });
    expect(queue).toBe('broken queue * Slurm has lost jobs: 351 (dropped)');
    expect(cluster.calls.length).toBeLessThan(jobs.length);
  });
});
