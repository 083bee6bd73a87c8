/** The condition that people see while a node boots, follows its changes, fails and leaves. */
import { entrySeq, SYSTEM_IDENTITY } from '@pact-journal/journal-state';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { countOverview } from '../../src/rollouts/overview-counts.ts';
import { asNode, send } from '../requests/http.ts';
import { ADMIN, aSite, checks, hasJob, SYSCTL, type Site } from '../site.ts';
import { explain, list, poll, problems, verdictOf } from './nodes.ts';

const NO_CONTACT = 'silent: no contact since the members started';
const HAS_LEFT = 'silent: its connection has ended';
const commit = (site: Site, Node = 'n1') =>
  site.commit({ type: 'AppendEntry', entry: aCommit({ Node }, SYSCTL) });
const timeOf = ({ state }: Site, sequence: number) =>
  [...state.entries({})].find((each) => each.sequence === sequence)?.timestamp;

describe('a node with pact-node', () => {
  test.each([
    ['after its connection ends', 15, false],
    ['after it has fetched a bundle to apply', 180, true],
  ])('has left if it does not return %s', async (_, seconds, fetches) => {
    const site = await aSite({ nodes: ['n1'] });
    site.node('n1').switchOff();
    if (fetches) site.node('n1').requests.fetch();
    await site.pass(seconds);
    expect(await verdictOf(site)).toBe('current');
    await site.pass(1);
    expect(await verdictOf(site)).toBe(HAS_LEFT);
    expect((await explain(site)).heardAgoMs).toBe((seconds + 1) * 1000);
  });

  test('is outdated from a commit for it until it has applied that commit', async () => {
    const site = await aSite({ nodes: ['n1', 'n2'] });
    poll(site);
    await commit(site, 'n2');
    await site.pass(1);
    expect(await explain(site)).toMatchObject({ condition: 'current', since: undefined, heardAgoMs: 0 });
    const since = timeOf(site, await commit(site));
    await site.pass(1);
    site.node('n1').requests.fetch();
    poll(site);
    await site.pass(1);
    expect(await explain(site)).toMatchObject({ condition: 'outdated', reason: 'still applying', since });
    site.node('n1').follow();
    expect(await verdictOf(site)).toBe('current');
  });

  test.each([
    ['that the journal lacks', {}, 1],
    ['of another history', { stamp: 'other' }, 0],
  ])('is not current because it reports an entry %s', async (_, progress, ahead) => {
    const site = await aSite({ nodes: ['n1'] });
    // Otherwise the member keeps what it has found for the same stamp.
    await poll(site, { stamp: 'old' }).response;
    poll(site, { ...progress, applied: (await commit(site)) + ahead });
    await site.pass(1);
    expect(await verdictOf(site)).toBe('outdated: still applying');
  });

  test.each([
    [['network ib0: needs reboot'], 'outdated: network ib0: needs reboot'],
    [['the node has an emergency'], 'outdated: the node has an emergency'],
    [['unit:a.service: still starts'], 'outdated: unit:a.service: still starts'],
    [['network ib0: needs reboot', 'mounts /a: not mounted'], 'failed: mounts /a: not mounted'],
  ])('that reports %j is %s', async (texts, verdict) => {
    const site = await aSite({ nodes: ['n1'] });
    poll(site, problems(...texts));
    expect(await verdictOf(site)).toBe(verdict);
    poll(site);
    expect(await verdictOf(site)).toBe('current');
  });

  test('in a wave shows its rollout, and since when it is checked', async () => {
    const site = await aSite({ nodes: ['n1', 'n2'] });
    site.node('n1').follow(checks('checking'));
    const id = await site.submit();
    await site.secondsUntil(id, 'wave n1');
    const since = site.state.clock;
    await site.pass(5);
    expect(await explain(site)).toMatchObject({ reason: `rollout-${String(id)}: checking`, since });
    expect(await explain(site, 'n2')).toMatchObject({ reason: '', since: undefined });
  });

  test('is outdated while its job holds back a committed rollout', async () => {
    const site = await aSite();
    site.node('n3').follow(hasJob);
    const id = await site.submit(SYSCTL, { drain: true });
    await site.secondsUntil(id, 'complete');
    await site.pass(1);
    expect(await explain(site, 'n3')).toMatchObject({
      condition: 'outdated',
      reason: `rollout-${String(id)}: waiting`,
      since: timeOf(site, id),
    });
  });
});

