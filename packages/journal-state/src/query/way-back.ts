/** Compares the present configuration of scopes with an earlier one. It resolves only the keys that can differ. */
import type { ConfigKey } from '../config/cell.ts';
import { mapKinds } from '../config/effective.ts';
import { compareKeys } from '../config/keys.ts';
import type { Layer } from '../config/layer.ts';
import { layersOf } from '../config/layers-of.ts';
import { changeItem } from '../config/node-delta.ts';
import { resolveKey, resolveKeyAt, sameDeclared, VersionReader } from '../config/resolve.ts';
import type { Tables } from '../tables/tables.ts';
import type { EntrySeq, Scope, StateDelta } from '../types.ts';
import { checkSequence } from './history.ts';

/** See `ChangeQueries.wayBack`. */
export function wayBack(tables: Tables, sequence: EntrySeq): (scope: Scope) => StateDelta {
  checkSequence(tables, sequence);
  const reader = new VersionReader(tables.entries);
  const changed = new WeakMap<Layer, { readonly revision: number; readonly keys: readonly ConfigKey[] }>();
  const changedIn = (layer: Layer): readonly ConfigKey[] => {
    const known = changed.get(layer);
    if (known?.revision === layer.revision) return known.keys;
    const keys = layer.allCells().flatMap(({ seq, of }) => (seq > sequence ? [of] : []));
    changed.set(layer, { revision: layer.revision, keys });
    return keys;
  };
  return (scope) => {
    const [now, then] = [layersOf(tables, scope), layersOf(tables, scope, sequence)];
    // After a move or a change of groups, every key in the other layers can differ.
    let common = 0;
    while (common < now.length && now[common] === then[common]) common += 1;
    const others = [...now.slice(common), ...then.slice(common)].flatMap((layer) => layer.allCells());
    const keys = [...new Set([...now.slice(0, common).flatMap(changedIn), ...others.map(({ of }) => of)])];
    keys.sort((a, b) => compareKeys(a.key, b.key));
    return mapKinds((kind) =>
      keys.flatMap((of) => {
        if (of.kind !== kind) return [];
        const [from, to] = [resolveKey(now, of), resolveKeyAt(then, of, sequence, reader)];
        return sameDeclared(from, to) ? [] : (changeItem(of.key, from ?? undefined, to ?? undefined) ?? []);
      }),
    );
  };
}
