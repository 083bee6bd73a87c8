/** How an observer serves the orders of a proof, from the reservation to the revert. */
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { describe, expect, it } from 'vitest';
import { Cluster, OUTAGE } from '../slurm/cluster.ts';
import { LOGIN, orderFor, problemsIn, resultsOf, ROLLOUT, STEP } from '../slurm/observing.ts';
import { ObserverModel, STAMP } from './observer-model.ts';

const NO_CONTACT = 'Unable to contact slurm controller';
const ENTRIES = { reserve: 8, before: 9, after: 10, revert: 11 } as const;

/** Returns the orders for the canary n1. */
function proof(phase: ObserverOrder['phase'], fields: Partial<ObserverOrder> = {}): Partial<BundleHeader> {
  const order = orderFor(['n1'], { entry: ENTRIES[phase], phase, reserves: true, ...fields });
  return { observe: [order], reservations: [{ entry: order.entry, rollout: ROLLOUT, nodes: ['n1'] }] };
}

function setUp(files: Readonly<Record<string, string>> = {}): { cluster: Cluster; observer: ObserverModel } {
  const cluster = new Cluster([{ name: 'n1', cpus: 2 }], files);
  return { cluster, observer: new ObserverModel(cluster) };
}

const loginsIn = ({ calls }: Cluster): number => calls.filter((line) => LOGIN.test(line)).length;

describe('in the phase `reserve`', () => {
  it('reports room as soon as a job has ended, which no waiting job takes', async () => {
    const { cluster, observer } = setUp();
    cluster.addJob('n1', { endsAt: 12 });
    cluster.addJob('n1', { endsAt: 12 });
    await observer.follow(proof('reserve'));
    const waiting = cluster.queueJob('n1');
    await observer.pass(11);
    expect(observer.reports.map(({ at, head }) => `${String(at)}: ${head}`)).toEqual(
      [0, 5, 10].map((at) => `${String(at)}: 8 ${STAMP}`),
    );
    expect(observer.lastLines).toEqual([
      'unknown room n1 the node is allocated',
      'unknown empty n1 the node is allocated',
    ]);
    await observer.pass(3);
    expect(observer.lastLines).toEqual(['works cpu n1', 'works room n1', 'works empty n1']);
    expect([waiting.state, cluster.submitted]).toEqual(['PENDING', []]);
  });

  it('looks every second at first, and every ten seconds later', async () => {
    const { cluster, observer } = setUp();
    const looks: number[] = [];
    cluster.on(/CPUsState/u, () => void looks.push(cluster.now));
    await observer.follow(proof('reserve'), 220);
    expect(looks.slice(0, 3)).toEqual([0, 1, 2.05]);
    expect(Number(looks.at(-1)) - Number(looks.at(-2))).toBeCloseTo(10);
  });

  it('does not renew the lease by looking, if the journal has no leader', async () => {
    const { cluster, observer } = setUp();
    observer.journal = 'leaderless';
    await observer.follow(proof('reserve'), 90);
    expect(cluster.reservations.all).toMatchObject([{ end: 600 }]);
  });

  it('reports no room without the reservation, and gives up after two minutes', async () => {
    const { cluster, observer } = setUp();
    cluster.on(/create/u, [1, '', 'Invalid user id']);
    await observer.follow(proof('reserve'), 120);
    expect(observer.lastLines).toEqual(['unknown room n1 cannot reserve the node: Invalid user id']);
    await observer.pass(10);
    expect(observer.lastLines).toEqual(['broken room n1 cannot reserve the node: Invalid user id']);
  });

  it('outlasts a late restart of the controller that loses the reservation', async () => {
    const { cluster, observer } = setUp();
    await observer.follow(proof('reserve'), 100);
    cluster.on(/^s/u, () => (cluster.now < 200 ? OUTAGE : undefined)).reservations.all = [];
    await observer.pass(99);
    expect(observer.lastLines).toEqual([`unknown room n1 cannot reserve the node: ${NO_CONTACT}`]);
    await observer.pass(11);
    expect([observer.lastLines?.[1], cluster.reservations.on('n1').length]).toEqual(['works room n1', 1]);
  });

  it('stops when the bundle no longer has the order', async () => {
    const { cluster, observer } = setUp();
    await observer.follow(proof('reserve'), 3);
    await observer.follow({});
    const counts = [cluster.calls.length, observer.reports.length];
    await observer.pass(120);
    expect([cluster.calls.length, observer.reports.length]).toEqual(counts);
  });
});

