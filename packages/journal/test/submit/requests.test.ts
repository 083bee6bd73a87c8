/** The checks of a submitted change, its author, and the result of a retry. */
import { status } from '@grpc/grpc-js';
import {
  aCommit,
  aDelta,
  anEmergencyStart,
  anIdentity,
  aPolicy,
  aRollback,
} from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { securedMember } from './member.ts';

const author = anIdentity();
const LAB = { VCluster: 'lab' };
const SYSCTL = { kernel: { 'vm.a': '1' } };
const entry = aCommit(LAB, SYSCTL);
const change = { groups: [], moves: [], values: [{ scope: LAB, state_delta: aDelta(SYSCTL) }] };
const ROLLOUT = { delivery: { waves: '100%' } };
const FOUR_EYES = aPolicy('lab', { two_person_approval: true });

async function site(options?: Parameters<typeof securedMember>[0]) {
  const member = await securedMember(options);
  const admin = member.as('root', 'pact-platform-admin');
  await admin.assignNodes(['n1', 'n2'], 'lab');
  const newest = () => [...member.state.entries({})].at(-1);
  return { ...member, admin, newest };
}

describe('a submitted change', () => {
  it.each([
    ['an entry', { entry: { ...entry, message: 'why' } }],
    ['a change', { author, change, message: 'why' }],
    ['a move', { author, move: ['n1'], to: 'ml', message: 'why' }],
    ['a group', { author, group: 'g', nodes: ['n1'], message: 'why' }],
    ['a policy', { author, policy: aPolicy('lab', { emergency_allowed: false }), message: 'why' }],
  ])('keeps its message, and has the author of the credentials: %s', async (_, request) => {
    const { admin, newest } = await site();
    expect(await admin.submit(request)).toMatchObject({ outcome: 'commit' });
    expect(newest()).toMatchObject({
      author: { principal: 'root' },
      message: expect.stringMatching(/why$/u),
    });
  });

  it('moves each named node once, and keeps its author and its message in a rollout', async () => {
    const { admin, newest, state } = await site();
    await admin.submit({ author, move: ['n2', 'n1', 'n2'], to: 'ml', message: 'why' }, ROLLOUT);
    expect(state.rollouts.active).toMatchObject([
      { change: { moves: [{ from: 'lab', nodes: ['n1', 'n2'], to: 'ml' }] } },
    ]);
    expect(newest()).toMatchObject({ author: { principal: 'root' }, message: 'why' });
  });

  it('can remove a node, and delete a group', async () => {
    const { admin, state } = await site();
    await admin.submit({ author, group: 'g', nodes: ['n2', 'n1', 'n2'] });
    expect(state.nodeGroups.nodesOf('g')).toEqual(['n1', 'n2']);
    await admin.submit({ author, group: 'g', nodes: [] });
    await admin.submit({ author, move: ['n1'], to: null, remove: true });
    expect([[...state.groups()], state.nodeState('n1')]).toEqual([[], undefined]);
  });

  it('changes only the named fields of a policy', async () => {
    const { admin, state } = await site();
    const policy = aPolicy('lab', { emergency_allowed: false, two_person_approval: true });
    const { policy_ref } = await admin.submit({ author, policy, fields: ['emergency_allowed'] });
    expect(state.policy('lab')).toMatchObject({
      emergency_allowed: false,
      two_person_approval: false,
      policy_id: policy_ref,
    });
  });

  it('commits a policy at once, even with waves', async () => {
    const { admin } = await site();
    const policy = aPolicy('lab', { emergency_allowed: false });
    expect(
      await admin.submit({ author, policy }, { delivery: { waves: '100%', queue: true } }),
    ).toMatchObject({ outcome: 'commit' });
  });

  it('writes nothing in a dry run, and reports why the journal would refuse it', async () => {
    const { admin, state } = await site();
    await admin.submit({ author, policy: aPolicy('lab', { required_rollout: '1,100%' }) });
    const { entryCount } = state;
    await expect(admin.submit({ entry }, { dryRun: true, delivery: { now: true } })).rejects.toThrow(
      'requires a rollout',
    );
    expect(await admin.submit({ entry }, { dryRun: true, delivery: { waves: '1,100%' } })).toMatchObject({
      outcome: 'rollout',
    });
    expect(state.entryCount).toBe(entryCount);
  });
});

