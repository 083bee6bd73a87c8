/**
 * Decides when an observer tests which nodes. A rollout has one survey at a time: before, the wave, after.
 *
 * A rolling plan can have an entry `wave` for each node, so the limits apply per stage, which is one of the plan's wave sizes.
 * The journal counts the rounds, so neither a new leader nor the size of the cluster adds any.
 */
import { namesNode } from '../../parse/scope.ts';
import { waveSizes } from '../../parse/waves.ts';
import type { Survey } from '../../rollout-types.ts';
import type { ComputeNodeId } from '../../types.ts';
import { newKindTest, type NextNodes } from '../admission.ts';
import { kindOf, mustDrain, type Census } from '../census.ts';
import { hasCome } from '../deadlines.ts';
import type { NodeKind, RolloutDecision } from '../facts.ts';
import { baselineOf, finalFindings, openSample, type ObserverFinding } from './findings.ts';
import { record, withoutSample } from './record.ts';
import { canReserve, chooseNodes, pauseBeforeCanary, reserveCandidates, testJobWait } from './reservation.ts';
import { mayReconnect, observersOf, whyAbsent, whyNoReport } from './presence.ts';
import { pauseFor } from './required.ts';
import { AWAITS_OBSERVER } from './verdicts.ts';
import { isReservedFor } from '../drains.ts';
import { requiredOfObserver } from './policy.ts';
import { isTurnedOff, JOB_CHECK, STEP_CHECK, unprovenAmong } from './proofs.ts';

type Nodes = readonly ComputeNodeId[];
type StepFor = (census: Census, next: NextNodes) => RolloutDecision;

const SAMPLE_MAX = 8;
/** A node starts another survey only if its stage has had fewer than this many. */
const ROUNDS = { ordinary: 1, canary: 4, server: 8 };
const CATCH_UP_STAGE = 100;
/** After a longer pause, the results from before say too little about the present. */
const BASELINE_MS_MAX = 600_000;
const WAITS = 'the observer';

/** Returns true if the next wave is the single first canary. */
const choosesCanary = ({ nodes, rollout: { plan, waves }, settings }: Census): boolean =>
  waves.length === 0 &&
  settings.tracksNodes &&
  !settings.isTogether &&
  waveSizes(plan.waves, nodes.size)[0] === 1;

/** Returns the node on which the most checks work. */
function bestOf(nodes: Nodes, findings: readonly ObserverFinding[] = []): Nodes {
  const working = (nodeId: ComputeNodeId): number =>
    findings.filter(({ node, result }) => node === nodeId && result === 'works').length;
  return nodes.toSorted((a, b) => working(b) - working(a)).slice(0, 1);
}

/** Returns true if a proof has its baseline, but its canary will not join a wave soon. */
function isAbandoned({ by, facts, rollout: { reached, survey } }: Census): boolean {
  if (survey?.reserves !== true || survey.nodes.some((nodeId) => reached.has(nodeId))) return false;
  const isGone = survey.baseline === undefined || survey.nodes.every((nodeId) => by.off.includes(nodeId));
  return isGone || hasCome(facts, survey.atMs + BASELINE_MS_MAX);
}

