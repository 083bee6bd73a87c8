import type { KeyTable } from '../config/keys.ts';
import { resolveKey } from '../config/resolve.ts';
import { mapKinds, compareKeys } from '../parse/delta.ts';
import type { DeltaKind } from '../types.ts';
import type { EffectiveConfig, EffectiveItem } from '../view.ts';
import type { MomentLayer } from './layer.ts';

/** The configuration of a scope. Each key is resolved on demand. */
export class LayeredConfig {
  /** The widest comes first. */
  readonly layers: readonly MomentLayer[];
  readonly #keys: Pick<KeyTable, 'find'>;

  constructor(keys: Pick<KeyTable, 'find'>, layers: readonly MomentLayer[]) {
    this.#keys = keys;
    this.layers = layers;
  }

  /** The configuration without the narrowest layer. */
  get inherited(): LayeredConfig {
    return new LayeredConfig(this.#keys, this.layers.slice(0, -1));
  }

  /** The part that the whole virtual cluster has. */
  get overlay(): LayeredConfig {
    return new LayeredConfig(
      this.#keys,
      this.layers.filter(({ scope }) => scope === 'Global' || 'VCluster' in scope),
    );
  }

  item(kind: DeltaKind, key: string): EffectiveItem | undefined {
    const of = this.#keys.find(kind, key);
    return (of && resolveKey(this.layers, of)) ?? undefined;
  }

  whole(): EffectiveConfig {
    return mapKinds((kind) => this.items(kind));
  }

  /** Returns the layer that determines a key. */
  origin(kind: DeltaKind, key: string): MomentLayer | undefined {
    return this.layers.findLast((layer) => layer.get(kind, key) !== undefined);
  }

  /** Returns the items whose keys begin with `prefix`, sorted by key. */
  items(kind: DeltaKind, prefix = ''): ReadonlyMap<string, EffectiveItem> {
    const items = new Map<string, EffectiveItem>();
    const keys: string[] = [];
    for (const layer of this.layers) for (const key of layer.keys(kind, prefix)) keys.push(key);
    for (const key of keys.length > 1 ? keys.sort(compareKeys) : keys) {
      const item = items.get(key) ?? this.item(kind, key);
      if (item !== undefined) items.set(key, item);
    }
    return items;
  }
}
