/** Finds the nodes that do not get an item of a site or a command, because another value wins there. One rule covers all kinds of items. */
import {
  formatScope,
  type ComputeNodeId,
  type Declaration,
  type DeltaItem,
} from '@pact-journal/journal-state';
import { INHERIT, inherits, mergeAttributes } from '@pact-journal/journal-state/internal/config';
import { sameItem } from '../input/configuration.ts';
import type { Site } from '../site.ts';
import { Inventory } from './inventory.ts';
import { itemsIn } from './plan-site.ts';
import { byScope, nameOfKey, type Plan, type Present } from './present.ts';
import { wantedBy } from './wanted.ts';

export interface Override {
  readonly declaration: Declaration;
  readonly nodes: readonly ComputeNodeId[];
  /** The plan changes the overridden item. */
  readonly hidesChange: boolean;
  /** A temporary value replaces the site's item in the same scope. */
  readonly isInPlace: boolean;
}

/** What one scope has for one key after the plan. */
interface Layer {
  /** The item of the site or the command. */
  own?: DeltaItem;
  isChanged?: boolean;
  foreign?: Declaration;
}

/** By the text of the scope, and then by `nameOfKey`. */
type Layers = Map<string, Map<string, Layer>>;

/** `plan` needs complete items. With a site, its unchanged items count too. */
export function overridesOf(present: Present, plan: Plan, site?: Site): readonly Override[] {
  const layers = layersAfter(present, plan, site);
  const foreign = new Map(
    Array.from(layers, ([scope, keys]) => [
      scope,
      [...keys].flatMap(([key, layer]) => (layer.foreign ? key : [])),
    ]),
  );
  if ([...foreign.values()].every((keys) => keys.length === 0)) return [];
  const found = new Map<Declaration, Override & { nodes: ComputeNodeId[]; hidesChange: boolean }>();
  const check = (scopes: readonly string[], key: string, nodesOf: () => readonly ComputeNodeId[]): void => {
    const stack = scopes.flatMap((scope) => layers.get(scope)?.get(key) ?? []);
    for (const override of overridesIn(stack, site?.id)) {
      const known = found.get(override.declaration) ?? { ...override, nodes: [] };
      for (const node of nodesOf()) known.nodes.push(node);
      known.hidesChange ||= override.hidesChange;
      if (known.nodes.length > 0) found.set(override.declaration, known);
    }
  };
  for (const { nodes, scopes } of nodesByScopes(present, plan)) {
    const shared = new Set(scopes.flatMap((scope) => foreign.get(scope) ?? []));
    for (const key of shared)
      check(scopes, key, () => nodes.filter((Node) => layers.get(formatScope({ Node }))?.has(key) !== true));
    for (const Node of nodes)
      for (const [key, layer] of layers.get(formatScope({ Node })) ?? [])
        if (layer.foreign !== undefined || shared.has(key))
          check([...scopes, formatScope({ Node })], key, () => [Node]);
  }
  return [...found.values()];
}

function layersAfter(present: Present, plan: Plan, site: Site | undefined): Layers {
  const wanted =
    site &&
    wantedBy(site.tables, new Inventory(site.members, { ...present, ...placesAfter(present, plan) }, false));
  const layers: Layers = new Map();
  const put = (scope: string, key: string, layer: Layer): void =>
    void layers.set(scope, (layers.get(scope) ?? new Map<string, Layer>()).set(key, layer));
  for (const [scope, { declared }] of byScope(present.declarations))
    for (const [key, declaration] of declared) {
      const { item, lasting } = declaration;
      if (wanted?.get(scope)?.items.has(key) !== true) put(scope, key, { foreign: declaration });
      else put(scope, key, lasting === undefined ? { own: item } : { own: lasting, foreign: declaration });
    }
  for (const { scope, delta } of plan.parts)
    for (const { kind, item } of itemsIn(delta)) {
      const own = item.action === 'Modify' ? { ...item, action: 'Add' as const } : item;
      const [place, key] = [formatScope(scope), nameOfKey(kind, item.key)];
      const previous =
        site === undefined && kind === 'network' ? layers.get(place)?.get(key)?.foreign?.item : undefined;
      put(place, key, { own: previous ? changedAttributes(previous, own) : own, isChanged: true });
    }
  return layers;
}