describe('a node without pact-node', () => {
  async function newNode() {
    const site = await aSite({ nodes: [] });
    await site.assign('n1');
    const request = async (path: string, sent = {}) =>
      (await send(site.group.leader, `/boot/${path}`, { identity: asNode('n1'), ...sent }).response).status;
    const report = (lines = '') =>
      request('n1/report', { body: `version ${String(site.state.entryCount - 1)}\n${lines}` });
    return { report, request, site };
  }

  test('is current after its boot, outdated after a commit, and silent after two hours', async () => {
    const { request, site } = await newNode();
    expect(await request('n1.tar', { identity: ADMIN })).toBe(200);
    expect(await verdictOf(site)).toBe(NO_CONTACT);
    await request('n1.tar');
    expect(await verdictOf(site)).toBe('current');
    await commit(site);
    await site.pass(7200);
    expect(await verdictOf(site)).toBe('outdated: changed since its boot');
    expect((await list(site, { withinMs: 60_000 })).nodes).toMatchObject([{ condition: 'silent' }]);
    await site.pass(1);
    expect(await verdictOf(site)).toBe('silent: no recent boot or report');
  });

  test('stays in contact with its reports, and is drifted while one has a difference', async () => {
    const { report, request, site } = await newNode();
    await commit(site);
    await request('n1.tar');
    await site.pass(7000);
    await Promise.all([report('kernel vm.a'), site.pass(1000)]);
    expect(await verdictOf(site)).toBe('drifted: kernel vm.a differs');
  });

  test('shows a refused boot until the next one succeeds', async () => {
    const { request, site } = await newNode();
    await site.assign('n2');
    expect(await request('n2.tar')).toBe(403);
    expect(await verdictOf(site)).toBe('silent: boot refused: it asked for another node or virtual cluster');
    expect((await explain(site)).heardAgoMs).toBeUndefined();
    expect(await verdictOf(site, 'n2')).toBe(NO_CONTACT);
    await request('self.tar');
    expect(await verdictOf(site)).toBe('current');
  });
});

describe('the list of conditions', () => {
  test('groups nodes in their natural order, and continues after a name', async () => {
    const site = await aSite({ nodes: ['n10', 'n2', 'n9', 'n1'] });
    await site.assign('n3');
    const names = async (after?: string) =>
      (await list(site, { after })).nodes.map(({ condition, nodeIds }) => [condition, ...nodeIds].join(' '));
    expect(await names()).toEqual(['current n1 n2 n9 n10', 'silent n3']);
    expect(await names('n3')).toEqual(['current n9 n10']);
    await site.assign('n4');
    await site.pass(1);
    expect(await names('n2')).toEqual(['silent n3 n4', 'current n9 n10']);
  });

  test('has the earliest start of the waits in a group', async () => {
    const site = await aSite();
    const times = [];
    for (const name of ['n2', 'n3', 'n1']) {
      site.node(name).switchOff();
      times.push(timeOf(site, await commit(site, name)));
      await site.pass(1);
    }
    expect((await list(site)).nodes).toMatchObject([{ nodeIds: ['n1', 'n2', 'n3'], since: times[0] }]);
  });

  test('leaves out a decommissioned node, which an explanation still describes', async () => {
    const site = await aSite({ nodes: ['n1', 'n2'] });
    await site.commit({ type: 'RevokeNode', node_id: 'n1', author: anIdentity() });
    expect((await list(site)).nodes).toMatchObject([{ nodeIds: ['n2'] }]);
    expect(await verdictOf(site)).toBe('silent: decommissioned');
    await expect(explain(site, 'n7')).rejects.toThrow('n7');
  });
});

test('an explanation lists the values of the node itself and the temporary ones', async () => {
  const site = await aSite({ nodes: ['n1'] });
  await commit(site);
  await site.commit({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.b': '1' } }) });
  await site.commit({
    type: 'AppendEntry',
    entry: aCommit({ VCluster: 'lab' }, { kernel: { 'vm.c': '1' } }, { ttl_seconds: 3600 }),
  });
  expect((await explain(site)).keys.toSorted((a, b) => a.setBy - b.setBy)).toMatchObject([
    { key: 'vm.a', origin: 'node', expiresAt: undefined },
    { key: 'vm.c', expiresAt: '2026-01-01T01:00:01.000Z' },
  ]);
});

test('the newest contact with any member counts, and members without a response are named', async () => {
  const site = await aSite({ members: 3, nodes: ['n1'] });
  const [first = 0, second = 0] = [1, 2, 3].filter((id) => site.group.member(id) !== site.group.leader);
  const fails = () => problems('mounts /a: not mounted');
  for (const [memberId, script, condition] of [
    [first, fails, 'failed'],
    [second, checks('passed'), 'current'],
    [first, fails, 'failed'],
  ] as const) {
    site.node('n1').follow(script, memberId);
    await site.pass(1);
    expect(await list(site)).toMatchObject({ nodes: [{ condition }], silentMembers: [] });
  }
  await site.group.stopMember(first);
  await site.pass(20);
  expect(await list(site)).toMatchObject({ nodes: [{ condition: 'silent' }], silentMembers: [first] });
  expect((await explain(site)).silentMembers).toEqual([first]);
});

test('a node that is set aside has failed, although it reports that its own check has passed', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  const node = site.node('n1').follow(checks('checking'));
  const id = entrySeq(await site.submit());
  await site.secondsUntil(id, 'wave n1');
  await site.commit({
    type: 'StepRollout',
    author: SYSTEM_IDENTITY,
    nodes: ['n1'],
    rollout: { id, step: 'aside' },
  });
  node.follow(checks('passed'));
  expect(await verdictOf(site)).toBe(`failed: rollout-${id}: set aside`);
  const { host, parts } = site.group.leader;
  expect((await countOverview(host, parts)).nodes).toMatchObject({ failed: 0, 'set-aside': 1 });
});
