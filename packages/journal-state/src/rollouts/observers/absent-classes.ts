/**
 * With power saving, a whole class of nodes can be off during a rollout. After the commit, Slurm would start such a node for a user's
 * job, which would then be the first test of the change on that class. So a person must decide before the commit.
 */
import { foldNames } from '../../parse/fold-names.ts';
import type { ComputeNodeId } from '../../types.ts';
import type { Census } from '../census.ts';
import { JOB_CHECK, unprovenAmong } from './proofs.ts';
import { pauseFor, type Pause } from './required.ts';

/** Returns those of these nodes that still need a proof. One that Slurm has out of service gets no job, and can be broken for months. */
export function untestedAmong(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  const { isOutOfService, runsSlurmd } = census.facts;
  return unprovenAmong(census, nodes).filter(
    (nodeId) => runsSlurmd?.(nodeId) === true && isOutOfService?.(nodeId) !== true,
  );
}

/** Returns undefined if a person has resumed the rollout after a pause for the same nodes. */
export function pauseForAbsentClasses(census: Census): Pause | undefined {
  const { by, facts, rollout } = census;
  const absent = untestedAmong(census, by.off);
  if (absent.length === 0) return undefined;
  const names = foldNames(absent.toSorted()).slice(0, 200);
  const pause = pauseFor(JOB_CHECK, `: no node of the same class as ${names} is available for a test job`);
  const isAccepted =
    rollout.unknown !== undefined && facts.reasonOf?.(rollout.unknown.entry) === pause.reason;
  return isAccepted ? undefined : pause;
}
