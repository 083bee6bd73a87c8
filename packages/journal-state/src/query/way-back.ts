/** Compares the present configuration of scopes with an earlier one. It resolves only the keys that can differ. */
import type { ConfigKey } from '../config/cell.ts';
import { mapKinds } from '../config/effective.ts';
import { compareKeys } from '../config/keys.ts';
import type { Layer } from '../config/layer.ts';
import { layersOf } from '../config/layers-of.ts';
import { changeItem } from '../config/node-delta.ts';
import { resolveKey, resolveKeyAt, sameDeclared, VersionReader } from '../config/resolve.ts';
import type { Tables } from '../tables/tables.ts';
import type { DeltaItem, EntrySeq, Scope, StateDelta } from '../types.ts';
import { checkSequence } from './history.ts';

/** See `ChangeQueries.wayBack`. */
export function wayBack(tables: Tables, sequence: EntrySeq): (scope: Scope) => StateDelta {
  checkSequence(tables, sequence);
  const reader = new VersionReader(tables.entries);
  const changed = new WeakMap<Layer, { readonly revision: number; readonly keys: readonly ConfigKey[] }>();
  const changedIn = (layer: Layer): readonly ConfigKey[] => {
    const known = changed.get(layer);
    if (known?.revision === layer.revision) return known.keys;
    const keys = layer
      .allCells()
      .filter(({ seq }) => seq > sequence)
      .map(({ of }) => of);
    // Only one scope reads the layer of a node.
    if (layer.scope === 'Global' || !('Node' in layer.scope))
      changed.set(layer, { revision: layer.revision, keys });
    return keys;
  };
  return (scope) => {
    const [now, then] = [layersOf(tables, scope), layersOf(tables, scope, sequence)];
    // After a move or a change of groups, every key in the other layers can differ.
    let common = 0;
    while (common < now.length && now[common] === then[common]) common += 1;
    const keys = new Set<ConfigKey>();
    for (const layer of now.slice(0, common)) for (const of of changedIn(layer)) keys.add(of);
    for (const layer of [...now.slice(common), ...then.slice(common)])
      for (const { of } of layer.allCells()) keys.add(of);
    const delta = mapKinds((): DeltaItem[] => []);
    for (const of of [...keys].sort((a, b) => compareKeys(a.key, b.key))) {
      const [from, to] = [resolveKey(now, of), resolveKeyAt(then, of, sequence, reader)];
      const item = sameDeclared(from, to)
        ? undefined
        : changeItem(of.key, from ?? undefined, to ?? undefined);
      if (item !== undefined) delta[of.kind].push(item);
    }
    return delta;
  };
}
