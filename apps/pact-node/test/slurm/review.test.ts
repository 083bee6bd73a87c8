/** What an observer does after an undo: it judges the canary, and looks after users' jobs. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { whyNotReturned } from '../../src/slurm/observe/review.ts';
import { ACCOUNT, Cluster, OUTAGE, type ClusterJob, type ClusterNode } from './cluster.ts';
import { orderFor } from './observing.ts';

const SINCE = 1_000;
const NONE_FAILED = "works failed-jobs * no user's job has failed on the changed nodes";
const NONE_HELD = 'works held-jobs *';
const FAILED = { state: 'FAILED', endsAt: SINCE };
const HELD = { state: 'PENDING', reason: 'launch failed requeued held', submittedAt: SINCE };

/** n1 and n2 have had the change since `SINCE`, and n3 has not. */
class Reverted extends Cluster {
  readonly log: string[] = [];

  constructor(canary: Partial<ClusterNode> = {}) {
    super([{ name: 'n1', ...canary }, 'n2', 'n3']);
    const write = vi
      .spyOn(process.stderr, 'write')
      .mockImplementation((text) => this.log.push(String(text)) > 0);
    onTestFinished(() => write.mockRestore());
  }

  async review(
    seconds = 60,
    fields: Partial<ObserverOrder> = {},
    failure?: string,
  ): Promise<readonly string[]> {
    await this.host.clock.sleep(SINCE + seconds);
    const changed = { nodes: 'n[1-2]', since: SINCE };
    const order = orderFor(['n1'], { phase: 'revert', changed, ...fields });
    // Only the first canary can fail.
    const failures = new Map(failure === undefined ? [] : [[order.nodes[0] ?? '', failure]]);
    return this.hooks.review(order, failures);
  }
}

describe('the repeated test', () => {
  const order = orderFor(['n1'], { working: [['job', 'login', 'submit', 'nodes', 'queue']] });

  it.each([
    [['works job n1', 'unknown login n1 no answer'], undefined],
    [['works job n1', 'broken home n1 denied', 'broken login n2 denied'], undefined],
    [['works job n1', 'broken nodes * lost', 'broken queue * lost'], undefined],
    [['works job n1', ' broken  login n1 Permission  denied'], 'login: Permission denied'],
    [['works job n1', 'broken submit * Invalid account'], 'submit: Invalid account'],
    [['broken job n1 it hangs', 'broken login n1 denied'], 'job: it hangs'],
    [['unknown job * no controller'], 'job: no controller'],
    [['works job n2', 'works login n1', ''], 'job: the test has not run'],
  ])('with %j keeps the canary out because of %s', (lines, reason) => {
    expect(whyNotReturned(order, 'n1', lines)).toBe(reason);
  });

  it('needs no job if none has worked before the change', () => {
    for (const lines of [[], ['broken job n1 it hangs']])
      for (const fields of [{}, { working: [['login']] }])
        expect(whyNotReturned(orderFor(['n1'], fields), 'n1', lines)).toBeUndefined();
  });

  it('judges each canary by its own lines, and by the checks that have worked on it', () => {
    const several = orderFor(['n1', 'n2', 'n3'], { working: [['job'], ['job', 'login'], ['job']] });
    const lines = ['works job n1', 'broken login n1 denied', 'works job n2', 'broken login n2 denied'];
    expect(several.nodes.map((canary) => whyNotReturned(several, canary, lines))).toEqual([
      undefined,
      'login: denied',
      'job: the test has not run',
    ]);
  });

  it.each(['BROKEN login n1 denied', 'broken: login n1 denied'])("counts a site's line %j", (line) => {
    expect(whyNotReturned(order, 'n1', ['works job n1', line])).toBe('login: denied');
  });
});

