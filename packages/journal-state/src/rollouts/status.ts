/** Builds what `rollout status` shows. */
import { assert } from '../errors.ts';
import { formatChange } from '../parse/change-parts.ts';
import { foldNames } from '../parse/fold-names.ts';
import { rolloutName } from '../parse/step-in.ts';
import { waveSizes } from '../parse/waves.ts';
import { uncheckedIn } from '../reasons.ts';
import type { RolloutPlan, RolloutStatus, RolloutStep } from '../rollout-types.ts';
import type { Steps } from '../steps.ts';
import type { ActiveRollout, RolloutRecord } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId } from '../types.ts';
import { NODES_PER_STEP, NOT_REBOOTED, type NodeVerdict, type RolloutVerdict } from './facts.ts';
import { OFF, UNCHECKED, WAITS_FOR_JOBS } from './judge.ts';
import { blockerOf } from './conflicts.ts';
import { rebootOf, settingsOf } from './settings.ts';
import { awaitsDecision } from './restored.ts';
import { lowerBound } from '../past/sorted.ts';

/** What a reader may see. */
interface StatusFilter {
  readonly isShown: (nodeId: ComputeNodeId) => boolean;
  readonly outputOf: (nodeId: ComputeNodeId, output: string) => string;
}

/** A status lists at most this many different outputs. */
const OUTPUTS_MAX = 50;

function stepAt({ entries }: Tables, sequence: number | undefined): RolloutStep | undefined {
  const mark = sequence === undefined ? undefined : entries.get(sequence).rollout;
  return mark?.step === 'start' ? undefined : mark;
}

/** Returns what the entries say about the nodes of a rollout that has ended: those that have failed, or all of a committed one. */
function recordedNodes(
  tables: Tables,
  record: RolloutRecord,
  plan: RolloutPlan,
): Map<ComputeNodeId, NodeVerdict> {
  const { entries, rollouts } = tables;
  const nodes = new Map<ComputeNodeId, NodeVerdict>();
  const isCommitted = stepAt(tables, record.end)?.step === 'complete';
  for (const [nodeId, { wasOff }] of isCommitted ? rollouts.reachOf(record, entries).reached : [])
    nodes.set(nodeId, {
      state: wasOff && (!plan.rolling || rebootOf(plan, nodeId)) ? 'off' : 'passed',
      output: wasOff && rebootOf(plan, nodeId) ? NOT_REBOOTED : '',
    });
  const { reached, waiting } = rollouts.catchingUp.get(record.id) ?? {};
  for (const nodeId of record.unchecked ?? []) nodes.set(nodeId, UNCHECKED);
  for (const [nodeId, { result }] of reached ?? []) if (result !== 'passed') nodes.set(nodeId, OFF);
  for (const [nodeId, { isHeld }] of waiting ?? []) nodes.set(nodeId, isHeld === true ? WAITS_FOR_JOBS : OFF);
  for (const sequence of [...(record.notes ?? []), record.end]) {
    const { failures = [], step } = stepAt(tables, sequence) ?? {};
    // This one reports on the undo.
    if (step === 'observe' && (sequence ?? 0) > (record.end ?? Infinity) && !isCommitted) continue;
    const state = step === 'undo' ? 'failed' : step === 'aside' ? step : 'passed';
    for (const { nodes: named, output } of failures)
      for (const nodeId of named)
        if (step === 'complete' || (state === 'passed') === (nodes.get(nodeId)?.state === 'passed'))
          nodes.set(nodeId, { state, output });
  }
  return nodes;
}

/** Returns the expected number of waves that have not begun. */
function laterWaves({ plan, reached, waiting }: ActiveRollout, total: number): number {
  const later = waveSizes(plan.waves, total).filter((size) => size > reached.size);
  const most = Math.min(total, waiting?.size === 0 ? total : settingsOf(plan).maxDown);
  return later.reduce((sum, size, at) => sum + Math.ceil((size - (later[at - 1] ?? reached.size)) / most), 0);
}

/** See `RolloutQueries.statusSteps`. */
export function* statusSteps(
  tables: Tables,
  id: number,
  verdict: RolloutVerdict | undefined,
  filter: StatusFilter,
): Steps<RolloutStatus | undefined> {
  const { entries, rollouts } = tables;
  const record = rollouts.all.get(id);
  if (record === undefined) return undefined;
  const { author, change, message = '', rollout: start, timestamp } = entries.get(record.partOf ?? id);
  assert(change !== undefined && start?.step === 'start', 'a rollout begins with its change and its plan');
  const { end, waves } = record;
  const [active, late, last] = [rollouts.active.get(id), rollouts.catchingUp.get(id), stepAt(tables, end)];
  const part =
    record.partOf === undefined ? undefined : { reason: `a replaced part of ${rolloutName(record.partOf)}` };
  const undo = last?.step === 'undo' ? last : part;
  const replacers = [...(record.revisions ?? []).map((at) => stepAt(tables, at)), last].flatMap((each) =>
    each?.step === 'rebase' ? [] : (each?.by ?? []),
  );
  const seen = (active ?? late) && verdict;
  const blocker = active && blockerOf(tables, active);
  const waitsFor = blocker === undefined ? seen?.waitsFor : `the end of ${rolloutName(blocker)}`;
  const open = active ?? late ?? rollouts.returning.get(id);
  const advice = late ? '' : `: run "pact-journal rollout resume ${rolloutName(id)}", or abort it`;
  const decision = open && awaitsDecision(tables, open) ? `a decision after the restore${advice}` : undefined;
  const nodes = active
    ? (seen?.nodes ?? new Map<ComputeNodeId, NodeVerdict>())
    : new Map([...recordedNodes(tables, record, start.plan), ...(seen?.nodes ?? [])]);
  return {
    name: rolloutName(id),
    sequence: id,
    state: active ? (active.isPaused ? 'paused' : 'running') : undo ? 'undone' : 'complete',
    author: author.principal,
    message,
    scopes: formatChange(change),
    started_at: timestamp,
    plan: start.plan,
    wave: waves.length,
    wave_count: waves.length + (active ? laterWaves(active, nodes.size) : 0),
    reason: undo
      ? `${undo.reason ?? 'aborted'}${decision === undefined ? '' : `; the revert waits for ${decision}`}`
      : (decision ?? late?.stopped ?? (active ?? late)?.unknown?.reason ?? waitsFor ?? ''),
    ...(end === undefined ? {} : { ended_by: end }),
    ...(blocker !== undefined && { blocked_by: blocker }),
    ...(seen && (yield* phasesIn(seen, filter))),
    ...(open &&
      !undo &&
      (Boolean(waitsFor) || open.isPaused) && { wait: waitOf(tables, open, seen, filter) }),
    ...(replacers.length > 0 && { replaced_by: replacers }),
    ...(late && {
      catch_up: late.isPaused ? 'paused' : late.isResting === true && !seen?.waitsFor ? 'resting' : 'running',
    }),
    ...(yield* grouped(nodes, filter)),
  };
}

