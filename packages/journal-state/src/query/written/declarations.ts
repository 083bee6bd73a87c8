/** Lists the declarations that an entry has written, so that a reader needs none of the rules of rollbacks and TTLs. */
import type { ConfigKey, KeyCell } from '../../config/cell.ts';
import { declaredBy, itemDeclaring, VersionReader } from '../../config/resolve.ts';
import { keysOf, partsOf, temporaryPartOf, type ChangePart } from '../../parse/change-parts.ts';
import { compareKeys, deltaSize, EMPTY_DELTA, mapKinds } from '../../parse/delta.ts';
import { changesConfiguration } from '../../parse/entry.ts';
import { entrySeq } from '../../parse/fields.ts';
import { nodesIn, scopeOfNodes, type LayerScope } from '../../parse/scope.ts';
import { isNode } from '../../config/layers-of.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import { DELTA_KINDS } from '../../types.ts';
import type { ComputeNodeId, ConfigEntry, DeltaItem, ScopeChange, StateDelta } from '../../types.ts';
import type { WrittenValues } from '../../written-types.ts';
import type { KeptEnds } from './kept-ends.ts';

const CELLS_PER_STEP = 256;

/** Collects the deltas of several scopes. Nodes with the same delta share one list. */
export class ValueList {
  readonly #wide: WrittenValues[] = [];
  readonly #nodes = new Map<string, { readonly delta: StateDelta; readonly ids: ComputeNodeId[] }>();
  #last: { readonly delta: StateDelta; readonly ids: ComputeNodeId[] } | undefined;

  add({ scope, delta }: ChangePart): void {
    if (!isNode(scope)) {
      this.#wide.push({ scope, state_delta: delta });
      return;
    }
    // The nodes of a long list have the same object.
    if (this.#last?.delta !== delta) {
      const key = JSON.stringify(delta);
      this.#last = { delta, ids: this.#nodes.get(key)?.ids ?? [] };
      this.#nodes.set(key, this.#last);
    }
    this.#last.ids.push(scope.Node);
  }

  /** Returns the wider scopes first. */
  values(marks: Pick<WrittenValues, 'replaces' | 'staged'> = {}): readonly WrittenValues[] {
    const ofNodes = Array.from(this.#nodes.values(), ({ delta, ids }) => ({
      scope: scopeOfNodes(ids.sort()),
      state_delta: delta,
    }));
    return [...this.#wide, ...ofNodes].map((each) => ({ ...marks, ...each }));
  }
}

/** Returns the scopes and keys that an entry names, or none if it declares nothing. */
export function namedBy({ entries }: Tables, entry: ConfigEntry): readonly ScopeChange[] {
  const { change, entry_type, expires, rollout } = entry;
  if (!changesConfiguration(entry_type)) return [];
  if (change !== undefined) return rollout === undefined || rollout.step === 'complete' ? change.values : [];
  const { state_delta } = expires === undefined ? entry : temporaryPartOf(entries.get(expires));
  return [{ scope: entry.scope, state_delta: state_delta ?? EMPTY_DELTA }];
}

/** Returns the keys of a delta that a scope has ever declared. */
export function keysIn({ scopes }: Tables, delta: StateDelta): ConfigKey[] {
  const keys: ConfigKey[] = [];
  for (const kind of DELTA_KINDS)
    for (const { key } of delta[kind]) {
      const of = scopes.keys.find(kind, key);
      if (of !== undefined) keys.push(of);
    }
  return keys;
}

/** Returns true if the entry restores earlier versions. Its items then do not show the result. */
export const restoresVersions = ({ change, entry_type }: ConfigEntry): boolean =>
  change === undefined ? entry_type === 'Rollback' : (change.undoes ?? change.restores) !== undefined;

export interface Declarations {
  readonly values: readonly WrittenValues[];
  /** The keys that can have changed, also in scopes that the reader does not get. */
  readonly keys: ReadonlySet<ConfigKey>;
}

