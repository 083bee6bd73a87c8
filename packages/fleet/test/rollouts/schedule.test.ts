/** The leader sleeps between news and deadlines, and misses neither. */
import { describe, expect, test, vi } from 'vitest';
import { aSite, checks, hasJob, SYSCTL, type Site } from '../site.ts';

const LIMITS = { timeout_seconds: 7_200, healthy_seconds: 0, silent_seconds: 60 };

/** The canary n1 is checking, and follows a member that does not lead. A single member has no other choice. */
async function duringCheck(members: number) {
  const site = await aSite({ members });
  const memberId = followerOf(site);
  site.node('n1').follow(checks('checking'), memberId);
  const id = await site.submit(SYSCTL, LIMITS);
  await site.secondsUntil(id, 'wave');
  await site.pass(5);
  return { id, memberId, site };
}

const followerOf = ({ group }: Site): number =>
  (group.members.findLast(({ host }) => !host.leads()) ?? group.leader).host.group.node.id;

/** Each round reads the contacts of each member once. */
const roundsOf = ({ group }: Site) => vi.spyOn(group.leader.parts.boots.waits, 'contacts').mock.calls;

describe.each([1, 3])('with %i members', (members) => {
  test('no round runs while the nodes only repeat their requests, and the next report wakes the leader', async () => {
    const { id, site } = await duringCheck(members);
    // The canary's contact with its first member ends.
    await site.pass(15);
    const rounds = roundsOf(site);
    await site.pass(100);
    expect(rounds).toEqual([]);
    site.node('n1').follow(checks('passed'));
    expect(await site.secondsUntil(id, 'pass')).toBeLessThan(0.6);
  });

  test('a canary that goes silent fails after its limit', async () => {
    const { id, site } = await duringCheck(members);
    await site.pass(100);
    site.node('n1').switchOff();
    const seconds = await site.secondsUntil(id, 'undo');
    expect([seconds >= 60, seconds < 62]).toEqual([true, true]);
  });

  test('a canary that returns in time with the same report does not fail', async () => {
    const { id, site } = await duringCheck(members);
    site.node('n1').switchOff();
    await site.pass(5);
    site.node('n1').follow();
    expect(await site.secondsUntil(id, 'undo', 100)).toBe(Infinity);
  });
});

test('a check that never ends fails at its deadline, with one round per ten minutes in between', async () => {
  const { id, site } = await duringCheck(1);
  const rounds = roundsOf(site);
  expect(await site.secondsUntil(id, 'undo', 8_000)).toBe(7_195);
  expect(rounds.length).toBe(12);
});

test('a single member wakes only once a minute while it waits', async () => {
  const site = await aSite({ nodes: [] });
  const timers = vi.spyOn(site.timers, 'setTimer');
  await site.pass(600);
  expect(timers.mock.calls.length).toBeLessThan(60);
});

test('a node that goes silent after it has fetched a bundle fails after its limit from then on', async () => {
  const { id, site } = await duringCheck(1);
  site.node('n1').switchOff();
  await site.pass(10);
  site.node('n1').requests.fetch();
  expect(await site.secondsUntil(id, 'undo')).toBeCloseTo(60.5, 0);
});

test('the nodes of a member that fails have their whole limit to find another one, however long the leader has slept', async () => {
  const { id, memberId, site } = await duringCheck(3);
  await site.pass(100);
  await site.group.stopMember(memberId);
  expect(await site.secondsUntil(id, 'undo', 55)).toBe(Infinity);
  site.node('n1').follow(checks('passed'), site.group.leader.host.group.node.id);
  expect(await site.secondsUntil(id, 'pass n1')).toBeLessThan(0.6);
});

test('a member that tells no revision is asked in every round', async () => {
  const { id, memberId, site } = await duringCheck(3);
  vi.spyOn(site.group.member(memberId).parts.boots.news, 'revision', 'get').mockReturnValue(
    undefined as never,
  );
  await site.pass(20);
  site.node('n1').follow(checks('passed'));
  expect(await site.secondsUntil(id, 'pass')).toBeLessThan(0.6);
});

