/**
 * Selects the nodes that go next.
 *
 * Three limits apply. The sizes of the waves limit the nodes that have the change before earlier ones have passed. The size of the first
 * wave limits the canaries of each value and of each kind of node. `maxDown` limits the nodes that are out of service.
 */
import { foldNames } from '../parse/fold-names.ts';
import { waveSizes } from '../parse/waves.ts';
import { rearranges } from '../policy/reach.ts';
import type { Steps } from '../steps.ts';
import { timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId } from '../types.ts';
import { kindOf, mustDrain, type Census } from './census.ts';
import { candidatesOf, withinPlaces } from './candidates.ts';
import { hasCome, isUnseenFor } from './deadlines.ts';
import { isReservedFor } from './drains.ts';
import { countedPasses, witnessesIn } from './in-service.ts';
import { INVITED_PER_PLACE, withinDraining, withinPace } from './invitations.ts';
import { pauseForAbsentClasses, untestedAmong } from './observers/absent-classes.ts';
import type { UnknownPause } from './observers/required.ts';
import { limitPerKind } from './order.ts';
import { rebootOf } from './settings.ts';
import { isOccupied } from './phases.ts';
import type { WaitCause } from './facts.ts';

type Nodes = readonly ComputeNodeId[];

export type NextNodes =
  | {
      readonly step: 'wave';
      readonly nodes: Nodes;
      readonly off: Nodes;
      readonly canaries?: Nodes;
      readonly shared?: readonly number[];
    }
  | { readonly step: 'enlist' | 'prepare' | 'invite' | 'reserve'; readonly nodes: Nodes }
  | { readonly step: 'wait'; readonly waitsFor: string; readonly awaited: WaitCause }
  | { readonly step: 'complete' }
  | UnknownPause;

/** The first wave waits this long for a node that is between two requests, so that it always begins with the same node. */
const BUSY_MS_MAX = 15_000;
/** In a large site, some node is always between two requests. The last wave does not wait for this share of its nodes. */
const UNSURE_SHARE = 0.01;
/** How many busy nodes drain for a canary. A time limit does not tell which job really ends first. */
const INVITED_PER_CANARY = 8;

const wait = (waitsFor: string, nodes: Nodes, isForOthers = false): NextNodes => ({
  step: 'wait',
  waitsFor,
  awaited: { nodes, isForOthers },
});
const waitForOthers = (nodes: Nodes): NextNodes => wait('another rollout', nodes, true);

const waitForUnsure = (unsure: Nodes): NextNodes =>
  wait(`nodes that are not connected, until they count as off: ${foldNames(unsure).slice(0, 200)}`, unsure);

const waitForAny = ({ by, facts }: Census): NextNodes =>
  wait(
    `a connected node ${by.off.some(facts.isInEmergency) ? 'without an emergency' : 'that can try the change'}`,
    by.off,
  );

/** No node can join the first wave. A return to the committed values needs none. */
const withoutCanary = (census: Census): NextNodes =>
  census.facts.isReturn === true && census.by.off.length === census.remaining.length
    ? { step: 'wave', nodes: [], off: census.by.off }
    : waitForAny(census);

const waitForWave = ({ checking, rollout }: Census): NextNodes =>
  wait(`the nodes of wave ${String(rollout.waves.length)}`, checking);

export function* admit(census: Census): Steps<NextNodes> {
  const { by, checking, remaining, rollout, settings } = census;
  if (by.unlisted.length > 0) return { step: settings.isTogether ? 'prepare' : 'enlist', nodes: by.unlisted };
  if (checking.length > 0 && (!settings.tracksNodes || remaining.length === 0)) return waitForWave(census);
  if (settings.isTogether && rollout.waves.length === 0 && remaining.length > 0) return allAtOnce(census);
  const first = rollout.waves.length === 0 ? lateCanary(census) : undefined;
  if (first !== undefined) return wait(`the next request of ${first}`, [first]);
  if (settings.tracksNodes) return (yield* oneByOne(census)) ?? afterTheOthers(census);
  return remaining.length === 0 ? { step: 'complete' } : yield* wholeWave(census);
}

