/**
 * The configuration of all scopes at one moment: now or right after an entry, with or without a proposed entry on top.
 * When a layer is read, `ConfigFold` applies the proposed entry to a draft of that layer only.
 */
import { UNSET, type ConfigKey } from '../config/cell.ts';
import type { LayerView } from '../config/layer.ts';
import { deltaIn } from '../parse/change-parts.ts';
import { ConfigFold, type LayerWriter } from '../config/fold.ts';
import { isNode, NO_GROUPS, stackOf } from '../config/layers-of.ts';
import { differingItem } from '../config/node-delta.ts';
import { resolveKey, VersionReader } from '../config/resolve.ts';
import { JournalStateError } from '../errors.ts';
import { mapKinds, compareKeys } from '../parse/delta.ts';
import { isNodeList, namesNode, type LayerScope } from '../parse/scope.ts';
import { byOrder } from '../tables/groups.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  Change,
  ComputeNodeId,
  ConfigEntry,
  DeltaItem,
  EntrySeq,
  NewConfigEntry,
  NodeGroup,
  StateDelta,
  VClusterId,
} from '../types.ts';
import { MomentLayer, type LayerSource } from './layer.ts';
import { LayeredConfig } from './layered-config.ts';
import { RULES_FOR_KEPT_ORIGINS } from '../parse/rules.ts';

/** An entry that is proposed, or that waits for approval. Its type is the one after the approval. */
export type Proposed = Pick<NewConfigEntry, 'entry_type' | 'parent' | 'scope' | 'state_delta'> &
  Partial<Pick<ConfigEntry, 'assignment' | 'change' | 'policy' | 'ttl_seconds'>>;

/** @throws JournalStateError `unknownSequence` */
export function checkSequence(tables: Tables, sequence: number): void {
  const count = tables.entries.length;
  if (Number.isSafeInteger(sequence) && sequence >= 0 && sequence < count) return;
  const known = count === 0 ? 'the journal is empty' : `the newest entry is ${String(count - 1)}`;
  throw new JournalStateError('unknownSequence', `entry ${String(sequence)} does not exist: ${known}`);
}

export class Moment implements LayerSource {
  readonly tables: Tables;
  readonly at: number;
  readonly reader: VersionReader;
  readonly keys: LayerSource['keys'];
  readonly proposed: (Proposed & { readonly sequence: EntrySeq }) | undefined;
  readonly #write: LayerWriter | undefined;
  /** By name. The global scope has an empty one. */
  readonly #wide = new Map<string, MomentLayer>();
  readonly #grouped = new Map<string, MomentLayer>();
  /** A reader asks for one node many times, and then for the next one. */
  #lastNode: MomentLayer | undefined;
  #spareNumber = 0;

  /** Without `at`, the moment follows later entries. The Modify items of `proposed` must be complete. */
  constructor(tables: Tables, at = Infinity, proposed?: Moment['proposed']) {
    this.tables = tables;
    this.at = at;
    this.reader = new VersionReader(tables.entries);
    this.keys = tables.scopes.keys.draft();
    this.proposed = proposed;
    this.#write = proposed && this.writerOf(proposed);
  }

  assignment(id: ComputeNodeId): VClusterId | undefined {
    const to = placesIn(this.proposed?.change)?.moves.get(id);
    return (to === undefined ? this.tables.nodes.assignmentAt(id, this.at) : to) ?? undefined;
  }

  /** Returns the groups of a node. The one whose values win comes last. */
  groupsOf(id: ComputeNodeId): readonly string[] {
    const {
      at,
      tables: { groups, scopes },
    } = this;
    // Earlier groups take long to find, and only their values matter.
    const stored = at === Infinity ? groups.of(id) : scopes.groups.size > 0 ? groups.of(id, at) : NO_GROUPS;
    const places = placesIn(this.proposed?.change);
    if (places === undefined || places.groups.size === 0) return stored;
    return [...stored.filter((name) => !places.groups.has(name)), ...(places.members.get(id) ?? [])]
      .map((name) => ({ name, order: places.groups.get(name)?.order ?? groups.at(name, at).order }))
      .sort(byOrder)
      .map(({ name }) => name);
  }

