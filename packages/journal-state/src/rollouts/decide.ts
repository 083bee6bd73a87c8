/**
 * Decides how far the nodes of a rollout are, and what its next step is. The leader calls this after news, and at the deadlines that it reports.
 * docs/internals/rollouts.md describes the design.
 */
import { FAILURES_MAX } from '../parse/rollout.ts';
import { textOf } from '../reasons.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { RolloutFailure, RolloutStep } from '../rollout-types.ts';
import { toEnd, type Steps } from '../steps.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import { timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId } from '../types.ts';
import { admit, type NextNodes } from './admission.ts';
import { excuseOutage, reasonToStop } from './blame.ts';
import {
  cannotTakePart,
  isDisturbed,
  kindOf,
  mustDrain,
  needsTurn,
  takeCensus,
  type Census,
} from './census.ts';
import { hasCome, hasPassed, isSilentFor, isUnseenFor } from './deadlines.ts';
import {
  commandOf,
  type RolloutDecision,
  type RolloutFacts,
  type RolloutVerdict,
  type WaitCause,
} from './facts.ts';
import { holdBack, pauseForLostNodes } from './in-service.ts';
import { OUTDATED, SKIPPED, SUBSCRIBER, TOO_SLOW, UNCHECKED } from './judge.ts';
import { pauseForUnknown } from './observers/required.ts';
import { continueSurvey, withSurvey } from './observers/survey.ts';
import { addObservations } from './observers/verdicts.ts';
import { rebootOf } from './settings.ts';
import { openRank } from './candidates.ts';
import { rankOf, RANKS } from './order.ts';
import { NEEDS_UPGRADE, UPGRADE_ADVICE } from './outdated.ts';
import { PHASES } from './phases.ts';

/** A catch-up ends if its last nodes have been off for this long. */
const CATCH_UP_DAYS = 30;

const ONLY_SUBSCRIBERS =
  'no node can try the change without pact-node: commit it with --now, and remove required_rollout if the policy has it';
const TOGETHER_WITH_DRAIN =
  'a change cannot both arrive together and drain its nodes: apply its parts one after the other';

/** Pure: the same rollout and facts give the same verdict. */
export const decideRollout = (rollout: ActiveRollout, facts: RolloutFacts): RolloutVerdict =>
  toEnd(decisionSteps(rollout, facts));

/** Like `decideRollout`. If the rollout gets another entry between the steps, the journal refuses the command. */
export function* decisionSteps(rollout: ActiveRollout, facts: RolloutFacts): Steps<RolloutVerdict> {
  const { id, last } = rollout;
  const census = yield* takeCensus(rollout, facts);
  addObservations(census);
  holdBack(census);
  const [decision, awaited] = yield* decide(census);
  const { nodes, phases } = census;
  return typeof decision === 'string'
    ? { nodes, phases, waitsFor: decision, awaited }
    : { nodes, phases, waitsFor: '', command: commandOf(id, last, decision) };
}

function* decide(census: Census): Steps<readonly [RolloutDecision, (WaitCause | undefined)?]> {
  const { facts, rollout } = census;
  if (facts.blocker !== undefined) return [`the end of ${rolloutName(facts.blocker)}`];
  const observer =
    rollout.survey && rollout.survey.phase !== 'wave' ? { nodes: [rollout.survey.observer] } : undefined;
  const urgent =
    afterFailures(census) ??
    continueSurvey(census) ??
    pauseForUnknown(census) ??
    recordPasses(census) ??
    pauseForLostNodes(census) ??
    endOfCatchUp(census);
  if (urgent !== undefined || rollout.isPaused) return urgent === undefined ? [''] : [urgent, observer];
  const refusal = rollout.waves.length === 0 ? refusalOf(census) : undefined;
  if (refusal !== undefined) return [refusal];
  const checked = census.by.soon.filter((nodeId) => census.phases.get(nodeId)?.name === 'checking');
  const upkeep =
    releaseNeedless(census) ??
    census.drains.upkeep(rollout, census.down) ??
    census.drains.reservationDuringCheck(rollout, checked);
  if (upkeep !== undefined) return [upkeep];
  const next = yield* admit(census);
  const decision = timeoutOf(census, next) ?? withEarlierSample(census, withSurvey(census, next, stepFor));
  if (decision === '') return [decision];
  return [decision, next.step === 'wait' && decision === next.waitsFor ? next.awaited : observer];
}

/** Other changes can have replaced or hidden the items for which a node had to drain. */
function releaseNeedless(census: Census): RolloutDecision | undefined {
  const { facts, rollout } = census;
  if (rollout.end !== undefined) return undefined;
  const nodes = [...(rollout.waiting?.keys() ?? [])].filter(
    (nodeId) => !census.nodes.has(nodeId) || (facts.reportOf(nodeId).isKnown && !needsTurn(census, nodeId)),
  );
  return nodes.length > 0 ? { nodes, step: 'release' } : undefined;
}