/** Returns a node that would lose its place as the canary only because its request or the list of its jobs is a moment late. */
function lateCanary(census: Census): ComputeNodeId | undefined {
  const { by, facts, phases, remaining } = census;
  const isRecent = (atMs = -Infinity): boolean => !hasCome(facts, atMs + BUSY_MS_MAX);
  const precedes = (nodeId: ComputeNodeId, [other = '']: Nodes): boolean =>
    remaining.indexOf(nodeId) < remaining.indexOf(other);
  const unseen = by.unsure.find((nodeId) => !isUnseenFor(facts, facts.reportOf(nodeId), BUSY_MS_MAX));
  if (unseen !== undefined && precedes(unseen, by.ready) && !mustDrain(census, unseen)) return unseen;
  const asked = by.soon.find((nodeId) => phases.get(nodeId)?.name === 'asked');
  const isOpen = by.ready.length + by.arriving.length === 0 && isRecent(timestampToMs(census.rollout.since));
  return asked !== undefined && isOpen && precedes(asked, by.idle) ? asked : undefined;
}

function allAtOnce(census: Census): NextNodes {
  const { elsewhere, off, ready, soon, unsure } = census.by;
  if (soon.length > 0) return wait('the nodes to prepare', soon);
  if (unsure.length > UNSURE_SHARE * census.remaining.length) return waitForUnsure(unsure);
  return ready.length === 0
    ? withoutCanary(census)
    : { step: 'wave', nodes: ready, off: [...unsure, ...elsewhere, ...off] };
}

/** All earlier nodes have passed. Nodes that are off come last, because they test nothing. */
function* wholeWave(census: Census): Steps<NextNodes> {
  const { by, nodes, remaining, rollout } = census;
  const [{ plan, reached }, { off, ready, unsure }] = [rollout, by];
  const counted = reached.size - (census.passed.length - countedPasses(census).length);
  const size = waveSizes(plan.waves, nodes.size).find((each) => each > counted) ?? nodes.size;
  const [isLast, wanted] = [size === nodes.size, size - counted];
  const isFull =
    (!isLast && ready.length >= wanted) ||
    (plan.reboot !== undefined && unsure.length > 0 && ready.length > 0);
  if (!isFull && unsure.length > (isLast && !plan.reboot ? UNSURE_SHARE * remaining.length : 0))
    return waitForUnsure(unsure);
  if (ready.length < wanted && by.soon.length + by.elsewhere.length > 0)
    return waitForOthers([...by.soon, ...by.elsewhere]);
  if (ready.length === 0 && by.held.length > 0) return waitForUnsure(unsure);
  if (ready.length + reached.size === 0) return withoutCanary(census);
  const taken = (yield* withinTrials(census, ready.slice(0, wanted), reached.keys())).slice(
    0,
    census.settings.maxDown,
  );
  const isFinal = !isFull && (isLast || ready.length === 0) && taken.length === ready.length;
  return { step: 'wave', nodes: taken, off: isFinal ? [...unsure, ...off] : [] };
}

const canaryCount = ({ nodes, rollout }: Census): number => waveSizes(rollout.plan.waves, nodes.size)[0] ?? 1;

function* withinTrials(census: Census, wave: Nodes, passed: Iterable<ComputeNodeId>): Steps<Nodes> {
  return census.facts.trials ? yield* census.facts.trials.limit(wave, passed, canaryCount(census)) : wave;
}

/** Returns a test whether no node of the same kind has passed. A resting catch-up has forgotten those nodes, and needs no canaries. */
export function newKindTest(census: Census): (nodeId: ComputeNodeId) => boolean {
  const tried = new Set(witnessesIn(census).map((nodeId) => kindOf(census, nodeId)));
  return (nodeId) => census.rollout.isResting !== true && !tried.has(kindOf(census, nodeId));
}

