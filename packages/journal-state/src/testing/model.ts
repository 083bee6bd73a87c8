/**
 * A simple second implementation of the configuration, to compare with. It stores the whole configuration after every
 * entry, and searches all of it for each answer.
 */
import { DELTA_KINDS } from '../types.ts';
import type { ConfigEntry, DeltaItem, Scope } from '../types.ts';
import type { JournalState } from '../journal-state.ts';
import { entrySeq } from '../parse/fields.ts';
import { nodesIn, scopesIn, scopeKey } from '../parse/scope.ts';

interface ModelVersion {
  readonly seq: number;
  readonly setBy: number;
  /** `null`: the key is removed. Undefined: nothing is declared. */
  readonly item: Pick<DeltaItem, 'value' | 'spec'> | null | undefined;
  /** The value of a wider scope. A rollback keeps it until a wider scope changes the key. */
  readonly isKept?: boolean;
}

type ModelLayer = ReadonlyMap<string, ModelVersion>;
type ModelLayers = ReadonlyMap<string, ModelLayer>;

/** A configuration as plain data. It maps, for example, `kernel/vm.swappiness` to its value and attributes. */
export type PlainConfig = Readonly<
  Record<string, { readonly value: string | null; readonly spec?: DeltaItem['spec'] }>
>;

/** An entry with one of the scopes that it changes. */
type ScopedEntry = ConfigEntry & { readonly scope: Scope };

const EMPTY: ModelLayer = new Map();

/** A slow, simple implementation of the configuration, to compare a journal with. */
export class ReferenceModel {
  readonly #after: ModelLayers[] = [];
  readonly #endedBy = new Map<number, number>();
  readonly #entries: ConfigEntry[] = [];
  readonly #assignments: { readonly node: string; readonly vcluster: string | null; readonly at: number }[] =
    [];

  /** Call this for each assignment that was accepted without an entry. */
  assign(node: string, vcluster: string | null): void {
    this.#assignments.push({ node, vcluster, at: this.#entries.length });
  }

