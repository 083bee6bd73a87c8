/** Follows the value that is in effect for a key, through all scopes that have declared it. */
import type { ConfigKey } from '../config/cell.ts';
import type { Layer } from '../config/layer.ts';
import { layersOf } from '../config/layers-of.ts';
import { sameDeclared } from '../config/resolve.ts';
import { checkSequence } from '../moment/moment.ts';
import { momentWith, stagingAt } from '../moment/staged.ts';
import { entrySeq } from '../parse/fields.ts';
import { type LayerScope, scopeKey } from '../parse/scope.ts';
import type { Matches } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { DeltaKind, EntrySeq, Scope } from '../types.ts';
import type { EffectiveItem } from '../view.ts';

/** A value in effect, and the scope that declares it. */
export interface ValueInEffect extends EffectiveItem {
  readonly scope: LayerScope;
}

export interface ValueChange {
  readonly sequence: EntrySeq;
  /** Null if the key is absent. */
  readonly before: ValueInEffect | null;
  readonly after: ValueInEffect | null;
  /** The scope whose declaration has changed. Undefined if a node has got another virtual cluster, other groups, or a wave. */
  readonly written: LayerScope | undefined;
}

export interface ValueSearch {
  readonly kind: DeltaKind;
  readonly key: string;
  readonly scope: Scope;
  readonly to_sequence?: number | undefined;
  /** The newest n changes. */
  readonly limit?: number | undefined;
}

/** Returns the changes of the value or of its origin, and all changes of the scope's own declaration. */
export function* valueChanges(tables: Tables, search: ValueSearch): Matches<ValueChange> {
  const { kind, key, scope, to_sequence = Infinity, limit = Infinity } = search;
  if (search.to_sequence !== undefined) checkSequence(tables, to_sequence);
  const { keys } = tables.scopes;
  const spellings = [keys.find(kind, key) ?? [], keys.otherSpellings(kind, key)].flat();
  const newestFirst = spellings
    .flatMap((of) => [...candidatesOf(tables, scope, of)].map((sequence) => ({ of, sequence })))
    .filter(({ sequence }) => sequence >= 0 && sequence <= to_sequence)
    .sort((a, b) => b.sequence - a.sequence);
  const found: ValueChange[] = [];
  for (const { of, sequence } of newestFirst) {
    if (found.length >= limit) break;
    const change = changeAt(tables, scope, of, sequence);
    if (change !== undefined) found.push(change);
    yield undefined;
  }
  yield* found.reverse();
}

/** Returns the entries that have written the key to a layer of the scope, have changed its layers, or are its steps of a rollout. */
function candidatesOf(tables: Tables, scope: Scope, of: ConfigKey): ReadonlySet<number> {
  const id = scope !== 'Global' && 'Node' in scope ? scope.Node : undefined;
  const moves =
    id === undefined
      ? []
      : [...tables.nodes.assignmentsOf(id).map(({ at }) => at), ...tables.groups.historyOf(id)];
  const layers = new Set([undefined, ...moves].flatMap((at) => layersOf(tables, scope, at)));
  // The end of a TTL writes nothing if the value was replaced, but a node that waits to drain loses it then.
  const writes = [...layers].flatMap((layer) =>
    [...(layer.cell(of)?.versions() ?? [])].flatMap(({ seq, setBy }) => [
      seq,
      tables.fold.endedBy(setBy) ?? -1,
    ]),
  );
  const { entries, rollouts } = tables;
  const own = tables.scopes.find(scope)?.number ?? -1;
  const steps = [...(id === undefined ? [] : rollouts.all.values())].flatMap(
    ({ waves, end, held, reverts, revisions = [], settled = -1 }) => {
      const wave = waves.find((at) => entries.isOfScope(at, own));
      const revert = reverts ? (reverts.find((at) => entries.isOfScope(at, own)) ?? settled) : -1;
      return wave === undefined ? (held ? [settled, revert] : []) : [wave, ...revisions, end ?? -1, revert];
    },
  );
  return new Set([...moves, ...writes, ...steps]);
}

function changeAt(tables: Tables, scope: Scope, of: ConfigKey, sequence: number): ValueChange | undefined {
  const valueAt = (at: number): ValueInEffect | null => {
    const config = momentWith(tables, stagingAt(tables, scope, at), at).config(scope);
    const [item, origin] = [config.item(of.kind, of.key), config.origin(of.kind, of.key)];
    return item === undefined || origin === undefined ? null : { ...item, scope: origin.scope };
  };
  const [before, after] = [valueAt(sequence - 1), valueAt(sequence)];
  const isWritten = (layer: Layer): boolean => layer.cell(of)?.versionAt(sequence)?.seq === sequence;
  const written = layersOf(tables, scope, sequence).findLast(isWritten)?.scope;
  const isOwn = written !== undefined && scopeKey(written) === scopeKey(scope);
  const isSame = sameDeclared(before, after) && before?.set_by === after?.set_by;
  return isSame && !isOwn ? undefined : { sequence: entrySeq(sequence), before, after, written };
}
