/** Queries about rollouts, and about the configuration of the nodes in their waves. */
import { declaredBy } from '../config/resolve.ts';
import { Moment, type Proposed } from '../moment/moment.ts';
import {
  isReplaced,
  momentWith,
  presentMoment,
  proposalOf,
  stagingAt,
  stagingOf,
  type Staged,
} from '../moment/staged.ts';
import { deltaSize, EMPTY_DELTA, mapKinds, compareKeys } from '../parse/delta.ts';
import { toEnd, type Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import {
  type DeltaItem,
  DELTA_KINDS,
  type ComputeNodeId,
  type Scope,
  type StateDelta,
  type VClusterId,
} from '../types.ts';
import type { RolloutStatus } from '../rollout-types.ts';
import type { EffectiveConfig, NodeDelta } from '../view.ts';
import { blockerOf } from './conflicts.ts';
import { dutyOf, type Duty } from './duty.ts';
import type { SharedFacts, RolloutVerdict } from './facts.ts';
import { statusSteps } from './status.ts';
import { reachesTemplates } from '../policy/reach.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import { ItemMerge } from '../moment/item-merge.ts';
import { arrivalOf, replacementsBy, type ChangingEntry, type Replacement } from '../intent/replacements.ts';
import { wasDrained } from '../tables/rollout-nodes.ts';
import { disruptionBy } from '../policy/disruptions.ts';
import { rebootOf } from './settings.ts';

export class RolloutQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The rollouts that have not ended, the oldest first. Each object follows the steps, and stays the same until its change is revised. */
  get active(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.active.values()];
  }

  /** The undone rollouts whose nodes still drain or reboot for the old configuration. */
  get returning(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.returning.values()];
  }

  /** The committed rollouts with nodes that have not passed yet, the oldest first. */
  get catchingUp(): readonly ActiveRollout[] {
    return [...this.#tables.rollouts.catchingUp.values()].sort((a, b) => a.id - b.id);
  }

  /** What each decision must know about the other rollouts. @internal */
  get facts(): Pick<SharedFacts, 'open' | 'returning'> {
    return {
      open: [...this.catchingUp, ...this.active],
      returning: this.returning,
    };
  }

  /** Returns the rollout for which a queued one waits. */
  blockerOf(rollout: ActiveRollout): number | undefined {
    return blockerOf(this.#tables, rollout);
  }

  /** Returns what a superseding command would take from the uncommitted rollouts. `asked`: its items before they were completed. @internal */
  replacementsBy(entry: ChangingEntry, asked?: StateDelta | null): readonly Replacement[] {
    const tables = this.#tables;
    if (tables.rollouts.active.size === 0) return [];
    return replacementsBy(
      tables,
      new ItemMerge(tables),
      entry,
      arrivalOf(tables, entry, tables.entries.length, asked),
    );
  }

  /** Returns the rollouts that an entry has replaced, wholly or in part. @internal */
  replacedBy(sequence: number): readonly { readonly id: number; readonly isWhole: boolean }[] {
    const { entries } = this.#tables;
    const found = [];
    for (let at = sequence + 1; at < entries.length; at += 1) {
      const { rollout } = entries.get(at);
      if (rollout === undefined || rollout.step === 'start' || rollout.by !== sequence) break;
      if (rollout.step !== 'rebase') found.push({ id: rollout.id, isWhole: rollout.step === 'undo' });
    }
    return found;
  }

  /** Returns true if later commits have replaced the whole change of a committed rollout. */
  isReplaced(rollout: ActiveRollout): boolean {
    return isReplaced(this.#tables, rollout);
  }

  /** Returns what the rollouts ask of a node now. */
  dutyOf(nodeId: ComputeNodeId): Duty {
    return dutyOf(this.#tables.rollouts, nodeId);
  }

  /** See `RolloutRecord.notes`. */
  notesOf(id: number): readonly number[] {
    return this.#tables.rollouts.all.get(id)?.notes ?? [];
  }

  /** Returns the entry with which a node has followed an undo after its drain, if there is one. */
  lateUndoOf(id: number, Node: ComputeNodeId): number | undefined {
    const { entries, rollouts, scopes } = this.#tables;
    const own = scopes.find({ Node })?.number ?? -1;
    return rollouts.all.get(id)?.reverts?.find((at) => entries.isOfScope(at, own));
  }

  /** Returns true if a wave of a newer rollout has replaced the change of an undone one on this node. @internal */
  wasTakenOver(id: number, nodeId: ComputeNodeId): boolean {
    const sequence = this.lateUndoOf(id, nodeId);
    return sequence !== undefined && this.#tables.entries.typeOf(sequence) === 'Commit';
  }

  /** See `RolloutRecord.skipped`. */
  skippedBy(id: number): readonly ComputeNodeId[] | undefined {
    return this.#tables.rollouts.all.get(id)?.skipped;
  }

  /** The first entries of all rollouts, the oldest first. */
  get ids(): readonly number[] {
    return [...this.newestIds()].reverse();
  }

  /** Yields `ids`, the newest first. A caller that stops early does not pay for the older ones. @internal */
  *newestIds(): Generator<number, void, undefined> {
    const { order } = this.#tables.rollouts;
    for (let at = order.length - 1; at >= 0; at -= 1) {
      const id = order[at] ?? -1;
      if (this.isListed(id)) yield id;
    }
  }

  /** The rollouts in `ids` that still take steps, the newest first. @internal */
  get openIds(): readonly number[] {
    const { active, catchingUp, returning } = this.#tables.rollouts;
    return [...new Set([...active.keys(), ...catchingUp.keys(), ...returning.keys()])]
      .filter((id) => this.isListed(id))
      .sort((a, b) => b - a);
  }

  /** Returns true if `ids` has this entry. @internal */
  isListed(id: number): boolean {
    const { active, all, catchingUp, returning } = this.#tables.rollouts;
    if (all.get(id)?.partOf === undefined) return all.has(id);
    // A replaced part appears only while no newer rollout takes care of its nodes.
    const part = returning.get(id);
    return (
      part !== undefined &&
      (part.isPaused || !(active.has(part.successor ?? -1) || catchingUp.has(part.successor ?? -1)))
    );
  }

  /** Returns the last entry of a rollout, or undefined if it has not ended. */
  endOf(id: number): number | undefined {
    return this.#tables.rollouts.all.get(id)?.end;
  }

  /** Returns the oldest uncommitted rollout whose change a node gets now. */
  of(nodeId: ComputeNodeId): ActiveRollout | undefined {
    return this.#tables.rollouts.of(nodeId);
  }

  /** Returns how the change of a rollout alters the values of a node. */
  changeFor(rollout: ActiveRollout, nodeId: ComputeNodeId, vclusterId: VClusterId | null = null): StateDelta {
    const [plain, staged] = this.momentsOf(rollout);
    return plain.difference(staged, { Node: nodeId }, vclusterId, true);
  }

  /** Returns true if a rollout changes a committed value of a scope, even if narrower scopes hide it from all nodes. @internal */
  changesScopes(rollout: ActiveRollout): boolean {
    const [plain, staged] = this.momentsOf(rollout);
    return rollout.change.values.some(
      ({ scope }) =>
        (scope === 'Global' || !('Nodes' in scope)) &&
        deltaSize(plain.difference(staged, scope, null, true)) > 0,
    );
  }

  /** Returns true if the rollout replaces values that a node keeps. The node then takes part even if no committed value changes. @internal */
  replacesOn(rollout: ActiveRollout, nodeId: ComputeNodeId): boolean {
    return (
      this.#predecessorsOn(rollout, nodeId).length > 0 ||
      (rollout.reached.has(nodeId) && this.#isSuccessor(rollout)) ||
      deltaSize(this.changeOfKept(rollout, nodeId) ?? EMPTY_DELTA) > 0
    );
  }

  /** Returns true if the node must drain for the values of a rollout. `effect`: the result of `changeFor`. @internal */
  disturbs(
    rollout: ActiveRollout,
    nodeId: ComputeNodeId,
    effect: StateDelta,
    managesPackages: boolean,
  ): boolean {
    const [{ plan }, place] = [rollout, rollout.reached.get(nodeId)];
    // A node gives the replaced values up in its wave. It must keep its kind, or it would no longer count as a canary of the others.
    if (plan.rolling && this.#isSuccessor(rollout)) {
      if ((rebootOf(plan, nodeId) ?? plan.rolling.drain) !== undefined) return true;
      if (place !== undefined) return wasDrained(place);
    }
    const kept = this.changeOfKept(rollout, nodeId) ?? EMPTY_DELTA;
    // A new mode must not bring the content for which the node still waits to drain.
    const isCarried = ({ key, previous, value }: DeltaItem): boolean =>
      value !== previous && effect.files.some((own) => own.key === key && own.value === own.previous);
    if (kept.files.some(isCarried) && this.catchingUp.some(({ waiting }) => waiting?.get(nodeId)?.isHeld))
      return true;
    // A return to a committed value is an undo, and so drains if the change did.
    const reverts = deltaSize(effect) === 0 || deltaSize(kept) > deltaSize(effect);
    return (
      (reverts &&
        this.#predecessorsOn(rollout, nodeId).some(({ reached }) => wasDrained(reached.get(nodeId)))) ||
      DELTA_KINDS.some((kind) =>
        [...effect[kind], ...kept[kind]].some(
          (item) => disruptionBy(kind, item, managesPackages) !== undefined,
        ),
      )
    );
  }

  #isSuccessor({ id }: ActiveRollout): boolean {
    return this.returning.some(({ successor }) => successor === id);
  }

  #predecessorsOn({ id }: ActiveRollout, nodeId: ComputeNodeId): readonly ActiveRollout[] {
    return this.returning.filter(({ successor, waiting }) => successor === id && waiting?.has(nodeId));
  }

  /** Like `changeFor`, but starts from the values that a node keeps until its drain. Returns undefined if it keeps none. */
  changeOfKept(rollout: ActiveRollout, Node: ComputeNodeId): StateDelta | undefined {
    const kept = stagingOf(this.#tables, Node).filter(({ end, undone }) => (end ?? undone) !== undefined);
    if (kept.length === 0 || rollout.end !== undefined) return undefined;
    const { returning } = this.#tables.rollouts;
    const lasting = kept.filter(({ id }) => returning.get(id)?.successor !== rollout.id);
    return presentMoment(this.#tables, kept).difference(
      presentMoment(this.#tables, [...lasting, rollout]),
      { Node },
      null,
      true,
    );
  }

  /** Returns the present without and with the change of a rollout. */
  momentsOf(rollout: ActiveRollout): readonly [Moment, Moment] {
    const [plain, staged] = [presentMoment(this.#tables, []), presentMoment(this.#tables, [rollout])];
    return rollout.end === undefined ? [plain, staged] : [staged, plain];
  }

  /** Returns the rollouts that make the configuration of a node differ from the committed one. See `Staged`. */
  stagingOf(nodeId: ComputeNodeId): readonly Staged[] {
    return stagingOf(this.#tables, nodeId);
  }

  /** Returns the present as a node gets it, or undefined if it gets the committed one. `without`: as if the node lacked this change. */
  momentOf(nodeId: ComputeNodeId, without?: ActiveRollout): Moment | undefined {
    const staging = stagingOf(this.#tables, nodeId, without);
    return staging.length === 0 ? undefined : presentMoment(this.#tables, staging);
  }

  reachesTemplates({ change }: Pick<ActiveRollout, 'change'>): boolean {
    return reachesTemplates(this.#tables, change);
  }

  /** Adds the change of the node's wave to its delta. The overlay stays the committed one, which all nodes share. */
  withWave(own: NodeDelta, vclusterId: VClusterId): NodeDelta {
    const staged = this.momentOf(own.node_id);
    if (staged === undefined) return own;
    const added = presentMoment(this.#tables, []).difference(staged, { Node: own.node_id }, vclusterId);
    const delta = mapKinds((kind) =>
      [...new Map([...own.delta[kind], ...added[kind]].map((item) => [item.key, item])).values()].sort(
        (a, b) => compareKeys(a.key, b.key),
      ),
    );
    return { ...own, delta };
  }

  /** Returns the newest uncommitted change that a wave has given to a node, right after an entry or now. */
  stagedAt(scope: Scope, at?: number): Staged | undefined {
    return stagingAt(this.#tables, scope, at).findLast(({ end }) => end === undefined);
  }

  /** Returns the entries that turn the committed configuration into the one that a node had right after an entry, or has now. */
  proposalsAt(scope: Scope, at?: number): readonly Proposed[] {
    return stagingAt(this.#tables, scope, at).map((each, _, all) => proposalOf(this.#tables, each, all, at));
  }

  /**
   * Returns how the present configuration of a node differs from the committed one. `isAhead`: the node has the change before its
   * commit, so it hides later commits. Nodes with the same list get the same proposals.
   */
  deviationsOf(
    nodeId: ComputeNodeId,
  ): readonly { readonly id: number; readonly isAhead: boolean; readonly proposal: () => Proposed }[] {
    return stagingOf(this.#tables, nodeId).map((each, _, all) => ({
      id: each.id,
      isAhead: (each.end ?? each.undone) === undefined,
      proposal: () => proposalOf(this.#tables, each, all),
    }));
  }

  /** Adds the change of a node's wave to its committed configuration, of now or of the time right after an entry. */
  configWithWave(config: EffectiveConfig, scope: Scope, at?: number): EffectiveConfig {
    const staging = stagingAt(this.#tables, scope, at);
    const [first] = staging;
    if (first === undefined) return config;
    const moment = momentWith(this.#tables, staging, at);
    const [delta, staged] = [new Moment(this.#tables, at).difference(moment, scope), moment.config(scope)];
    return mapKinds((kind) => {
      const items = new Map(config[kind]);
      for (const item of delta[kind]) {
        const declared = declaredBy(item, staged.item(kind, item.key)?.set_by ?? first.id);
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
    const from = momentWith(this.#tables, found[0], sequence - 1);
    return from.difference(momentWith(this.#tables, found[1], sequence), { Node: nodeId }, vclusterId);
  }

  #around(
    sequence: number,
    Node: ComputeNodeId,
  ): readonly [readonly Staged[], readonly Staged[]] | undefined {
    const records = this.#tables.rollouts.before(sequence);
    if (records.length === 0) return undefined;
    const before = stagingAt(this.#tables, { Node }, sequence - 1, records);
    const after = stagingAt(this.#tables, { Node }, sequence, records);
    return before.length + after.length === 0 ? undefined : [before, after];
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
   * Returns undefined if there is no such rollout. `verdict`: the leader's newest one, for a rollout that still takes steps.
   * The status lists only the nodes for which `isShown` returns true, with the texts of `outputOf`.
   */
  statusSteps(
    id: number,
    verdict?: RolloutVerdict,
    isShown: (nodeId: ComputeNodeId) => boolean = () => true,
    outputOf: (nodeId: ComputeNodeId, output: string) => string = (_, output) => output,
  ): Steps<RolloutStatus | undefined> {
    return statusSteps(this.#tables, id, verdict, { isShown, outputOf });
  }
}
