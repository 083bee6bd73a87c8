/** What templates and boot files need to know about all nodes, without merging the whole configuration of each one. */
import type { ConfigKey } from '../config/cell.ts';
import type { LayerView } from '../config/layer.ts';
import { isNarrow, layersOf } from '../config/layers-of.ts';
import { originOf, resolveKey } from '../config/resolve.ts';
import type { Moment } from '../moment/moment.ts';
import { compareKeys } from '../parse/delta.ts';
import { nodesIn } from '../parse/scope.ts';
import { assignedTo } from '../tables/nodes.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, DeltaKind, Scope, VClusterId } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { hasGlobalValue } from '../config/global-origin.ts';

/** Returns the layers of a node, the widest first. */
export let layersOfNode: (inventory: InventoryQueries, nodeId: ComputeNodeId) => readonly LayerView[];

export class InventoryQueries {
  readonly #tables: Tables;
  readonly #wave: Moment | undefined;
  /** The keys of the wide layers, by kind and prefix. */
  readonly #keys = new Map<LayerView, Map<string, readonly ConfigKey[]>>();

  /** Create a new one when `revision` has changed. `wave`: replaces the committed configuration. */
  constructor(tables: Tables, wave?: Moment) {
    this.#wave = wave;
    this.#tables = tables;
  }

  static {
    layersOfNode = (inventory, Node) => inventory.#layers({ Node });
  }

  /** Changes with each value, content, group and assignment, but not with reports. Members have different ones. */
  get revision(): string {
    const { contents, groups, nodes, scopes } = this.#tables;
    return [
      scopes.digest,
      scopes.totals.sharedInputs,
      contents.revision,
      groups.revision,
      nodes.rosterRevision,
    ].join(' ');
  }

  /** Like `revision`, but only for what templates read. It ignores most values, and new public contents. @internal */
  get templateRevision(): string {
    const { contents, groups, nodes, scopes } = this.#tables;
    return [
      scopes.totals.templateInputs,
      contents.secretCount,
      contents.removals,
      groups.revision,
      nodes.rosterRevision,
    ].join(' ');
  }

  /** Like `revision`, but only for what several nodes can share. It ignores most values of single nodes. @internal */
  get sharedRevision(): string {
    const { contents, scopes } = this.#tables;
    return [scopes.totals.sharedInputs, contents.revision, this.templateRevision].join(' ');
  }

  /** Returns the keys that a node sets or removes itself, without those of its groups. @internal */
  ownKeys(nodeId: ComputeNodeId, kind: DeltaKind): ReadonlySet<string> {
    const cells = this.#own(nodeId)?.cells(kind) ?? [];
    return new Set(cells.filter(({ isUnset }) => !isUnset).map(({ of }) => of.key));
  }

