/** Sorts the nodes of a rollout by what they do now, in one pass. */
import { keysOf } from '../policy/reach.ts';
import type { RolloutStep } from '../rollout-types.ts';
import type { Steps } from '../steps.ts';
import type { NodeTurn } from '../tables/rollout-nodes.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import {
  CONNECTED_MS,
  NODES_PER_STEP,
  unseenMs,
  type NodeKind,
  type NodeVerdict,
  type RolloutFacts,
} from './facts.ts';
import { DRAIN_MS, judge, OFF, SUBSCRIBER, UNCHECKED, WAITS_FOR_JOBS } from './judge.ts';
import { rebootOf, settingsOf, type RolloutSettings } from './settings.ts';

/**
 * Whether a node can join a wave. A strict plan has only the first three.
 *
 * - `ready`: it can join now.
 * - `unsure`: it is not connected, but does not count as off yet.
 * - `off`: it cannot try the change.
 * - `unlisted`: it must drain or prepare, and the journal has not recorded that yet.
 * - `soon`: its next report, or the end of another short check, will tell.
 * - `idle`, `busy`: it must drain, and has no job or has one.
 * - `arriving`: it was invited while it was idle, so it has a claim to a place.
 * - `elsewhere`: another rollout has taken it out of service.
 */
export type Readiness =
  'ready' | 'unsure' | 'off' | 'unlisted' | 'soon' | 'idle' | 'busy' | 'arriving' | 'elsewhere';

export interface Census {
  readonly rollout: ActiveRollout;
  readonly facts: RolloutFacts;
  readonly settings: RolloutSettings;
  readonly nodes: Map<ComputeNodeId, NodeVerdict>;
  /** The nodes outside the waves, in the order in which they should get the change. */
  readonly remaining: readonly ComputeNodeId[];
  readonly by: Readonly<Record<Readiness, ComputeNodeId[]>>;
  /** The nodes whose check the rollout waits for. */
  readonly checking: ComputeNodeId[];
  readonly passed: ComputeNodeId[];
  /** Their failures are not in the journal yet. */
  readonly failed: ComputeNodeId[];
  /** The nodes that any rolling plan has taken out of service, unless they are set aside. */
  readonly down: ComputeNodeId[];
}

/** A step with its nodes, or what the rollout waits for. */
export type RolloutDecision =
  (Omit<RolloutStep, 'id'> & { readonly nodes?: readonly ComputeNodeId[] }) | string;

const PENDING: NodeVerdict = { state: 'pending', output: '' };
const CANNOT_DRAIN = 'cannot drain: a hook fails';
const VERDICTS: Readonly<Partial<Record<Readiness, NodeVerdict>>> = {
  off: OFF,
  idle: { state: 'pending', output: 'waits for its turn' },
  elsewhere: { state: 'pending', output: 'waits for another rollout' },
};
const CAN_GO: readonly Readiness[] = ['ready', 'arriving', 'idle'];
const ANY_KIND: NodeKind = { drains: false, isServer: false };

export const kindOf = ({ facts }: Census, nodeId: ComputeNodeId): NodeKind =>
  facts.kinds?.get(nodeId) ?? ANY_KIND;

export const cannotReboot = ({ sightings }: RolloutFacts, nodeId: ComputeNodeId): boolean => {
  const boot = sightings.get(nodeId)?.boot;
  return boot === '' || boot === '0';
};

/** Returns true if the change would disturb the jobs of a node in a rolling plan. */
export function isDisturbed(census: Census, nodeId: ComputeNodeId): boolean {
  const { rolling } = census.rollout.plan;
  const reboot = rebootOf(census.rollout.plan, nodeId);
  return (
    rolling !== undefined && (reboot !== undefined || rolling.drain === true || kindOf(census, nodeId).drains)
  );
}

function readinessOf(census: Census, nodeId: ComputeNodeId): Readiness {
  const { facts, rollout, settings } = census;
  const { plan } = rollout;
  const reboot = rebootOf(plan, nodeId);
  const { boot, isOlder = false, seenMs = -Infinity } = facts.sightings.get(nodeId) ?? {};
  if (facts.subscribers?.has(nodeId) === true || (reboot && cannotReboot(facts, nodeId))) return 'off';
  // An older node would drain first. As a node that is off, it gets the change in the same wave, without a check.
  if (settings.isTogether && isOlder) return 'off';
  const turn = rollout.waiting?.get(nodeId);
  if (
    settings.tracksNodes &&
    turn === undefined &&
    (settings.isTogether || isOlder || isDisturbed(census, nodeId))
  )
    return 'unlisted';
  if (facts.isInEmergency(nodeId)) return 'off';
  const occupation = settings.tracksNodes ? facts.occupationOf?.(nodeId) : undefined;
  if (occupation === 'down') return 'elsewhere';
  if (unseenMs(facts, nodeId) >= plan.silent_seconds * 1000) return 'off';
  if (occupation === 'checking') return 'soon';
  const reported = turn === undefined || isOlder ? 'ready' : reportedFor(facts, rollout.id, nodeId, turn);
  if (reported === 'busy' || reported === 'arriving') return reported;
  return facts.nowMs - seenMs <= CONNECTED_MS && (!reboot || boot) ? reported : 'unsure';
}