/** Returns the step that ends the phase `reserve`, `before` or `wave`, once that is due. */
export function continueSurvey(census: Census): RolloutDecision | undefined {
  const { facts, nodes, rollout } = census;
  const { survey } = rollout;
  if (survey?.phase === 'reserve') return chooseNodes(census, survey);
  if (survey?.phase === 'before') {
    // The observer has become able to reserve nodes since the survey began.
    if (survey.awaits_job && !survey.reviews && canReserve(census, survey.observer))
      return record(withoutSample(survey));
    const findings = finalFindings(rollout, facts.observations);
    const sample =
      !survey.reserves && (survey.awaits_job || choosesCanary(census))
        ? bestOf(survey.nodes, findings)
        : survey.nodes;
    if (findings === undefined)
      return whyNoReport(census) && record({ ...survey, nodes: sample, phase: 'wave' });
    const pause = pauseBeforeCanary(census, survey, findings);
    if (pause !== undefined) return pause;
    return record({
      ...survey,
      baseline: sample.map((nodeId) => baselineOf(findings, nodeId)),
      nodes: sample,
      phase: 'wave',
    });
  }
  if (survey?.phase !== 'wave') return undefined;
  if (isAbandoned(census)) return record(withoutSample(survey));
  const open = openSample(rollout).filter((nodeId) => nodes.get(nodeId)?.state === 'checking');
  if (open.length === 0 || open.some((nodeId) => nodes.get(nodeId) !== AWAITS_OBSERVER)) return undefined;
  const baseline = open.map((nodeId) => survey.baseline?.[survey.nodes.indexOf(nodeId)] ?? '');
  return record({ ...survey, baseline, nodes: open, phase: 'after' });
}

/** Returns the nodes that an observer could test, each with its limit from `ROUNDS`, the highest first. */
function candidatesIn(
  census: Census,
  nodes: Nodes,
  canaries: Nodes = [],
): readonly (readonly [ComputeNodeId, number])[] {
  const observed = nodes.filter(
    (nodeId) =>
      (observersOf(census, nodeId).length > 0 || requiredOfObserver(census, nodeId) !== undefined) &&
      // A node that stays drained for another change cannot run a test job.
      !(
        mustDrain(census, nodeId) &&
        census.drains.followersOf(census.rollout, nodeId).length >
          census.drains.ridersOf(census.rollout, nodeId).length
      ) &&
      // A node that retires or gets another role is meant to lose what it could do.
      kindOf(census, nodeId).isLeaving !== true &&
      !census.rollout.change.moves.some((move) => namesNode({ Nodes: move.nodes }, nodeId)),
  );
  if (observed.length === 0) return [];
  const [isNewKind, first] = [newKindTest(census), new Set(canaries)];
  const limitOf = (nodeId: ComputeNodeId): number => {
    if (kindOf(census, nodeId).isServer || observersOf(census, nodeId).includes(nodeId)) return ROUNDS.server;
    return first.has(nodeId) || isNewKind(nodeId) ? ROUNDS.canary : ROUNDS.ordinary;
  };
  return observed.map((nodeId) => [nodeId, limitOf(nodeId)] as const).sort((a, b) => b[1] - a[1]);
}

/** Takes one node of each kind, then the other urgent ones, and spreads the rest over the wave, because neighbors often share a job. */
function sampleOf(census: Census, nodes: Nodes, urgent: ReadonlySet<ComputeNodeId>): Nodes {
  const kinds = new Set<NodeKind>();
  const stride = Math.max(1, Math.floor(nodes.length / SAMPLE_MAX));
  const ordered = new Set([
    ...nodes.filter((nodeId) => kinds.size < kinds.add(kindOf(census, nodeId)).size),
    ...nodes.filter((nodeId) => urgent.has(nodeId)),
    ...nodes.filter((_, at) => at % stride === 0),
  ]);
  return [...ordered].slice(0, SAMPLE_MAX).sort();
}

/** Returns a few nodes that could be the first canary instead. The survey shows which one can prove the most, such as one with a free CPU. */
function alternativesTo(census: Census, [first]: Nodes): Nodes {
  const { by } = census;
  if (first === undefined || !choosesCanary(census) || mustDrain(census, first)) return [];
  const alike = by.ready.filter(
    (nodeId) => nodeId !== first && kindOf(census, nodeId) === kindOf(census, first),
  );
  return alike.filter((_, at) => at % Math.ceil(alike.length / (SAMPLE_MAX - 1)) === 0);
}

