/** Decides how far the nodes of a rollout are, and what its next step is. The leader calls this about once a second. */
import { foldNames } from '../parse/fold-names.ts';
import { toEnd, type Steps } from '../steps.ts';
import { timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId, JournalCommand } from '../types.ts';
import type { RolloutFailure, RolloutNodeState, RolloutStep } from '../rollout-types.ts';
import { SYSTEM_IDENTITY } from '../policy/system.ts';
import { FAILURES_MAX } from '../parse/rollout.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { RolloutTrials } from './trials.ts';
import { waveSizes } from '../parse/waves.ts';

/** What a node says about the change of a rollout. */
export interface NodeCheck {
  readonly rollout: number;
  readonly state: 'checking' | 'passed' | 'failed';
  readonly output: string;
}

/** The last contact of a node with any member. */
export interface Sighting {
  readonly seenMs: number;
  readonly check?: NodeCheck | undefined;
  /** Identifies its present boot. `0` for an image, empty for an older pact-node, and undefined if the leader has not asked. */
  readonly boot?: string | undefined;
}

/** What the leader knows besides the journal. Times come from the clock of the journal, in ms since 1970. */
export interface RolloutFacts {
  /** The change has packages that nodes must install or remove. An older pact-node would pass without them. */
  readonly installsPackages?: boolean;
  readonly nowMs: number;
  /** Since when this leader has watched the nodes. It cannot know about earlier contacts. */
  readonly watchedSinceMs: number;
  /** The nodes whose files the change alters, in the order in which they should get it. */
  readonly affected: readonly ComputeNodeId[];
  /** Missing if all of them get the same values. */
  readonly trials?: RolloutTrials;
  readonly sightings: ReadonlyMap<ComputeNodeId, Sighting>;
  /** The nodes that are connected without `pact-node`. They apply values only at a boot, so they test nothing. */
  readonly subscribers?: ReadonlySet<ComputeNodeId>;
  readonly isInEmergency: (nodeId: ComputeNodeId) => boolean;
}

export interface NodeVerdict {
  readonly state: RolloutNodeState;
  readonly output: string;
}

export interface RolloutVerdict {
  /** All affected nodes, and all that have the change. */
  readonly nodes: ReadonlyMap<ComputeNodeId, NodeVerdict>;
  /** Missing if the rollout waits. */
  readonly command?: JournalCommand;
  readonly waitsFor: string;
}

/** A node that follows the journal has an open request nearly all the time. */
export const CONNECTED_MS = 2_000;
/** The first wave waits this long for a node that is between two requests, so that it always begins with the same node. */
const BUSY_MS_MAX = 15_000;
/** In a large site, some node is always between two requests. The last wave does not wait for this share of its nodes. */
const UNSURE_SHARE = 0.01;

/** The output of a subscriber. */
export const CANNOT_TAKE_PART = 'cannot take part without pact-node: needs reboot';
export const NOT_REBOOTED = 'was not rebooted';
const ONLY_SUBSCRIBERS =
  'no node can try the change without pact-node: commit it without --rollout, and remove required_rollout if the policy has it';

const PENDING: NodeVerdict = { state: 'pending', output: '' };
const SUBSCRIBER: NodeVerdict = { state: 'off', output: CANNOT_TAKE_PART };
const OFF: NodeVerdict = { state: 'off', output: '' };

/** A large site must not block the leader, so the work comes in steps of this many nodes. */
export const NODES_PER_STEP = 2_000;

/** Pure: the same rollout and facts give the same verdict. */
export const decideRollout = (rollout: ActiveRollout, facts: RolloutFacts): RolloutVerdict =>
  toEnd(decisionSteps(rollout, facts));

