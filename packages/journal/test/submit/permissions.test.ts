/** The checks of a caller's rights that follow the planning, for a submitted change and for its approval. */
import { status } from '@grpc/grpc-js';
import { aCommit, aDelta, anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { securedMember } from './member.ts';

const author = anIdentity();
const ROLLOUT = { delivery: { waves: '1,100%' } };
const denied = (text: string) => ({
  grpcCode: status.PERMISSION_DENIED,
  message: expect.stringContaining(text),
});

async function site() {
  const member = await securedMember();
  const admin = member.as('root', 'pact-platform-admin');
  await admin.assignNodes(['n1', 'n2'], 'lab');
  await admin.assignNodes(['m1', 'm2'], 'ml');
  const requireApproval = () =>
    admin.setPolicy('lab', aPolicy('lab', { two_person_approval: true }), author, 'four eyes');
  const [operator, approver] = [member.as('first', 'pact-ops-lab'), member.as('second', 'pact-ops-lab')];
  return { ...member, admin, approver, operator, requireApproval };
}

describe('a node that moves to another virtual cluster during the planning', () => {
  const entry = aCommit({ Node: 'n1' }, { kernel: { 'vm.a': '1' } });

  it('does not get the change of its former operator', async () => {
    const { admin, operator, state, whilePlanning } = await site();
    whilePlanning(() => admin.assignNodes(['n1', 'n2'], 'ml'));
    await expect(operator.submit({ entry }, ROLLOUT)).rejects.toMatchObject(denied('n1'));
    expect(state.assignment('n1')).toBe('ml');
    expect(state.rollouts.active).toEqual([]);
  });

  it('does not get a change that its former operator approves', async () => {
    const { admin, approver, as, operator, requireApproval, state, whilePlanning } = await site();
    await requireApproval();
    const { sequence } = await operator.submit({ entry }, ROLLOUT);
    const move = await admin.submit({ author, move: ['n1'], to: 'ml' }, { delivery: { now: true } });
    whilePlanning(() =>
      as('third', 'pact-platform-admin').decideApproval(String(move.sequence), 'approved', author),
    );
    await expect(approver.decideApproval(String(sequence), 'approved', author)).rejects.toMatchObject(
      denied('n1'),
    );
    expect(state.assignment('n1')).toBe('ml');
    expect(state.rollouts.active).toEqual([]);
  });
});

describe('a change that would end all of a rollout for two virtual clusters', () => {
  const entry = aCommit({ VCluster: 'lab' }, { kernel: { 'vm.a': '2' } });
  const values = ['lab', 'ml'].map((VCluster) => ({
    scope: { VCluster },
    state_delta: aDelta({ kernel: { 'vm.a': '1' } }),
  }));
  const together = [
    { author, change: { groups: [], moves: [], values } },
    { delivery: { waves: '100%', together: true } },
  ] as const;

  it('is refused for the operator of one of them', async () => {
    const { admin, operator, state } = await site();
    const { sequence } = await admin.submit(...together);
    await expect(operator.submit({ entry }, ROLLOUT)).rejects.toMatchObject(
      denied('cannot abort that rollout'),
    );
    expect(state.rollouts.active.map(({ id }) => id)).toEqual([sequence]);
  });

  it('can be queued and approved by such operators', async () => {
    const { admin, approver, operator, requireApproval, state } = await site();
    await admin.submit(...together);
    await requireApproval();
    const { sequence } = await operator.submit({ entry }, { delivery: { ...ROLLOUT.delivery, queue: true } });
    await approver.decideApproval(String(sequence), 'approved', author);
    expect(state.rollouts.active.map(({ change }) => change.values.length)).toEqual([2, 1]);
  });

  it('cannot be approved by such an operator, but by an administrator', async () => {
    const { admin, approver, as, requireApproval, state } = await site();
    await admin.submit(...together);
    await requireApproval();
    const request = String((await admin.submit({ entry }, ROLLOUT)).sequence);
    const other = as('third', 'pact-platform-admin');
    const open = () => state.rollouts.active.map(({ change }) => change.values.length);
    await expect(approver.decideApproval(request, 'approved', author)).rejects.toMatchObject(
      denied('cannot abort that rollout'),
    );
    expect(open()).toEqual([2]);
    await other.decideApproval(request, 'approved', author);
    expect(open()).toEqual([1]);
  });
});

it('a request of a released method is committed as its client has chosen', async () => {
  const { approver, operator, requireApproval, state } = await site();
  await requireApproval();
  const { sequence } = await operator.append(aCommit({ VCluster: 'lab' }, { kernel: { 'vm.a': '1' } }));
  await approver.decideApproval(String(sequence), 'approved', author);
  expect(state.effectiveItem({ Node: 'n1' }, 'kernel', 'vm.a')?.value).toBe('1');
});