function beginSurvey(
  census: Census,
  candidates: ReturnType<typeof candidatesIn>,
  count: Pick<Survey, 'round' | 'stage'>,
): RolloutDecision {
  const all = candidates.map(([nodeId]) => nodeId);
  const named = observersOf(census, all[0] ?? '');
  const present = named.filter((each) => whyAbsent(census, each) === undefined);
  if (present.length === 0 && named.some((each) => mayReconnect(census, each))) return WAITS;
  // An observer tests itself only if no other one can.
  const observer = present.find((each) => !all.includes(each)) ?? present[0] ?? named[0];
  if (observer === undefined) return pauseFor('observer', ': the policy names no observer');
  const served = all.filter((nodeId) => observersOf(census, nodeId).includes(observer));
  const required = served.map((nodeId) => requiredOfObserver(census, nodeId)).find(Boolean);
  if (present.length === 0 && required !== undefined)
    return pauseFor(required, `: ${whyAbsent(census, observer) ?? ''}`);
  const isReviewed =
    canReserve(census, observer) && served.some((nodeId) => kindOf(census, nodeId).slurm !== undefined);
  const urgent = new Set(candidates.flatMap(([nodeId, limit]) => (limit > ROUNDS.ordinary ? nodeId : [])));
  return record({
    ...count,
    nodes: sampleOf(
      census,
      [...served, ...(present.length === 0 ? [] : alternativesTo(census, served))],
      urgent,
    ),
    observer,
    phase: present.length === 0 ? 'wave' : 'before',
    ...(isReviewed && { reviews: true }),
  });
}

/** The observer chooses among all nodes that are like `first`. */
function beginProof(census: Census, first: ComputeNodeId): RolloutDecision {
  const named = observersOf(census, first);
  const present = named.filter((each) => whyAbsent(census, each) === undefined);
  const others = present.filter((each) => each !== first);
  const observer = others.find((each) => canReserve(census, each)) ?? others[0] ?? present[0];
  if (observer === undefined)
    return named.some((each) => mayReconnect(census, each))
      ? WAITS
      : pauseFor(JOB_CHECK, `: ${whyAbsent(census, named[0] ?? '') ?? ''}`);
  const { rounds, stage } = stageOf(census);
  const survey: Survey = {
    awaits_job: true,
    ...(!isTurnedOff(census.facts, first, STEP_CHECK) && { awaits_step: true }),
    nodes: [first],
    observer,
    phase: 'before',
    round: rounds + 1,
    stage,
  };
  return record(canReserve(census, observer) ? reserveCandidates(census, survey, first) : survey);
}

/** Keeps the sample's drained nodes from taking another long job while the observer works. */
function keepDrained(census: Census, sample: Nodes): RolloutDecision {
  const { by, drains, rollout } = census;
  // Another rollout could take their places meanwhile.
  const exposed = sample.filter(
    (nodeId) =>
      mustDrain(census, nodeId) &&
      by.ready.includes(nodeId) &&
      drains.canReserve &&
      !isReservedFor(rollout, nodeId),
  );
  if (exposed.length > 0) return { nodes: exposed, step: 'reserve' };
  return rollout.survey?.awaits_job ? testJobWait(census) : WAITS;
}

/** Returns the nodes that can take the change now, because the survey has their results, or no observer could get any. */
function preparedSample(census: Census): Nodes {
  const { facts, rollout } = census;
  const { survey } = rollout;
  if (survey?.phase !== 'wave' || hasCome(facts, survey.atMs + BASELINE_MS_MAX)) return [];
  const canDoBetter = (nodeId: ComputeNodeId): boolean =>
    requiredOfObserver(census, nodeId) !== undefined ||
    observersOf(census, nodeId).some(
      (each) => each !== survey.observer && whyAbsent(census, each) === undefined,
    );
  return survey.baseline === undefined && survey.nodes.some(canDoBetter) ? [] : survey.nodes;
}

/** Returns the present stage, and how many surveys it has had. */
function stageOf({ nodes, passed, rollout: { end, plan, survey } }: Census): {
  readonly rounds: number;
  readonly stage: number;
} {
  const wavesPassed = waveSizes(plan.waves, nodes.size).filter((size) => size <= passed.length).length;
  const stage = end === undefined ? Math.max(wavesPassed, survey?.stage ?? 0) : CATCH_UP_STAGE;
  return { rounds: survey?.stage === stage ? survey.round : 0, stage };
}