/** A command that changes one attribute of an interface takes effect even if a node overrides another one. */
function changedAttributes(previous: DeltaItem, next: DeltaItem): DeltaItem {
  const before = mergeAttributes('', previous.value ?? '');
  const changed = mergeAttributes('', next.value ?? '').filter((part) => !before.includes(part));
  return changed.length === 0 ? next : { ...next, value: changed.join(' ') };
}

function placesAfter(present: Present, { groups, moves }: Plan): Omit<Present, 'declarations'> {
  const byName = new Map(present.groups.map((group) => [group.name, group]));
  for (const group of groups) byName.set(group.name, { ...byName.get(group.name), ...group });
  const moved = moves.flatMap(({ nodes, to }) => nodes.map((node) => [node, to] as const));
  return {
    assignments: new Map([...present.assignments, ...moved]),
    groups: [...byName.values()].sort((a, b) => (a.order ?? 0) - (b.order ?? 0)),
  };
}

/** Groups the nodes that inherit from the same scopes after the plan. The widest scope comes first. */
function nodesByScopes(
  present: Present,
  plan: Plan,
): Iterable<{ readonly scopes: readonly string[]; readonly nodes: readonly ComputeNodeId[] }> {
  const { assignments, groups } = placesAfter(present, plan);
  const scopesOf = new Map<ComputeNodeId, string[]>();
  for (const [node, VCluster] of assignments)
    scopesOf.set(node, [formatScope('Global'), ...(VCluster === null ? [] : [formatScope({ VCluster })])]);
  for (const { name, nodes } of groups)
    for (const node of nodes ?? []) scopesOf.get(node)?.push(formatScope({ Group: name }));
  const alike = new Map<string, { readonly scopes: readonly string[]; readonly nodes: ComputeNodeId[] }>();
  for (const [node, scopes] of scopesOf) {
    const known = alike.get(scopes.join('\n')) ?? { scopes, nodes: [] };
    known.nodes.push(node);
    alike.set(scopes.join('\n'), known);
  }
  return alike.values();
}

/** `stack`: the layers of one key on one node, the widest first. */
function overridesIn(stack: readonly Layer[], site: string | undefined): readonly Omit<Override, 'nodes'>[] {
  let wanted: DeltaItem | undefined;
  let hidesChange = false;
  let found: Omit<Override, 'nodes'>[] = [];
  for (const { foreign, isChanged = false, own } of stack) {
    hidesChange ||= isChanged;
    if (own?.action === 'Unset') wanted ??= own;
    else if (own !== undefined) {
      const isPartial = inherits(own.value) && typeof wanted?.value === 'string';
      wanted = isPartial
        ? { ...own, value: mergeAttributes(wanted?.value ?? '', own.value ?? '').join(' ') }
        : own;
      if (!isPartial) found = [];
    }
    // A rollback keeps a value only until a wider scope changes the key.
    if (foreign === undefined || (foreign.kept === true && hidesChange)) continue;
    // Without pruning, an item that the site no longer has stays in effect anyway.
    const isRemoved =
      site !== undefined &&
      foreign.origin?.over_site === site &&
      !stack.some((layer) => layer.foreign?.site === site);
    if (wanted === undefined && !isRemoved) continue;
    if (differs(foreign, wanted))
      found.push({ declaration: foreign, hidesChange, isInPlace: own !== undefined });
    else if (!inherits(foreign.item.value)) found = [];
  }
  return found;
}

/** An interface that inherits can add attributes, such as the node's address. */
function differs({ item, kind }: Declaration, wanted: DeltaItem | undefined): boolean {
  if (wanted === undefined || wanted.action === 'Unset') return item.action !== 'Remove';
  if (kind !== 'network' || item.value === null || wanted.value === null) return !sameItem(item, wanted);
  const given = mergeAttributes(inherits(item.value) ? wanted.value : '', item.value);
  return mergeAttributes('', wanted.value).some((part) => part !== INHERIT && !given.includes(part));
}