/** Like `decideRollout`. If the rollout gets another entry between the steps, the journal refuses the command. */
export function* decisionSteps(rollout: ActiveRollout, facts: RolloutFacts): Steps<RolloutVerdict> {
  const { id, isPaused, last, plan, reached } = rollout;
  const nodes = new Map<ComputeNodeId, NodeVerdict>();
  for (const [nodeId, { wasOff }] of reached)
    if (nodes.set(nodeId, judge(rollout, facts, nodeId, wasOff)).size % NODES_PER_STEP === 0) yield;
  const failures = failuresIn(nodes, ['failed', 'silent']);
  const isChecking = [...nodes.values()].some(({ state }) => state === 'checking');
  const remaining = facts.affected.filter((nodeId) => !reached.has(nodeId));
  const subscribes = (nodeId: ComputeNodeId): boolean => facts.subscribers?.has(nodeId) === true;
  for (const nodeId of remaining)
    if (nodes.set(nodeId, subscribes(nodeId) ? SUBSCRIBER : PENDING).size % NODES_PER_STEP === 0) yield;

  const wait = (waitsFor: string): RolloutVerdict => ({ nodes, waitsFor });
  const take = (step: Omit<RolloutStep, 'id'>, wave?: readonly ComputeNodeId[]): RolloutVerdict => {
    const fields = {
      after: last,
      author: SYSTEM_IDENTITY,
      ...(wave && { nodes: wave }),
      rollout: { ...step, id },
    };
    return { nodes, waitsFor: '', command: { ...fields, type: 'StepRollout' } };
  };
  const wave = `wave ${String(rollout.waves.length)}`;
  if (failures.length > 0) return take({ failures, reason: `${wave} failed`, step: 'undo' });
  if (isPaused) return wait('');
  if (reached.size === 0 && remaining.length > 0 && remaining.every(subscribes))
    return take({ reason: ONLY_SUBSCRIBERS, step: 'undo' });
  const needsLevel = plan.reboot !== undefined || facts.installsPackages === true;
  const old =
    needsLevel && reached.size === 0
      ? remaining.filter((nodeId) =>
          plan.reboot ? isTooOld(facts, nodeId) : facts.sightings.get(nodeId)?.boot === '',
        )
      : [];
  const task = plan.reboot ? 'reboot' : 'change packages';
  if (old.length > 0)
    return take({
      failures: [{ nodes: old.sort(), output: `cannot ${task}: needs a newer pact-node` }],
      reason: `some nodes cannot ${task}`,
      step: 'undo',
    });
  const next = isChecking || remaining.length === 0 ? undefined : yield* nextWave(rollout, facts, remaining);
  const waitsFor = typeof next === 'string' ? next : isChecking ? `the nodes of ${wave}` : 'its last step';
  const limitS = plan.healthy_seconds + plan.timeout_seconds;
  if (facts.nowMs - (timestampToMs(rollout.since) ?? 0) >= limitS * 1000) {
    const reason = `it has waited ${String(limitS)} s for ${waitsFor}`;
    const late = failuresIn(nodes, ['checking']).map((each) => ({
      ...each,
      output: each.output || 'did not pass in time',
    }));
    return take({ failures: late, reason, step: 'undo' });
  }
  if (isChecking || typeof next === 'string') return wait(waitsFor);
  if (next === undefined) {
    const unchecked = failuresIn(nodes, ['passed']).filter(({ output }) => output !== '');
    return take({ ...(unchecked.length > 0 && { failures: unchecked }), step: 'complete' });
  }
  const [most = 1] = waveSizes(plan.waves, nodes.size);
  const ready = facts.trials
    ? yield* facts.trials.limit(next.connected, reached.keys(), most)
    : next.connected;
  // All earlier nodes are up again, so the size of a wave limits the nodes that are down.
  const connected = ready.slice(0, plan.reboot?.max_down).sort();
  const boots = plan.reboot && connected.map((nodeId) => facts.sightings.get(nodeId)?.boot ?? '');
  // If nodes are held back, this is not the last wave.
  const off = connected.length < next.connected.length ? [] : next.off;
  return take(
    { ...(boots && { boots }), ...(off.length > 0 && { off: [...off].sort() }), step: 'wave' },
    [...connected, ...off].sort(),
  );
}

/** Returns how long the leader has not seen a node, in ms. */
const unseenMs = ({ nowMs, sightings, watchedSinceMs }: RolloutFacts, nodeId: ComputeNodeId): number =>
  nowMs - Math.max(watchedSinceMs, sightings.get(nodeId)?.seenMs ?? -Infinity);

const isTooOld = ({ sightings }: RolloutFacts, nodeId: ComputeNodeId): boolean =>
  /^0?$/u.test(sightings.get(nodeId)?.boot ?? '-');

