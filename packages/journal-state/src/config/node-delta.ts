import { EMPTY_DELTA, mapKinds, compareKeys } from '../parse/delta.ts';
import type { ComputeNodeId, DeltaItem, DeltaKind, StateDelta } from '../types.ts';
import type { EffectiveItem, NodeDelta } from '../view.ts';
import type { EffectiveConfigs } from './effective.ts';
import { stampOf } from './effective.ts';
import { resolveKey, sameDeclared } from './resolve.ts';
import type { ConfigKey, Declared, KeyCell } from './cell.ts';
import { isNarrow, isNode } from './layers-of.ts';
import type { LayerView } from './layer.ts';

/**
 * A full cache keeps its nodes until it has missed many times. If each booting node replaced another one, their deltas would live
 * just long enough to make garbage collections slow.
 */
const CACHE = { nodesMax: 4096, missesMax: 262_144 };

interface CachedDelta {
  readonly stamp: string;
  readonly delta: NodeDelta;
}

/**
 * What a node and its groups declare in addition to its virtual cluster. It reads only their keys, so the cost does not
 * depend on other scopes.
 */
export class NodeDeltas {
  readonly #configs: EffectiveConfigs;
  readonly #cache = new Map<ComputeNodeId, CachedDelta>();
  #last: CachedDelta | undefined;
  #misses = 0;

  constructor(configs: EffectiveConfigs) {
    this.#configs = configs;
  }

  get(nodeId: ComputeNodeId): NodeDelta {
    const layers = this.#configs.layers({ Node: nodeId });
    const narrow = layers.filter(isNarrow);
    if (narrow.length === 0) return { node_id: nodeId, version: -1, delta: EMPTY_DELTA };
    const version = Math.max(...narrow.map((layer) => layer.version));
    const stamp = `${String(version)} ${stampOf(layers)}`;
    const cached = this.#last?.delta.node_id === nodeId ? this.#last : this.#cache.get(nodeId);
    if (cached?.stamp === stamp) return cached.delta;
    const result = { node_id: nodeId, version, delta: deltaOfLast(layers, narrow.length) };
    this.#last = { stamp, delta: result };
    if (this.#cache.size < CACHE.nodesMax || this.#cache.has(nodeId)) this.#cache.set(nodeId, this.#last);
    else if ((this.#misses += 1) % CACHE.missesMax === 0) this.#cache.clear();
    return result;
  }

  /** Returns the cells in which the node differs from its virtual cluster, in any order. */
  deviatingCells(nodeId: ComputeNodeId): KeyCell[] {
    const layers = this.#configs.layers({ Node: nodeId });
    const own = layers.at(-1);
    if (own === undefined || !isNode(own.scope)) return [];
    const wider = layers.slice(0, -1);
    return own
      .allCells()
      .filter(({ isUnset, of }) => !isUnset && !sameDeclared(resolveKey(layers, of), resolveKey(wider, of)));
  }
}

/** Returns the values in which the layers of a node and its groups differ from the wider ones. */
export function narrowDifferences(layers: readonly LayerView[]): StateDelta {
  const narrow = layers.filter(isNarrow);
  const wider = layers.slice(0, layers.length - narrow.length);
  return mapKinds((kind) =>
    declaredKeys(narrow, kind).flatMap(
      (of) => differingItem(of.key, resolveKey(wider, of), resolveKey(layers, of)) ?? [],
    ),
  );
}

/** Returns the keys that at least one of the layers declares, sorted. */
function declaredKeys(layers: readonly LayerView[], kind: DeltaKind): readonly ConfigKey[] {
  const keys: ConfigKey[] = [];
  for (const layer of layers) for (const { isUnset, of } of layer.cells(kind)) if (!isUnset) keys.push(of);
  return layers.length > 1 ? [...new Set(keys)].sort((a, b) => compareKeys(a.key, b.key)) : keys;
}

/** Returns what the last `count` layers add to the others. */
export function deltaOfLast(layers: readonly LayerView[], count: number): StateDelta {
  const [wider, last] = [layers.slice(0, layers.length - count), layers.slice(layers.length - count)];
  return mapKinds((kind) =>
    declaredKeys(last, kind).map(
      (of): DeltaItem =>
        changeItem(of.key, resolveKey(wider, of) ?? undefined, resolveKey(layers, of) ?? undefined) ??
          // A removed key is included even if the present virtual cluster does not declare it, because the node may boot into
          // another one.
          { action: 'Remove', key: of.key, previous: null, value: null },
    ),
  );
}

/** Returns the item that changes a key from one value to another, or undefined if both are absent. */
export function changeItem(
  key: string,
  from: EffectiveItem | undefined,
  to: EffectiveItem | undefined,
): DeltaItem | undefined {
  const previousSpec = from?.spec === undefined ? {} : { previous_spec: from.spec };
  if (to === undefined) {
    if (from === undefined) return undefined;
    return { action: 'Remove', key, previous: from.value, ...previousSpec, value: null };
  }
  return {
    action: from === undefined ? 'Add' : 'Modify',
    key,
    previous: from?.value ?? null,
    ...previousSpec,
    ...(to.spec === undefined ? {} : { spec: to.spec }),
    value: to.value,
  };
}

/** Like `changeItem`, but also returns undefined for equal values. */
export const differingItem = (key: string, from: Declared, to: Declared): DeltaItem | undefined =>
  sameDeclared(from, to) ? undefined : changeItem(key, from ?? undefined, to ?? undefined);
