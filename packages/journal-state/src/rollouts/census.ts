/** Sorts the nodes of a rollout by their phases, in one pass. */
import type { Steps } from '../steps.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import { isConnected } from './deadlines.ts';
import { decodedReports } from './decoded-report.ts';
import { Drains } from './drains.ts';
import {
  NODES_PER_STEP,
  type DecisionFacts,
  type NodeKind,
  type NodeVerdict,
  type RolloutFacts,
} from './facts.ts';
import { judge, OFF, OUTDATED, SUBSCRIBER, UNCHECKED, WAITS_FOR_JOBS } from './judge.ts';
import { phaseOf, PHASES, type NodePhase, type Readiness } from './phases.ts';
import { withOutageFirst } from './reports.ts';
import { rebootOf, settingsOf, type RolloutSettings } from './settings.ts';

export interface Census {
  readonly rollout: ActiveRollout;
  readonly facts: DecisionFacts;
  readonly settings: RolloutSettings;
  readonly drains: Drains;
  readonly nodes: Map<ComputeNodeId, NodeVerdict>;
  /** It omits the nodes that are done and in service. */
  readonly phases: Map<ComputeNodeId, NodePhase>;
  /** The nodes outside the waves, in the order in which they should get the change. */
  readonly remaining: ComputeNodeId[];
  /** The same nodes. `unlisted`: they must drain or prepare, and the journal has not recorded that yet. `held`: see `holdBack`. */
  readonly by: Readonly<Record<Readiness | 'unlisted' | 'held', ComputeNodeId[]>>;
  /** The nodes whose check the rollout waits for. */
  readonly checking: ComputeNodeId[];
  readonly passed: ComputeNodeId[];
  /** Their failures are not in the journal yet. */
  readonly failed: ComputeNodeId[];
  /** The nodes that any rollout has taken out of service, unless they are set aside. */
  readonly down: ComputeNodeId[];
}

const PENDING: NodeVerdict = { state: 'pending', output: '' };
const CANNOT_DRAIN = 'cannot drain: a hook fails';
const VERDICTS: Readonly<Partial<Record<keyof Census['by'], NodeVerdict>>> = {
  off: OFF,
  idle: { state: 'pending', output: 'waits for its turn' },
  elsewhere: { state: 'pending', output: 'waits for another rollout' },
};
const CAN_GO: readonly Readiness[] = ['ready', 'arriving', 'idle'];
const ANY_KIND: NodeKind = { drains: false, isServer: false };

export const kindOf = ({ facts }: Census, nodeId: ComputeNodeId): NodeKind =>
  facts.kinds?.get(nodeId) ?? ANY_KIND;

export const mustDrain = ({ rollout }: Census, nodeId: ComputeNodeId): boolean =>
  rollout.waiting?.get(nodeId)?.task === 'drain';

/** Returns true if the change would disturb the jobs of a node in a rolling plan. */
export function isDisturbed(census: Census, nodeId: ComputeNodeId): boolean {
  const { rolling } = census.rollout.plan;
  const reboot = rebootOf(census.rollout.plan, nodeId);
  return (
    rolling !== undefined && (reboot !== undefined || rolling.drain === true || kindOf(census, nodeId).drains)
  );
}

/** Such a node counts as off in any phase. */
export const cannotTakePart = ({ facts, rollout }: Census, nodeId: ComputeNodeId): boolean =>
  facts.subscribers?.has(nodeId) === true ||
  (rebootOf(rollout.plan, nodeId) !== undefined && facts.reportOf(nodeId).lacksReboots);

/** Returns true if the node must drain or prepare before its wave. */
export const needsTurn = (census: Census, nodeId: ComputeNodeId): boolean =>
  census.settings.tracksNodes && (census.settings.isTogether || isDisturbed(census, nodeId));

/** The job on such a node can be the observer's own, and a drain would spoil that test. A wait in the queue can take hours, so it does not count. */
const isBeingTested = ({ facts, rollout }: Census, nodeId: ComputeNodeId): boolean =>
  facts.open.some(
    ({ id, survey }) =>
      id !== rollout.id && survey?.phase === 'before' && !survey.awaits_job && survey.nodes.includes(nodeId),
  );