describe('a submitted change is refused', () => {
  it('if its entry is no change of the configuration', async () => {
    const { admin } = await site();
    await expect(admin.submit({ entry: anEmergencyStart({ Node: 'n1' }) })).rejects.toThrow(
      'must be Commit, Rollback or BootConfig',
    );
  });

  it('by the client if its entry has a change that would be dropped', async () => {
    const { admin, state } = await site();
    const { entryCount } = state;
    const mixedUp = { ...entry, change };
    await expect(admin.submit({ entry: mixedUp })).rejects.toThrow('entry.change: only the journal');
    expect(state.entryCount).toBe(entryCount);
  });

  it.each(['', 'x'.repeat(900), 'a\nb', 'a\u001B[2J'])('if its site has the name %j', async (name) => {
    const { admin } = await site();
    const policyRef = `site:${name}`;
    for (const request of [{ author, change, policyRef }, { entry: { ...entry, policy_ref: policyRef } }])
      await expect(admin.submit(request)).rejects.toThrow('the name of a site must have');
  });

  it('if it asks for --now and for a rollout', async () => {
    const { admin } = await site();
    await expect(admin.submit({ entry }, { delivery: { now: true, drain: true } })).rejects.toThrow(
      'excludes the options of a rollout',
    );
  });

  it('if it returns to an entry that does not exist', async () => {
    const { admin } = await site();
    await expect(admin.submit({ entry: aRollback(LAB, 99) }, ROLLOUT)).rejects.toThrow('99');
  });

  it('if an item is malformed, unless it is forced', async () => {
    const { admin } = await site();
    const items = { network: { eth0: 'ip=10.0.0.300/24' } };
    const values = [{ scope: LAB, state_delta: aDelta(items) }];
    for (const request of [{ entry: aCommit(LAB, items) }, { author, change: { ...change, values } }])
      await expect(admin.submit(request)).rejects.toMatchObject({ validationCode: 'malformed' });
    expect(await admin.submit({ entry: aCommit(LAB, items) }, { force: true })).toMatchObject({
      outcome: 'commit',
    });
  });

  it("if it uses the name of another role's site, even in a dry run", async () => {
    const { admin, as } = await site();
    await admin.submit({
      author,
      change: { ...change, values: [{ scope: 'Global', state_delta: aDelta(SYSCTL) }] },
      policyRef: 'site:main',
    });
    await expect(
      as('first', 'pact-ops-lab').submit({ author, change, policyRef: 'site:main' }, { dryRun: true }),
    ).rejects.toMatchObject({ grpcCode: status.PERMISSION_DENIED });
  });

  it('if it requires approvals that no one could give', async () => {
    const { admin } = await site({ hasProvider: false });
    await expect(admin.submit({ author, policy: FOUR_EYES })).rejects.toThrow('needs an OpenID provider');
    expect(await admin.submit({ author, policy: aPolicy('lab') })).toMatchObject({ outcome: 'commit' });
  });

  it('if it asks an embedded journal for a rollout', async () => {
    const { admin } = await site({ isEmbedded: true });
    await expect(admin.submit({ entry }, ROLLOUT)).rejects.toThrow('an embedded journal runs no rollouts');
    expect(await admin.submit({ entry })).toMatchObject({ outcome: 'commit' });
  });
});

describe('a retry with the same request ID', () => {
  const once = { ...ROLLOUT, requestId: 'request-0123456789' };

  it.each([
    ['an entry', { entry }],
    ['a change', { author, change }],
  ])('gets the first result, and does not replace a newer change: %s', async (_, request) => {
    const { admin, state } = await site();
    await admin.submit({ entry: aCommit(LAB, { kernel: { 'vm.a': '0' } }) }, ROLLOUT);
    const { outcome, replaces, sequence } = await admin.submit(request, once);
    const newer = await admin.submit({ entry: aCommit(LAB, { kernel: { 'vm.a': '2' } }) }, ROLLOUT);
    expect(await admin.submit(request, once)).toMatchObject({ outcome, replaces, sequence });
    expect(state.rollouts.active.map(({ id }) => id)).toEqual([newer.sequence]);
  });

  it('gets the result of a first attempt that ends during its planning', async () => {
    const { admin, state, whilePlanning } = await site();
    whilePlanning(() => admin.submit({ entry }, once));
    expect(await admin.submit({ entry }, once)).toMatchObject({ outcome: 'rollout' });
    expect(state.rollouts.active).toHaveLength(1);
  });

  it('gets the first result of an approval, which another request cannot repeat', async () => {
    const { admin, as, state } = await site();
    await admin.submit({ author, policy: FOUR_EYES });
    const request = String((await admin.submit({ entry }, ROLLOUT)).sequence);
    const approver = as('second', 'pact-ops-lab');
    const { requestId } = once;
    const first = await approver.decideApproval(request, 'approved', author, undefined, { requestId });
    expect(await approver.decideApproval(request, 'approved', author, undefined, { requestId })).toEqual(
      first,
    );
    await expect(approver.decideApproval(request, 'approved', author)).rejects.toThrow(
      'was approved by second',
    );
    expect(state.rollouts.active).toHaveLength(1);
  });
});
