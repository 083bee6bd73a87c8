/**
 * A change that can break jobs widens only after a job has started and ended on a changed node.
 *
 * Nodes share a proof if they have the same `NodeKind.jobProof`. Until one of them has passed, they join a wave only one at a time, as
 * the sample of a survey that awaits a job. Such a node passes only if the job and a step to another node work, or if a person resumes the rollout.
 */
import { namesNode } from '../../parse/scope.ts';
import { coversSign } from '../../parse/signs.ts';
import type { ActiveRollout } from '../../tables/rollouts.ts';
import type { ComputeNodeId } from '../../types.ts';
import { kindOf, mustDrain, type Census } from '../census.ts';
import type { RolloutFacts } from '../facts.ts';
import { witnessesIn } from '../in-service.ts';
import { rankOf } from '../order.ts';
import { settingsOf } from '../settings.ts';

export const JOB_CHECK = 'observer:job';
export const STEP_CHECK = 'observer:step';

/** Time limits do not tell which job really ends first, so the scheduler chooses the canary among this many nodes. */
const CANDIDATES_MAX = 128;

type ProofFacts = Pick<RolloutFacts, 'acceptedLosses' | 'isTogether' | 'kinds' | 'policyOf' | 'sharesDrains'>;

export const isTurnedOff = (facts: ProofFacts, nodeId: ComputeNodeId, check: string): boolean =>
  coversSign([...(facts.policyOf?.(nodeId)?.ignored_signs ?? []), ...(facts.acceptedLosses ?? [])], check);

/** Returns why no job can prove the change for this node, or undefined. */
export function whyNoProof(
  { change, plan }: Pick<ActiveRollout, 'change' | 'plan'>,
  facts: ProofFacts,
  nodeId: ComputeNodeId,
): string | undefined {
  const { observers = [] } = facts.policyOf?.(nodeId) ?? {};
  const { isTogether, tracksNodes } = settingsOf(plan, facts.isTogether);
  if (facts.sharesDrains !== true) return 'that needs feature level 16';
  if (observers.length === 0) return 'the policy names no observer';
  if (isTogether) return 'all nodes switch together';
  if (!tracksNodes) return 'the rollout is strict';
  if (isTurnedOff(facts, nodeId, JOB_CHECK)) return `${JOB_CHECK} is turned off`;
  const isMoved = change.moves.some(({ nodes }) => namesNode({ Nodes: nodes }, nodeId));
  return isMoved || facts.kinds?.get(nodeId)?.isLeaving === true ? 'the node gets another role' : undefined;
}

/** A node in a directory runs no jobs. */
const canProve = ({ facts, rollout }: Census, nodeId: ComputeNodeId): boolean =>
  !facts.reportOf(nodeId).isImage && whyNoProof(rollout, facts, nodeId) === undefined;

/** Returns the nodes that must wait for a proof. */
export function unprovenAmong(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  const proofOf = (nodeId: ComputeNodeId): string | undefined => kindOf(census, nodeId).jobProof;
  if (census.rollout.isResting === true || nodes.every((nodeId) => proofOf(nodeId) === undefined)) return [];
  const proven = new Set<string | undefined>([undefined]);
  for (const nodeId of witnessesIn(census, (kind) => kind?.jobProof))
    if (!proven.has(proofOf(nodeId)) && canProve(census, nodeId)) proven.add(proofOf(nodeId));
  return nodes.filter((nodeId) => !proven.has(proofOf(nodeId)) && canProve(census, nodeId));
}

/** Returns the nodes that could give the same proof as `first`. They are spread out, because neighbors often share a job. */
export function proofCandidates(
  census: Census,
  first: ComputeNodeId,
  observer: ComputeNodeId,
): readonly ComputeNodeId[] {
  const [{ by, facts }, kind] = [census, kindOf(census, first)];
  // An older observer would test all of them.
  if (mustDrain(census, first) || facts.reportOf(observer).lacksSlurm) return [first];
  const alike = by.ready.filter((nodeId) => {
    const other = kindOf(census, nodeId);
    return (
      other.jobProof === kind.jobProof &&
      rankOf(other) === rankOf(kind) &&
      !mustDrain(census, nodeId) &&
      facts.policyOf?.(nodeId)?.observers?.includes(observer) === true &&
      canProve(census, nodeId)
    );
  });
  const stride = Math.ceil(alike.length / (CANDIDATES_MAX - 1));
  return [...new Set([first, ...alike.filter((_, at) => at % stride === 0)])].sort();
}
