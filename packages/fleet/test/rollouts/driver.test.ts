/** The leader's loop, from a request to the entries of its rollout. */
import { textOf } from '@pact-journal/boot-files/internal/protocol';

import { parseChange, RULES_FOR_MANAGED_NODES } from '@pact-journal/journal-state/internal/commands';
import { aCommit, anEmergencyStart, anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test, vi } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { sleep } from '../../src/timers.ts';
import { aSite, checks, SYSCTL, type Site } from '../site.ts';

const author = anIdentity();
const MOUNT = (options: string) => ({
  mounts: {
    '/home': { value: 'nas:/home', spec: { fs_type: 'nfs', options, read_only: false, source: 'nas:/home' } },
  },
});
const statesOf = async (site: Site, id: number) =>
  (await site.status(id)).nodes.map(({ names, state }) => `${names} ${state}`);

test('a good change passes its canary, then the other nodes, and is committed', async () => {
  const site = await aSite();
  const id = await site.submit();
  await site.pass(10);
  expect(site.steps(id)).toEqual(['wave n1', 'pass n1', 'wave n2 n3', 'pass n2 n3', 'complete']);
  expect(site.state.effectiveItem({ Node: 'n3' }, 'kernel', 'vm.a')?.value).toBe('1');
  expect(site.warnings).toEqual([]);
});

test('a change that fails on its canary is undone, and no other node gets it', async () => {
  const site = await aSite();
  site.node('n1').follow(checks('failed'));
  const id = await site.submit();
  await site.pass(10);
  expect(site.steps(id)).toEqual(['wave n1', 'undo n1']);
  expect(site.warnings).toEqual(['a rollout has failed and was undone']);
});

test('a strict rollout takes one step per round', async () => {
  const site = await aSite({ policy: { rollout: undefined } });
  const id = await site.submit(SYSCTL, { waves: '1,100%' });
  await site.pass(10);
  expect(site.steps(id)).toEqual(['wave n1', 'wave n2 n3', 'complete']);
});

describe('the affected nodes', () => {
  /** In a large site, the search for them takes long, so the leader keeps its result for a while. */
  async function withSlowSearch() {
    const site = await aSite();
    const { fleet } = site.group.leader.parts;
    const byName = fleet.byName.bind(fleet);
    const search = vi.spyOn(fleet, 'byName').mockImplementation(() => sleep(site.timers, 2_000).then(byName));
    site.node('n2').follow(checks('checking'));
    const id = await site.submit();
    await site.secondsUntil(id, 'wave n2');
    return { id, search, site };
  }

  test('are found again before the commit', async () => {
    const { id, site } = await withSlowSearch();
    (await site.assign('n4')).follow(checks('failed'));
    site.node('n2').follow(checks('passed'));
    await site.pass(10);
    expect(site.steps(id).slice(0, 5)).toEqual(['wave n1', 'pass n1', 'wave n2 n3', 'pass n2 n3', 'wave n4']);
  });

  test('are found again after another commit, but with a twentieth of the time at most', async () => {
    const { id, search, site } = await withSlowSearch();
    (await site.assign('n4')).follow();
    await site.pass(30);
    expect(search).toHaveBeenCalledTimes(1);
    await site.pass(15);
    expect(search).toHaveBeenCalledTimes(2);
    search.mockRestore();
    expect(await statesOf(site, id)).toEqual(['n[1,3-4] passed', 'n2 checking']);
  });

  test("are not searched again for the rollout's own steps", async () => {
    const site = await aSite();
    const search = vi.spyOn(site.group.leader.parts.fleet, 'byName');
    const id = await site.submit();
    await site.secondsUntil(id, 'complete');
    expect(search).toHaveBeenCalledTimes(1);
  });

  test.each([
    ['complete', checks('passed')],
    ['undo', checks('failed')],
  ])('are searched again after the step %s of another rollout', async (step, script) => {
    const site = await aSite();
    site.node('n1').follow(checks('checking'));
    await site.submit();
    const other = (await site.assign('m1', 'other')).follow(checks('checking'));
    const entry = {
      scope: { VCluster: 'other' },
      state_delta: { kernel: [{ action: 'Add', key: 'vm.b', value: '1' }] },
    };
    const id = await site.commit({
      type: 'CommitChange',
      author,
      change: parseChange({ values: [entry] }),
      rollout: { healthy_seconds: 0, silent_seconds: 60, timeout_seconds: 600, waves: '100%' },
    });
    await site.secondsUntil(id, 'wave');
    const search = vi.spyOn(site.group.leader.parts.fleet, 'byName');
    other.follow(script);
    await site.secondsUntil(id, step);
    await site.pass(1);
    expect(search).toHaveBeenCalledTimes(1);
  });

  test('drain for a changed mount, but not for a new one', async () => {
    const site = await aSite({ nodes: ['n1'] });
    const added = await site.submit(MOUNT('soft'));
    await site.pass(10);
    expect(site.steps(added)).toEqual(['wave n1', 'pass n1', 'complete']);
    const changed = await site.submit(MOUNT('hard'));
    await site.pass(10);
    expect(site.steps(changed)).toEqual(['enlist n1', 'invite n1', 'wave n1', 'pass n1', 'complete']);
  });

  test.each([
    [true, 'enlist n1'],
    [false, 'wave n1'],
  ])('drain for a changed package only if they manage their packages: %s', async (manage_packages, first) => {
    const site = await aSite({ nodes: ['n1'], policy: manage_packages ? { manage_packages } : {} });
    await site.submit({ packages: { openmpi: '4' } }, { now: true });
    const id = await site.submit({ packages: { openmpi: '5' } });
    await site.pass(10);
    expect(site.steps(id)[0]).toBe(first);
  });
});