test.each([0, 200, 400])(
  'the newer report counts if a node changes its member within a second, at %i ms',
  async (offsetMs) => {
    const site = await aSite({ members: 3, nodes: ['n1'] });
    const node = site.node('n1').follow(hasJob, site.group.leader.host.group.node.id);
    const id = await site.submit(SYSCTL, { drain: true });
    await site.timers.advance(30_000 + offsetMs);
    node.follow();
    await site.timers.advance(50);
    node.follow(checks('passed'), followerOf(site));
    expect(await site.secondsUntil(id, 'complete', 60)).toBeLessThan(30);
  },
);

test('a node that dies just after the clock was set back still has its deadline', async () => {
  const site = await aSite();
  site.node('n3').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { drain: true, max_down: '3' });
  await site.secondsUntil(id, 'pass n2');
  site.node('n1').follow(hasJob);
  await site.steer(id, 'abort');
  await site.pass(1);
  site.setClockBack(5_000);
  site.node('n1').switchOff();
  expect(await site.secondsUntil(id, 'revert n1')).toBeLessThan(100);
});

test('a new leader continues the rollout', async () => {
  const { id, site } = await duringCheck(3);
  await site.group.stopMember(site.group.leader.host.group.node.id);
  const { host } = await site.group.awaitLeader();
  for (const name of ['n1', 'n2', 'n3']) site.node(name).follow(checks('passed'), host.group.node.id);
  await site.secondsUntil(id, 'complete');
  expect(site.steps(id)).toEqual(['wave n1', 'pass n1', 'wave n2 n3', 'pass n2 n3', 'complete']);
});

describe('an observer that is not connected', () => {
  const POLICY = { observers: ['login'], required_checks: ['observer:job'] };

  async function withAbsentObserver() {
    const site = await aSite({ members: 3, policy: POLICY });
    await site.assign('login', 'login');
    for (const name of ['n1', 'n2', 'n3'])
      site.node(name).follow(undefined, site.group.leader.host.group.node.id);
    const secondsUntilPause = async () =>
      site.secondsUntil(await site.submit(SYSCTL, { silent_seconds: 15 }), 'pause');
    return { secondsUntilPause, site };
  }

  test('pauses the rollout at once if no member can have forgotten it', async () => {
    const { secondsUntilPause, site } = await withAbsentObserver();
    expect(await secondsUntilPause()).toBeLessThan(1);
    expect(site.warnings).toEqual(['a rollout was paused, because a check is unknown']);
  });

  test('gets time to connect while a member is down', async () => {
    const { secondsUntilPause, site } = await withAbsentObserver();
    await site.group.stopMember(followerOf(site));
    expect(await secondsUntilPause()).toBeGreaterThanOrEqual(15);
  });

  test('gets the rest of that time if a member has just restarted', async () => {
    const { secondsUntilPause, site } = await withAbsentObserver();
    const memberId = followerOf(site);
    await site.group.stopMember(memberId);
    await site.pass(1);
    await site.group.restart(memberId);
    await site.pass(5);
    expect(await secondsUntilPause()).toBeCloseTo(10, -0.5);
  });

  test('gets time to connect if a member takes part in Raft, but does not answer', async () => {
    const { secondsUntilPause, site } = await withAbsentObserver();
    vi.spyOn(site.group.member(followerOf(site)), 'call').mockRejectedValue(new Error('no answer'));
    expect(await secondsUntilPause()).toBeGreaterThanOrEqual(15);
  });

  test('gets that time under a new leader', async () => {
    const { secondsUntilPause, site } = await withAbsentObserver();
    const { driver } = site.group.leader.parts;
    driver.stop();
    driver.start();
    expect(await secondsUntilPause()).toBeCloseTo(15, -0.5);
  });
});

test("an observer's report wakes the leader", async () => {
  const site = await aSite({ policy: { observers: ['login'] } });
  const observer = (await site.assign('login', 'login')).follow();
  const id = await site.submit();
  await site.pass(100);
  const { observe: [order] = [], stamp } = observer.header ?? {};
  await observer.requests.post('observed', `${order?.entry} ${stamp}\nworks login n1`);
  expect(await site.secondsUntil(id, 'wave')).toBeLessThan(0.6);
});