/** A strict plan has no step `pass`, so the next survey records the results of the previous sample. */
function withEarlierSample(census: Census, decision: RolloutDecision): RolloutDecision {
  if (typeof decision === 'string' || decision.step !== 'observe' || census.settings.tracksNodes)
    return decision;
  const passed = census.rollout.survey?.nodes.filter(
    (nodeId) => census.nodes.get(nodeId)?.state === 'passed',
  );
  return { ...decision, ...warningsOf(census, passed ?? []) };
}

/** Before the commit, a bad change is undone. After it, the change stays away from the remaining nodes until a person decides. */
function afterFailures(census: Census): RolloutDecision | undefined {
  const { failed, nodes, remaining, rollout } = census;
  if (failed.length === 0) return undefined;
  excuseOutage(census);
  const [failures, reason] = [byOutput(census, failed), reasonToStop(census)];
  if (reason !== undefined && rollout.end === undefined) return { failures, reason, step: 'undo' };
  if (reason !== undefined && !rollout.isPaused && remaining.length > 0) return { reason, step: 'pause' };
  const off = failed.filter((nodeId) => nodes.get(nodeId)?.isExcused === true).sort();
  return { failures, nodes: failed, ...(off.length > 0 && { off }), step: 'aside' };
}

/** A drained node frees its place at once. Other nodes share one entry with their wave, unless that takes long. */
function recordPasses(census: Census): RolloutDecision | undefined {
  const { checking, facts, passed, rollout, settings } = census;
  if (!settings.tracksNodes) return undefined;
  const nodes = passed.filter((nodeId) => rollout.reached.get(nodeId)?.result !== 'passed');
  const { healthy_seconds, silent_seconds } = rollout.plan;
  const isDue = (nodeId: ComputeNodeId): boolean => {
    const { drains, sinceMs = 0 } = rollout.reached.get(nodeId) ?? {};
    return (
      checking.length === 0 ||
      drains === true ||
      hasPassed(facts, sinceMs + (healthy_seconds + silent_seconds) * 1000)
    );
  };
  return nodes.some(isDue) ? { ...warningsOf(census, nodes), nodes, step: 'pass' } : undefined;
}

const lastStepMs = ({ rollout }: Census): number => timestampToMs(rollout.since) ?? 0;

function endOfCatchUp(census: Census): RolloutDecision | undefined {
  const { checking, facts, nodes, rollout } = census;
  if (rollout.end === undefined || checking.length > 0) return undefined;
  const late = [...nodes].filter(
    ([, each]) => each.state !== 'passed' && each !== UNCHECKED && each !== SUBSCRIBER && each !== SKIPPED,
  );
  // The end would give an outdated node the change without its drain.
  const isUnchecked = ([nodeId, verdict]: (typeof late)[number]): boolean =>
    verdict === OUTDATED && rollout.reached.has(nodeId) && rollout.reached.get(nodeId)?.drains !== true;
  if (late.every(isUnchecked)) return { step: 'settle' };
  if (facts.isReplaced === true) return { reason: 'later commits have replaced its change', step: 'settle' };
  const isOverdue = !rollout.isPaused && hasPassed(facts, lastStepMs(census) + CATCH_UP_DAYS * 86_400_000);
  return isOverdue && late.every(([nodeId]) => isSilentFor(facts, nodeId, rollout.plan.silent_seconds * 1000))
    ? { reason: `its last nodes have been off for ${String(CATCH_UP_DAYS)} days`, step: 'settle' }
    : undefined;
}

/** Undoes a rollout that cannot work, before any node has its change. */
function refusalOf(census: Census): RolloutDecision | undefined {
  const { facts, remaining, rollout, settings } = census;
  if (remaining.length > 0 && remaining.every((nodeId) => facts.subscribers?.has(nodeId) === true))
    return { reason: ONLY_SUBSCRIBERS, step: 'undo' };
  if (settings.isTogether && remaining.some((nodeId) => isDisturbed(census, nodeId)))
    return { reason: TOGETHER_WITH_DRAIN, step: 'undo' };
  const images = remaining.filter(
    (nodeId) => rebootOf(rollout.plan, nodeId) && facts.reportOf(nodeId).isImage,
  );
  return (
    refusalFor(outdatedIn(census), NEEDS_UPGRADE, `some nodes need a newer pact-node: ${UPGRADE_ADVICE}`) ??
    refusalFor(images, textOf({ code: 'cannotReboot' }), 'some nodes cannot reboot')
  );
}

