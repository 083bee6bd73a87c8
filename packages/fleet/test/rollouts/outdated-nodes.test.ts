/** A pact-node from before the oldest release gets commits, but never passes a rollout, and holds up neither it nor its revert. */
import { aRollback } from '@pact-journal/journal-state/testing';
import { fromJson, toJson } from '@pact-journal/journal-proto';
import type { ChangeOutcome } from '@pact-journal/journal-state/internal/effect';
import { describe, expect, test } from 'vitest';
import { aSite, checks, hasJob, SYSCTL, type Site } from '../site.ts';
import { rollback, send, sysctl } from './requests.ts';

const NEEDS = 'needs a newer pact-node';

/** The node reports success for everything. */
const outdate = (site: Site, name: string, level: number | undefined = 16) =>
  site.node(name).follow((header) => ({ ...checks('passed')(header), level }));

const listed = async (site: Site, id: number) =>
  (await site.status(id)).nodes
    .map(({ names, output, state }) => `${names} ${state} ${output}`.trim())
    .sort();

const hasChange = (site: Site, Node: string): boolean =>
  site.state.rollouts.deviationsOf(Node).length === 0 &&
  site.state.effectiveItem({ Node }, 'kernel', 'vm.a') !== undefined;

describe('a running one', () => {
  test.each([
    ['rolling', {}],
    ['strict', { rollout: undefined }],
  ])('makes the leader refuse a %s rollout and its plan, and is named with the step', async (_, policy) => {
    const site = await aSite({ policy });
    outdate(site, 'n2');
    site.node('n3').follow(() => ({ level: undefined }));
    const { entryCount } = site.state;
    for (const dryRun of [true, false])
      await expect(send(site, sysctl('1'), { waves: '1,100%' }, { dryRun })).rejects.toThrow(
        `n[2-3]: ${NEEDS} to take part in a rollout: install pact-node 0.21 or newer there, or commit without checks with --now`,
      );
    expect(site.state.entryCount).toBe(entryCount);
  });

  test('ends a rollout that has no wave yet, and is named with the step', async () => {
    const site = await aSite();
    const id = await site.submit();
    outdate(site, 'n2');
    await site.pass(5);
    expect(await site.status(id)).toMatchObject({
      state: 'undone',
      wave: 0,
      reason: expect.stringContaining('install pact-node 0.21 or newer there'),
    });
    expect(await listed(site, id)).toEqual([`n2 failed ${NEEDS}`]);
  });

  test('gets a commit', async () => {
    const site = await aSite();
    const node = outdate(site, 'n2');
    const sequence = await site.submit(SYSCTL, { now: true });
    await site.pass(1);
    expect(node.header?.sequence).toBe(sequence);
  });

  test('makes the leader refuse a rollback that no other running node can try', async () => {
    const site = await aSite({ nodes: ['n1'] });
    await site.assign('off1', 'lab');
    const first = await site.submit({ kernel: { 'vm.a': '0' } }, { now: true });
    await site.submit(SYSCTL, { now: true });
    outdate(site, 'n1');
    await expect(send(site, rollback(first))).rejects.toThrow(`n1: ${NEEDS}`);
  });

  test('does not stop a rollback', async () => {
    const site = await aSite();
    const first = await site.submit({ kernel: { 'vm.a': '0' } }, { now: true });
    await site.submit(SYSCTL, { now: true });
    outdate(site, 'n1');
    const value = toJson(aRollback({ VCluster: 'lab' }, first));
    const { result } = await site.request({ subject: { $case: 'entry', value } });
    const id = fromJson<ChangeOutcome>(result, 'result').sequence ?? -1;
    await site.secondsUntil(id, 'settle');
    expect(await listed(site, id)).toEqual([`n1 off ${NEEDS}`, 'n[2-3] passed']);
  });
});

test('a node of the oldest release passes', async () => {
  const site = await aSite();
  outdate(site, 'n1', 17);
  const id = await site.submit();
  await site.secondsUntil(id, 'complete');
  expect(await listed(site, id)).toEqual(['n[1-3] passed']);
});

