import { isNodeList, type LayerScope } from '../parse/scope.ts';
import type { Past } from '../past/past.ts';
import { TableDigest } from '../table-digest.ts';
import type { ComputeNodeId, EntryScope, VClusterId } from '../types.ts';
import { KeyTable } from './keys.ts';
import { Layer } from './layer.ts';
import type { LayerContext, LargestLayer, LayerTotals } from './layer.ts';

/** All scopes that an entry has ever used, with their layers. */
export class ScopeTable {
  /** The digest of the present declarations of all scopes. */
  readonly digest = new TableDigest();
  readonly keys: KeyTable;
  readonly largest: LargestLayer = { itemCount: 0 };
  /** @internal */
  readonly totals: LayerTotals = { largest: this.largest, templateInputs: 0, sharedInputs: 0 };
  readonly #layers: Layer[] = [];
  readonly #vclusters = new Map<VClusterId, Layer>();
  readonly #nodes = new Map<ComputeNodeId, Layer>();
  /** The layers of the groups that an entry has changed, by name. */
  readonly groups = new Map<string, Layer>();
  readonly global: Layer;
  readonly #context: LayerContext;

  constructor(past: Past) {
    this.keys = new KeyTable(past);
    this.#context = { digest: this.digest, totals: this.totals, past };
    this.global = this.#create('Global');
  }

  /** The number of scopes, which is also the number of the next one. */
  get size(): number {
    return this.#layers.length;
  }

  /** All layers by their numbers. */
  get numbered(): readonly Layer[] {
    return this.#layers;
  }

  /** Returns the layer of the scope. Creates it if it is new. */
  layer(scope: LayerScope): Layer {
    return this.find(scope) ?? this.#create(scope);
  }

  /** Returns the layer of each scope that an entry changes. Creates those that are new. */
  layersFor(scope: EntryScope): readonly Layer[] {
    return isNodeList(scope) ? scope.Nodes.map((name) => this.layer({ Node: name })) : [this.layer(scope)];
  }

  find(scope: LayerScope): Layer | undefined {
    if (scope === 'Global') return this.global;
    if ('Group' in scope) return this.groups.get(scope.Group);
    return 'VCluster' in scope ? this.#vclusters.get(scope.VCluster) : this.#nodes.get(scope.Node);
  }

  findVCluster(vclusterId: VClusterId): Layer | undefined {
    return this.#vclusters.get(vclusterId);
  }

  findNode(nodeId: ComputeNodeId): Layer | undefined {
    return this.#nodes.get(nodeId);
  }

  get vclusterCount(): number {
    return this.#vclusters.size;
  }

  vclusterIds(): Iterable<VClusterId> {
    return this.#vclusters.keys();
  }

  nodeIds(): Iterable<ComputeNodeId> {
    return this.#nodes.keys();
  }

  #create(scope: LayerScope): Layer {
    const layer = new Layer(scope, this.#layers.length, this.#context);
    this.#layers.push(layer);
    if (scope !== 'Global') {
      if ('VCluster' in scope) this.#vclusters.set(scope.VCluster, layer);
      else if ('Group' in scope) this.groups.set(scope.Group, layer);
      else this.#nodes.set(scope.Node, layer);
    }
    return layer;
  }
}
