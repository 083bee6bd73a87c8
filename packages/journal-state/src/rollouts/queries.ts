/** Queries about rollouts, and about the configuration of the nodes in their waves. */
import { formatChange } from '../config/change-parts.ts';
import { mapKinds } from '../config/effective.ts';
import { compareKeys } from '../config/keys.ts';
import { assert } from '../errors.ts';
import { foldNames } from '../parse/fold-names.ts';
import { namesNode, nodesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, RolloutStatus, StateDelta, VClusterId } from '../types.ts';
import type { NodeDelta } from '../view.ts';
import { differenceOf, type Staged } from './as-if.ts';
import type { NodeVerdict, RolloutVerdict } from './decide.ts';
import { reachesTemplates } from './guards.ts';
import { stagedTables } from './staged-tables.ts';
import { rolloutName, type ActiveRollout, type RolloutRecord } from './table.ts';
import { waveSizes } from './waves.ts';

/** A status lists at most this many different outputs. */
const OUTPUTS_MAX = 50;

export class RolloutQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The rollouts that have not ended, the oldest first. Each object stays the same, and follows the steps. */
  get active(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.active.values()];
  }

  /** The first entries of all rollouts, the oldest first. */
  get ids(): readonly number[] {
    return [...this.#tables.rollouts.all.keys()];
  }

  /** Returns the rollout whose change a node gets now. */
  of(nodeId: ComputeNodeId): ActiveRollout | undefined {
    return this.#tables.rollouts.of(nodeId);
  }

  /** See `stagedJournal`. */
  tablesWith(rollout: ActiveRollout): Tables {
    return stagedTables(this.#tables, rollout);
  }

  /** Returns how the change of a rollout alters the values of a node. */
  changeFor(rollout: ActiveRollout, nodeId: ComputeNodeId, vclusterId: VClusterId | null = null): StateDelta {
    return differenceOf(this.#tables, nodeId, {}, { staged: rollout }, vclusterId);
  }

  reachesTemplates({ change }: ActiveRollout): boolean {
    return reachesTemplates(this.#tables, change);
  }

  /** Adds the change of the node's wave to its delta. The overlay stays the committed one, which all nodes share. */
  withWave(own: NodeDelta, vclusterId: VClusterId): NodeDelta {
    const rollout = this.of(own.node_id);
    if (rollout === undefined) return own;
    const added = this.changeFor(rollout, own.node_id, vclusterId);
    const delta = mapKinds((kind) =>
      [...new Map([...own.delta[kind], ...added[kind]].map((item) => [item.key, item])).values()].sort(
        (a, b) => compareKeys(a.key, b.key),
      ),
    );
    return { ...own, delta };
  }

  /** Returns true if a node had the change of a rollout right before or after an entry. */
  wasStaged(sequence: number, nodeId: ComputeNodeId): boolean {
    return this.#around(sequence, nodeId) !== undefined;
  }

  /** Returns how an entry changed the configuration of a node for which `wasStaged` is true. Otherwise returns undefined. */
  effect(sequence: number, nodeId: ComputeNodeId, vclusterId: VClusterId): StateDelta | undefined {
    const found = this.#around(sequence, nodeId);
    if (found === undefined) return undefined;
    const { id, end, waves } = found;
    const change = this.#tables.rollouts.active.get(id)?.change ?? this.#tables.entries.get(id).change;
    const staged: Staged | undefined = change && { id, change };
    const joins =
      waves.includes(sequence as typeof id) && namesNode(this.#tables.entries.get(sequence).scope, nodeId);
    const from = { at: sequence - 1, staged: joins ? undefined : staged };
    return differenceOf(
      this.#tables,
      nodeId,
      from,
      { at: sequence, staged: end === sequence ? undefined : staged },
      vclusterId,
    );
  }

  #around(sequence: number, nodeId: ComputeNodeId): RolloutRecord | undefined {
    const { entries, rollouts } = this.#tables;
    return rollouts
      .before(sequence)
      .find(({ waves }) =>
        waves.some((wave) => wave <= sequence && namesNode(entries.get(wave).scope, nodeId)),
      );
  }

  /**
   * Returns undefined if there is no such rollout. `verdict`: the leader's newest one, for a rollout that has not ended.
   * The status lists only the nodes for which `isShown` returns true.
   */
  status(
    id: number,
    verdict?: RolloutVerdict,
    isShown: (nodeId: ComputeNodeId) => boolean = () => true,
  ): RolloutStatus | undefined {
    const { entries, rollouts } = this.#tables;
    const record = rollouts.all.get(id);
    if (record === undefined) return undefined;
    const { author, change, message = '', rollout: start, timestamp } = entries.get(id);
    assert(change !== undefined && start?.step === 'start', 'a rollout begins with its change and its plan');
    const { end, waves } = record;
    const active = rollouts.active.get(id);
    const last = end === undefined ? undefined : entries.get(end).rollout;
    const undo = last?.step === 'undo' ? last : undefined;
    const nodes = new Map<ComputeNodeId, NodeVerdict>(active && verdict?.nodes);
    for (const { nodes: failed, output } of undo?.failures ?? [])
      for (const nodeId of failed) nodes.set(nodeId, { state: 'failed', output });
    for (const wave of last?.step === 'complete' ? waves : []) {
      const { rollout, scope } = entries.get(wave);
      for (const nodeId of nodesIn(scope)) nodes.set(nodeId, { state: 'passed', output: '' });
      for (const nodeId of (rollout?.step === 'wave' && rollout.off) || [])
        nodes.set(nodeId, { state: 'off', output: '' });
    }
    const later = waveSizes(start.plan.waves, nodes.size).filter(
      (size) => size > (active?.reached.size ?? Infinity),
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
      wave_count: waves.length + later.length,
      reason: active ? (verdict?.waitsFor ?? '') : undo ? (undo.reason ?? 'aborted') : '',
      ...(end === undefined ? {} : { ended_by: end }),
      nodes: grouped([...nodes].filter(([nodeId]) => isShown(nodeId))),
    };
  }
}

function grouped(nodes: readonly (readonly [ComputeNodeId, NodeVerdict])[]): RolloutStatus['nodes'] {
  const groups = new Map<string, NodeVerdict & { readonly alike: ComputeNodeId[] }>();
  for (const [nodeId, { state, output: own }] of nodes) {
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
