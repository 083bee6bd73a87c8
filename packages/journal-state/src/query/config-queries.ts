/** Queries about the configuration at a moment, and about the difference between two moments. */
import { inverseSteps } from '../apply/inverse.ts';
import { inherits } from '../parse/interface.ts';
import { isNode, layersOf } from '../config/layers-of.ts';
import { deltaOfLast } from '../config/node-delta.ts';
import type { Declared } from '../config/cell.ts';
import { resolveKey } from '../config/resolve.ts';
import type { NamedKey } from '../parse/delta.ts';
import { ConfigVersion } from '../effect/version.ts';
import { checkSequence, Moment } from '../moment/moment.ts';
import { entrySeq } from '../parse/fields.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  Change,
  ComputeNodeId,
  ConfigEntry,
  EntrySeq,
  NewConfigEntry,
  Scope,
  StateDelta,
  VClusterId,
} from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import type { NodeDelta } from '../view.ts';
import { stagedRollbackSteps, stagedUndoSteps } from '../apply/staged-rollback.ts';

export class ConfigQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** See `ConfigVersion.after`. @throws JournalStateError `unknownSequence` */
  versionAfter(sequence?: number): Steps<ConfigVersion> {
    if (sequence !== undefined) checkSequence(this.#tables, sequence);
    return ConfigVersion.after(this.#tables, sequence);
  }

  versionBefore(entry: ConfigEntry): Steps<ConfigVersion> {
    return ConfigVersion.before(this.#tables, entry);
  }

  /** Returns how an entry changed the configuration of a scope. `vclusterId`: for a node without an assignment. */
  effect(sequence: EntrySeq, scope: Scope, vclusterId: VClusterId | null = null): StateDelta {
    return this.at(sequence - 1).difference(this.at(sequence), scope, vclusterId);
  }

  /** Returns the moment right after an entry, or the present one. */
  at(sequence?: number): Moment {
    return new Moment(this.#tables, sequence);
  }

  /** Returns the present moment with an entry on top. Pass the result of `wholeEntry`. */
  with(entry: NewConfigEntry): Moment {
    return new Moment(this.#tables, undefined, { ...entry, sequence: entrySeq(this.#tables.entries.length) });
  }

  /** Returns the present values of some keys on a node, each with and without the node's own declaration. */
  valuesOf(Node: ComputeNodeId, keys: readonly NamedKey[]): readonly Declared[] {
    const layers = layersOf(this.#tables, { Node });
    const wider = layers.filter(({ scope }) => !isNode(scope));
    const values: Declared[] = [];
    for (const { kind, key } of keys) {
      const of = this.#tables.scopes.keys.find(kind, key);
      values.push(of && resolveKey(layers, of), of && resolveKey(wider, of));
    }
    return values;
  }

  /** Pass a rollback that the journal would accept. */
  stagedRollbackSteps(entry: NewConfigEntry, rollout: RolloutPlan): ReturnType<typeof stagedRollbackSteps> {
    return stagedRollbackSteps(this.at(), this.with(entry), entry, rollout);
  }

  /** @internal */
  stagedUndoSteps(change: Change, target: number): Steps<Change> {
    return stagedUndoSteps(this.#tables, change, target);
  }

  inverseSteps(sequence: EntrySeq): Steps<Change> {
    return inverseSteps(this.#tables, sequence);
  }

  /** Returns true if a layer of the scope has an interface that inherits attributes. */
  inheritsAttributes(scope: Scope): boolean {
    return layersOf(this.#tables, scope).some((layer) =>
      layer.cells('network').some(({ declared }) => inherits(declared?.value)),
    );
  }

  /** Like `nodeDelta`, but without the values of the node's groups. */
  ownDelta(node_id: ComputeNodeId): NodeDelta {
    const own = this.#tables.scopes.findNode(node_id);
    return {
      node_id,
      version: own?.version ?? -1,
      delta: deltaOfLast(layersOf(this.#tables, { Node: node_id }), own === undefined ? 0 : 1),
    };
  }
}
