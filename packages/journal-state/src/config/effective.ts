/**
 * Calculates the configuration of a scope by merging its layers. Keeps the result as long as the layers do not change.
 */
import { mapKinds, compareKeys } from '../parse/delta.ts';
import { scopeKey } from '../parse/scope.ts';
import { toEnd, type Steps } from '../steps.ts';
import { DELTA_KINDS } from '../types.ts';
import type { DeltaKind, Scope } from '../types.ts';
import type { EffectiveConfig, EffectiveItem } from '../view.ts';
import { isPartial, readPresent, resolveKey, VersionReader } from './resolve.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { layersOf, type LayerTables } from './layers-of.ts';
import type { KeyCell } from './cell.ts';
import type { LayerView } from './layer.ts';

const CACHED_SCOPES_MAX = 64;
const KEYS_PER_STEP = 256;

type KindConfig = ReadonlyMap<string, EffectiveItem>;

interface CachedConfig {
  /** Identifies the layers of `config` and their state. */
  readonly stamp: string;
  readonly config: EffectiveConfig;
}

const NOTHING: KindConfig = new Map();

export class EffectiveConfigs {
  readonly #entries: EntryLog;
  readonly #tables: LayerTables;
  /** The least recently used one comes first. */
  readonly #cache = new Map<string, CachedConfig>();
  /** Returns the present layers of a scope, the widest first. */
  readonly layers: (scope: Scope) => readonly LayerView[];

  constructor(of: { readonly entries: EntryLog } & LayerTables, layers?: EffectiveConfigs['layers']) {
    this.layers = layers ?? ((scope) => layersOf(of, scope));
    this.#entries = of.entries;
    this.#tables = of;
  }

  /** Returns the present configuration of the scope. */
  get(scope: Scope): EffectiveConfig {
    const layers = this.layers(scope);
    const stamp = stampOf(layers);
    const key = scopeKey(scope);
    const cached = this.#cache.get(key);
    const config =
      cached?.stamp === stamp ? cached.config : mapKinds((kind) => toEnd(mergeSteps(layers, kind)));
    this.#cache.delete(key);
    this.#cache.set(key, { stamp, config });
    if (this.#cache.size > CACHED_SCOPES_MAX) this.#cache.delete(this.#cache.keys().next().value ?? key);
    return config;
  }

  /**
   * Calculates the configuration of the scope right after the entry `sequence`. It works in steps, because each key may
   * have to be read from an entry.
   */
  *stepsAt(scope: Scope, sequence: number): Steps<EffectiveConfig> {
    const layers = layersOf(this.#tables, scope, sequence);
    const read = new VersionReader(this.#entries).at(sequence);
    const kinds = new Map<DeltaKind, KindConfig>();
    for (const kind of DELTA_KINDS) kinds.set(kind, yield* mergeSteps(layers, kind, read));
    return mapKinds((kind) => kinds.get(kind) ?? NOTHING);
  }
}

/** Returns a text that is equal only for the same layers in the same state. */
export function stampOf(layers: readonly LayerView[]): string {
  return layers.map((layer) => `${String(layer.number)}:${String(layer.revision)}`).join(' ');
}

/** Merges sorted layers. The narrowest layer that declares a key determines its value. */
function* mergeSteps(layers: readonly LayerView[], kind: DeltaKind, read = readPresent): Steps<KindConfig> {
  const cells = layers.reduceRight<KeyCell[]>((all, layer) => all.concat(layer.cells(kind)), []);
  if (cells.length === 0) return NOTHING;
  const merged = new Map<string, EffectiveItem>();
  let decided: string | undefined;
  // The sort is stable, and takes linear time for a few sorted runs.
  for (const cell of cells.sort((a, b) => compareKeys(a.of.key, b.of.key))) {
    const own = cell.of.key === decided ? undefined : read(cell);
    if (own !== undefined) decided = cell.of.key;
    const item = isPartial(cell.of, own) ? resolveKey(layers, cell.of, read) : own;
    if (item) merged.set(cell.of.key, item);
    if (merged.size % KEYS_PER_STEP === 0) yield;
  }
  return merged;
}
