/** An approval plans its change again, because the nodes and the rollouts can have changed since the request. */
import { status } from '@grpc/grpc-js';
import { fromJson, journal, toJson } from '@pact-journal/journal-proto';
import type { ChangeOutcome, DeliveryOptions, Effect } from '@pact-journal/journal-state/internal/effect';
import { aCommit, aRollback } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { ADMIN, aSite, checks, SYSCTL, type Site } from '../site.ts';
import { approve, decide, entry, notesOf, NOW, OPERATOR, rollback, send } from './requests.ts';

const SITE = { nodes: ['n1'], policy: { two_person_approval: true } };

const refusal = (reason: string) => ({
  code: status.FAILED_PRECONDITION,
  message: expect.stringMatching(`its author must send it again: .*${reason}`),
});

async function switchOff(site: Site) {
  site.node('n1').switchOff();
  await site.pass(60);
}

const openRequests = ({ state }: Site) => state.approvals(state.clock).map(({ sequence }) => sequence);

async function notesForApprover({ group }: Site, sequence: number, user = ADMIN) {
  const request = journal.DescribeEffectRequest.create({ sequence });
  const { effect } = await group.run(
    group.leader.call(user, journal.ChangeServiceDefinition.describeEffect, request),
  );
  return notesOf({ effect: fromJson<Effect>(effect, 'effect') });
}

describe('a new address that was requested while its node was off', () => {
  async function requestAddress() {
    const site = await aSite(SITE);
    await switchOff(site);
    const value = toJson(aCommit({ Node: 'n1' }, { network: { eth0: 'ip=10.0.0.1/24' } }));
    const { result } = await site.request({ subject: { $case: 'entry', value } });
    site.node('n1').follow();
    await site.pass(5);
    return { request: fromJson<ChangeOutcome>(result, 'result').sequence ?? -1, site };
  }

  test('cannot be approved while the node runs, and the request stays open', async () => {
    const { request, site } = await requestAddress();
    await expect(approve(site, request)).rejects.toMatchObject(refusal('needs a reboot on n1'));
    expect(site.state.effectiveItem({ Node: 'n1' }, 'network', 'eth0')).toBeUndefined();
    expect(openRequests(site)).toEqual([request]);
  });

  test('shows its approver why it cannot be approved', async () => {
    const { request, site } = await requestAddress();
    expect(await notesForApprover(site, request)).toMatch(
      /it cannot be approved now: .*needs a reboot on n1/u,
    );
  });

  test('can be denied while the node runs', async () => {
    const { request, site } = await requestAddress();
    await decide(site, request, 'rejected');
    expect(openRequests(site)).toEqual([]);
  });
});

test('a request cannot be approved if a rollout of the same item has needed a reboot since then', async () => {
  const site = await aSite(SITE);
  const request = await site.submit({ kernel: { 'vm.a': '2' } });
  const { sequence = -1 } = await approve(site, await site.submit(SYSCTL, { reboot: true }));
  await site.steer(sequence, 'abort');
  await expect(approve(site, request)).rejects.toMatchObject(refusal('add --reboot'));
  expect(site.state.effectiveItem({ Node: 'n1' }, 'kernel', 'vm.a')).toBeUndefined();
});

test.each<[string, DeliveryOptions, string]>([
  ['is rolled out', {}, 'rollout'],
  ['is committed at once with --now', { now: true }, 'commit'],
])('a change whose node has started since the request %s', async (_, options, outcome) => {
  const site = await aSite(SITE);
  await switchOff(site);
  const request = await site.submit(SYSCTL, options);
  site.node('n1').follow();
  await site.pass(5);
  expect(await approve(site, request)).toMatchObject({ outcome });
});

test('an approver sees the plan of a request, or that its author has passed --now', async () => {
  const site = await aSite(SITE);
  const planned = await site.submit();
  const urgent = await site.submit({ kernel: { 'vm.b': '1' } }, { now: true });
  expect(await notesForApprover(site, planned)).toMatch(/this will be a rollout.*after each wave/su);
  expect(await notesForApprover(site, planned)).not.toContain('--now');
  expect(await notesForApprover(site, urgent)).toContain('its author has passed --now');
  await decide(site, urgent, 'rejected');
  expect(await notesForApprover(site, urgent)).not.toContain('--now');
});

test('a request has no note about an immediate commit, but its approval has one', async () => {
  const site = await aSite(SITE);
  await switchOff(site);
  const subject = { $case: 'entry', value: toJson(aCommit({ VCluster: 'lab' }, SYSCTL)) } as const;
  const held = { outcome: 'approval', replaces: [], notes: [] };
  expect(await send(site, subject, {}, { dryRun: true })).toEqual(held);
  const { sequence = -1, ...rest } = await send(site, subject);
  expect(rest).toEqual(held);
  expect((await approve(site, sequence)).notes).toEqual([expect.stringContaining('takes effect at once')]);
});

test.each<[string, DeliveryOptions, number]>([
  ['replaces an open rollout of the same item', {}, 1],
  ['waits for that rollout with --queue', { queue: true }, 2],
])('an approved change %s', async (_, options, openCount) => {
  const site = await aSite(SITE);
  site.node('n1').follow(checks('checking'));
  await approve(site, await site.submit());
  const { replaces } = await approve(site, await site.submit({ kernel: { 'vm.a': '2' } }, options));
  expect([site.state.rollouts.active.length, replaces.length]).toEqual([openCount, 2 - openCount]);
});

test('an approved rollback is rolled out, and restores the earlier value', async () => {
  const site = await aSite({ nodes: ['n1'] });
  const first = await site.submit(SYSCTL, { now: true });
  await site.submit({ kernel: { 'vm.a': '2' } }, { now: true });
  await site.setPolicy(SITE.policy);
  const { sequence: request = -1 } = await send(site, rollback(first));
  const { sequence = -1 } = await approve(site, request);
  await site.secondsUntil(sequence, 'complete');
  expect(site.state.effectiveItem({ Node: 'n1' }, 'kernel', 'vm.a')?.value).toBe('1');
});

test('an approver who cannot read what a rollback restores sees no plan, but the rollback is rolled out', async () => {
  const site = await aSite({ nodes: ['n1'] });
  await site.assign('n1', 'ml');
  const { sequence = -1 } = await send(site, entry(aCommit({ VCluster: 'ml' }, SYSCTL)), NOW);
  await site.assign('n1', 'lab');
  await site.setPolicy(SITE.policy);
  await switchOff(site);
  const { sequence: request = -1 } = await send(site, entry(aRollback({ Node: 'n1' }, sequence)));
  site.node('n1').follow();
  await site.pass(5);
  expect(await notesForApprover(site, request)).toContain('this will be a rollout');
  expect(await notesForApprover(site, request, OPERATOR)).toBe('');
  expect(await approve(site, request, OPERATOR)).toMatchObject({ outcome: 'rollout' });
});
