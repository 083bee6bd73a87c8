/**
 * With power saving, a whole class of nodes can be off during a rollout. After the commit, Slurm would start such a node for a user's
 * job, which would then be the first test of the change on that class. So a person must decide before the commit.
 */
import type { ComputeNodeId } from '../../types.ts';
import type { Census } from '../census.ts';
import { absenceOf } from './absent-reason.ts';
import { hasMissedTest, onePerProof, unprovenAmong } from './proofs.ts';
import { pause, type UnknownPause } from './required.ts';

/** Returns the nodes that still need a proof. A node that Slurm has out of service gets no job, and can be broken for months. */
export function untestedAmong(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  const { isOutOfService, runsSlurmd } = census.facts;
  return unprovenAmong(census, nodes).filter(
    (nodeId) => runsSlurmd?.(nodeId) === true && isOutOfService?.(nodeId) !== true,
  );
}

/** Returns undefined if a person has resumed the rollout after a pause for the same classes, and no test has begun since. */
export function pauseForAbsentClasses(census: Census): UnknownPause | undefined {
  const { by, facts, nodes, rollout } = census;
  const lostCanaries = [...rollout.reached.keys()].filter(
    (nodeId) => hasMissedTest(census, nodeId) && nodes.get(nodeId)?.state === 'aside',
  );
  const absent = onePerProof(census, untestedAmong(census, [...by.off, ...lostCanaries]).toSorted());
  if (absent.length === 0) return undefined;
  const reason = absenceOf(absent);
  const pausedAt = rollout.unknown?.entry ?? 0;
  const isAccepted = pausedAt > (rollout.survey?.entry ?? 0) && facts.reasonOf?.(pausedAt) === reason;
  return isAccepted ? undefined : pause(reason);
}