function judge(
  { id, plan }: ActiveRollout,
  facts: RolloutFacts,
  nodeId: ComputeNodeId,
  wasOff: boolean,
): NodeVerdict {
  const sighting = facts.sightings.get(nodeId);
  const check = sighting?.check?.rollout === id ? sighting.check : undefined;
  if (check?.state === 'failed') return { state: 'failed', output: check.output };
  if (facts.isInEmergency(nodeId))
    return { state: wasOff ? 'off' : 'checking', output: 'the node has an emergency' };
  if (wasOff && facts.subscribers?.has(nodeId) === true) return SUBSCRIBER;
  if (wasOff && plan.reboot) return { state: 'off', output: NOT_REBOOTED };
  const silentS = plan.reboot && check?.state !== 'passed' ? plan.reboot.boot_seconds : plan.silent_seconds;
  const [unseen, silentMs] = [unseenMs(facts, nodeId), silentS * 1000];
  if (wasOff && check === undefined && (sighting === undefined || unseen >= silentMs)) return OFF;
  if (unseen >= silentMs) return { state: 'silent', output: `silent for ${String(silentS)} s` };
  // An earlier success does not count while the node may be about to go silent.
  if (sighting === undefined || facts.nowMs - sighting.seenMs >= silentMs / 2)
    return { state: 'checking', output: 'not connected' };
  return check === undefined ? { state: 'checking', output: 'applies the change' } : check;
}

/** Returns the nodes of the next wave, or what it waits for. Nodes that are off come last, because they test nothing. */
function* nextWave(
  { plan, reached }: ActiveRollout,
  facts: RolloutFacts,
  remaining: readonly ComputeNodeId[],
): Steps<string | { readonly connected: readonly ComputeNodeId[]; readonly off: readonly ComputeNodeId[] }> {
  const [connected, unsure, off]: [ComputeNodeId[], ComputeNodeId[], ComputeNodeId[]] = [[], [], []];
  for (const [at, nodeId] of remaining.entries()) {
    if (at % NODES_PER_STEP === 0) yield;
    if (facts.isInEmergency(nodeId) || facts.subscribers?.has(nodeId) === true) off.push(nodeId);
    else if (plan.reboot && isTooOld(facts, nodeId)) off.push(nodeId);
    else if (
      facts.nowMs - (facts.sightings.get(nodeId)?.seenMs ?? -Infinity) <= CONNECTED_MS &&
      (!plan.reboot || facts.sightings.get(nodeId)?.boot)
    )
      connected.push(nodeId);
    else (unseenMs(facts, nodeId) < plan.silent_seconds * 1000 ? unsure : off).push(nodeId);
  }
  const isBusy = (nodeId: ComputeNodeId): boolean =>
    facts.nowMs - (facts.sightings.get(nodeId)?.seenMs ?? -Infinity) < BUSY_MS_MAX;
  const busy = reached.size === 0 ? unsure.find(isBusy) : undefined;
  if (busy !== undefined && remaining.indexOf(busy) < remaining.indexOf(connected[0] ?? ''))
    return `the next request of ${busy}`;
  const total = reached.size + remaining.length;
  const size = waveSizes(plan.waves, total).find((each) => each > reached.size) ?? total;
  const wanted = size - reached.size;
  if (size < total && connected.length >= wanted) return { connected: connected.slice(0, wanted), off: [] };
  if (plan.reboot && unsure.length > 0 && connected.length > 0) return { connected, off: [] };
  if (unsure.length > (size < total || plan.reboot ? 0 : UNSURE_SHARE * remaining.length))
    return `nodes that are not connected, until they count as off: ${foldNames(unsure).slice(0, 200)}`;
  if (connected.length === 0 && reached.size === 0)
    return `a connected node ${off.some(facts.isInEmergency) ? 'without an emergency' : 'that can try the change'}`;
  return size < total && connected.length > 0
    ? { connected, off: [] }
    : { connected, off: [...unsure, ...off] };
}

/** Groups the nodes in these states by their output. If there are too many outputs, the last group has all other nodes. */
function failuresIn(
  nodes: ReadonlyMap<ComputeNodeId, NodeVerdict>,
  states: readonly RolloutNodeState[],
): readonly RolloutFailure[] {
  const byOutput = new Map<string, ComputeNodeId[]>();
  for (const [nodeId, { state, output }] of nodes) {
    if (!states.includes(state)) continue;
    const key = byOutput.has(output) || byOutput.size < FAILURES_MAX - 1 ? output : 'other output';
    const alike = byOutput.get(key) ?? [];
    alike.push(nodeId);
    byOutput.set(key, alike);
  }
  return Array.from(byOutput, ([output, alike]) => ({ nodes: alike.sort(), output }));
}
