/** An approval plans its change again, because the nodes and the rollouts can have changed since the request. */
import { status } from '@grpc/grpc-js';
import { fromJson, policy, toJson } from '@pact-journal/journal-proto';
import type { ChangeOutcome, DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { aCommit } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { aSite, SYSCTL, type Site } from '../site.ts';

const APPROVER = aUser('second@example.org');
const SITE = { nodes: ['n1'], policy: { two_person_approval: true } };

const refusal = (reason: string) => ({
  code: status.FAILED_PRECONDITION,
  message: expect.stringMatching(`its author must send it again: .*${reason}`),
});

function decide({ group }: Site, request: number, decision: 'approved' | 'rejected') {
  const sent = policy.DecideApprovalRequest.create({ approvalId: String(request), decision });
  return group.run(group.leader.call(APPROVER, policy.PolicyServiceDefinition.decideApproval, sent));
}

async function approve(site: Site, request: number) {
  const { result = new Uint8Array() } = await decide(site, request, 'approved');
  return fromJson<ChangeOutcome>(result, 'result');
}

async function switchOff(site: Site) {
  site.node('n1').switchOff();
  await site.pass(60);
}

const openRequests = ({ state }: Site) => state.approvals(state.clock).map(({ sequence }) => sequence);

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