/** Returns the outdated nodes that are running. They never keep the other nodes from taking a change back. */
function outdatedIn({ facts, remaining, settings }: Census): readonly ComputeNodeId[] {
  const outdated = remaining.filter((nodeId) => {
    const report = facts.reportOf(nodeId);
    return report.isOutdated && !isUnseenFor(facts, report, settings.limits.silentMs);
  });
  const goesBack =
    facts.isReturn === true || (facts.isRollback === true && outdated.length < remaining.length);
  return goesBack ? [] : outdated;
}

const refusalFor = (
  nodes: readonly ComputeNodeId[],
  output: string,
  reason: string,
): RolloutDecision | undefined =>
  nodes.length === 0 ? undefined : { failures: [{ nodes: nodes.toSorted(), output }], reason, step: 'undo' };

/** Returns true if no node has tried a rolling plan, and all that could go first have been stuck for the whole time limit. */
function isHopeless(census: Census): boolean {
  const { facts, nodes, passed, phases, remaining, rollout, settings } = census;
  if (rollout.end !== undefined || passed.length + census.checking.length > 0) return false;
  if ([...rollout.reached.keys()].some((nodeId) => nodes.get(nodeId)?.state === 'waiting')) return false;
  const rank = openRank(census);
  const held = new Set(census.by.held);
  return remaining.every((nodeId) => {
    if (held.has(nodeId)) return true;
    const { name = 'off', sinceMs = 0 } = phases.get(nodeId) ?? {};
    if (cannotTakePart(census, nodeId) || (rank < RANKS.ordinary && rankOf(kindOf(census, nodeId)) > rank))
      return true;
    return PHASES[name].isStuck === true && hasCome(facts, sinceMs + settings.limits.checkMs);
  });
}

function timeoutOf(census: Census, next: NextNodes): RolloutDecision | undefined {
  const { checking, facts, rollout, settings } = census;
  const { checkMs } = settings.limits;
  // A rollout can have waited for an older one.
  const isNewlyWatched =
    (settings.tracksNodes || rollout.waves.length === 0) && !hasCome(facts, facts.watchedSinceMs + checkMs);
  if (isNewlyWatched || !hasCome(facts, lastStepMs(census) + checkMs)) return undefined;
  if (settings.tracksNodes && (next.step !== 'wait' || !isHopeless(census))) return undefined;
  return {
    failures: byOutput(census, checking).map(({ nodes, output }) => ({ nodes, output: output || TOO_SLOW })),
    reason: `it has waited ${String(checkMs / 1000)} s for ${next.step === 'wait' ? next.waitsFor : 'its last step'}`,
    step: 'undo',
  };
}

function stepFor(census: Census, next: NextNodes): RolloutDecision {
  const { by, facts, passed, rollout, settings } = census;
  if (next.step === 'wait') return next.waitsFor;
  if (next.step === 'complete') {
    if (rollout.end === undefined)
      return { ...(!settings.tracksNodes && warningsOf(census, passed)), step: 'complete' };
    return rollout.isResting === true || by.unsure.length > 0 ? '' : { step: 'rest' };
  }
  if (next.step !== 'wave') return next;
  const { canaries = [], nodes, off, shared = [] } = next;
  const reservation = census.drains.reservationBefore(
    rollout,
    nodes.filter((nodeId) => mustDrain(census, nodeId)),
  );
  if (reservation !== undefined) return reservation;
  const bootOf = (nodeId: ComputeNodeId): string =>
    (rebootOf(rollout.plan, nodeId) && facts.reportOf(nodeId).boot) ?? '';
  const boots = rollout.plan.reboot && [...nodes].sort().map(bootOf);
  return {
    ...(boots && { boots }),
    ...(canaries.length > 0 && { canaries: [...canaries].sort() }),
    nodes: [...nodes, ...off],
    ...(off.length > 0 && { off: [...off].sort() }),
    ...(shared.length > 0 && { shared }),
    step: 'wave',
  };
}

/** Lists the nodes that have passed, with their unknown checks and with what an observer has tested. */
function warningsOf(census: Census, passed: readonly ComputeNodeId[]): Pick<RolloutStep, 'failures'> {
  const failures = byOutput(census, passed).filter(({ output }) => output !== '');
  return failures.length > 0 ? { failures } : {};
}

/** Groups nodes by their output. If there are too many outputs, the last group has all other nodes. */
function byOutput({ nodes }: Census, selected: readonly ComputeNodeId[]): readonly RolloutFailure[] {
  const groups = new Map<string, ComputeNodeId[]>();
  for (const nodeId of selected) {
    const output = nodes.get(nodeId)?.output ?? '';
    const key = groups.has(output) || groups.size < FAILURES_MAX - 1 ? output : 'other output';
    const alike = groups.get(key) ?? [];
    alike.push(nodeId);
    groups.set(key, alike);
  }
  return Array.from(groups, ([output, alike]) => ({ nodes: alike.sort(), output }));
}
