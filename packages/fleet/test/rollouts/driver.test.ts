/** The leader's loop, from a request to the entries of its rollout. */
import { textOf } from '@pact-journal/boot-files/internal/protocol';

import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { aCommit, anEmergencyStart, anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test, vi } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { aSite, checks, SYSCTL } from '../site.ts';

const author = anIdentity();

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
  expect(site.warnings).toEqual(['a rollout has failed and was reverted']);
});

test('the log names each step with its rollout and its entry', async () => {
  const site = await aSite({ nodes: ['n1'] });
  const info = vi.spyOn(site.group.leader.host.log, 'info');
  const warn = vi.spyOn(site.group.leader.host.log, 'warn');
  site.node('n1').follow(checks('failed'));
  const id = await site.submit();
  await site.pass(10);
  const rollout = `rollout-${id}`;
  expect(info.mock.calls).toEqual([[{ rollout, step: 'wave', sequence: id + 1 }, 'a rollout continues']]);
  expect(warn.mock.calls.map(([fields]) => fields)).toEqual([{ rollout, step: 'undo', sequence: id + 2 }]);
});

test('one round can take several steps of a rolling plan', async () => {
  const site = await aSite();
  const id = await site.submit();
  await site.secondsUntil(id, 'pass n1');
  expect(site.steps(id)).toEqual(['wave n1', 'pass n1', 'wave n2 n3']);
});

test('another commit does not extend the time limit of a check', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking'));
  const id = await site.submit(SYSCTL, { timeout_seconds: 600, healthy_seconds: 0 });
  await site.pass(300);
  await site.submit({ kernel: { 'vm.b': '1' } }, { now: true });
  expect(await site.secondsUntil(id, 'undo')).toBeCloseTo(300, -1);
});

test('a reboot starts next to a rollout that needs none', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').switchOff();
  await site.steer(await site.submit({ kernel: { 'vm.b': '1' } }, { waves: '100%' }), 'pause');
  site.node('n1').follow();
  expect(await site.secondsUntil(await site.submit(SYSCTL, { reboot: true }), 'wave n1', 30)).toBeLessThan(5);
});

test('the status of a rollout is available before the leader has looked at it', async () => {
  const site = await aSite();
  expect(await site.status(await site.submit())).toMatchObject({ state: 'running', wave: 0 });
});

test('no other rollout starts a wave while a server reboots', async () => {
  const site = await aSite();
  await site.commit({
    type: 'AppendEntry',
    entry: aCommit({ Node: 'n1' }, { services: { slurmctld: 'enabled' } }),
  });
  site.node('n1').follow(checks('checking'));
  const reboot = await site.submit(SYSCTL, { reboot: true, reboot_nodes: ['n1'] });
  await site.secondsUntil(reboot, 'wave n1');
  const other = await site.submit({ kernel: { 'vm.b': '1' } });
  expect(await site.secondsUntil(other, 'wave', 30)).toBe(Infinity);
  site.node('n1').follow((header) => ({ ...checks('passed')(header), boot: 'b2' }));
  expect(await site.secondsUntil(other, 'wave', 30)).toBeLessThan(5);
});

test('a strict rollout takes one step per round', async () => {
  const site = await aSite({ policy: { rollout: undefined } });
  const id = await site.submit(SYSCTL, { waves: '1,100%' });
  await site.pass(10);
  expect(site.steps(id)).toEqual(['wave n1', 'wave n2 n3', 'complete']);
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

describe('an older pact-node that appears after the start', () => {
  const older = { level: undefined, boot: undefined };

  test.each([
    ['reboot', {}, SYSCTL, { reboot: true }],
    ['change packages', { manage_packages: true }, { packages: { htop: '3' } }, {}],
  ])('cannot %s, so such a rollout changes no node', async (_, policy, items, options) => {
    const site = await aSite({ nodes: ['n1'], policy });
    const id = await site.submit(items, options);
    site.node('n1').follow(() => older);
    await site.pass(5);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      wave: 0,
      nodes: [{ names: 'n1', output: 'needs a newer pact-node' }],
    });
  });

  test('does not pass a rollout of adopted updates', async () => {
    const site = await aSite({ nodes: ['n1'] });
    const id = await site.submit({ files: { '/etc/pact/updates': await site.store('adoptions') } });
    site.node('n1').follow(() => ({ level: OLDEST_RELEASE.level - 1 }));
    await site.pass(5);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      reason: expect.stringContaining('some nodes need a newer pact-node'),
    });
  });
});

test('an image cannot reboot, so such a rollout changes no node', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(() => ({ boot: '0' }));
  const id = await site.submit(SYSCTL, { reboot: true });
  await site.pass(5);
  expect(await site.status(id)).toMatchObject({
    state: 'undone',
    wave: 0,
    nodes: [{ names: 'n1', output: 'cannot reboot' }],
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

test('the time in which a node waits for its job does not count toward its check', async () => {
  const site = await aSite({ nodes: ['n1'] });
  site.node('n1').follow(checks('checking', textOf({ code: 'draining' })));
  const id = await site.submit(SYSCTL, { timeout_seconds: 600, healthy_seconds: 0 });
  await site.pass(3_600);
  site.node('n1').follow(checks('checking'));
  expect(await site.secondsUntil(id, 'undo')).toBeCloseTo(600, -1);
});

test('a node whose shutdown has cut off its report does not seem to wait for a job', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  const node = site.node('n2').follow(checks('checking', textOf({ code: 'accepted' })));
  const id = await site.submit(SYSCTL, { reboot: true });
  await site.secondsUntil(id, 'wave n2');
  await site.pass(1);
  node.follow(checks('checking', textOf({ code: 'draining' })));
  await site.pass(30);
  node.switchOff();
  expect(await site.secondsUntil(id, 'complete', 300)).toBe(Infinity);
  expect((await site.status(id)).nodes).toContainEqual(
    expect.objectContaining({ names: 'n2', state: 'checking', output: 'not connected' }),
  );
});

describe('a problem of the leader', () => {
  test('with a step is logged, and the step is tried again without further news', async () => {
    const site = await aSite();
    const id = await site.submit();
    const err = new Error('the disk is full');
    const warn = vi.spyOn(site.group.leader.host.log, 'warn');
    vi.spyOn(site.group.leader.parts.outputs, 'submit').mockRejectedValueOnce(err);
    expect(await site.secondsUntil(id, 'wave')).toBe(1);
    expect(warn.mock.calls).toMatchObject([
      [{ step: 'wave', err }, 'a rollout cannot continue yet; trying again'],
    ]);
  });

  test('with a round is logged, and the round is tried again', async () => {
    const site = await aSite();
    const id = await site.submit();
    const err = new Error('a bug');
    const warn = vi.spyOn(site.group.leader.host.log, 'warn');
    vi.spyOn(site.group.leader.parts.fleet, 'byName').mockRejectedValueOnce(err);
    expect(await site.secondsUntil(id, 'wave')).toBe(1);
    expect(warn.mock.calls).toEqual([[{ err }, 'cannot look at the nodes of a rollout; trying again']]);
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
  const search = vi.spyOn(fleet, 'byName').mockClear();
  driver.start();
  driver.start();
  await site.pass(10);
  expect([site.steps(id).at(-1), site.warnings]).toEqual(['complete', []]);
  expect(search).toHaveBeenCalledTimes(1);
});