/** Returns what the report of a node says about its turn in the rollout `id`. */
export function reportedFor(
  facts: Pick<RolloutFacts, 'nowMs' | 'sightings'>,
  id: number,
  nodeId: ComputeNodeId,
  { invited, task }: NodeTurn,
): Readiness {
  const report = facts.sightings.get(nodeId)?.turn;
  if (task === 'prepare') return report?.state === 'prepared' && report.entry === id ? 'ready' : 'soon';
  if (report === undefined || report.state === 'prepared') return 'soon';
  if (report.state === 'drained') return 'ready';
  if (report.state === 'busy' || report.state === 'failed') return 'busy';
  if (invited === undefined || (report.state === 'idle' && report.entry >= invited.entry)) return 'idle';
  if (facts.nowMs - invited.atMs < DRAIN_MS) return 'arriving';
  return report.state === 'idle' ? 'idle' : 'busy';
}

function pendingVerdict(
  { facts, settings }: Census,
  nodeId: ComputeNodeId,
  readiness: Readiness,
): NodeVerdict {
  if (facts.subscribers?.has(nodeId) === true) return SUBSCRIBER;
  if (!settings.tracksNodes) return PENDING;
  if (readiness !== 'busy') return VERDICTS[readiness] ?? PENDING;
  const { endsAt, state, output = '' } = facts.sightings.get(nodeId)?.turn ?? {};
  return state === 'failed'
    ? { state: 'pending', output: `${CANNOT_DRAIN}\n${output}`.trimEnd() }
    : { state: 'waiting', output: WAITS_FOR_JOBS.output, endsAt };
}

/** Returns the newer rollouts that change every key of a committed one, as its revert does. */
function successorsOf(
  { change, end, id }: ActiveRollout,
  { open = [] }: RolloutFacts,
): readonly ActiveRollout[] {
  if (end === undefined) return [];
  return open.filter(
    (other) => other.id > id && [...keysOf(change)].every((key) => keysOf(other.change).has(key)),
  );
}

export function* takeCensus(rollout: ActiveRollout, facts: RolloutFacts): Steps<Census> {
  const { end, plan, reached, waiting } = rollout;
  const settings = settingsOf(plan, facts.isTogether);
  const remaining: ComputeNodeId[] = [];
  const by = {
    ready: [],
    unsure: [],
    off: [],
    unlisted: [],
    soon: [],
    idle: [],
    busy: [],
    arriving: [],
    elsewhere: [],
  };
  const lists = { remaining, by, checking: [], passed: [], failed: [], down: [] };
  const census: Census = { rollout, facts, settings, nodes: new Map(), ...lists };
  const { nodes } = census;
  for (const [nodeId, place] of reached) {
    const verdict = judge(rollout, facts, settings, nodeId, place);
    const { state } = verdict;
    if (state === 'passed') census.passed.push(nodeId);
    else if (state === 'failed' || state === 'silent') census.failed.push(nodeId);
    else if (state === 'checking' && !(settings.tracksNodes && place.wasOff)) census.checking.push(nodeId);
    const isDrained = place.drains === true && !place.wasOff && (state === 'checking' || state === 'waiting');
    if (isDrained || facts.occupationOf?.(nodeId) === 'down') census.down.push(nodeId);
    if (nodes.set(nodeId, verdict).size % NODES_PER_STEP === 0) yield;
  }
  const successors = successorsOf(rollout, facts);
  for (const nodeId of end === undefined ? facts.affected : (waiting?.keys() ?? [])) {
    if (reached.has(nodeId)) continue;
    if (end !== undefined && facts.isGone?.(nodeId) === true) {
      nodes.set(nodeId, UNCHECKED);
      continue;
    }
    const own = readinessOf(census, nodeId);
    // The newer values go first and hide these, so the node never runs a change that was reverted while it waited.
    const yields = CAN_GO.includes(own) && successors.some((other) => other.waiting?.has(nodeId));
    const readiness = yields ? 'soon' : own;
    remaining.push(nodeId);
    census.by[readiness].push(nodeId);
    if (readiness === 'elsewhere') census.down.push(nodeId);
    if (nodes.set(nodeId, pendingVerdict(census, nodeId, readiness)).size % NODES_PER_STEP === 0) yield;
  }
  return census;
}
