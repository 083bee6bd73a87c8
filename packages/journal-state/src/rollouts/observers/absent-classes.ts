/**
 * With power saving, a whole class of nodes can be off during a rollout. After the commit, Slurm would start such a node for a user's
 * job, which would then be the first test of the change on that class. So a person must decide before the commit.
 */
import { foldNames } from '../../parse/fold-names.ts';
import type { ComputeNodeId } from '../../types.ts';
import type { Census } from '../census.ts';
import { JOB_CHECK, onePerProof, unprovenAmong } from './proofs.ts';
import { pauseFor, type Pause } from './required.ts';

const CAUSE = ': all nodes are off or in an emergency in the class of ';
/** The reason of a step has at most 4,096 characters. */
const NAMES_LENGTH_MAX = 3_000;

/** Returns those of these nodes that still need a proof. One that Slurm has out of service gets no job, and can be broken for months. */
export function untestedAmong(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  const { isOutOfService, runsSlurmd } = census.facts;
  return unprovenAmong(census, nodes).filter(
    (nodeId) => runsSlurmd?.(nodeId) === true && isOutOfService?.(nodeId) !== true,
  );
}

/** Returns undefined if a person has resumed the rollout after a pause for the same classes, and no test has begun since. */
export function pauseForAbsentClasses(census: Census): Pause | undefined {
  const { by, facts, rollout } = census;
  const absent = onePerProof(census, untestedAmong(census, by.off).toSorted());
  if (absent.length === 0) return undefined;
  const pause = pauseFor(JOB_CHECK, CAUSE + foldNames(absent).slice(0, NAMES_LENGTH_MAX));
  const pausedAt = rollout.unknown?.entry ?? 0;
  const isAccepted = pausedAt > (rollout.survey?.entry ?? 0) && facts.reasonOf?.(pausedAt) === pause.reason;
  return isAccepted ? undefined : pause;
}

export const isPausedForAbsentClasses = ({ rollout }: Census): boolean =>
  rollout.unknown?.reason?.includes(CAUSE) === true;
