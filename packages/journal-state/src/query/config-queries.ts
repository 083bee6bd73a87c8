/** Queries about the configuration at a moment, and about the difference between two moments. */
import { inverseSteps } from '../apply/inverse.ts';
import type { ConfigKey } from '../config/cell.ts';
import { mapKinds } from '../config/effective.ts';
import { inherits } from '../config/interface.ts';
import { compareKeys } from '../config/keys.ts';
import type { Layer } from '../config/layer.ts';
import { layersIn, layersOf } from '../config/layers-of.ts';
import { changeItem, deltaOfLast } from '../config/node-delta.ts';
import { resolveKey, resolveKeyAt, sameDeclared, VersionReader } from '../config/resolve.ts';
import { ConfigVersion } from '../effect/version.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  Change,
  ComputeNodeId,
  ConfigEntry,
  DeltaKind,
  EntrySeq,
  Scope,
  StateDelta,
  VClusterId,
} from '../types.ts';
import type { EffectiveItem, NodeDelta } from '../view.ts';
import { checkSequence } from './history.ts';
import { wayBack } from './way-back.ts';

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
    const tables = this.#tables;
    const [node = ''] = nodesIn(scope);
    const layersAt = (at: number): readonly Layer[] =>
      layersIn(tables, scope, tables.nodes.assignmentAt(node, at) ?? vclusterId, at);
    const [before, after] = [layersAt(sequence - 1), layersAt(sequence)];
    const keys = new Set<ConfigKey>();
    for (const layer of new Set([...before, ...after])) {
      const isInPlace = before.indexOf(layer) === after.indexOf(layer);
      if (isInPlace && layer.version < sequence) continue;
      for (const cell of layer.allCells())
        if (!isInPlace || (cell.seq >= sequence && cell.versionAt(sequence)?.seq === sequence))
          keys.add(cell.of);
    }
    const sorted = [...keys].sort((a, b) => compareKeys(a.key, b.key));
    const reader = new VersionReader(tables.entries);
    return mapKinds((kind) =>
      sorted
        .filter((of) => of.kind === kind)
        .flatMap((of) => {
          const [from, to] = [
            resolveKeyAt(before, of, sequence - 1, reader),
            resolveKeyAt(after, of, sequence, reader),
          ];
          return sameDeclared(from, to) ? [] : (changeItem(of.key, from ?? undefined, to ?? undefined) ?? []);
        }),
    );
  }

  /**
   * Returns a function for the items that turn the present configuration of a scope into the one right after an entry. It
   * keeps the entries that it has read, so use it for one query. @throws JournalStateError `unknownSequence`
   */
  wayBack(sequence: EntrySeq): (scope: Scope) => StateDelta {
    return wayBack(this.#tables, sequence);
  }

  inverseSteps(sequence: EntrySeq): Steps<Change> {
    return inverseSteps(this.#tables, sequence);
  }

  /** Returns the item that a scope would have if it declared nothing for the key. */
  inherited(scope: Scope, kind: DeltaKind, key: string): EffectiveItem | undefined {
    const { scopes } = this.#tables;
    const [of, own] = [scopes.keys.find(kind, key), scopes.find(scope)];
    return (
      (of &&
        resolveKey(
          layersOf(this.#tables, scope).filter((layer) => layer !== own),
          of,
        )) ??
      undefined
    );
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
