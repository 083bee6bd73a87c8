/**
 * Chooses the canaries of a proof, and a peer for the step between two nodes.
 *
 * The observer reserves the candidates, and keeps reporting which of them have room. The leader chooses, because only the journal knows
 * whether another rollout is about to change a node. Canaries of several kinds are tested together if the wave has room for them. They
 * come first, so that no peer idles while a canary's job takes days.
 */
import { waveSizes } from '../../parse/waves.ts';
import { WAIT_CHECK } from '../../reasons.ts';
import type { Survey } from '../../rollout-types.ts';
import type { ComputeNodeId } from '../../types.ts';
import { kindOf, mustDrain, type Census } from '../census.ts';
import { hasCome } from '../deadlines.ts';
import type { RolloutDecision } from '../facts.ts';
import { countedPasses } from '../in-service.ts';
import { drainingRoom } from '../invitations.ts';
import { rankOf, RANKS } from '../order.ts';
import { phaseOf, PHASES } from '../phases.ts';
import type { ObserverFinding } from './findings.ts';
import { whyNoReport } from './presence.ts';
import { JOB_CHECK, onePerProof, proofCandidates, proofOf, spreadOut, unprovenAmong } from './proofs.ts';
import { record, withoutSample } from './record.ts';
import { pauseFor } from './required.ts';

type Nodes = readonly ComputeNodeId[];
type Findings = readonly ObserverFinding[];
type OpenSurvey = NonNullable<Census['rollout']['survey']>;

/** Time limits do not tell which job really ends first, so this many nodes of a kind stop accepting jobs until one of them has room. */
export const RESERVED_MAX = 64;
const CANARIES_MAX = 10;
/** Fewer canaries need a peer, because a step still needs two nodes if one of them breaks. */
const CANARIES_WITHOUT_PEER = 3;
/** After this time, other nodes can be better candidates. */
const CANDIDATES_MS = 900_000;
/** How long the canaries that have room wait for the next kind. A change with a drain holds up the drains of their whole kinds meanwhile. */
const GATHERING_MS = { live: CANDIDATES_MS, drain: 60_000 };

export function canReserve({ facts, settings }: Census, observer: ComputeNodeId): boolean {
  const { isKnown, isOutdated } = facts.reportOf(observer);
  return settings.tracksNodes && facts.mayReserve?.(observer) === true && isKnown && !isOutdated;
}

/** Even the smallest `max_draining` leaves a proof its canary and its peer. */
const countFor = (census: Census, kinds = 1): number =>
  Math.max(1, Math.min(RESERVED_MAX, Math.floor(drainingRoom(census) / kinds)));

/** Returns `first`, and one node for each further proof that could be given at the same time. */
function firstsBeside(census: Census, first: ComputeNodeId, observer: ComputeNodeId): Nodes {
  const { by, facts } = census;
  const compute = new Set(facts.computeNodesOf?.(observer));
  const canJoin = (nodeId: ComputeNodeId): boolean =>
    compute.has(nodeId) &&
    rankOf(kindOf(census, nodeId)) === RANKS.ordinary &&
    mustDrain(census, nodeId) === mustDrain(census, first);
  if (!canJoin(first)) return [first];
  const others = unprovenAmong(census, [...by.ready, ...by.idle, ...by.busy].filter(canJoin));
  return onePerProof(census, [first, ...others]).slice(
    0,
    Math.max(1, Math.min(CANARIES_MAX, drainingRoom(census) - 1)),
  );
}

/** Returns the survey that reserves the nodes that are like `first`, and the candidates for other proofs. */
export function reserveCandidates(census: Census, survey: Survey, first: ComputeNodeId): Survey {
  const { peers: _chosen, ...others } = survey;
  const firsts = firstsBeside(census, first, survey.observer);
  const count = countFor(census, firsts.length);
  const nodes = firsts.flatMap((each) => proofCandidates(census, each, survey.observer, count));
  return { ...others, nodes: nodes.sort(), phase: 'reserve', reserves: true, reviews: true };
}

/** Nodes that are out of service count only if there are no others, because the observer can lift some of their drains. */
function peerCandidates(census: Census, { observer }: Survey, canaries: Nodes): Nodes {
  const { facts, settings } = census;
  const connected = (facts.computeNodesOf?.(observer) ?? []).filter(
    (nodeId) =>
      !canaries.includes(nodeId) && PHASES[phaseOf(facts, settings.limits, nodeId).name].live !== 'off',
  );
  const working = connected.filter((nodeId) => facts.isOutOfService?.(nodeId) !== true);
  return spreadOut(
    working.length > 0 ? working : connected,
    Math.max(1, countFor(census) - canaries.length),
  ).toSorted();
}