describe('the permission for a change', () => {
  test('ends with a revocation, even if that was interrupted after its commit', async () => {
    const site = await aSite();
    site.node('n1').follow(checks('checking'));
    const id = await site.submit(SYSCTL, {}, aUser('cert:leaver', 'pact-ops-lab'));
    await site.pass(5);
    await site.commit({ type: 'RevokeUser', author, name: 'leaver' });
    await site.pass(1);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      reason: 'its author cert:leaver was revoked',
    });
  });

  test('is checked again when a queued change starts', async () => {
    const site = await aSite();
    site.node('n1').follow(checks('checking'));
    const running = await site.submit();
    const queued = await site.submit({ kernel: { 'vm.a': '2' } }, { queue: true });
    await site.pass(5);
    expect(site.steps(queued)).toEqual([]);
    await site.setPolicy({ two_person_approval: true });
    await site.steer(running, 'abort');
    await site.pass(1);
    expect(await site.status(queued)).toMatchObject({
      state: 'undone',
      wave: 0,
      reason: expect.stringContaining('requires approval'),
    });
  });
});

test('the time limits of a queued change count from the end of its wait', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking'));
  const running = await site.submit(SYSCTL, { timeout_seconds: 3_000 });
  const queued = await site.submit(
    { kernel: { 'vm.a': '2' } },
    { queue: true, timeout_seconds: 300, healthy_seconds: 0 },
  );
  await site.steer(running, 'pause');
  site.node('n1').switchOff();
  await site.pass(1_000);
  await site.steer(running, 'abort');
  expect(await site.secondsUntil(queued, 'undo')).toBeCloseTo(300, -1);
});