  /** All nodes get the same object for a wider scope. */
  layer(scope: LayerScope): MomentLayer {
    const name =
      scope === 'Global' ? '' : 'Node' in scope ? undefined : 'Group' in scope ? scope.Group : scope.VCluster;
    const shared = scope !== 'Global' && 'Group' in scope ? this.#grouped : this.#wide;
    const known = name === undefined ? this.#lastNode : shared.get(name);
    if (known !== undefined && isSameScope(known.scope, scope) && this.#isCurrent(known)) return known;
    const layer = new MomentLayer(this, scope, (this.#spareNumber -= 1));
    this.writeTo(layer);
    if (name === undefined) this.#lastNode = layer;
    else shared.set(name, layer);
    return layer;
  }

  /** Returns the layers of a scope, the widest first. `fallback`: for a node without an assignment. */
  layers(scope: LayerScope, fallback: VClusterId | null = null): readonly MomentLayer[] {
    return this.#stack(scope, fallback, (each) => this.layer(each));
  }

  /** Like `layersOf` after the commit of the proposed entry, for a moment that follows the journal. */
  presentLayers(scope: LayerScope): readonly LayerView[] {
    return this.#stack(scope, null, (each) => this.layer(each).presentView);
  }

  widerLayers(scope: LayerScope): readonly MomentLayer[] {
    return this.#stack(scope, null, (each) => (each === scope ? undefined : this.layer(each)));
  }

  config(scope: LayerScope): LayeredConfig {
    return new LayeredConfig(this.keys, this.layers(scope));
  }

  /**
   * Returns the items that turn the configuration of a scope into the one at another moment. It resolves only keys that can differ.
   * `withForbidden`: also the undeclared files and packages that only one moment forbids. The image can have them.
   */
  difference(
    other: Moment,
    scope: LayerScope,
    fallback: VClusterId | null = null,
    withForbidden = false,
  ): StateDelta {
    const [before, after] = [this.layers(scope, fallback), other.layers(scope, fallback)];
    const keys = new Set<ConfigKey>();
    for (let at = 0; at < Math.max(before.length, after.length); at += 1) {
      const [old, now] = [before[at], after[at]];
      const isInPlace = old !== undefined && now !== undefined && isSameScope(old.scope, now.scope);
      const found = isInPlace
        ? now.keysWrittenSince(old)
        : [old, now].flatMap((each) => each?.allKeys() ?? []);
      for (const of of found) keys.add(of);
    }
    const delta = mapKinds((): DeltaItem[] => []);
    for (const of of keys.size > 1 ? [...keys].sort((a, b) => compareKeys(a.key, b.key)) : keys) {
      const item = differingItem(of.key, resolveKey(before, of), resolveKey(after, of));
      if (item !== undefined) delta[of.kind].push(item);
      else if (withForbidden && forbids(before, of) !== forbids(after, of))
        delta[of.kind].push({
          action: forbids(after, of) ? 'Remove' : 'Unset',
          key: of.key,
          previous: null,
          value: null,
        });
    }
    return delta;
  }

  protected writerOf(entry: Proposed): LayerWriter {
    const { tables } = this;
    const fold = new ConfigFold(tables.entries, tables, tables.endedTtls, this);
    return fold.writerOf(entry, tables.featureLevel >= RULES_FOR_KEPT_ORIGINS);
  }

  /** Applies the proposed entry to a new draft. */
  protected writeTo(layer: MomentLayer): void {
    if (this.proposed === undefined) return;
    const delta = deltaFor(this.proposed, layer.scope);
    if (delta !== undefined) this.#write?.(layer, delta, this.proposed.sequence);
  }

  protected forgetDrafts(): void {
    this.#wide.clear();
    this.#grouped.clear();
    this.#lastNode = undefined;
  }

  #isCurrent({ revision, scope, stored }: MomentLayer): boolean {
    return (
      this.at !== Infinity || revision === ((stored ?? this.tables.scopes.find(scope))?.revision ?? UNSET)
    );
  }

  #stack<Found>(
    scope: LayerScope,
    fallback: VClusterId | null,
    find: (scope: LayerScope) => Found | undefined,
  ): readonly Found[] {
    return isNode(scope)
      ? stackOf({ find }, scope, this.assignment(scope.Node) ?? fallback, this.groupsOf(scope.Node))
      : stackOf({ find }, scope, null, NO_GROUPS);
  }
}

const forbids = (layers: readonly MomentLayer[], { kind, key }: ConfigKey): boolean =>
  layers.findLast((layer) => layer.get(kind, key) !== undefined)?.get(kind, key) === 'forbidden';

function isSameScope(a: LayerScope, b: LayerScope): boolean {
  if (a === 'Global' || b === 'Global') return a === b;
  if ('Node' in a) return 'Node' in b && a.Node === b.Node;
  return 'Group' in a ? 'Group' in b && a.Group === b.Group : 'VCluster' in b && a.VCluster === b.VCluster;
}

/** Returns undefined if the entry does not name the scope. */
function deltaFor(
  { change, scope: named, state_delta }: Proposed,
  scope: LayerScope,
): StateDelta | null | undefined {
  if (change !== undefined) return deltaIn(change, scope);
  const isNamed = isNodeList(named)
    ? isNode(scope) && namesNode(named, scope.Node)
    : isSameScope(named, scope);
  return isNamed ? state_delta : undefined;
}

/** The moves and groups of a change, by name. */
interface Places {
  readonly moves: Map<ComputeNodeId, VClusterId | null>;
  readonly groups: Map<string, NodeGroup>;
  readonly members: Map<ComputeNodeId, readonly string[]>;
}

const indexes = new WeakMap<Change, Places>();

function placesIn(change: Change | undefined): Places | undefined {
  if (change === undefined || indexes.has(change)) return change && indexes.get(change);
  const places: Places = { moves: new Map(), groups: new Map(), members: new Map() };
  for (const { nodes, to } of change.moves) for (const id of nodes) places.moves.set(id, to);
  for (const group of change.groups) {
    places.groups.set(group.name, group);
    const alone = [group.name];
    for (const id of group.nodes ?? [])
      places.members.set(id, places.members.get(id)?.concat(alone) ?? alone);
  }
  indexes.set(change, places);
  return places;
}