/** The observer lists the nodes with the most room first. */
const nodesWith = (findings: Findings, ...checks: readonly string[]): Nodes =>
  findings.flatMap(({ check, node, result }) => (result === 'works' && checks.includes(check) ? node : []));

/** Returns Slurm's reasons if none of these nodes can get room by waiting. */
function obstacleFor(findings: Findings, nodes: Nodes): string | undefined {
  const found = nodes.map((nodeId) =>
    findings.find(({ check, node, result }) => check === 'room' && node === nodeId && result === 'broken'),
  );
  return found.every((each) => each !== undefined) ? reasonsIn(found) : undefined;
}

const reasonsIn = (findings: Findings): string =>
  [...new Set(findings.map(({ reason }) => reason))].filter(Boolean).slice(0, 3).join('; ');

/** Returns true if a person has resumed the rollout after it could not begin this proof. */
const isAccepted = ({ rollout: { unknown, waves } }: Census): boolean =>
  unknown?.isBeforeProof === true && unknown.reason === undefined && (waves.at(-1) ?? 0) < unknown.entry;

/** Returns the proof of a node that the observer tests as it finds it. */
function unreserved(
  { peers: _peers, reserves: _reserves, ...survey }: Survey,
  canary: ComputeNodeId,
): Survey {
  return { ...survey, nodes: [canary], phase: 'before' };
}

/** Returns how many canaries the wave and the places allow now. */
function canariesMax(census: Census, { nodes: candidates }: Survey): number {
  const { checking, down, nodes, rollout, settings } = census;
  const passed = countedPasses(census).length;
  const size =
    rollout.end === undefined
      ? waveSizes(rollout.plan.waves, nodes.size).find((each) => each > passed)
      : undefined;
  const places = candidates.some((nodeId) => mustDrain(census, nodeId))
    ? settings.maxDown - down.length
    : Infinity;
  return Math.max(1, Math.min((size ?? Infinity) - passed - checking.length, places));
}

/** Returns the best node with room for each proof. */
function canariesIn(census: Census, { nodes }: Survey, findings: Findings): Nodes {
  const { by, drains, rollout } = census;
  const [candidates, free] = [new Set(nodes), new Set([...by.ready, ...by.idle])];
  const isFree = (nodeId: ComputeNodeId): boolean =>
    candidates.has(nodeId) && free.has(nodeId) && (drains.proofOn(nodeId) ?? rollout) === rollout;
  const needsDrain = nodes.some((nodeId) => mustDrain(census, nodeId));
  const withRoom = [...nodesWith(findings, needsDrain ? 'empty' : 'room'), ...nodesWith(findings, 'host')];
  return onePerProof(census, withRoom.filter(isFree));
}

function peerIn(census: Census, findings: Findings, canaries: Nodes): ComputeNodeId | undefined {
  const { drains, facts, settings } = census;
  return nodesWith(findings, 'cpu').find((nodeId) => {
    const { isDown, name } = phaseOf(facts, settings.limits, nodeId);
    const isDownForOthers = isDown && !census.by.ready.includes(nodeId);
    return (
      !canaries.includes(nodeId) &&
      PHASES[name].live === 'ready' &&
      !isDownForOthers &&
      !drains.proofOn(nodeId)
    );
  });
}

function choosePeer(
  census: Census,
  survey: OpenSurvey,
  findings: Findings,
  canaries: Nodes,
): RolloutDecision | undefined {
  const hosts = nodesWith(findings, 'host');
  const { length } = canaries.filter((nodeId) => !hosts.includes(nodeId));
  const chosen = { ...survey, nodes: canaries.toSorted(), peers: [], phase: 'before' } as const;
  // Any compute node runs the job for a controller or a login node.
  if (length >= (survey.awaits_step ? CANARIES_WITHOUT_PEER : 1)) return record(chosen);
  const peer = peerIn(census, findings, canaries);
  if (peer !== undefined) return record({ ...chosen, peers: [peer] });
  const isHopeless = survey.peers !== undefined && obstacleFor(findings, survey.peers) !== undefined;
  if (survey.peers !== undefined && !isHopeless && !hasCome(census.facts, survey.atMs + CANDIDATES_MS))
    return undefined;
  const peers = peerCandidates(census, survey, canaries);
  if (peers.join() !== survey.peers?.join()) return record({ ...chosen, peers, phase: 'reserve' });
  if (!isHopeless || census.drains.activity === 'server') return undefined;
  // The change can be the repair of the controller.
  return record(length === 0 ? unreserved(survey, canaries[0] ?? '') : chosen);
}

