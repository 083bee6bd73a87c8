/** The hook `resume` on a node whose drain an observer has lifted. A drain that is restored after this hook would never end. */
import { expect, it } from 'vitest';
import { ACCOUNT } from './cluster.ts';
import { ComputeNode, DRAIN } from './compute-node.ts';

const RESUMES = 'NodeName=n1 State=RESUME';

/** Returns a node that `idle` has drained, and that is open again. */
async function opened(reservation: string, reserved = 'n1'): Promise<ComputeNode> {
  const node = new ComputeNode(['n1', 'n2']);
  await node.hook('idle', DRAIN);
  node.reservations.add(reservation, reserved, { users: ACCOUNT });
  node.calls.length = 0;
  return node.enter('IDLE');
}

it('waits until the observer has restored the drain, and then ends it', async () => {
  const node = await opened('pact-test-7');
  const restoredAt = node.now + 5;
  node.on(/show node/u, () => {
    if (node.now >= restoredAt && node.nodeUpdates.length === 0) node.enter('IDLE+DRAIN', 'pact-rollout');
    return undefined;
  });
  expect([await node.hook('resume'), node.nodeUpdates]).toEqual(['0', [RESUMES]]);
});

it('fails during a long test, and ends the drain in a later attempt', async () => {
  const node = await opened('pact-test-7');
  const job = node.addJob('n1', { user: ACCOUNT });
  expect([await node.hook('resume'), node.nodeUpdates]).toEqual(['1 an observer is testing n1', []]);
  job.state = 'COMPLETED';
  node.enter('IDLE+DRAIN', 'pact-rollout');
  expect([await node.hook('resume'), node.nodeUpdates]).toEqual(['0', [RESUMES]]);
});

it('succeeds if a person has resumed the reserved node, and no test runs', async () => {
  const node = await opened('pact-test-7');
  node.addJob('n1');
  expect([await node.hook('resume'), node.nodeUpdates]).toEqual(['0', []]);
});

it.each([
  ['course', 'n1'],
  ['pact-test-7', 'n2'],
])('does not wait for the reservation %s of %s', async (reservation, reserved) => {
  const node = await opened(reservation, reserved);
  const began = node.now;
  node.addJob('n1', { user: ACCOUNT });
  expect([await node.hook('resume'), node.now]).toEqual(['0', began]);
});
