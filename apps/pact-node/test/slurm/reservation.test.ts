/** How an observer keeps users' jobs off a canary, and how the canary notices the end of that. */
import { describe, expect, it } from 'vitest';
import { ACCOUNT, Cluster, OUTAGE } from './cluster.ts';
import { ComputeNode, NONE } from './compute-node.ts';
import { ROLLOUT } from './observing.ts';
import type { ClusterReservation } from './reservation-list.ts';
import { OWN } from './reserving.ts';

const CREATE = `scontrol create reservation ReservationName=${OWN} Nodes=n1 StartTime=now Duration=10 Users=pact-test Flags=ignore_jobs,overlap`;
const RENEW = `scontrol update ReservationName=${OWN} Nodes=n1 EndTime=now+10minutes`;
const END = [`scancel --quiet --reservation=${OWN}`, `scontrol delete ReservationName=${OWN}`];
const NOW = 5_000;

async function clusterOf<Model extends Cluster>(cluster: Model): Promise<Model> {
  await cluster.host.clock.sleep(NOW);
  return cluster;
}

const threeNodes = (): Promise<Cluster> => clusterOf(new Cluster(['n1', 'n2', 'n3']));

/** Returns Slurm's error, or else the commands that have changed something. */
async function reserve(cluster: Cluster, ...nodes: readonly string[]): Promise<string | readonly string[]> {
  cluster.calls.length = 0;
  const failure = await cluster.hooks.reserve({ entry: 9, rollout: ROLLOUT, nodes });
  return failure ?? cluster.calls.filter((line) => !/^sinfo| show /u.test(line));
}

/** Lets the time pass, and the scheduler run. */
async function pass(cluster: Cluster, seconds: number): Promise<void> {
  await cluster.host.clock.sleep(seconds);
  await cluster.host.programs.run('scontrol', ['show', 'config']);
}

describe('a reservation', () => {
  it('lets a running job end, and keeps the next one off its node', async () => {
    const cluster = await threeNodes();
    const jobs = [cluster.addJob('n1', { endsAt: NOW + 60 })];
    expect(await reserve(cluster, 'n1')).toEqual([CREATE]);
    jobs.push(cluster.queueJob('n1'), cluster.queueJob('n2'));
    await pass(cluster, 60);
    expect(jobs.map(({ state }) => state)).toEqual(['COMPLETED', 'PENDING', 'RUNNING']);
  });

  it('ends ten minutes after its last renewal', async () => {
    const cluster = await threeNodes();
    await reserve(cluster, 'n1');
    const job = cluster.queueJob('n1');
    await pass(cluster, 599);
    expect(await reserve(cluster, 'n1')).toEqual([RENEW]);
    await pass(cluster, 599);
    expect(job.state).toBe('PENDING');
    await pass(cluster, 1);
    expect(job.state).toBe('RUNNING');
  });

  it('is replaced if it has ended', async () => {
    const cluster = await threeNodes();
    await reserve(cluster, 'n1');
    await pass(cluster, 600);
    expect(await reserve(cluster, 'n1')).toEqual([...END, CREATE]);
  });

  it('frees the candidates that are no longer in its order', async () => {
    const cluster = await threeNodes();
    await reserve(cluster, 'n1', 'n2', 'n3');
    const jobs = ['n1', 'n2', 'n3'].map((name) => cluster.queueJob(name));
    await reserve(cluster, 'n1', 'n3');
    await pass(cluster, 1);
    expect(jobs.map(({ state }) => state)).toEqual(['PENDING', 'RUNNING', 'PENDING']);
  });

  it("is for the site's account, and has the nodes by their names in Slurm", async () => {
    const cluster = await threeNodes();
    cluster.settings = 'account = probe';
    const nodes = ['n1.example.org', 'twins', 'login1'];
    await cluster.hooks.reserve({ entry: 9, rollout: 12, nodes, slurmNames: { twins: ['n2', 'n3', 'n4'] } });
    expect(cluster.reservations.all).toMatchObject([
      { name: 'pact-test-12', nodes: 'n1,n2,n3', users: 'probe' },
    ]);
  });

  it('is not needed for a machine without slurmd', async () => {
    expect(await reserve(await threeNodes(), 'login1')).toEqual([]);
  });

  it.each([/^sinfo/u, /show reservation/u, /create/u])("returns Slurm's error for %s", async (command) => {
    expect(await reserve((await threeNodes()).on(command, OUTAGE), 'n1')).toBe(
      'Unable to contact slurm controller',
    );
  });
});