/** Returns the candidates that are left if the canaries wait for further kinds, or undefined if they do not wait. */
function whileGathering(census: Census, survey: OpenSurvey, canaries: Nodes): Nodes | undefined {
  const served = new Set(canaries.map((nodeId) => proofOf(census, nodeId)));
  const others = survey.nodes.filter((nodeId) => !served.has(proofOf(census, nodeId)));
  if (survey.peers !== undefined || others.length === 0 || canaries.length >= canariesMax(census, survey))
    return undefined;
  const waitMs = GATHERING_MS[canaries.some((nodeId) => mustDrain(census, nodeId)) ? 'drain' : 'live'];
  const left = [...canaries, ...others].sort();
  return left.length === survey.nodes.length && hasCome(census.facts, survey.atMs + waitMs)
    ? undefined
    : left;
}

/** Returns the step that ends the phase `reserve`, or narrows it. */
export function chooseNodes(census: Census, survey: OpenSurvey): RolloutDecision | undefined {
  const { by, drains, facts, remaining } = census;
  const [left, off] = [new Set(remaining), new Set(by.off)];
  const [first] = unprovenAmong(
    census,
    survey.nodes.filter((nodeId) => left.has(nodeId) && !off.has(nodeId)),
  );
  if (first === undefined || whyNoReport(census) !== undefined) return record(withoutSample(survey));
  const findings = facts.observations?.get(survey.entry) ?? [];
  const canaries = canariesIn(census, survey, findings);
  if (canaries.length > 0) {
    const nodes = whileGathering(census, survey, canaries);
    if (nodes === undefined)
      return choosePeer(census, survey, findings, canaries.slice(0, canariesMax(census, survey)));
    return nodes.length < survey.nodes.length ? record({ ...survey, nodes }) : undefined;
  }
  // A controller or a login node needs no room itself. It is only not free for the moment.
  const isHost = nodesWith(findings, 'host').some((nodeId) => survey.nodes.includes(nodeId));
  const obstacle = isHost ? undefined : obstacleFor(findings, survey.nodes);
  if (obstacle === undefined && !hasCome(facts, survey.atMs + CANDIDATES_MS)) return undefined;
  const renewed = reserveCandidates(census, survey, first);
  if (renewed.nodes.join() !== survey.nodes.join() || survey.peers !== undefined) return record(renewed);
  // A controller that reboots for a rollout comes back.
  if (obstacle === undefined || drains.activity === 'server') return undefined;
  return isAccepted(census) ? record(unreserved(survey, first)) : pauseFor(JOB_CHECK, `: ${obstacle}`);
}

/** Keeps the change from a canary on which no test job can start. A job that starts and fails is different, because the change can be its repair. */
export function pauseBeforeCanary(
  census: Census,
  { nodes, reserves }: Survey,
  findings: Findings,
): RolloutDecision | undefined {
  if (reserves !== true || isAccepted(census)) return undefined;
  for (const nodeId of nodes) {
    const job = findings.find(({ check, node }) => `observer:${check}` === JOB_CHECK && node === nodeId);
    if (job !== undefined && job.result !== 'unknown') continue;
    const reason = job?.reason ?? reasonsIn(findings.filter(({ result }) => result !== 'works'));
    return pauseFor(JOB_CHECK, `: ${reason || 'the observer has not reported it'}`);
  }
  return undefined;
}

/** Returns what a proof waits for, with Slurm's reasons. */
export function testJobWait({ facts, rollout: { survey } }: Census): string {
  const findings = (survey && facts.observations?.get(survey.entry)) ?? [];
  const awaited = survey?.phase === 'reserve' ? (survey.peers ?? survey.nodes) : undefined;
  const reasons = reasonsIn(
    findings.filter(({ check, node, result }) =>
      awaited ? result !== 'works' && awaited.includes(node) : check === WAIT_CHECK,
    ),
  );
  return `a test job of the observer${reasons === '' ? '' : ` (Slurm: ${reasons})`}`;
}