describe('a reserved canary', () => {
  const PROVEN = { reserves: true, working: [['job']] } as const;
  const DRAIN = 'NodeName=n1 State=DRAIN Reason=pact-revert: the node has not passed its test';
  const verdict = (fate: string, name = 'n1'): string =>
    `broken revert ${name} ${name} has failed the test after its revert${fate}: job: it hangs`;
  const STAYS = ', and stays out of service until you resume it';
  const UNTESTED =
    'unknown revert n1 the revert of n1 is not tested, because no test job has worked there before the change';

  it.each([
    [PROVEN, 'works revert n1 the revert has passed the test on n1'],
    [{ reserves: true, working: [['login']] } as const, UNTESTED],
    [{ reserves: true } as const, UNTESTED],
  ])('that passes with %j returns', async (fields, line) => {
    const cluster = new Reverted();
    expect([await cluster.review(60, fields), cluster.nodeUpdates]).toEqual([
      [line, NONE_FAILED, NONE_HELD],
      [],
    ]);
  });

  it.each([
    [{}, [DRAIN]],
    [{ state: 'drained', reason: 'pact-rollout' }, [DRAIN]],
    [{ state: 'drained', reason: 'pact-test: the test job failed : Not responding' }, [DRAIN]],
    [{ state: 'drained', reason: 'Epilog error' }, []],
    [{ state: 'down', reason: 'bad DIMM' }, []],
  ])('that fails in %j gets the updates %j', async (canary, updates) => {
    const cluster = new Reverted(canary);
    const [line] = await cluster.review(60, PROVEN, 'job: it hangs');
    expect([line, cluster.nodeUpdates]).toEqual([verdict(STAYS), updates]);
  });

  it('is drained by all its names in Slurm', async () => {
    const cluster = new Reverted();
    await cluster.review(60, { ...PROVEN, slurmNames: { n1: ['n2', 'n3'] } }, 'job: it hangs');
    expect(cluster.nodeUpdates).toEqual(['n2', 'n3'].map((name) => DRAIN.replace('n1', name)));
  });

  it('without slurmd has nothing to drain', async () => {
    const [line] = await new Reverted().review(60, { ...PROVEN, nodes: ['login1'] }, 'job: it hangs');
    expect(line).toBe(verdict('', 'login1'));
  });

  it.each([
    [25, STAYS],
    [40, ', and cannot be drained'],
  ])('is drained unless an outage is too long: %d s', async (seconds, fate) => {
    const cluster = new Reverted();
    cluster.on(/State=DRAIN/u, () => (cluster.now < SINCE + seconds ? OUTAGE : undefined));
    expect((await cluster.review(0, PROVEN, 'job: it hangs'))[0]).toBe(verdict(fate));
  });
});

describe("users' failed jobs", () => {
  it.each<[Partial<ClusterJob>, boolean]>([
    [{}, true],
    [{ state: 'NODE_FAIL' }, true],
    [{ state: 'OUT_OF_MEMORY' }, true],
    [{ state: 'BOOT_FAIL' }, true],
    [{ nodes: 'n[2-3]' }, true],
    [{ nodes: 'n3' }, false],
    [{ state: 'CANCELLED' }, false],
    [{ state: 'TIMEOUT' }, false],
    [{ endsAt: SINCE - 1 }, false],
    [{ user: ACCOUNT }, false],
  ])('include one with %j: %s', async (details, isNamed) => {
    const cluster = new Reverted();
    cluster.addJob('n1', { ...FAILED, ...details });
    expect(await cluster.review()).toEqual([
      isNamed ? "broken failed-jobs * 1 user's job failed on the changed nodes: alice 101" : NONE_FAILED,
      NONE_HELD,
    ]);
  });

  it('are listed by user, with ranges', async () => {
    const cluster = new Reverted();
    for (const id of ['12', '9', '7', '8', '100', '101']) cluster.addJob('n1', { ...FAILED, id });
    cluster.addJob('n2', { ...FAILED, id: '10', user: 'bob' });
    expect((await cluster.review())[0]).toBe(
      "broken failed-jobs * 7 users' jobs failed on the changed nodes: alice 7-9,12,100-101; bob 10",
    );
  });

  it.each([
    [39, 39, ''],
    [40, 38, " ... (see the observer's log)"],
  ])('are all in the log, and of %d the report has %d', async (length, shown, rest) => {
    const [cluster, ids] = [new Reverted(), Array.from({ length }, (_, at) => String(1_000 + 2 * at))];
    for (const id of ids) cluster.addJob('n1', { ...FAILED, id });
    const start = `${String(length)} users' jobs failed on the changed nodes: alice`;
    expect((await cluster.review())[0]).toBe(
      `broken failed-jobs * ${start} ${ids.slice(0, shown).join()}${rest}`,
    );
    expect(cluster.log).toEqual([`pact-node: rollout-7: ${start} ${ids.join()}\n`]);
  });

  it('come from the accounting too if the controller can have forgotten some', async () => {
    const cluster = new Reverted().on(/^sacct /u, [
      0,
      '101|alice|1200|n1\n55|bob|1000|n[2-3]\n56|bob|1000|n3\n',
    ]);
    cluster.addJob('n1', FAILED);
    expect((await cluster.review(300.5))[0]).toBe(
      "broken failed-jobs * 2 users' jobs failed on the changed nodes: alice 101; bob 55",
    );
    expect(cluster.calls).toContain(
      'sacct --allusers --allocations --noheader --parsable2 --starttime=now-301 --endtime=now --state=FAILED,NODE_FAIL,OUT_OF_MEMORY,BOOT_FAIL --format=JobIDRaw,User,End,NodeList',
    );
  });

  it.each([
    [300, 300, ''],
    [300, 301, ', as far as Slurm remembers'],
    [0, 9_000, ''],
  ])('without accounting, with MinJobAge=%d and after %d s, are known%s', async (age, seconds, limit) => {
    const [quiet, failing] = [new Reverted(), new Reverted()];
    failing.addJob('n1', FAILED);
    for (const cluster of [quiet, failing]) {
      cluster.config = `KillWait                = 30 sec\nMinJobAge               = ${String(age)} sec\n`;
      cluster.on(/^sacct /u, [1, '', 'Slurm accounting storage is disabled']);
      expect((await cluster.review(seconds))[0]).toBe(
        cluster === quiet
          ? NONE_FAILED + limit
          : `broken failed-jobs * 1 user's job failed on the changed nodes${limit}: alice 101`,
      );
    }
  });
});

