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

type ProofFacts = Pick<RolloutFacts, 'acceptedLosses' | 'isTogether' | 'kinds' | 'policyOf'>;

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

/** Returns true for a canary that was set aside before its test. */
export const hasMissedTest = ({ rollout }: Census, nodeId: ComputeNodeId): boolean =>
  rollout.reached.get(nodeId)?.proof === 'missed';

export const proofOf = (census: Census, nodeId: ComputeNodeId): string | undefined =>
  kindOf(census, nodeId).jobProof;

/** Keeps the first node for each proof. */
export function onePerProof(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  const seen = new Set<string | undefined>();
  return nodes.filter((nodeId) => seen.size < seen.add(proofOf(census, nodeId)).size);
}

/** Returns the nodes that must wait for a proof. */
export function unprovenAmong(census: Census, nodes: readonly ComputeNodeId[]): readonly ComputeNodeId[] {
  if (census.rollout.isResting === true || nodes.every((nodeId) => proofOf(census, nodeId) === undefined))
    return [];
  const proven = new Set<string | undefined>([undefined]);
  for (const nodeId of witnessesIn(census, (kind) => kind?.jobProof))
    if (!proven.has(proofOf(census, nodeId)) && canProve(census, nodeId) && !hasMissedTest(census, nodeId))
      proven.add(proofOf(census, nodeId));
  return nodes.filter((nodeId) => !proven.has(proofOf(census, nodeId)) && canProve(census, nodeId));
}

/** Takes at most `count` nodes. They are spread out, because neighbors often share a job. */
export function spreadOut(nodes: readonly ComputeNodeId[], count: number): readonly ComputeNodeId[] {
  const stride = Math.ceil(nodes.length / count);
  return count < 1 ? [] : nodes.filter((_, at) => at % stride === 0);
}

/** Returns at most `count` nodes that could give the same proof as `first`. If they must drain, those without a job come first. */
export function proofCandidates(
  census: Census,
  first: ComputeNodeId,
  observer: ComputeNodeId,
  count: number,
): readonly ComputeNodeId[] {
  const [{ by, facts, nodes }, kind, drains] = [census, kindOf(census, first), mustDrain(census, first)];
  const isAlike = (nodeId: ComputeNodeId): boolean => {
    const other = kindOf(census, nodeId);
    return (
      other.jobProof === kind.jobProof &&
      rankOf(other) === rankOf(kind) &&
      mustDrain(census, nodeId) === drains &&
      facts.policyOf?.(nodeId)?.observers?.includes(observer) === true &&
      canProve(census, nodeId)
    );
  };
  const endOf = (nodeId: ComputeNodeId): number => nodes.get(nodeId)?.endsAt ?? Number.MAX_SAFE_INTEGER;
  const others = drains
    ? [...by.ready, ...by.idle, ...by.busy.toSorted((a, b) => endOf(a) - endOf(b))].filter(isAlike)
    : spreadOut(by.ready.filter(isAlike), count);
  return [...new Set([first, ...others])].slice(0, count).sort();
}
