/** Pauses a rollout if a check that the policy requires has an unknown result, or if a person must judge a failure. */
import { coversSign, isSignName } from '../../parse/signs.ts';
import { SERVICE_CHECKS } from '../../reasons.ts';
import type { ComputeNodeId } from '../../types.ts';
import type { Census } from '../census.ts';
import type { RolloutDecision } from '../facts.ts';
import { unknownChecksOf } from '../reports.ts';
import { isObserved } from './policy.ts';
import { JOB_CHECK, STEP_CHECK } from './proofs.ts';

/** These warnings name no check that the hook `health` has skipped. */
const OUTAGES: readonly string[] = Object.values(SERVICE_CHECKS);

export interface UnknownPause {
  readonly step: 'pause';
  readonly reason: string;
  readonly unknown: true;
}

export const pause = (reason: string): UnknownPause => ({ reason, step: 'pause', unknown: true });

export const pauseFor = (check: string, detail = ''): UnknownPause =>
  pause(`the required check ${check} is unknown${detail}`);

function firstUnknown(
  { facts, nodes, rollout: { reached, survey } }: Census,
  nodeId: ComputeNodeId,
): string | undefined {
  const isProof =
    reached.get(nodeId)?.proof !== undefined ||
    (survey?.awaits_job === true && survey.nodes.includes(nodeId));
  const required = [
    ...(facts.policyOf?.(nodeId)?.required_checks ?? []),
    ...(isProof ? [JOB_CHECK, STEP_CHECK] : []),
  ];
  if (required.length === 0) return undefined;
  const { unobserved = [] } = nodes.get(nodeId) ?? {};
  const own = unknownChecksOf(nodes.get(nodeId))
    .filter((check) => !OUTAGES.includes(check))
    .map((check) => (isSignName(check) ? check : 'health'));
  const unknown = [...own.filter((name) => !isObserved(name)), ...unobserved];
  return required.find((name) =>
    unknown.some((each) => coversSign([name], each) || coversSign([each], name)),
  );
}

/** A person who resumes accepts the unknown results of the waves so far. A pause for another reason accepts none. */
export function pauseForUnknown(census: Census): RolloutDecision | undefined {
  const { isPaused, reached, unknown } = census.rollout;
  const suspects = census.checking.filter((nodeId) => census.nodes.get(nodeId)?.suspect !== undefined);
  for (const nodeId of [...suspects, ...census.passed]) {
    const { result, wave = 0 } = reached.get(nodeId) ?? {};
    if (result === 'passed' || wave < (unknown?.entry ?? 0)) continue;
    const [check, suspect] = [firstUnknown(census, nodeId), census.nodes.get(nodeId)?.suspect];
    if (suspect !== undefined)
      return isPaused ? '' : pause(`the check ${suspect} fails, and could not run before the change`);
    if (check !== undefined) return isPaused ? '' : pauseFor(check);
  }
  return undefined;
}
