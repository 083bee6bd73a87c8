/** Which nodes a rollout reaches, and which of them drain. */

import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test, vi } from 'vitest';
import { sleep } from '../../src/timers.ts';
import { aSite, checks, type Site } from '../site.ts';

const author = anIdentity();
const MOUNT = (options: string) => ({
  mounts: {
    '/home': { value: 'nas:/home', spec: { fs_type: 'nfs', options, read_only: false, source: 'nas:/home' } },
  },
});
const statesOf = async (site: Site, id: number) =>
  (await site.status(id)).nodes.map(({ names, state }) => `${names} ${state}`);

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

  test('of a queued change are found again as soon as its wait ends', async () => {
    const { id, site } = await withSlowSearch();
    const queued = await site.submit({ kernel: { 'vm.a': '2' } }, { queue: true });
    await site.pass(5);
    await site.steer(id, 'abort');
    expect(await site.secondsUntil(queued, 'wave')).toBeLessThan(10);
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

  test('are searched again after a change of the policy', async () => {
    const site = await aSite();
    site.node('n1').follow(checks('checking'));
    await site.secondsUntil(await site.submit(), 'wave');
    const search = vi.spyOn(site.group.leader.parts.fleet, 'byName');
    await site.setPolicy({ manage_packages: true });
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
