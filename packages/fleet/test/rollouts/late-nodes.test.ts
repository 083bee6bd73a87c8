/** The nodes that a rollout still waits for after its commit or its undo. */

import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test, vi } from 'vitest';
import { sleep } from '../../src/timers.ts';
import { aSite, checks, hasJob, SYSCTL } from '../site.ts';

const author = anIdentity();

describe('after the commit', () => {
  async function withLateNode(others: readonly string[] = []) {
    const site = await aSite({ nodes: ['n1', 'n2', 'n3', ...others] });
    site.node('n3').switchOff();
    await site.pass(120);
    const id = await site.submit();
    await site.secondsUntil(id, 'complete');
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

  test('a node that was off keeps its reboot if a later rollout only returns to the same value', async () => {
    const site = await aSite();
    for (const name of ['cold', 'off']) await site.assign(name);
    await site.secondsUntil(await site.submit(SYSCTL, { reboot: true }), 'complete');
    // Another late node has its own value, and needs no reboot.
    await site.commit({ type: 'AppendEntry', entry: aCommit({ Node: 'cold' }, { kernel: { 'vm.a': '9' } }) });
    site.node('n2').follow(hasJob);
    site.node('n3').follow(hasJob);
    await site.secondsUntil(await site.submit({ kernel: { 'vm.a': '2' } }, { reboot: true }), 'pass');
    await site.secondsUntil(await site.submit(SYSCTL, { reboot: true }), 'complete');
    await site.pass(3_600);
    site.node('off').follow();
    await site.pass(60);
    const waves = [...site.state.entries({ scope: { Node: 'off' } })].map(({ rollout }) => rollout);
    expect(waves).toContainEqual(expect.objectContaining({ step: 'wave', boots: ['a1'] }));
  });

  test('a node that runs a replaced kernel reboots, even if the newer one is undone before its reboot', async () => {
    const site = await aSite();
    for (const name of ['n2', 'n3']) site.node(name).follow(hasJob);
    await site.secondsUntil(await site.submit(SYSCTL, { reboot: true }), 'pass');
    site.node('n1').follow((header) => ({ ...checks('checking')(header), boot: 'a2' }));
    const newer = await site.submit({ kernel: { 'vm.a': '2' } }, { reboot: true });
    await site.secondsUntil(newer, 'wave');
    await site.steer(newer, 'abort');
    await site.pass(60);
    expect(site.node('n1').header?.reboot).toMatchObject({
      phase: 'wait',
      boot: expect.not.stringMatching('a2'),
    });
  });

  test('a node that has waited for a job keeps its reboot if it is off when the same value is committed again', async () => {
    const site = await aSite();
    site.node('n3').follow(hasJob);
    const id = await site.submit(SYSCTL, { reboot: true });
    await site.secondsUntil(id, 'complete');
    site.node('n3').switchOff();
    await site.pass(120);
    await site.submit(SYSCTL);
    await site.pass(600);
    site.node('n3').follow(checks('passed'));
    await site.secondsUntil(id, 'settle');
    expect(site.steps(id)).toContain('wave n3');
  });

  test('the leader also asks about a node that waits for its drain, and about its observer', async () => {
    const site = await aSite({ policy: { observers: ['login'] } });
    await site.assign('login', 'login');
    site.node('n3').follow(hasJob);
    const id = await site.submit(SYSCTL, { drain: true });
    await site.secondsUntil(id, 'complete');
    site.node('n3').switchOff();
    await site.secondsUntil(id, 'rest');
    const asked = vi.spyOn(site.group.leader.parts.boots.waits, 'contacts');
    await site.pass(1);
    expect([...(asked.mock.lastCall?.[0] ?? [])]).toEqual(['n3', 'login']);
  });

  test('the leader asks about all nodes if more than 500 are late', async () => {
    const site = await aSite({ nodes: ['n1'] });
    const node_ids = Array.from({ length: 501 }, (_, at) => `off${at}`).sort();
    await site.commit({ type: 'AssignNodes', author, node_ids, vcluster_id: 'lab' });
    await site.secondsUntil(await site.submit(), 'complete');
    const asked = vi.spyOn(site.group.leader.parts.boots.waits, 'contacts');
    await site.pass(1);
    expect(asked.mock.calls).toEqual([[undefined]]);
  });

  test.each([
    [500, 0, 2],
    [501, 30, 40],
  ])(
    'after a slow round with %i late nodes, one that returns waits %i to %i s',
    async (length, least, most) => {
      const site = await aSite({ members: 3, nodes: ['n1'] });
      const node_ids = Array.from({ length }, (_, at) => `off${at}`).sort();
      await site.commit({ type: 'AssignNodes', author, node_ids, vcluster_id: 'lab' });
      const id = await site.submit();
      await site.secondsUntil(id, 'complete');
      await site.pass(5);
      await site.submit({ kernel: { 'vm.b': '1' } }, { now: true });
      for (const member of site.group.members.filter(({ host }) => !host.leads())) {
        const call = member.call.bind(member);
        vi.spyOn(member, 'call').mockImplementationOnce((...request) =>
          sleep(site.timers, 2_000).then(() => call(...request)),
        );
      }
      await site.pass(5);
      site.node('off0').follow();
      const seconds = await site.secondsUntil(id, 'pass off0');
      expect(seconds).toBeGreaterThanOrEqual(least);
      expect(seconds).toBeLessThan(most);
    },
  );

  test('the catch-up ends if its last node is revoked', async () => {
    const { id, site } = await withLateNode();
    const hardware = { mac_address: 'aa:01', bmc_serial: '' };
    await site.commit({ type: 'RegisterNode', author, node_id: 'n3', hardware });
    expect(await site.secondsUntil(id, 'settle', 10)).toBe(Infinity);
    await site.commit({ type: 'RevokeNode', author, node_id: 'n3' });
    expect(await site.secondsUntil(id, 'settle', 10)).toBeLessThan(2);
  });

  test('a late node can leave its virtual cluster', async () => {
    const { site } = await withLateNode();
    await site.commit({ type: 'AssignNode', author, node_id: 'n3', vcluster_id: null });
    await site.pass(5);
    expect(site.warnings).toEqual([]);
  });

  test('a new rollout still sees all nodes', async () => {
    const { site } = await withLateNode();
    const id = await site.submit({ kernel: { 'vm.b': '1' } });
    await site.secondsUntil(id, 'complete');
    expect(site.steps(id).slice(0, 2)).toEqual(['wave n1', 'pass n1']);
  });

  test('failures stop the change before it reaches the nodes that still wait', async () => {
    const site = await aSite({ nodes: ['n1', 'n2', 'n3'] });
    site.node('n3').follow(hasJob);
    const id = await site.submit(SYSCTL, { drain: true, max_down: '2' });
    await site.secondsUntil(id, 'complete');
    const warn = vi.spyOn(site.group.leader.host.log, 'warn');
    for (const name of ['n1', 'n2']) site.node(name).follow(checks('failed'));
    await site.secondsUntil(id, 'pause');
    expect(warn.mock.calls).toMatchObject([
      [{ step: 'pause' }, 'a committed rollout has failed and was stopped'],
    ]);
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

  test('names no end of jobs for nodes that have none', async () => {
    const { id, site } = await abortedUnderJobs([]);
    for (const name of ['n1', 'n2']) site.node(name).switchOff();
    expect(site.group.leader.parts.driver.jobsEndOf(['n1', 'n2', 'unknown'])).toBeUndefined();
    site.group.leader.parts.driver.stop();
    expect(await site.status(id)).not.toHaveProperty('jobs_end_by');
    expect(site.group.leader.parts.driver.jobsEndOf(['n1'])).toBeUndefined();
  });

  test('continues next to a newer rollout', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    await site.steer(await site.submit({ kernel: { 'vm.b': '1' } }), 'pause');
    site.node('n1').follow(checks('passed'));
    expect(await site.secondsUntil(id, 'revert n1', 30)).toBeLessThan(5);
  });

  test('takes no step from a round that was under way when its leader stopped', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    const { driver, fleet } = site.group.leader.parts;
    const byName = fleet.byName.bind(fleet);
    vi.spyOn(fleet, 'byName').mockImplementationOnce(() => (driver.stop(), byName()));
    await site.submit({ kernel: { 'vm.b': '1' } });
    site.node('n1').follow(checks('passed'));
    expect(await site.secondsUntil(id, 'revert n1', 30)).toBe(Infinity);
  });

  test('waits after a restore until an administrator resumes it', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    site.state.pauseAfterRestore();
    site.node('n1').switchOff();
    expect(await site.secondsUntil(id, 'revert n1', 200)).toBe(Infinity);
    expect(site.warnings).toEqual([]);
    await site.steer(id, 'resume');
    expect(await site.secondsUntil(id, 'revert n1')).toBeLessThan(100);
  });

  test('gives a silent node its whole limit again after a time in which the clocks disagreed', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    site.node('n1').switchOff();
    const isDecided = vi.spyOn(site.group.leader.host.clock, 'isDecided', 'get').mockReturnValue(false);
    await site.pass(200);
    isDecided.mockRestore();
    expect(await site.secondsUntil(id, 'revert n1')).toBeCloseTo(90, -1);
  });

  test('reverts a node that has been silent for its whole limit', async () => {
    const { id, site } = await abortedUnderJobs([undefined, undefined]);
    site.node('n1').switchOff();
    expect(await site.secondsUntil(id, 'revert n1')).toBeCloseTo(90, -1);
  });
});