describe('an older pact-node', () => {
  const older = { level: undefined, boot: undefined };

  test.each([
    ['reboot', {}, SYSCTL, { reboot: true }],
    ['change packages', { manage_packages: true }, { packages: { htop: '3' } }, {}],
  ])('cannot %s, so such a rollout changes no node', async (task, policy, items, options) => {
    const site = await aSite({ nodes: ['n1'], policy });
    site.node('n1').follow(() => older);
    const id = await site.submit(items, options);
    await site.pass(5);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      wave: 0,
      nodes: [{ names: 'n1', output: `cannot ${task}: needs a newer pact-node` }],
    });
  });

  test('does not pass a rollout of adopted updates', async () => {
    const site = await aSite({ nodes: ['n1'] });
    site.node('n1').follow(() => ({ level: RULES_FOR_MANAGED_NODES }));
    const id = await site.submit({ files: { '/etc/pact/updates': await site.store('adoptions') } });
    await site.pass(5);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      reason: 'some nodes cannot change packages',
    });
  });
});

test('a canary with an emergency or without a registration is not waited for', async () => {
  const site = await aSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n1' }) });
  site.node('n3').follow(checks('checking'));
  const id = await site.submit();
  await site.secondsUntil(id, 'wave n3');
  expect(site.steps(id)[0]).toBe('wave n2');
  await site.commit({ type: 'AssignNode', author, node_id: 'n3', vcluster_id: null, remove: true });
  expect(await site.secondsUntil(id, 'complete')).toBeLessThan(5);
});

describe('with Slurm support', () => {
  async function slurmSite() {
    const site = await aSite({ nodes: ['n1', 'n2'], policy: { observers: ['login'] } });
    const observer = (await site.assign('login', 'login')).follow();
    const files = { '/etc/pact/slurm': await site.store('account=test') };
    await site.commit({ type: 'AppendEntry', entry: aCommit('Global', { files }) });
    await site.pass(1);
    return { observer, site };
  }

  test('a node that the observer sees out of service is no canary, until that report is outdated', async () => {
    const { observer, site } = await slurmSite();
    const outages = [{ name: 'n1', state: 'drained', reason: 'repair', since: 0, isAutomatic: false }];
    await observer.requests.post('slurm', JSON.stringify({ total: 2, outages, isStale: false }));
    const id = await site.submit();
    await site.pass(5);
    const outputs = async () => (await site.status(id)).nodes.map(({ output }) => output).join();
    expect(await outputs()).toContain('is out of service');
    site.setClockBack(2_000);
    await site.pass(180);
    expect(await outputs()).not.toContain('is out of service');
  });

  test.each([
    ['a node', 'a1', undefined, true],
    ['an image, which runs no jobs', '0', undefined, false],
    ['a change that accepts the loss', 'a1', '[accept-loss: observer:job]', false],
  ])('whether a change of Slurm waits for a test job: %s', async (_, boot, message, awaitsJob) => {
    const { observer, site } = await slurmSite();
    for (const name of ['n1', 'n2'])
      site.node(name).follow((header) => ({ ...checks('passed')(header), boot }));
    await site.submit(
      { files: { '/etc/slurm/slurm.conf': await site.store('ClusterName=lab') } },
      {},
      undefined,
      message,
    );
    await site.pass(5);
    expect(observer.header?.observe?.map((order) => order.awaitsJob === true)).toEqual([awaitsJob]);
  });
});

describe('after the commit', () => {
  async function withLateNode(others: readonly string[] = []) {
    const site = await aSite({ nodes: ['n1', 'n2', 'n3', ...others] });
    site.node('n3').switchOff();
    await site.pass(120);
    const id = await site.submit();
    await site.secondsUntil(id, 'rest');
    return { id, site };
  }

  test('the leader asks only about the node that was off, and checks it when it returns', async () => {
    const { id, site } = await withLateNode();
    const asked = vi.spyOn(site.group.leader.parts.boots.waits, 'contacts');
    await site.pass(86_400);
    site.node('n3').follow();
    await site.pass(5);
    expect(site.steps(id).slice(-2)).toEqual(['pass n3', 'settle']);
    expect(new Set(asked.mock.calls.map(([only]) => [...(only ?? ['all'])].join()))).toEqual(new Set(['n3']));
  });

  test('the catch-up ends if later commits have replaced its change', async () => {
    const { id, site } = await withLateNode();
    await site.submit({ kernel: { 'vm.a': '2' } }, { now: true });
    expect(await site.secondsUntil(id, 'settle')).toBeLessThan(2);
  });
});

