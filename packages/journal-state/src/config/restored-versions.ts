/** Finds the earlier versions that a change with `restores` brings back. */
import { keysOf } from '../parse/change-parts.ts';
import { DELTA_KINDS, type Change } from '../types.ts';
import { UNSET, type KeyCell, type KeyVersion } from './cell.ts';
import type { ScopeTable } from './scopes.ts';

/** Lists what the scopes of a change themselves declared for its keys, right after the entry `target`. */
export function* restoredVersions(
  scopes: ScopeTable,
  change: Change,
  target: number,
): Generator<readonly [KeyCell, KeyVersion]> {
  for (const { scope, delta } of keysOf(change))
    for (const kind of DELTA_KINDS)
      for (const { key } of delta[kind]) {
        const of = scopes.keys.find(kind, key);
        const cell = of && scopes.find(scope)?.cell(of);
        const version = cell?.versionAt(target);
        if (cell && version && version.setBy !== UNSET) yield [cell, version];
      }
}