/** Returns when a paused rollout was paused. Its nodes can still pass after that. */
export function pausedSince(tables: Tables, { id, last, since }: ActiveRollout): string {
  const notes = tables.entries.ofType('PolicyUpdate');
  for (let at = lowerBound(notes, last + 1) - 1; at >= lowerBound(notes, id); at -= 1) {
    const { rollout, timestamp } = tables.entries.get(notes.at(at) ?? 0);
    if (rollout?.step === 'pause' && rollout.id === id) return timestamp;
  }
  return since;
}

/** A wait begins with the oldest phase of its nodes, or else with the rollout's last step. */
function waitOf(
  tables: Tables,
  rollout: ActiveRollout,
  verdict: RolloutVerdict | undefined,
  { isShown }: StatusFilter,
): NonNullable<RolloutStatus['wait']> {
  if (rollout.isPaused) return { names: '', since: pausedSince(tables, rollout) };
  const { rollouts } = tables;
  const { isForOthers, nodes = [] } = verdict?.awaited ?? {};
  const shown = nodes.filter(isShown);
  let sinceMs = timestampToMs(rollout.since) ?? 0;
  for (const nodeId of shown) {
    const phase = verdict?.phases?.get(nodeId);
    if (phase !== undefined && phase.name !== 'serving') sinceMs = Math.min(sinceMs, phase.sinceMs);
  }
  const others = [
    ...rollouts.catchingUp.values(),
    ...rollouts.active.values(),
    ...rollouts.returning.values(),
  ].filter((other) => isForOthers === true && other.id !== rollout.id && other.isResting !== true);
  const sharing = others.filter(({ reached, waiting }) =>
    nodes.some((nodeId) => reached.has(nodeId) || waiting?.has(nodeId)),
  );
  const names = (sharing.length > 0 ? sharing : others)
    .map(({ id, partOf = id }) => rolloutName(partOf))
    .join(', ');
  return { names: names || foldNames(shown.sort()), since: msToTimestamp(Math.floor(sinceMs)) };
}

function* phasesIn(
  { nodes, phases }: RolloutVerdict,
  { isShown }: StatusFilter,
): Steps<Pick<RolloutStatus, 'phases'>> {
  const groups = new Map<string, { readonly alike: ComputeNodeId[]; sinceMs: number }>();
  let count = 0;
  for (const [nodeId, { name, sinceMs }] of phases ?? []) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (nodes.get(nodeId)?.state === 'passed' || !isShown(nodeId)) continue;
    const group = groups.get(name) ?? { alike: [], sinceMs };
    group.alike.push(nodeId);
    group.sinceMs = Math.min(group.sinceMs, sinceMs);
    groups.set(name, group);
  }
  const listed = Array.from(groups, ([phase, { alike, sinceMs }]) => ({
    phase,
    count: alike.length,
    names: foldNames(alike.sort()),
    since: msToTimestamp(Math.floor(sinceMs)),
  }));
  return listed.length === 0 ? {} : { phases: listed };
}

function* grouped(
  nodes: RolloutVerdict['nodes'],
  { isShown, outputOf }: StatusFilter,
): Steps<Pick<RolloutStatus, 'jobs_end_by' | 'nodes'>> {
  let [count, latest] = [0, 0];
  const groups = new Map<string, NodeVerdict & { readonly alike: ComputeNodeId[] }>();
  for (const [nodeId, { endsAt = Infinity, state, output: whole }] of nodes) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (!isShown(nodeId)) continue;
    if (state === 'waiting') latest = Math.max(latest, endsAt);
    const own = outputOf(nodeId, whole);
    const output = groups.size < OUTPUTS_MAX || groups.has(`${state} ${own}`) ? own : '';
    const group = groups.get(`${state} ${output}`) ?? { state, output, alike: [] };
    group.alike.push(nodeId);
    groups.set(`${state} ${output}`, group);
  }
  return {
    ...(latest > 0 && { jobs_end_by: latest === Infinity ? 'unknown' : msToTimestamp(latest * 1000) }),
    nodes: Array.from(groups.values(), ({ state, output, alike }) => ({
      state,
      count: alike.length,
      names: foldNames(alike.sort()),
      output,
      ...(uncheckedIn(output).length > 0 && { unchecked: uncheckedIn(output) }),
    })),
  };
}