describe('the flag maint', () => {
  it.each<[string, string, Partial<ClusterReservation>, boolean]>([
    ['upgrade', 'n[1-3]', { flags: ['IGNORE_JOBS', 'MAINT'] }, true],
    ['new disks', 'n1', { flags: ['MAINT'] }, true],
    ['upgrade', 'n[2-3]', { flags: ['MAINT'] }, false],
    ['upgrade', 'n1', { flags: ['MAINT'], start: NOW + 1_200 }, true],
    ['upgrade', 'n1', { flags: ['MAINT'], start: NOW + 1_201 }, false],
    ['upgrade', 'n1', { flags: ['MAINT'], start: 0, end: NOW }, true],
    ['upgrade', 'n1', { flags: ['MAINT'], start: 0, end: NOW - 1 }, false],
    ['course', 'n1', {}, false],
    ['course', 'n1', { flags: ['OVERLAP'] }, true],
    ['pact-test-70', 'n1', { flags: ['OVERLAP'] }, false],
    ['pact-test-70', 'n1', { flags: ['MAINT', 'OVERLAP'] }, true],
  ])('next to %s on %s with %j is set: %s', async (name, nodes, details, isSet) => {
    const cluster = await threeNodes();
    cluster.reservations.add(name, nodes, details);
    expect(await reserve(cluster, 'n1')).toEqual([isSet ? `${CREATE},maint` : CREATE]);
  });

  it.each([[[]], [['OVERLAP']]])(
    'or its absence keeps out the users of a reservation with %j',
    async (flags) => {
      const cluster = await threeNodes();
      cluster.reservations.add('course', 'n[1-2]', { flags, users: 'alice' });
      await reserve(cluster, 'n1', 'n3');
      const jobs = ['n1', 'n2'].map((name) => cluster.queueJob(name, '--reservation=course'));
      await pass(cluster, 1);
      expect(jobs.map(({ state }) => state)).toEqual(['PENDING', 'RUNNING']);
    },
  );

  it('is added once, when a maintenance begins later', async () => {
    const cluster = await threeNodes();
    await reserve(cluster, 'n1');
    cluster.reservations.add('upgrade', 'n1', { flags: ['MAINT'] });
    expect([await reserve(cluster, 'n1'), await reserve(cluster, 'n1')]).toEqual([
      [`${RENEW} Flags+=maint`],
      [RENEW],
    ]);
  });

  it('is not taken over from an own reservation that has ended', async () => {
    const cluster = await threeNodes();
    cluster.reservations.add(OWN, 'n1', { flags: ['MAINT'], start: 0, end: NOW });
    expect(await reserve(cluster, 'n1')).toEqual([...END, CREATE]);
  });
});

describe('an order without nodes', () => {
  async function withTestJob(): Promise<Cluster> {
    const cluster = await threeNodes();
    cluster.reservations.add('pact-test-70', 'n2');
    await reserve(cluster, 'n1');
    cluster.addJob('n1', { user: ACCOUNT, options: [`--reservation=${OWN}`] });
    return cluster;
  }

  it('ends only its own reservation and the jobs in it, and is idempotent', async () => {
    const cluster = (await withTestJob()).on(/^sinfo/u, OUTAGE);
    cluster.addJob('n1');
    expect([await reserve(cluster), await reserve(cluster)]).toEqual([END, []]);
    expect(cluster.jobs.map(({ state }) => state)).toEqual(['CANCELLED', 'RUNNING']);
    expect(cluster.reservations.all.map(({ name }) => name)).toEqual(['pact-test-70']);
  });

  it.each([
    [25, []],
    [40, [OWN]],
  ])('after an epilog of %d s leaves %j', async (seconds, left) => {
    const cluster = (await withTestJob()).on(/^scancel/u, [0, '']);
    Object.assign(cluster.jobs[0] ?? {}, { state: 'COMPLETING', endsAt: NOW + seconds });
    expect((await reserve(cluster)) === 'Requested reservation is in use').toBe(left.length > 0);
    expect(cluster.reservations.on('n1').map(({ name }) => name)).toEqual(left);
  });
});

describe('a canary', () => {
  it.each([
    [OWN, 'n1', 120, false],
    [OWN, 'n[1-2]', 600, false],
    [OWN, 'n1', 119, true],
    [OWN, 'n2', 600, true],
    ['pact-test-70', 'n1', 600, true],
  ])('with %s on %s for %d more seconds is unreserved: %s', async (name, nodes, seconds, isUnreserved) => {
    const node = await clusterOf(new ComputeNode(['n1', 'n2']));
    node.reservations.add(name, nodes, { end: NOW + seconds });
    expect(await node.hooks.isUnreserved(ROLLOUT)).toBe(isUnreserved);
  });

  it('is unreserved if one of its two nodes is', async () => {
    const node = await clusterOf(new ComputeNode(['n1', 'n2']));
    node.on(/^pgrep -ax slurmd$/u, [0, '7 slurmd -N n1\n8 slurmd -N n2\n']).reservations.add(OWN, 'n1');
    expect(await node.hooks.isUnreserved(ROLLOUT)).toBe(true);
  });

  it('without slurmd needs no reservation', async () => {
    const node = new ComputeNode().stopSlurmd().on(/is-enabled/u, NONE);
    expect(await node.hooks.isUnreserved(ROLLOUT)).toBe(false);
  });

  it('cannot tell without the controller', async () => {
    const node = new ComputeNode().on(/show reservation/u, OUTAGE);
    expect(await node.hooks.isUnreserved(ROLLOUT)).toBeUndefined();
  });
});
