/** Finds the inherited values that a rollback must keep in its own scope, because wider scopes have changed since its target. */
import type { EntryLog } from '../log/entry-log.ts';
import { UNSET, type ConfigKey, type Declared } from './cell.ts';
import { globalValueIn, hasGlobalValue, isLiquid } from './global-origin.ts';
import type { LayerView } from './layer.ts';
import { isFromRollback, resolveKey, sameDeclared, type VersionReader } from './resolve.ts';
import type { ScopeTable } from './scopes.ts';

/** What decides a node's files besides the value itself. */
interface ValueOrigin {
  /** Set for a Liquid template: true if it sees all nodes. */
  readonly isGlobal?: boolean;
  /** The entry whose `Remove` also deletes the image's file or package. */
  readonly forbiddenBy?: number;
}

/** A value that a scope had from a wider one, and that the wider scopes no longer give it. */
export interface LostValue extends ValueOrigin {
  readonly of: ConfigKey;
  /** The old value. `null` and undefined both mean that the key was absent. */
  readonly wanted: Declared;
}

export interface RollbackContext {
  readonly entries: EntryLog;
  readonly scopes: ScopeTable;
  readonly reader: VersionReader;
  readonly target: number;
  /** See `ConfigEntry.keeps_origins`. */
  readonly keepsOrigins: boolean;
}

export const sameLayers = (a: readonly LayerView[], b: readonly LayerView[]): boolean =>
  a.length === b.length && a.every((layer, at) => layer === b[at]);

/** Returns the keys for which the layers `then`, right after the target, differ from the layers `now`. */
export function lostBetween(
  context: RollbackContext,
  then: readonly LayerView[],
  now: readonly LayerView[],
): readonly LostValue[] {
  const { target } = context;
  const reassigned = !sameLayers(then, now);
  const lost: LostValue[] = [];
  for (const wider of new Set([...then, ...now])) {
    for (const { of, seq } of wider.allCells()) {
      if (seq <= target && !reassigned) continue;
      const [old, present] = [valueAtTarget(context, then, of), originAt(context, now, of, Infinity)];
      if (!sameDeclared(old.wanted, resolveKey(now, of)) || !haveSameEffect(old, present)) lost.push(old);
    }
  }
  return lost;
}

/** Returns what these layers declared for a key right after the target. */
export const valueAtTarget = (
  context: RollbackContext,
  layers: readonly LayerView[],
  of: ConfigKey,
): LostValue => ({
  of,
  wanted: resolveKey(layers, of, context.reader.at(context.target)),
  ...originAt(context, layers, of, context.target),
});

const haveSameEffect = (a: ValueOrigin, b: ValueOrigin): boolean =>
  a.isGlobal === b.isGlobal && (a.forbiddenBy === undefined) === (b.forbiddenBy === undefined);

function originAt(
  context: RollbackContext,
  layers: readonly LayerView[],
  of: ConfigKey,
  sequence: number,
): ValueOrigin {
  if (!context.keepsOrigins || (of.kind !== 'files' && of.kind !== 'packages')) return {};
  const cell = layers
    .map((layer) => layer.cell(of))
    .findLast((each) => (each?.versionAt(sequence)?.setBy ?? UNSET) !== UNSET);
  const version = cell?.versionAt(sequence);
  if (cell === undefined || version === undefined) return {};
  const declared = context.reader.read(cell, version);
  if (isLiquid({ declared })) return { isGlobal: hasGlobalValue(context, cell, version, declared) };
  if (declared !== null) return {};
  const isForbidden = version === cell ? cell.isForbidden : !isFromRollback(context.entries, version);
  return isForbidden ? { forbiddenBy: version.setBy } : {};
}

/**
 * Returns the entry under which a layer keeps a lost value, or undefined if that is the rollback itself.
 *
 * Usually it is the entry that set the value. But one entry can set a key in several scopes. Its number must then neither
 * stand for two values in the layer's history, nor make a narrower scope's template look global.
 */
export function entryOfKept(
  context: RollbackContext,
  layer: LayerView,
  { forbiddenBy, isGlobal, of, wanted }: LostValue,
): number | undefined {
  const setBy = wanted?.set_by ?? forbiddenBy;
  if (setBy === undefined || !context.keepsOrigins || isGlobal === true) return setBy;
  const earlier = layer.cell(of)?.keptValue(setBy);
  const isTaken = earlier !== undefined && !sameDeclared(earlier.kept, wanted);
  const isOfGlobalTemplate =
    wanted !== null && of.kind === 'files' && isLiquid({ declared: globalValueIn(context, setBy, of) });
  return isTaken || isOfGlobalTemplate ? undefined : setBy;
}