describe('the way back', () => {
  /** Both nodes have drained for the change and passed, and have new jobs. */
  async function abortedUnderJobs(ends: readonly (number | undefined)[]) {
    const site = await aSite({ nodes: ['n1', 'n2', 'n3'] });
    site.node('n3').follow(checks('checking'));
    const id = await site.submit(SYSCTL, { drain: true, max_down: '3' });
    await site.secondsUntil(id, 'pass n2');
    for (const [at, endsAt] of ends.entries())
      site
        .node(`n${at + 1}`)
        .follow(({ turn }) => ({ turn: turn && { entry: turn.entry, state: 'busy', endsAt } }));
    await site.steer(id, 'abort');
    await site.pass(5);
    return { id, site };
  }

  test.each([
    [[1_800_000_000, 1_900_000_000], '2030-03-17T17:46:40.000Z'],
    [[1_900_000_000, undefined], 'unknown'],
  ])('waits for jobs that end at %j', async (ends, jobs_end_by) => {
    const { id, site } = await abortedUnderJobs(ends);
    expect(await site.status(id)).toMatchObject({ state: 'undone', jobs_end_by });
    for (const name of ['n1', 'n2']) site.node(name).follow(checks('passed'));
    await site.pass(5);
    expect(site.steps(id).at(-1)).toBe('settle');
  });

  test('reverts a node that has been silent for its whole limit', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    site.node('n1').switchOff();
    expect(await site.secondsUntil(id, 'revert n1')).toBeCloseTo(90, -1);
  });
});

test('the time in which a node waits for its job does not count toward its check', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking', textOf({ code: 'draining' })));
  const id = await site.submit(SYSCTL, { timeout_seconds: 600, healthy_seconds: 0 });
  await site.pass(3_600);
  site.node('n1').follow(checks('checking'));
  expect(await site.secondsUntil(id, 'undo')).toBeCloseTo(600, -1);
});

describe('a problem of the leader', () => {
  test('with a step is logged, and the step is tried again without further news', async () => {
    const site = await aSite();
    const id = await site.submit();
    vi.spyOn(site.group.leader.parts.outputs, 'submit').mockRejectedValueOnce(new Error('the disk is full'));
    expect(await site.secondsUntil(id, 'wave')).toBe(1);
    expect(site.warnings).toEqual(['a rollout cannot continue yet; trying again']);
  });

  test('with a round is logged, and the round is tried again', async () => {
    const site = await aSite();
    const id = await site.submit();
    vi.spyOn(site.group.leader.parts.fleet, 'byName').mockRejectedValueOnce(new Error('a bug'));
    expect(await site.secondsUntil(id, 'wave')).toBe(1);
    expect(site.warnings).toEqual(['cannot look at the nodes of a rollout; trying again']);
  });

  test('with the time stops all decisions until the clocks agree', async () => {
    const site = await aSite();
    const id = await site.submit();
    const isDecided = vi.spyOn(site.group.leader.host.clock, 'isDecided', 'get').mockReturnValue(false);
    expect(await site.secondsUntil(id, 'wave', 30)).toBe(Infinity);
    isDecided.mockRestore();
    expect(await site.secondsUntil(id, 'wave')).toBeLessThan(1);
  });
});

test('a driver that has stopped takes no step, also from a round that was under way', async () => {
  const site = await aSite();
  const { driver, fleet } = site.group.leader.parts;
  const id = await site.submit();
  const byName = fleet.byName.bind(fleet);
  vi.spyOn(fleet, 'byName').mockImplementationOnce(() => (driver.stop(), byName()));
  await site.pass(30);
  expect([site.steps(id), (await site.status(id)).nodes]).toEqual([[], []]);
  driver.start();
  driver.start();
  await site.pass(10);
  expect([site.steps(id).at(-1), site.warnings]).toEqual(['complete', []]);
});