export function* declarationsOf(
  tables: Tables,
  keptEnds: KeptEnds,
  entry: ConfigEntry,
  isWanted: (scope: LayerScope) => boolean,
): Steps<Declarations> {
  const { sequence } = entry;
  const values = namedBy(tables, entry);
  const restored = restoresVersions(entry) ? yield* cellsWrittenBy(tables, entry, isWanted) : undefined;
  const keys = new Set<ConfigKey>();
  const wideKeys = new Set<ConfigKey>();
  if (restored !== undefined) for (const { of, scope } of restored) (isNode(scope) ? keys : wideKeys).add(of);
  else
    for (const { scope, state_delta } of values)
      for (const of of keysIn(tables, state_delta)) (nodesIn(scope).length > 0 ? keys : wideKeys).add(of);
  let ended: readonly KeyCell[] = [];
  for (const of of wideKeys) {
    keys.add(of);
    const cells = yield* keptEnds.ofKey(of, sequence);
    if (cells.length > 0) ended = ended.concat(cells);
  }
  if (restored === undefined && ended.length === 0)
    return { keys, values: yield* asListed(values, isWanted) };
  const own = restored ?? (yield* cellsWrittenBy(tables, entry, isWanted));
  const cells = [...new Set([...own, ...ended])].filter(({ scope }) => isWanted(scope));
  return { keys, values: (yield* declaredIn(tables, cells, sequence)).values() };
}

/** Returns the items of a plain commit, without the fields that only describe or check the change. */
function* asListed(
  values: readonly ScopeChange[],
  isWanted: (scope: LayerScope) => boolean,
): Steps<readonly WrittenValues[]> {
  const list = new ValueList();
  let last: { readonly given: StateDelta; readonly plain: StateDelta } | undefined;
  let count = 0;
  for (const { scope, delta } of partsOf({
    values: values.filter(({ state_delta }) => deltaSize(state_delta) > 0),
  })) {
    if ((count += 1) % CELLS_PER_STEP === 0) yield;
    if (!isWanted(scope)) continue;
    if (last?.given !== delta) last = { given: delta, plain: plainDelta(delta) };
    list.add({ scope, delta: last.plain });
  }
  return list.values();
}

/** A stored `Modify` is a complete item, so it becomes an `Add`. */
export const plainDelta = (delta: StateDelta): StateDelta =>
  mapKinds((kind) => delta[kind].map((item) => itemDeclaring(item.key, declaredBy(item, entrySeq(0)))));

/** Returns the cells of the entry's own scopes that have got a version from it. It leaves out only nodes that are not wanted. */
function* cellsWrittenBy(
  tables: Tables,
  entry: ConfigEntry,
  isWanted: (scope: LayerScope) => boolean,
): Steps<readonly KeyCell[]> {
  const { change, entry_type, expires, sequence } = entry;
  const canWriteAnyKey = entry_type === 'Rollback' && change === undefined && expires === undefined;
  const written: KeyCell[] = [];
  let count = 0;
  for (const { scope, delta } of keysOf({ values: namedBy(tables, entry) })) {
    if ((count += 1) % CELLS_PER_STEP === 0) yield;
    const layer = isNode(scope) && !isWanted(scope) ? undefined : tables.scopes.find(scope);
    if (layer === undefined) continue;
    const cells = canWriteAnyKey
      ? layer.allCells()
      : keysIn(tables, delta).flatMap((of) => layer.cell(of) ?? []);
    for (const cell of cells) {
      if (cell.versionAt(sequence)?.seq === sequence) written.push(cell);
      if ((count += 1) % CELLS_PER_STEP === 0) yield;
    }
  }
  return written;
}

/** Returns what these cells declared right after an entry. */
function* declaredIn({ entries }: Tables, cells: readonly KeyCell[], sequence: number): Steps<ValueList> {
  const read = new VersionReader(entries).at(sequence);
  const byScope = new Map<LayerScope, KeyCell[]>();
  for (const cell of cells) {
    const ofScope = byScope.get(cell.scope) ?? [];
    ofScope.push(cell);
    byScope.set(cell.scope, ofScope);
  }
  const list = new ValueList();
  for (const [scope, ofScope] of byScope) list.add({ scope, delta: yield* deltaOfCells(ofScope, read) });
  return list;
}

/** Returns all that a scope declared right after an entry. */
export function* wholeDelta(
  { scopes }: Tables,
  scope: LayerScope,
  read: ReturnType<VersionReader['at']>,
): Steps<StateDelta> {
  const delta = yield* deltaOfCells(scopes.find(scope)?.allCells() ?? [], read);
  return mapKinds((kind) => delta[kind].filter(({ action }) => action !== 'Unset'));
}

/** Each value can be in another entry, so it pauses after each cell. */
function* deltaOfCells(cells: readonly KeyCell[], read: ReturnType<VersionReader['at']>): Steps<StateDelta> {
  const delta = mapKinds((): DeltaItem[] => []);
  for (const cell of cells.toSorted((a, b) => compareKeys(a.of.key, b.of.key))) {
    delta[cell.of.kind].push(itemDeclaring(cell.of.key, read(cell)));
    yield;
  }
  return delta;
}