describe('in a test', () => {
  it('reserves first, tests once, and repeats its report until the member has enough', async () => {
    const { cluster, observer } = setUp();
    await observer.follow(proof('before'), 3);
    await observer.follow(proof('before'), 3);
    observer.isOpen = false;
    await observer.pass(60);
    expect([problemsIn(observer.lastLines ?? []), observer.lastLines?.at(-1)]).toEqual([[], 'works hook *']);
    expect([loginsIn(cluster), observer.reports.map(({ at }) => Math.floor(at))]).toEqual([1, [0, 5, 10]]);
  });

  it("reports Slurm's reason while its job waits, for longer than a hook may take", async () => {
    const { cluster, observer } = setUp();
    const limits: number[] = [];
    cluster.host.clock.every = (seconds) => {
      limits.push(seconds);
      return () => undefined;
    };
    cluster.obstacle = () => (cluster.now < 40 ? 'Licenses' : undefined);
    await observer.follow(proof('before'), 30);
    expect([observer.lastLines, limits]).toEqual([['unknown waiting * Licenses'], []]);
    await observer.pass(20);
    expect(problemsIn(observer.lastLines ?? [])).toEqual([]);
    expect(observer.lastLines).toContain('works job n1');
  });

  it('does not let a waiting proof hold up another rollout', async () => {
    const { cluster, observer } = setUp();
    const { observe = [], reservations } = proof('before');
    cluster.obstacle = () => 'Licenses';
    await observer.follow({ observe, reservations }, 1);
    await observer.follow(
      { observe: [...observe, orderFor(['login1'], { entry: 20, rollout: 19 })], reservations },
      2,
    );
    expect(observer.reports.find(({ head }) => head.startsWith('20 '))?.lines).toContain(
      'works login login1',
    );
  });

  it('cancels its waiting job when the order ends', async () => {
    const { cluster, observer } = setUp();
    cluster.obstacle = () => 'Licenses';
    await observer.follow(proof('before'), 5);
    await observer.follow({}, 5);
    expect([cluster.leftovers, cluster.reservations.all, observer.reports]).toEqual([[], [], []]);
  });

  it('tests nothing before the change if it cannot reserve', async () => {
    const { cluster, observer } = setUp();
    cluster.on(/create/u, [1, '', 'Invalid \n user id']);
    await observer.follow(proof('before'));
    expect([observer.lastLines, cluster.submitted]).toEqual([
      ['unknown job * cannot reserve the node: Invalid user id'],
      [],
    ]);
  });

  it('blames a change that stops the controller, although it cannot renew the lease', async () => {
    const { cluster, observer } = setUp();
    await observer.follow(proof('before'), 1);
    cluster.on(/^sinfo/u, OUTAGE);
    await observer.follow(proof('after'), 1);
    expect(resultsOf('controller', observer.lastLines ?? [])).toEqual([`broken controller * ${NO_CONTACT}`]);
  });

  it('keeps its report until a member responds', async () => {
    const { observer } = setUp();
    observer.journal = 'unreachable';
    await observer.follow(proof('before'), 1);
    observer.journal = 'led';
    await observer.pass(5);
    expect(observer.log).toEqual(['pact-node: cannot report as an observer: no member responds\n']);
    expect(observer.lastLines).toContain('works job n1');
  });

  it('tests only the first of the candidates in a survey of version 0.21', async () => {
    const { cluster, observer } = setUp();
    cluster.nodes.push({ name: 'n2' });
    await observer.follow({ observe: [orderFor(['n1', 'n2'], { awaitsJob: true })] }, 2);
    expect([resultsOf('job', observer.lastLines ?? []), cluster.reservations.all]).toEqual([
      ['works job n1'],
      [],
    ]);
  });
});