/** Returns the candidates for which all limits have room, besides the nodes that are being checked. */
function* withinLimits(
  census: Census,
  candidates: Nodes,
  isNewKind: (nodeId: ComputeNodeId) => boolean,
): Steps<Nodes> {
  const { checking, facts, nodes, rollout } = census;
  const passed = countedPasses(census);
  const size =
    rollout.end === undefined
      ? waveSizes(rollout.plan.waves, nodes.size).find((each) => each > passed.length)
      : undefined;
  const room = (size ?? Infinity) - passed.length - checking.length;
  if (room <= 0 || candidates.length === 0) return [];
  const hasRoom = limitPerKind(facts.kinds, canaryCount(census));
  const ordered = [
    ...checking,
    ...candidates.filter(isNewKind),
    ...candidates.filter((nodeId) => !isNewKind(nodeId)),
  ];
  const few = ordered.filter((nodeId) => !isNewKind(nodeId) || hasRoom(nodeId));
  const allowed = (yield* withinTrials(census, few, witnessesIn(census))).filter(
    (nodeId) => !rollout.reached.has(nodeId),
  );
  return withinPlaces(census, allowed).slice(0, room);
}

/** Returns the wave of those nodes that share their reboot with the same rollouts as the first one. The others get the next entry. */
function waveOf(census: Census, ready: Nodes, isNewKind: (nodeId: ComputeNodeId) => boolean): NextNodes {
  const { drains, facts, rollout } = census;
  const ridersOf = (nodeId = ''): readonly number[] => drains.ridersOf(rollout, nodeId).map(({ id }) => id);
  const shared = ridersOf(ready[0]);
  const nodes = ready.filter((nodeId) => ridersOf(nodeId).join() === shared.join());
  const hasNewValue =
    rollout.isResting === true ? undefined : facts.trials?.untriedAfter(witnessesIn(census));
  return {
    step: 'wave',
    nodes,
    off: [],
    canaries: nodes.filter((nodeId) => isNewKind(nodeId) || hasNewValue?.(nodeId)),
    shared,
  };
}

/** Gives each free place to a node that is ready, or invites an idle one. Returns undefined if no node can take a step. */
function* oneByOne(census: Census): Steps<NextNodes | undefined> {
  const { by, rollout } = census;
  const isNewKind = newKindTest(census);
  const chosen = new Set(yield* withinLimits(census, candidatesOf(census), isNewKind));
  const ready = by.ready.filter((nodeId) => chosen.has(nodeId));
  if (ready.length > 0) return waveOf(census, ready, isNewKind);
  const canaries = by.elsewhere.filter((nodeId) => chosen.has(nodeId) && !isReservedFor(rollout, nodeId));
  if (canaries.length > 0) return { step: 'reserve', nodes: canaries };
  const invited = withinDraining(census, [
    ...by.idle.filter((nodeId) => chosen.has(nodeId)),
    ...busyToInvite(census, isNewKind),
  ]);
  return invited.length > 0 ? { step: 'invite', nodes: invited } : undefined;
}

/** A kind drains after its canary has passed. If it has no idle node, a few nodes drain, and the first to finish is the canary. */
function busyToInvite(census: Census, isNewKind: (nodeId: ComputeNodeId) => boolean): Nodes {
  const { by, checking, nodes, rollout, settings } = census;
  const isInvited = (nodeId: ComputeNodeId): boolean => rollout.waiting?.get(nodeId)?.invited !== undefined;
  const others = by.busy.filter((nodeId) => !isInvited(nodeId));
  if (others.length === 0) return [];
  const served = new Set(
    [
      ...checking,
      ...by.ready,
      ...by.arriving,
      ...by.idle,
      ...by.soon,
      ...by.elsewhere.filter((nodeId) => isOccupied(census.phases.get(nodeId))),
    ].map((nodeId) => kindOf(census, nodeId)),
  );
  const endOf = (nodeId: ComputeNodeId): number =>
    isInvited(nodeId) ? 0 : (nodes.get(nodeId)?.endsAt ?? Number.MAX_SAFE_INTEGER);
  const canaries = by.busy
    .filter((nodeId) => isNewKind(nodeId) && !served.has(kindOf(census, nodeId)))
    .sort((a, b) => endOf(a) - endOf(b))
    .filter(limitPerKind(census.facts.kinds, INVITED_PER_CANARY))
    .filter((nodeId) => !isInvited(nodeId));
  const room = INVITED_PER_PLACE * settings.maxDown - (by.busy.length - others.length);
  return [
    ...canaries,
    ...withinPace(
      census,
      others.filter((nodeId) => !isNewKind(nodeId)),
    ).slice(0, Math.max(0, room)),
  ];
}

