/** Queries about rollouts, and about the configuration of the nodes in their waves. */
import { formatChange } from '../parse/change-parts.ts';
import { declaredBy } from '../config/resolve.ts';
import { assert } from '../errors.ts';
import { Moment } from '../moment/moment.ts';
import { momentWith, stagedAt, type Staged } from '../moment/staged.ts';
import { mapKinds, compareKeys } from '../parse/delta.ts';
import { foldNames } from '../parse/fold-names.ts';
import { toEnd, type Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, Scope, StateDelta, VClusterId } from '../types.ts';
import type { RolloutStatus } from '../rollout-types.ts';
import type { EffectiveConfig, NodeDelta } from '../view.ts';
import { NODES_PER_STEP, NOT_REBOOTED, type NodeVerdict, type RolloutVerdict } from './decide.ts';
import { reachesTemplates } from '../policy/reach.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { ActiveRollout, RolloutRecord } from '../tables/rollouts.ts';
import { waveSizes } from '../parse/waves.ts';

/** A status lists at most this many different outputs. */
const OUTPUTS_MAX = 50;

/** All nodes of a rollout share the drafts of the wider scopes. */
const moments = new WeakMap<ActiveRollout, readonly [Moment, Moment]>();

export class RolloutQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The rollouts that have not ended, the oldest first. Each object stays the same, and follows the steps. */
  get active(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.active.values()];
  }

  /** The undone rollouts whose nodes still reboot into the old configuration. */
  get returning(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.returning.values()];
  }

  /** See `RolloutRecord.skipped`. */
  skippedBy(id: number): readonly ComputeNodeId[] | undefined {
    return this.#tables.rollouts.all.get(id)?.skipped;
  }

  /** The first entries of all rollouts, the oldest first. */
  get ids(): readonly number[] {
    return [...this.#tables.rollouts.all.keys()];
  }

  /** Returns the last entry of a rollout, or undefined if it has not ended. */
  endOf(id: number): number | undefined {
    return this.#tables.rollouts.all.get(id)?.end;
  }

  /** Returns the rollout whose change a node gets now. */
  of(nodeId: ComputeNodeId): ActiveRollout | undefined {
    return this.#tables.rollouts.of(nodeId);
  }

  /** Returns how the change of a rollout alters the values of a node. */
  changeFor(rollout: ActiveRollout, nodeId: ComputeNodeId, vclusterId: VClusterId | null = null): StateDelta {
    const [plain, staged] = this.momentsOf(rollout);
    return plain.difference(staged, { Node: nodeId }, vclusterId, true);
  }

  /** Returns the present without and with the change of a rollout. */
  momentsOf(rollout: ActiveRollout): readonly [Moment, Moment] {
    let known = moments.get(rollout);
    if (known === undefined)
      moments.set(rollout, (known = [new Moment(this.#tables), momentWith(this.#tables, rollout)]));
    return known;
  }

  reachesTemplates({ change }: Pick<ActiveRollout, 'change'>): boolean {
    return reachesTemplates(this.#tables, change);
  }

  /** Adds the change of the node's wave to its delta. The overlay stays the committed one, which all nodes share. */
  withWave(own: NodeDelta, vclusterId: VClusterId): NodeDelta {
    const rollout = this.of(own.node_id);
    if (rollout === undefined) return own;
    const [plain, staged] = this.momentsOf(rollout);
    const added = plain.difference(staged, { Node: own.node_id }, vclusterId);
    const delta = mapKinds((kind) =>
      [...new Map([...own.delta[kind], ...added[kind]].map((item) => [item.key, item])).values()].sort(
        (a, b) => compareKeys(a.key, b.key),
      ),
    );
    return { ...own, delta };
  }

  /** See `stagedAt`. */
  stagedAt(scope: Scope, at?: number): Staged | undefined {
    return stagedAt(this.#tables, scope, at);
  }

  /** Adds the change of a node's wave to its committed configuration, of now or of the time right after an entry. */
  configWithWave(config: EffectiveConfig, scope: Scope, at?: number): EffectiveConfig {
    const staged = this.stagedAt(scope, at);
    if (staged === undefined) return config;
    const delta = new Moment(this.#tables, at).difference(momentWith(this.#tables, staged, at), scope);
    return mapKinds((kind) => {
      const items = new Map(config[kind]);
      for (const item of delta[kind]) {
        const declared = declaredBy(item, staged.id);
        if (declared === undefined || declared === null) items.delete(item.key);
        else items.set(item.key, declared);
      }
      return new Map([...items].sort(([a], [b]) => compareKeys(a, b)));
    });
  }

  /** Returns true if a node had the change of a rollout right before or after an entry. */
  wasStaged(sequence: number, nodeId: ComputeNodeId): boolean {
    return this.#around(sequence, nodeId) !== undefined;
  }

  /** Returns how an entry changed the configuration of a node for which `wasStaged` is true. Otherwise returns undefined. */
  effect(sequence: number, nodeId: ComputeNodeId, vclusterId: VClusterId | null): StateDelta | undefined {
    const found = this.#around(sequence, nodeId);
    if (found === undefined) return undefined;
    const staged = this.#tables.rollouts.reachOf(found, this.#tables.entries);
    const isJoining = staged.reached.get(nodeId)?.wave === sequence;
    const from = momentWith(this.#tables, isJoining ? undefined : staged, sequence - 1);
    const to = momentWith(this.#tables, found.end === sequence ? undefined : staged, sequence);
    return from.difference(to, { Node: nodeId }, vclusterId);
  }

  #around(sequence: number, nodeId: ComputeNodeId): RolloutRecord | undefined {
    const { entries, rollouts } = this.#tables;
    return rollouts
      .before(sequence)
      .find(
        (record) => (rollouts.reachOf(record, entries).reached.get(nodeId)?.wave ?? Infinity) <= sequence,
      );
  }

  /** Returns the nodes of the waves that have begun, and how each has joined. */
  places(id: number): ActiveRollout['reached'] {
    const { entries, rollouts } = this.#tables;
    const record = rollouts.all.get(id);
    return record === undefined ? new Map() : rollouts.reachOf(record, entries).reached;
  }

  status(id: number): RolloutStatus | undefined {
    return toEnd(this.statusSteps(id));
  }

  /**
   * Returns undefined if there is no such rollout. `verdict`: the leader's newest one, for a rollout that has not ended.
   * The status lists only the nodes for which `isShown` returns true, with the texts of `outputOf`.
   */
  *statusSteps(
    id: number,
    verdict?: RolloutVerdict,
    isShown: (nodeId: ComputeNodeId) => boolean = () => true,
    outputOf: (nodeId: ComputeNodeId, output: string) => string = (_, output) => output,
  ): Steps<RolloutStatus | undefined> {
    const { entries, rollouts } = this.#tables;
    const record = rollouts.all.get(id);
    if (record === undefined) return undefined;
    const { author, change, message = '', rollout: start, timestamp } = entries.get(id);
    assert(change !== undefined && start?.step === 'start', 'a rollout begins with its change and its plan');
    const { end, waves } = record;
    const active = rollouts.active.get(id);
    const last = end === undefined ? undefined : entries.get(end).rollout;
    const undo = last?.step === 'undo' ? last : undefined;
    const ended = new Map<ComputeNodeId, NodeVerdict>();
    const nodes = (active && verdict?.nodes) ?? ended;
    for (const { nodes: failed, output } of undo?.failures ?? [])
      for (const nodeId of failed) ended.set(nodeId, { state: 'failed', output });
    for (const [nodeId, { wasOff }] of last?.step === 'complete'
      ? rollouts.reachOf(record, entries).reached
      : [])
      ended.set(nodeId, {
        state: wasOff ? 'off' : 'passed',
        output: wasOff && start.plan.reboot ? NOT_REBOOTED : '',
      });
    for (const { nodes: warned, output } of last?.step === 'complete' ? (last.failures ?? []) : [])
      for (const nodeId of warned) ended.set(nodeId, { state: 'passed', output });
    const later = waveSizes(start.plan.waves, nodes.size).filter(
      (size) => size > (active?.reached.size ?? Infinity),
    );
    const most = start.plan.reboot?.max_down ?? nodes.size;
    const counts = later.map((size, at) =>
      Math.ceil((size - (later[at - 1] ?? active?.reached.size ?? 0)) / most),
    );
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
      wave_count: counts.reduce((sum, count) => sum + count, waves.length),
      reason: active ? (verdict?.waitsFor ?? '') : undo ? (undo.reason ?? 'aborted') : '',
      ...(end === undefined ? {} : { ended_by: end }),
      nodes: yield* grouped(nodes, isShown, outputOf),
    };
  }
}

function* grouped(
  nodes: RolloutVerdict['nodes'],
  isShown: (nodeId: ComputeNodeId) => boolean,
  outputOf: (nodeId: ComputeNodeId, output: string) => string,
): Steps<RolloutStatus['nodes']> {
  let count = 0;
  const groups = new Map<string, NodeVerdict & { readonly alike: ComputeNodeId[] }>();
  for (const [nodeId, { state, output: whole }] of nodes) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (!isShown(nodeId)) continue;
    const own = outputOf(nodeId, whole);
    const output = groups.size < OUTPUTS_MAX || groups.has(`${state} ${own}`) ? own : '';
    const group = groups.get(`${state} ${output}`) ?? { state, output, alike: [] };
    group.alike.push(nodeId);
    groups.set(`${state} ${output}`, group);
  }
  return Array.from(groups.values(), ({ state, output, alike }) => ({
    state,
    count: alike.length,
    names: foldNames(alike.sort()),
    output,
  }));
}