const isOpen = ({ nodes, rollout, settings }: Census): boolean =>
  rollout.survey?.reserves === true ||
  openSample(rollout).some((nodeId) => {
    const state = nodes.get(nodeId)?.state;
    return state === 'checking' || (state === 'passed' && settings.tracksNodes);
  });

/** Holds the next nodes back if one of them needs a proof, except for the sample of that proof. */
function withProof(census: Census, next: NextNodes, stepFor: StepFor): RolloutDecision | undefined {
  if (next.step !== 'wave' && next.step !== 'invite') return undefined;
  const [{ by }, { survey }] = [census, census.rollout];
  // An invitation of a busy node, or of one that is off, only begins its drain.
  const unproven = unprovenAmong(census, next.nodes).filter(
    (nodeId) => next.step === 'wave' || by.idle.includes(nodeId),
  );
  if (unproven[0] === undefined) return undefined;
  const prepared = survey?.awaits_job && survey.baseline ? preparedSample(census) : [];
  const nodes = prepared.filter((nodeId) => unproven.includes(nodeId));
  if (nodes.length > 0)
    return stepFor(census, { ...next, nodes, ...(next.step === 'wave' && { canaries: nodes, off: [] }) });
  const isUnderWay = prepared.some((nodeId) => by.arriving.includes(nodeId) || by.soon.includes(nodeId));
  return isUnderWay || isOpen(census) ? WAITS : beginProof(census, unproven[0]);
}

/** Puts a survey before the next nodes if they need one. An idle node is tested before its invitation, while it still accepts jobs. */
export function withSurvey(census: Census, next: NextNodes, stepFor: StepFor): RolloutDecision {
  const { survey } = census.rollout;
  if (survey?.phase === 'before' && !survey.reserves) return keepDrained(census, survey.nodes);
  if (survey?.reserves && survey.phase !== 'wave' && next.step === 'wait') return testJobWait(census);
  return withProof(census, next, stepFor) ?? withSample(census, next, stepFor);
}

function withSample(census: Census, next: NextNodes, stepFor: StepFor): RolloutDecision {
  const { by, rollout, settings } = census;
  const { reached, survey } = rollout;
  if (next.step !== 'wave' && next.step !== 'invite') return stepFor(census, next);
  const idle = new Set(by.idle);
  const candidates =
    next.step === 'wave'
      ? candidatesIn(census, next.nodes, next.canaries)
      : candidatesIn(
          census,
          next.nodes.filter((nodeId) => idle.has(nodeId)),
        );
  const { rounds, stage } = stageOf(census);
  const prepared = preparedSample(census);
  const isUnderWay = prepared.some((nodeId) => next.nodes.includes(nodeId) || by.arriving.includes(nodeId));
  // If the last sample never got the change, an ordinary node must take its place.
  const wasInVain =
    !isUnderWay && survey?.phase === 'wave' && !survey.nodes.some((nodeId) => reached.has(nodeId));
  const due = new Set(
    candidates.flatMap(([nodeId, limit]) =>
      rounds < Math.max(limit, wasInVain ? ROUNDS.canary : 0) && !prepared.includes(nodeId) ? nodeId : [],
    ),
  );
  if (due.size === 0 || (isUnderWay && settings.isTogether)) return stepFor(census, next);
  if (!isUnderWay && !isOpen(census)) return beginSurvey(census, candidates, { round: rounds + 1, stage });
  const others = (list: Nodes = []): Nodes => list.filter((nodeId) => !due.has(nodeId));
  if (others(next.nodes).length === 0) return WAITS;
  return stepFor(census, {
    ...next,
    nodes: others(next.nodes),
    ...(next.step === 'wave' && { canaries: others(next.canaries), off: [] }),
  });
}
