/**
 * Calculates the configuration of a scope by merging its layers. Keeps the result as long as the layers do not change.
 */
import { mapKinds, compareKeys } from '../parse/delta.ts';
import { scopeKey } from '../parse/scope.ts';
import { toEnd, type Steps } from '../steps.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ComputeNodeId, DeltaKind, Scope, VClusterId } from '../types.ts';
import type { EffectiveConfig, EffectiveItem } from '../view.ts';
import { inherits } from '../parse/interface.ts';
import { overriding, VersionReader } from './resolve.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { layersIn, layersOf, type LayerTables } from './layers-of.ts';
import type { Declared, KeyCell } from './cell.ts';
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

/** Returns the declaration of a cell at the time in question. */
type Reading = (cell: KeyCell) => Declared;

const now: Reading = (cell) => cell.declared;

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

  /** Returns the layers of a node as if it belonged to this virtual cluster. */
  layersOfNodeIn(nodeId: ComputeNodeId, vclusterId: VClusterId | null): readonly LayerView[] {
    return layersIn(this.#tables, { Node: nodeId }, vclusterId);
  }

  /** Returns the present configuration of the scope. */
  get(scope: Scope): EffectiveConfig {
    const layers = this.layers(scope);
    const stamp = stampOf(layers);
    const key = scopeKey(scope);
    const cached = this.#cache.get(key);
    const config = cached?.stamp === stamp ? cached.config : mapKinds((kind) => mergeKind(layers, kind, now));
    this.#cache.delete(key);
    this.#cache.set(key, { stamp, config });
    if (this.#cache.size > CACHED_SCOPES_MAX) this.#forgetOldest();
    return config;
  }

  /**
   * Calculates the configuration of the scope right after the entry `sequence`. It works in steps, because each key may
   * have to be read from an entry.
   */
  *stepsAt(scope: Scope, sequence: number): Steps<EffectiveConfig> {
    const layers = layersOf(this.#tables, scope, sequence);
    const reader = new VersionReader(this.#entries);
    const read: Reading = (cell) => reader.read(cell, cell.versionAt(sequence));
    const kinds = new Map<DeltaKind, KindConfig>();
    for (const kind of DELTA_KINDS) kinds.set(kind, yield* mergeSteps(layers, kind, read));
    return mapKinds((kind) => kinds.get(kind) ?? NOTHING);
  }

  #forgetOldest(): void {
    for (const oldest of this.#cache.keys()) {
      this.#cache.delete(oldest);
      return;
    }
  }
}

/** Returns a text that is equal only for the same layers in the same state. */
export function stampOf(layers: readonly LayerView[]): string {
  return layers.map((layer) => `${String(layer.number)}:${String(layer.revision)}`).join(' ');
}

/** Merges sorted layers. The narrowest layer that declares a key determines its value. */
function mergeKind(layers: readonly LayerView[], kind: DeltaKind, read: Reading): KindConfig {
  return toEnd(mergeSteps(layers, kind, read));
}

function* mergeSteps(layers: readonly LayerView[], kind: DeltaKind, read: Reading): Steps<KindConfig> {
  const lists = layers.map((layer) => layer.cells(kind)).filter((cells) => cells.length > 0);
  if (lists.length === 0) return NOTHING;
  const merged = new Map<string, EffectiveItem>();
  const heads = lists.map(() => 0);
  for (;;) {
    const key = smallestKey(lists, heads);
    if (key === undefined) return merged;
    let decided: Declared = undefined;
    for (let at = lists.length - 1; at >= 0; at -= 1) {
      const head = heads[at] ?? 0;
      const cell = lists[at]?.[head];
      if (cell === undefined || cell.of.key !== key) continue;
      heads[at] = head + 1;
      if (decided === undefined) decided = read(cell);
    }
    if (kind === 'network' && inherits(decided?.value)) decided = resolveWith(layers, kind, key, read);
    if (decided !== undefined && decided !== null) merged.set(key, decided);
    if (merged.size % KEYS_PER_STEP === 0) yield;
  }
}

function resolveWith(layers: readonly LayerView[], kind: DeltaKind, key: string, read: Reading): Declared {
  const cells = layers.flatMap((layer) => layer.cells(kind).filter(({ of }) => of.key === key));
  return cells.map(read).reduce(overriding, undefined);
}

function smallestKey(lists: readonly (readonly KeyCell[])[], heads: readonly number[]): string | undefined {
  let smallest: string | undefined;
  for (let at = 0; at < lists.length; at += 1) {
    const key = lists[at]?.[heads[at] ?? 0]?.of.key;
    if (key !== undefined && (smallest === undefined || compareKeys(key, smallest) < 0)) smallest = key;
  }
  return smallest;
}