  /** Returns the nodes of a virtual cluster, or all nodes that are assigned, registered or have own values. */
  nodes(vclusterId?: VClusterId): readonly ComputeNodeId[] {
    const [{ nodes }, wave] = [this.#tables, this.#wave];
    const { moves = [], values = [] } = wave?.proposed?.change ?? {};
    const named = new Set([
      ...moves.flatMap((move) => move.nodes),
      ...values.flatMap(({ scope }) => nodesIn(scope)),
    ]);
    const counts = (id: ComputeNodeId, assigned: VClusterId | null): boolean =>
      vclusterId === undefined
        ? assigned !== null || nodes.get(id)?.enrollment !== undefined || (this.#own(id)?.itemCount ?? 0) > 0
        : assigned === vclusterId;
    return [...(vclusterId === undefined ? nodes.all() : nodes.membersOf(vclusterId))]
      .filter((node) => !named.has(node.node_id) && counts(node.node_id, assignedTo(node)))
      .map(({ node_id }) => node_id)
      .concat([...named].filter((id) => counts(id, wave?.assignment(id) ?? null)));
  }

  /** Returns one node from each of the largest virtual clusters. @internal */
  nodesOfLargest(count: number): readonly ComputeNodeId[] {
    const { nodes } = this.#tables;
    return [...nodes.assignedVClusters()]
      .sort((a, b) => nodes.memberCount(b) - nodes.memberCount(a))
      .slice(0, count)
      .flatMap((vclusterId) => nodes.membersOf(vclusterId).next().value?.node_id ?? []);
  }

  /** Returns the items in effect on a node whose keys begin with `prefix`, sorted by key. */
  items(nodeId: ComputeNodeId, kind: DeltaKind, prefix = ''): ReadonlyMap<string, EffectiveItem> {
    const layers = this.#layers({ Node: nodeId });
    const keys = layers.flatMap((layer) => this.#keysOf(layer, kind, prefix));
    const items = new Map<string, EffectiveItem>();
    for (const of of keys.sort((a, b) => compareKeys(a.key, b.key))) {
      const item = items.has(of.key) ? undefined : resolveKey(layers, of);
      if (item !== undefined && item !== null) items.set(of.key, item);
    }
    return items;
  }

  #layers(scope: Scope): readonly LayerView[] {
    return this.#wave?.presentLayers(scope) ?? layersOf(this.#tables, scope);
  }

  #own(Node: ComputeNodeId): LayerView | undefined {
    return this.#wave?.layer({ Node }).presentView ?? this.#tables.scopes.findNode(Node);
  }

  #keysOf(layer: LayerView, kind: DeltaKind, prefix: string): readonly ConfigKey[] {
    const find = (): readonly ConfigKey[] =>
      layer
        .allCells()
        .map(({ of }) => of)
        .filter((of) => of.kind === kind && of.key.startsWith(prefix));
    if (layer.scope !== 'Global' && 'Node' in layer.scope) return find();
    const known = this.#keys.get(layer) ?? new Map<string, readonly ConfigKey[]>();
    const keys = known.get(kind + prefix) ?? find();
    this.#keys.set(layer, known.set(kind + prefix, keys));
    return keys;
  }

  /** Returns the groups of a node. The one whose values win comes last. @internal */
  groupsOf(nodeId: ComputeNodeId): readonly string[] {
    return this.#wave?.groupsOf(nodeId) ?? this.#tables.groups.of(nodeId);
  }

  /** Returns a function that names what determines a key now: `global`, `vcluster NAME`, `group NAME` or `node`. @internal */
  origins(scope: Scope): (kind: DeltaKind, key: string) => string | undefined {
    const layers = this.#layers(scope);
    return (kind, key) => {
      const found = originOf(layers, this.#tables.scopes.keys.find(kind, key))?.scope;
      if (found === undefined || found === 'Global') return found && 'global';
      if ('Node' in found) return 'node';
      return 'Group' in found ? `group ${found.Group}` : `vcluster ${found.VCluster}`;
    };
  }

  /** Returns true if the file of a node comes from the global scope, even if only a rollback keeps it. */
  isGlobalFile(nodeId: ComputeNodeId, path: string): boolean {
    const of = (this.#wave ?? this.#tables.scopes).keys.find('files', path);
    return hasGlobalValue(this.#tables, originOf(this.#layers({ Node: nodeId }), of));
  }

  /**
   * Returns the files, or the keys of another kind, that a `Remove` forbids in a scope. For a node, only those of the node and its groups. If a rollback
   * only hides the file of a wider scope, the image keeps its own file.
   */
  removedFiles(scope: Scope, kind: DeltaKind = 'files'): readonly string[] {
    const layers = this.#layers(scope);
    const isNode = scope !== 'Global' && 'Node' in scope;
    const removed = (isNode ? layers.filter(isNarrow) : layers)
      .flatMap((layer) => layer.allCells())
      .filter((cell) => cell.of.kind === kind && cell.isForbidden)
      .filter((cell) => originOf(layers, cell.of)?.scope === cell.scope);
    return removed.map(({ of }) => of.key).sort(compareKeys);
  }
}
