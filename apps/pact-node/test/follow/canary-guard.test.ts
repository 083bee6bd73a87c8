/** An untested canary drains itself even if its rounds cannot look at its reservation. */
import { mkdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { CanaryGuard } from '../../src/follow/canary-guard.ts';
import { OUTAGE } from '../slurm/cluster.ts';
import { ComputeNode } from '../slurm/compute-node.ts';
import { JournalModel } from './journal-model.ts';
import { ObserverModel } from './observer-model.ts';

const DRAIN = 'NodeName=n1 State=DRAIN Reason=pact-rollout';
const UNTESTED = { isUntested: true, rollout: { id: 7, healthySeconds: 30, phase: 'try', isLive: true } };

/** Its lease ends after ten minutes. */
function canary() {
  const node = new ComputeNode();
  mkdirSync(node.host.state, { recursive: true });
  const time = new ObserverModel(node);
  node.reservations.add('pact-test-7', 'n1', { end: 600 });
  const guard = new CanaryGuard(node.host);
  const follow = async (fields: object, seconds: number) => {
    await guard.follow({ ...new JournalModel().bundle.header, ...fields });
    await time.pass(seconds);
  };
  return { follow, node, time };
}

it('drains once before its lease ends if no member answers', async () => {
  const { follow, node, time } = canary();
  await follow(UNTESTED, 470);
  expect(node.nodeUpdates).toEqual([]);
  await time.pass(40);
  expect(node.nodeUpdates).toEqual([DRAIN]);
  node.enter('IDLE');
  await time.pass(600);
  expect(node.nodeUpdates).toEqual([DRAIN]);
});

it('drains at once in an emergency, and repeats a drain that has failed', async () => {
  const { follow, node, time } = canary();
  node.on(/show node/u, () => (node.now < 10 ? OUTAGE : undefined));
  await follow({ ...UNTESTED, mode: 'emergency' }, 5);
  expect(node.nodeUpdates).toEqual([]);
  await time.pass(60);
  expect(node.nodeUpdates).toEqual([DRAIN]);
});

it('drains if the rollout has ended before the node learns of its emergency', async () => {
  const { follow, node } = canary();
  await follow(UNTESTED, 10);
  await follow({ mode: 'emergency' }, 1);
  expect(node.nodeUpdates).toEqual([DRAIN]);
});

it.each([{}, { mode: 'emergency' }])('leaves a tested node alone: %j', async (fields) => {
  const { follow, node } = canary();
  await follow(UNTESTED, 10);
  await follow({ rollout: UNTESTED.rollout }, 10);
  await follow({ rollout: UNTESTED.rollout, ...fields }, 1_200);
  expect(node.calls).toEqual([]);
});
