/** What scopes would declare if the change of a rollout were committed. */
import type { ConfigKey, Declared } from '../config/cell.ts';
import { deltaIn } from '../config/change-parts.ts';
import { mapKinds } from '../config/effective.ts';
import { compareKeys } from '../config/keys.ts';
import { scopeKey, type LayerScope } from '../config/layer.ts';
import { changeItem } from '../config/node-delta.ts';
import { coveredBy, declaredBy, itemIn, overriding, sameDeclared, VersionReader } from '../config/resolve.ts';
import { namesNode } from '../parse/scope.ts';
import { byOrder } from '../tables/groups.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ComputeNodeId, DeltaItem, EntrySeq, StateDelta, VClusterId } from '../types.ts';

/** A change that is not committed, and the entry that contains it. */
export interface Staged {
  readonly id: EntrySeq;
  readonly change: Change;
}

/** The journal right after an entry, or now, with or without a change on top. */
export interface Moment {
  readonly at?: number;
  readonly staged?: Staged | undefined;
}

/** Returns the change that a wave has given to a node, right after an entry or now. Other scopes have none. */
export function stagedAt(
  { entries, rollouts }: Tables,
  scope: LayerScope,
  at = Infinity,
): Staged | undefined {
  if (scope === 'Global' || !('Node' in scope)) return undefined;
  for (const record of rollouts.all.values()) {
    if (record.id >= at || (record.end !== undefined && record.end <= at)) continue;
    const reach = rollouts.reachOf(record, entries);
    const wave = reach.reached.get(scope.Node)?.wave;
    if (wave !== undefined && wave <= at) return reach;
  }
  return undefined;
}

/** Returns the scopes from which a scope gets its values, the widest first. `fallback`: for a node without an assignment. */
export function scopesAt(
  { groups, nodes }: Tables,
  scope: LayerScope,
  { at, staged }: Moment,
  fallback: VClusterId | null = null,
): readonly LayerScope[] {
  if (scope === 'Global') return [scope];
  if (!('Node' in scope)) return ['Global', scope];
  const has = (Nodes: readonly ComputeNodeId[] | null): boolean =>
    namesNode({ Nodes: Nodes ?? [] }, scope.Node);
  const move = staged?.change.moves.find((each) => has(each.nodes));
  const VCluster =
    (move === undefined ? nodes.assignmentAt(scope.Node, at ?? Infinity) : move.to) ?? fallback;
  const changed = staged?.change.groups ?? [];
  const inGroups = [
    ...groups
      .of(scope.Node, at)
      .filter((name) => !changed.some((group) => group.name === name))
      .map((name) => groups.at(name, at)),
    ...changed
      .filter((group) => has(group.nodes))
      .map(({ name, order = groups.at(name, at).order }) => ({ name, order })),
  ].sort(byOrder);
  return [
    'Global',
    ...(VCluster === null ? [] : [{ VCluster }]),
    ...inGroups.map(({ name }) => ({ Group: name })),
    scope,
  ];
}

/** Returns what each of these scopes declares for a key. The widest one must come first. */
export function declarationsAt(
  tables: Tables,
  scopes: readonly LayerScope[],
  of: ConfigKey,
  { at = Infinity, staged }: Moment,
  reader: VersionReader,
): readonly Declared[] {
  let isSetWider = false;
  return scopes.map((scope) => {
    const cell = tables.scopes.find(scope)?.cell(of);
    const version = cell?.versionAt(at);
    const own = cell && reader.read(cell, version);
    const delta = staged && deltaIn(staged.change, scope);
    const item: DeltaItem | undefined = delta && itemIn(delta, of);
    if (staged !== undefined && item !== undefined) {
      isSetWider ||= item.action !== 'Unset' || own !== undefined;
      return declaredBy(item, staged.id);
    }
    // A value that a rollback has kept gives way, as it does in a commit.
    return cell !== undefined && isSetWider && version?.isKept === true
      ? coveredBy(version.setBy, cell)
      : own;
  });
}

/** Returns the value that the result of `declarationsAt` gives. */
export const inEffect = ({ kind }: ConfigKey, declarations: readonly Declared[]): Declared =>
  declarations.reduce(
    kind === 'network' ? overriding : (wider, own) => (own === undefined ? wider : own),
    undefined,
  );

/** Returns the keys that a change sets or unsets in a scope. */
export function keysIn(
  { scopes }: Tables,
  staged: Staged | undefined,
  scope: LayerScope,
): readonly ConfigKey[] {
  const delta = staged && deltaIn(staged.change, scope);
  return DELTA_KINDS.flatMap(
    (kind) => delta?.[kind].flatMap(({ key }) => scopes.keys.find(kind, key) ?? []) ?? [],
  );
}

/** Returns how the configuration of a node differs between two moments. They are at most one entry apart. */
export function differenceOf(
  tables: Tables,
  Node: ComputeNodeId,
  from: Moment,
  to: Moment,
  fallback: VClusterId | null,
): StateDelta {
  const [before, after] = [
    scopesAt(tables, { Node }, from, fallback),
    scopesAt(tables, { Node }, to, fallback),
  ];
  const [namesBefore, namesAfter] = [before.map(scopeKey), after.map(scopeKey)];
  const changedAt = from.at === to.at ? Infinity : (to.at ?? 0);
  const keys = new Set<ConfigKey>();
  for (const scope of [...before, ...after]) {
    for (const { staged } of [from, to]) for (const of of keysIn(tables, staged, scope)) keys.add(of);
    const layer = tables.scopes.find(scope);
    const isInPlace = namesBefore.indexOf(scopeKey(scope)) === namesAfter.indexOf(scopeKey(scope));
    if (layer === undefined || (isInPlace && layer.version < changedAt)) continue;
    for (const { of, seq } of layer.allCells()) if (!isInPlace || seq >= changedAt) keys.add(of);
  }
  const sorted = [...keys].sort((a, b) => compareKeys(a.key, b.key));
  const reader = new VersionReader(tables.entries);
  const valueAt = (scopes: readonly LayerScope[], of: ConfigKey, moment: Moment): Declared =>
    inEffect(of, declarationsAt(tables, scopes, of, moment, reader));
  return mapKinds((kind) =>
    sorted.flatMap((of) => {
      if (of.kind !== kind) return [];
      const [old, present] = [valueAt(before, of, from), valueAt(after, of, to)];
      return sameDeclared(old, present)
        ? []
        : (changeItem(of.key, old ?? undefined, present ?? undefined) ?? []);
    }),
  );
}