describe('in the phase `revert`', () => {
  const REVERT = { working: [['job', 'gpu']], changed: { nodes: 'n1', since: 0 } };
  const PASSED = 'works revert n1 the revert has passed the test on n1';
  const REVIEW = ["works failed-jobs * no user's job has failed on the changed nodes", 'works held-jobs *'];

  it.each([
    [0, 1],
    [10, 2],
    [25, 3],
  ])('a canary that recovers after %d s returns after %d tests', async (seconds, tests) => {
    const { cluster, observer } = setUp();
    cluster.on(STEP, () => (cluster.now < seconds ? OUTAGE : undefined));
    await observer.follow(proof('revert', REVERT), 40);
    expect([observer.lastLines, loginsIn(cluster), cluster.nodeUpdates]).toEqual([
      [PASSED, ...REVIEW],
      tests,
      [],
    ]);
    expect(Math.floor(Number(observer.reports[0]?.at))).toBe(15 * (tests - 1));
  });

  it('a canary that fails three times is drained while it is still reserved', async () => {
    const { cluster, observer } = setUp();
    cluster.on(STEP, [1, '', 'no route']);
    await observer.follow(proof('revert', REVERT), 30);
    expect(observer.lastLines?.[0]).toMatch(
      /^broken revert n1 n1 has failed the test after its revert, .*: job: no route/u,
    );
    expect([loginsIn(cluster), cluster.nodes[0]?.state, cluster.reservations.on('n1').length]).toEqual([
      3,
      'drained',
      1,
    ]);
  });

  it('a canary whose test job keeps waiting is drained before the leader ends the review', async () => {
    const { cluster, observer } = setUp();
    const held = cluster.addJob('', { state: 'PENDING', reason: 'launch failed requeued held' });
    cluster.obstacle = () => 'AssocGrpCpuLimit';
    await observer.follow(proof('revert', REVERT), 1_100);
    expect([observer.lastLines, cluster.nodeUpdates]).toEqual([['unknown waiting * AssocGrpCpuLimit'], []]);
    await observer.pass(300);
    expect(observer.lastLines?.[0]).toMatch(
      /^broken revert n1 .* stays out of service .* has waited for 20 minutes: AssocGrpCpuLimit$/u,
    );
    expect([cluster.nodes[0]?.state, held.reason]).toEqual(['drained', 'None']);
    expect(cluster.jobs.filter(({ state }) => state === 'PENDING')).toEqual([held]);
  });

  it('of two canaries, only the one that fails is drained', async () => {
    const { cluster, observer } = setUp();
    const nodes = ['n1', 'n2'];
    cluster.nodes.push({ name: 'n2', cpus: 2 });
    cluster.obstacle = ({ options }) => (options.includes('--nodelist=n2') ? 'JobHeldAdmin' : undefined);
    const { observe } = proof('revert', { ...REVERT, nodes, working: [['job'], ['job']] });
    await observer.follow({ observe, reservations: [{ entry: 11, rollout: ROLLOUT, nodes }] }, 40);
    expect([observer.lastLines, cluster.nodeUpdates]).toEqual([
      [PASSED, expect.stringMatching(/^broken revert n2 .*: job: .*JobHeldAdmin$/u), ...REVIEW],
      [expect.stringMatching(/^NodeName=n2 State=DRAIN Reason=pact-revert/u)],
    ]);
  });

  it("the site's own checks count too, in the phase `after`", async () => {
    const { cluster, observer } = setUp({ '/etc/pact/hooks/observe': '' });
    cluster.on(/^\/etc\/pact\/hooks\/observe n1$/u, () => [
      0,
      `broken gpu n1 in ${String(cluster.runs.at(-1)?.options.env?.['PACT_PHASE'])}\n`,
    ]);
    await observer.follow(proof('revert', REVERT), 40);
    expect(observer.lastLines?.[0]).toMatch(/^broken revert .*: gpu: in after$/u);
  });

  it('an order that ends between two tests drains no node', async () => {
    const { cluster, observer } = setUp();
    cluster.on(STEP, OUTAGE);
    await observer.follow(proof('revert', REVERT), 5);
    await observer.follow({}, 60);
    expect([loginsIn(cluster), cluster.nodeUpdates, observer.reports]).toEqual([1, [], []]);
  });

  it("without a reservation, only users' jobs are reviewed", async () => {
    const { cluster, observer } = setUp();
    const job = cluster.addJob('', { state: 'PENDING', reason: 'launch failed requeued held' });
    await observer.follow({ observe: [orderFor(['n1'], { phase: 'revert', ...REVERT })] });
    expect(observer.lastLines).toEqual([
      REVIEW[0],
      "broken held-jobs * 1 user's job held after a failed launch, and now released: alice 101",
    ]);
    expect([job.reason, cluster.submitted]).toEqual(['None', []]);
  });
});