function readinessIn(census: Census, nodeId: ComputeNodeId, { name }: NodePhase): Readiness {
  const { drains, facts, rollout } = census;
  const [{ drain, live }, task] = [PHASES[name], rollout.waiting?.get(nodeId)?.task];
  // A restart of its daemons would spoil the test that uses it as a peer.
  if (task === undefined && drains.proofOn(nodeId)?.survey?.peers?.includes(nodeId) === true)
    return 'elsewhere';
  if (task === undefined || live !== 'ready') return live;
  if (task === 'prepare') {
    if (name === 'blocked' && facts.reportOf(nodeId).turn === undefined) return 'off';
    return name === 'prepared' && facts.reportOf(nodeId).turn?.entry === rollout.id ? 'ready' : 'soon';
  }
  if ((name === 'busy' || name === 'idle') && isBeingTested(census, nodeId)) return 'soon';
  return CAN_GO.includes(drain) && drains.mustYield(rollout, nodeId) ? 'elsewhere' : drain;
}

function readinessOf(census: Census, nodeId: ComputeNodeId, phase: NodePhase): keyof Census['by'] {
  const { facts, rollout } = census;
  if (cannotTakePart(census, nodeId)) return 'off';
  if (rollout.waiting?.has(nodeId) !== true && needsTurn(census, nodeId)) return 'unlisted';
  const readiness = readinessIn(census, nodeId, phase);
  if (readiness !== 'ready') return readiness;
  const report = facts.reportOf(nodeId);
  return isConnected(facts, report) && (!rebootOf(rollout.plan, nodeId) || report.boot) ? 'ready' : 'unsure';
}

function pendingVerdict(
  { facts, settings }: Census,
  nodeId: ComputeNodeId,
  readiness: keyof Census['by'],
  { name }: NodePhase,
): NodeVerdict {
  if (facts.subscribers?.has(nodeId) === true) return SUBSCRIBER;
  if (facts.reportOf(nodeId).isOutdated) return OUTDATED;
  if (!settings.tracksNodes) return PENDING;
  if (readiness !== 'busy') return VERDICTS[readiness] ?? PENDING;
  const { endsAt, output = '' } = facts.reportOf(nodeId).turn ?? {};
  return name === 'blocked'
    ? { state: 'pending', output: `${CANNOT_DRAIN}\n${output}`.trimEnd() }
    : { state: 'waiting', output: WAITS_FOR_JOBS.output, endsAt };
}

function emptyCensus(rollout: ActiveRollout, given: RolloutFacts): Census {
  const { knownAbout, open = [rollout], returning = [] } = given;
  const facts = {
    reportOf: decodedReports(given.sightings),
    ...given,
    open,
    returning,
    knownAbout: (each: ActiveRollout) => (each === rollout ? given : knownAbout?.(each)),
  };
  return {
    rollout,
    facts,
    settings: settingsOf(rollout.plan, facts.isTogether),
    drains: new Drains(facts),
    nodes: new Map(),
    phases: new Map(),
    remaining: [],
    by: {
      ready: [],
      unsure: [],
      off: [],
      unlisted: [],
      soon: [],
      idle: [],
      busy: [],
      arriving: [],
      elsewhere: [],
      held: [],
    },
    checking: [],
    passed: [],
    failed: [],
    down: [],
  };
}

export function* takeCensus(rollout: ActiveRollout, given: RolloutFacts): Steps<Census> {
  const { end, reached, waiting } = rollout;
  const census = emptyCensus(rollout, given);
  const { facts, nodes, phases, settings } = census;
  for (const [nodeId, place] of reached) {
    const phase = phaseOf(facts, settings.limits, nodeId);
    const verdict = withOutageFirst(judge(rollout, facts, settings, nodeId, place, phase));
    const { state } = verdict;
    if (state === 'passed') census.passed.push(nodeId);
    else if (state === 'failed' || state === 'silent') census.failed.push(nodeId);
    else if (state === 'checking' && !(settings.tracksNodes && place.wasOff)) census.checking.push(nodeId);
    if (state !== 'passed' || phase.isDown) phases.set(nodeId, phase);
    if (phase.isDown && verdict !== UNCHECKED) census.down.push(nodeId);
    if (nodes.set(nodeId, verdict).size % NODES_PER_STEP === 0) yield;
  }
  for (const nodeId of end === undefined ? facts.affected : (waiting?.keys() ?? [])) {
    if (reached.has(nodeId)) continue;
    if (end !== undefined && facts.isGone?.(nodeId) === true) {
      nodes.set(nodeId, UNCHECKED);
      continue;
    }
    const phase = phaseOf(facts, settings.limits, nodeId);
    const readiness = readinessOf(census, nodeId, phase);
    census.remaining.push(nodeId);
    census.by[readiness].push(nodeId);
    phases.set(nodeId, phase);
    if (phase.isDown) census.down.push(nodeId);
    if (nodes.set(nodeId, pendingVerdict(census, nodeId, readiness, phase)).size % NODES_PER_STEP === 0)
      yield;
  }
  return census;
}
