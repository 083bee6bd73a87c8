/**
 * Decides whether a value comes from the global scope, because only a global template sees all nodes.
 *
 * A rollback of a virtual cluster or a node keeps an old global value in that narrower scope. Such a value is still
 * global. It is recognized by its entry, which declared the same value in the global scope.
 */
import type { EntryLog } from '../log/entry-log.ts';
import type { EffectiveItem } from '../view.ts';
import type { ConfigKey, Declared, KeyCell, KeyVersion } from './cell.ts';
import { sameDeclared, VersionReader } from './resolve.ts';
import type { ScopeTable } from './scopes.ts';

interface OriginTables {
  readonly entries: EntryLog;
  readonly scopes: ScopeTable;
}

export const isLiquid = ({
  declared,
}: {
  readonly declared: Pick<EffectiveItem, 'spec'> | null | undefined;
}): boolean => declared?.spec !== undefined && 'syntax' in declared.spec && declared.spec.syntax === 'liquid';

/** Entries never change and can be on disk, so each value is read only once. */
const cache = new WeakMap<KeyCell, Map<number, Declared>>();

/** Returns what an entry declared for a key in the global scope. */
export function globalValueIn({ entries, scopes }: OriginTables, sequence: number, of: ConfigKey): Declared {
  const cell = scopes.global.cell(of);
  if (cell === undefined) return undefined;
  const known = cache.get(cell) ?? new Map<number, Declared>();
  if (known.has(sequence)) return known.get(sequence);
  const version = cell.versionAt(sequence);
  if (version?.setBy !== sequence) return undefined;
  const declared = new VersionReader(entries).read(cell, version);
  cache.set(cell, known.set(sequence, declared));
  return declared;
}

/** Returns true if a cell has a global value. Pass `version` and its value `declared` to ask about the past. */
export function hasGlobalValue(
  tables: OriginTables,
  cell: KeyCell | undefined,
  version: KeyVersion | undefined = cell,
  declared?: Declared,
): boolean {
  if (cell === undefined || version?.isKept !== true) return cell?.scope === 'Global';
  const global = globalValueIn(tables, version.setBy, cell.of);
  return global !== undefined && sameDeclared(global, declared ?? cell.declared);
}