describe('one that appears after the first wave', () => {
  async function withLateNode(options = {}) {
    const site = await aSite();
    site.node('n1').follow(checks('checking'));
    site.node('n3').switchOff();
    const id = await site.submit(SYSCTL, options);
    await site.secondsUntil(id, 'wave n1');
    outdate(site, 'n3');
    await site.pass(5);
    expect(await listed(site, id)).toContain(`n3 off ${NEEDS}`);
    site.node('n1').follow(checks('passed'));
    await site.secondsUntil(id, 'complete');
    await site.pass(60);
    return { id, site };
  }

  test('gets a change without a drain at the commit, and the rollout ends', async () => {
    const { id, site } = await withLateNode();
    expect([site.steps(id).at(-1), hasChange(site, 'n3')]).toEqual(['settle', true]);
    expect(await listed(site, id)).toEqual([`n3 off ${NEEDS}`, 'n[1-2] passed']);
  });

  test('keeps its values if it must drain, and catches up after its upgrade', async () => {
    const { id, site } = await withLateNode({ drain: true });
    expect([(await site.status(id)).catch_up, hasChange(site, 'n3')]).toEqual(['resting', false]);
    expect(await listed(site, id)).toEqual([`n3 off ${NEEDS}`, 'n[1-2] passed']);
    site.node('n3').follow(checks('passed'));
    await site.secondsUntil(id, 'settle');
    expect(await listed(site, id)).toEqual(['n[1-3] passed']);
  });
});

describe('one that is already in a wave', () => {
  async function inFirstWave(options = {}, policy = {}) {
    const site = await aSite({ policy });
    site.node('n1').follow(checks('checking'));
    const id = await site.submit(SYSCTL, options);
    await site.secondsUntil(id, 'wave n1');
    return { id, site };
  }

  test('is set aside, and another node becomes the canary', async () => {
    const { id, site } = await inFirstWave();
    outdate(site, 'n1');
    await site.secondsUntil(id, 'settle');
    expect(site.steps(id).slice(0, 4)).toEqual(['wave n1', 'aside n1', 'wave n2', 'pass n2']);
    expect(await listed(site, id)).toEqual([`n1 aside ${NEEDS}`, 'n[2-3] passed']);
  });

  test('still reports a failure', async () => {
    const { id, site } = await inFirstWave();
    site.node('n1').follow((header) => ({ ...checks('failed')(header), level: 16 }));
    await site.secondsUntil(id, 'undo');
    expect((await site.status(id)).reason).toBe('wave 1 failed');
  });

  test('ends a rollout that has no other node to try it', async () => {
    const { id, site } = await inFirstWave();
    for (const name of ['n1', 'n2', 'n3']) outdate(site, name);
    expect(await site.secondsUntil(id, 'undo')).toBeLessThan(5);
    expect(await listed(site, id)).toEqual([`n1 failed ${NEEDS}`]);
  });

  test('reverts a strict rollout', async () => {
    const { id, site } = await inFirstWave({ waves: '1,100%' }, { rollout: undefined });
    outdate(site, 'n1');
    expect(await site.secondsUntil(id, 'undo')).toBeLessThan(5);
    expect(await listed(site, id)).toEqual([`n1 failed ${NEEDS}`]);
  });
});

test.each([{ drain: true }, { reboot: true }])(
  'a revert does not wait for one that has passed: %j',
  async (options) => {
    const site = await aSite();
    site.node('n2').follow(hasJob);
    site.node('n3').follow(hasJob);
    const id = await site.submit(SYSCTL, options);
    await site.secondsUntil(id, 'pass n1');
    site.node('n1').follow((header) => ({ ...hasJob(header), level: undefined, boot: undefined }));
    await site.pass(2);
    await site.steer(id, 'abort');
    expect(await site.secondsUntil(id, 'settle')).toBeLessThan(5);
    const { others = [] } = (await site.status(id)).undo ?? {};
    expect(others.map(({ reason }) => reason)).toEqual('reboot' in options ? [NEEDS] : []);
  },
);