/**
 * No node can take a step now. The change is committed if every running kind of node and at least half of the running nodes have passed,
 * and the others wait for a job or for another rollout.
 */
function afterTheOthers(census: Census): NextNodes {
  const { by, checking, facts, nodes, rollout } = census;
  const passed = countedPasses(census);
  const { change, end, plan, reached, waiting } = rollout;
  if (checking.length > 0) return waitForWave(census);
  if (by.soon.length + by.arriving.length > 0)
    return wait('the next reports of its nodes', [...by.soon, ...by.arriving]);
  const inWave = [...reached.keys()].filter((nodeId) => nodes.get(nodeId)?.state === 'waiting');
  const late = [...by.busy, ...by.elsewhere, ...by.idle, ...by.ready, ...by.held, ...inWave];
  const withJobs = late.filter((nodeId) => nodes.get(nodeId)?.state === 'waiting');
  const draining = late.filter((nodeId) => mustDrain(census, nodeId));
  // A node can keep earlier values after the commit, but not an earlier virtual cluster or group.
  const mustWait =
    end !== undefined ||
    by.held.length > 0 ||
    late.length > passed.length ||
    late.some(newKindTest(census)) ||
    by.ready.some((nodeId) => !mustDrain(census, nodeId)) ||
    (rearranges(change) && draining.length > 0);
  if (late.length > 0 && mustWait) {
    if (withJobs.length > 0) return wait('running jobs', withJobs);
    if (by.busy.length + by.elsewhere.length === 0 && by.unsure.length > 0) return waitForUnsure(by.unsure);
    return by.busy.length === 0 ? waitForOthers(late) : wait('a node that can drain', by.busy);
  }
  if (end !== undefined) return { step: 'complete' };
  if (by.unsure.length > UNSURE_SHARE * nodes.size || untestedAmong(census, by.unsure).length > 0)
    return waitForUnsure(by.unsure);
  if (passed.length === 0 && nodes.size > 0 && facts.isReturn !== true) return waitForAny(census);
  // An invitation makes a node keep the earlier values after the commit.
  const isInvited = (nodeId: ComputeNodeId): boolean => waiting?.get(nodeId)?.invited !== undefined;
  // A node that seems to be off can still run jobs.
  const canReturn = (nodeId: ComputeNodeId): boolean =>
    mustDrain(census, nodeId) &&
    facts.subscribers?.has(nodeId) !== true &&
    (facts.reportOf(nodeId).isKnown || facts.followers?.has(nodeId) === true);
  const absent = rearranges(change) ? [] : [...by.off, ...by.unsure].filter(canReturn);
  const uninvited = [...draining, ...absent].filter((nodeId) => !isInvited(nodeId));
  const connected = draining.filter((nodeId) => !isInvited(nodeId));
  if (withinDraining(census, connected).length < connected.length) return wait('running jobs', withJobs);
  const pause = pauseForAbsentClasses(census);
  if (pause !== undefined) return pause;
  if (uninvited.length > 0) return { step: 'invite', nodes: uninvited };
  const keepsTurn = (nodeId: ComputeNodeId): boolean =>
    mustDrain(census, nodeId) &&
    (rebootOf(plan, nodeId) ? !facts.reportOf(nodeId).lacksReboots : isInvited(nodeId));
  const off = census.remaining.filter((nodeId) => !keepsTurn(nodeId));
  return off.length > 0 ? { step: 'wave', nodes: [], off } : { step: 'complete' };
}