  /** Call this for each new entry. */
  append(entry: ConfigEntry): void {
    const layers = new Map(this.#after.at(-1) ?? []);
    this.#entries.push(entry);
    for (const scope of scopesIn(entry.scope)) this.#change({ ...entry, scope }, layers);
    this.#after.push(layers);
    const { assignment, proposal, scope, sequence } = entry;
    if (assignment === undefined || proposal !== undefined) return;
    for (const node of nodesIn(scope))
      this.#assignments.push({ node, vcluster: assignment.to, at: sequence });
  }

  #change(entry: ScopedEntry, layers: Map<string, ModelLayer>): void {
    const key = scopeKey(entry.scope);
    const layer = new Map(layers.get(key) ?? EMPTY);
    layers.set(key, layer);
    const before = new Map(layer);
    if (entry.entry_type === 'Rollback') {
      if (entry.expires !== undefined) this.#expire(entry, layer);
      else this.#rollBack(entry, layers, layer);
    } else if (['Commit', 'AutoConverge', 'BootConfig'].includes(entry.entry_type)) {
      for (const kind of DELTA_KINDS) {
        for (const item of entry.state_delta?.[kind] ?? []) {
          const name = `${kind}/${item.key}`;
          const declared = item.action === 'Remove' ? null : plain(item);
          if (item.action !== 'Unset')
            layer.set(name, { seq: entry.sequence, setBy: entry.sequence, item: declared });
          else if (layer.get(name)?.item !== undefined)
            layer.set(name, { seq: entry.sequence, setBy: -1, item: undefined });
        }
      }
    }
    this.#endKept(
      entry,
      layers,
      [...layer.keys()].filter((name) => layer.get(name) !== before.get(name)),
    );
  }

  /** Narrower scopes stop keeping old values of the changed keys. */
  #endKept(
    { scope, sequence }: ScopedEntry,
    layers: Map<string, ModelLayer>,
    changed: readonly string[],
  ): void {
    for (const [narrower, layer] of layers) {
      if (!this.#isWithin(narrower, scope, sequence)) continue;
      const left = changed.filter((name) => layer.get(name)?.isKept === true);
      const unset = left.map((name) => [name, { seq: sequence, setBy: -1, item: undefined }] as const);
      layers.set(narrower, new Map([...layer, ...unset]));
    }
  }

  #isWithin(narrower: string, scope: Scope, sequence: number): boolean {
    const [kind, id = ''] = narrower.split('/');
    const wider =
      kind === 'node' ? this.#layersOf({ Node: id }, sequence) : kind === 'vcluster' ? ['global'] : [];
    return narrower !== scopeKey(scope) && wider.includes(scopeKey(scope));
  }

  #rollBack(entry: ScopedEntry, layers: Map<string, ModelLayer>, layer: Map<string, ModelVersion>): void {
    const target = entry.parent ?? 0;
    const then = this.#after[target]?.get(scopeKey(entry.scope)) ?? EMPTY;
    const only = unsetKeys(entry);
    const isRestored = (key: string): boolean => only.length === 0 || only.includes(key);
    for (const key of [...layer.keys()].filter(isRestored)) {
      const old = then.get(key) ?? { seq: -1, setBy: -1, item: undefined };
      const { setBy, isKept } = layer.get(key) ?? old;
      if (old.setBy !== setBy || old.isKept !== isKept) layer.set(key, { ...old, seq: entry.sequence });
    }
    const wanted = this.effective(entry.scope, target);
    const have = this.#merge(layers, entry.scope, entry.sequence);
    for (const key of new Set([...wanted.keys(), ...have.keys()].filter(isRestored))) {
      const want = wanted.get(key);
      if (same(want?.item, have.get(key)?.item)) continue;
      layer.set(key, {
        seq: entry.sequence,
        setBy: want?.setBy ?? entry.sequence,
        item: want?.item ?? null,
        isKept: true,
      });
    }
  }

  #expire(entry: ScopedEntry, layer: Map<string, ModelVersion>): void {
    const expired = entry.expires ?? 0;
    this.#endedBy.set(expired, entry.sequence);
    for (const [key, version] of layer) {
      if (version.setBy !== expired) continue;
      const last = this.#newestStanding(scopeKey(entry.scope), key);
      const standing = last?.isKept === true && this.#changedSince(last.seq, entry, key) ? undefined : last;
      layer.set(key, { setBy: -1, item: undefined, ...standing, seq: entry.sequence });
    }
  }

  #changedSince(sequence: number, { scope, sequence: now }: ScopedEntry, key: string): boolean {
    const wider = this.#layersOf(scope, now).filter((name) => name !== scopeKey(scope));
    return wider.some((name) => (this.#after.at(-1)?.get(name)?.get(key)?.seq ?? -1) > sequence);
  }

  #newestStanding(scope: string, key: string): ModelVersion | undefined {
    for (const layers of this.#after.toReversed()) {
      const version = layers.get(scope)?.get(key);
      if (version === undefined) return undefined;
      const ended = this.#endedBy.get(version.setBy);
      if (ended === undefined || version.seq > ended) return version;
    }
    return undefined;
  }

  #merge(layers: ModelLayers, scope: Scope, sequence: number): Map<string, ModelVersion> {
    const merged = new Map<string, ModelVersion>();
    for (const name of this.#layersOf(scope, sequence)) {
      for (const [key, version] of layers.get(name) ?? EMPTY) {
        if (version.item === null) merged.delete(key);
        else if (version.item !== undefined) merged.set(key, version);
      }
    }
    return merged;
  }

  #layersOf(scope: Scope, sequence: number): readonly string[] {
    if (scope === 'Global') return ['global'];
    if ('VCluster' in scope) return ['global', scopeKey(scope)];
    const assigned =
      this.#assignments.findLast(({ node, at }) => node === scope.Node && at <= sequence)?.vcluster ?? null;
    return ['global', ...(assigned === null ? [] : [scopeKey({ VCluster: assigned })]), scopeKey(scope)];
  }

  /** Returns the configuration of a scope right after the entry `sequence`. */
  effective(scope: Scope, sequence: number): ReadonlyMap<string, ModelVersion> {
    return this.#merge(this.#after[sequence] ?? new Map(), scope, sequence);
  }

  /** Returns the same as plain data, to compare with `plainConfigAt`. */
  plain(scope: Scope, sequence: number): PlainConfig {
    const sorted = [...this.effective(scope, sequence)].sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(sorted.map(([key, { item }]) => [key, item ?? { value: null }]));
  }
}

/** Returns the keys of a rollback that restores only some keys. */
export function unsetKeys({ state_delta }: Pick<ConfigEntry, 'state_delta'>): readonly string[] {
  return DELTA_KINDS.flatMap((kind) =>
    (state_delta?.[kind] ?? []).flatMap(({ action, key }) => (action === 'Unset' ? [`${kind}/${key}`] : [])),
  );
}

function plain(item: DeltaItem): Pick<DeltaItem, 'value' | 'spec'> {
  return item.spec === undefined ? { value: item.value } : { value: item.value, spec: item.spec };
}

function same(a: ModelVersion['item'], b: ModelVersion['item']): boolean {
  return JSON.stringify(a ?? null) === JSON.stringify(b ?? null);
}

/** Returns a journal's configuration right after an entry as plain data, sorted by kind and key. */
export function plainConfigAt(journal: JournalState, scope: Scope, sequence: number): PlainConfig {
  const config = journal.effectiveConfigAt(scope, entrySeq(sequence));
  const lines: [string, PlainConfig[string]][] = [];
  for (const kind of DELTA_KINDS) {
    for (const [key, { value, spec }] of config[kind]) {
      lines.push([`${kind}/${key}`, spec === undefined ? { value } : { value, spec }]);
    }
  }
  return Object.fromEntries(lines.sort(([a], [b]) => (a < b ? -1 : 1)));
}