describe("users' held jobs", () => {
  it.each<[Partial<ClusterJob>, boolean]>([
    [{}, true],
    [{ reason: 'launch_failed_requeued_held' }, true],
    [{ reason: 'JobHoldMaxRequeue' }, true],
    [{ task: '100_2' }, true],
    [{ reason: 'JobHeldUser' }, false],
    [{ reason: 'JobHeldAdmin' }, false],
    [{ submittedAt: SINCE - 1 }, false],
    [{ state: 'CANCELLED' }, false],
  ])('are released with %j: %s', async (details, isReleased) => {
    const cluster = new Reverted();
    const job = cluster.addJob('', { ...HELD, ...details });
    const [, line] = await cluster.review();
    expect([line, job.reason === 'None']).toEqual([
      isReleased
        ? "broken held-jobs * 1 user's job held after a failed launch, and now released: alice 101"
        : NONE_HELD,
      isReleased,
    ]);
  });

  it('do not include the other tasks of an array, which their user has held', async () => {
    const cluster = new Reverted();
    cluster.addJob('', { ...HELD, task: '101_2' });
    cluster.addJob('', { ...HELD, task: '101_1', reason: 'JobHeldUser' });
    await cluster.review();
    expect(cluster.jobs.map(({ reason }) => reason)).toEqual(['None', 'JobHeldUser']);
  });

  it('are still named if Slurm refuses to release them', async () => {
    const cluster = new Reverted().on(/ release /u, [1, '', 'Access denied']);
    for (const user of ['alice', 'bob']) cluster.addJob('', { ...HELD, user });
    expect((await cluster.review())[1]).toBe(
      "broken held-jobs * 2 users' jobs held after a failed launch, and not released: alice 101; bob 102",
    );
    expect(cluster.calls.at(-1)).toBe('scontrol release 101,102');
  });
});

it.each([
  [25, [NONE_FAILED, NONE_HELD]],
  [40, ["unknown failed-jobs * users' jobs are not checked: no route"]],
])('an outage of %d s gives %j', async (seconds, lines) => {
  const cluster = new Reverted();
  cluster.on(/^squeue/u, () => (cluster.now < SINCE + seconds ? [1, '', 'no \n route'] : undefined));
  expect(await cluster.review(0, { reserves: true, working: [['job']] })).toEqual([
    'works revert n1 the revert has passed the test on n1',
    ...lines,
  ]);
});

it('an order without changed nodes needs no review', async () => {
  const cluster = new Reverted();
  expect([
    await cluster.hooks.review(orderFor(['n1']), new Map([['n1', 'job: it hangs']])),
    cluster.calls,
  ]).toEqual([[], []]);
});
