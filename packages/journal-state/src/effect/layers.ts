/** The layers of a `ConfigVersion`, and the values that follow from them. */
import type { KeyCell, KeyVersion } from '../config/cell.ts';
import { inheritedValue, inherits } from '../config/interface.ts';
import { compareKeys } from '../config/keys.ts';
import type { Layer, LayerScope } from '../config/layer.ts';
import { coveredBy, sameDeclared, type VersionReader } from '../config/resolve.ts';
import type { NamedKey } from '../parse/delta.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS, type DeltaKind } from '../types.ts';
import type { EffectiveItem } from '../view.ts';

/** `null`: the key is absent. `forbidden`: a `Remove` also deletes the file of the image. Undefined: nothing is declared. */
export type Statement = EffectiveItem | 'forbidden' | null | undefined;

/** Statements that are not in the journal, by kind and key. */
export type DraftLayer = Map<DeltaKind, Map<string, Statement>>;

export interface LayerSource {
  readonly tables: Tables;
  readonly sequence: number;
  readonly reader: VersionReader;
  /** Returns true if the draft sets the key in a scope that is wider than this one. */
  readonly isDraftedAbove: (scope: LayerScope, kind: DeltaKind, key: string) => boolean;
}

const itemIn = (statement: Statement): EffectiveItem | undefined =>
  statement === 'forbidden' ? undefined : (statement ?? undefined);

const sameStatement = (a: Statement, b: Statement): boolean =>
  typeof a === 'object' && typeof b === 'object' ? sameDeclared(a, b) : a === b;

/** What one scope declares. */
export class VersionLayer {
  readonly scope: LayerScope;
  readonly #source: LayerSource;
  readonly #stored: Layer | undefined;
  readonly #draft: DraftLayer | undefined;
  #sorted: Map<DeltaKind, readonly string[]> | undefined;

  constructor(source: LayerSource, scope: LayerScope, draft: DraftLayer | undefined) {
    this.scope = scope;
    this.#source = source;
    this.#stored = source.tables.scopes.find(scope);
    this.#draft = draft;
  }

  get(kind: DeltaKind, key: string): Statement {
    const drafted = this.#draft?.get(kind);
    if (drafted?.has(key) === true) return drafted.get(key);
    const cell = this.#cell(kind, key);
    const version = cell?.versionAt(this.#source.sequence);
    if (cell === undefined || version === undefined) return undefined;
    const { isDraftedAbove, reader, tables } = this.#source;
    // A rollback keeps a value only until a wider scope sets the key.
    if (version.isKept === true && isDraftedAbove(this.scope, kind, key))
      return coveredBy(version.setBy, cell);
    const declared = reader.read(cell, version);
    if (declared !== null || kind !== 'files' || version.isKept === true) return declared;
    return tables.entries.typeOf(version.setBy) === 'Rollback' ? null : 'forbidden';
  }

  /** Returns the stored version of a key, which ignores the draft. */
  version(kind: DeltaKind, key: string): KeyVersion | undefined {
    return this.#cell(kind, key)?.versionAt(this.#source.sequence);
  }

  /** Returns the keys with this prefix that the scope has ever declared, sorted. */
  keys(kind: DeltaKind, prefix = ''): readonly string[] {
    let keys = this.#sorted?.get(kind);
    if (keys === undefined) {
      const stored = this.#stored?.cells(kind).map(({ of }) => of.key) ?? [];
      const drafted = this.#draft?.get(kind);
      keys = drafted === undefined ? stored : [...new Set([...stored, ...drafted.keys()])].sort(compareKeys);
      (this.#sorted ??= new Map()).set(kind, keys);
    }
    return prefix === '' ? keys : keys.slice(firstFrom(keys, prefix), firstFrom(keys, `${prefix}\uFFFF`));
  }

  /** Returns all keys that the scope has ever declared, in any order. `other`: the same scope in another version, whose keys count too. */
  allKeys(other?: VersionLayer): readonly NamedKey[] {
    if (other !== undefined && other.#draft !== undefined) return other.allKeys();
    const keys: NamedKey[] = this.#stored?.allCells().map(({ of }) => of) ?? [];
    if (this.#draft === undefined) return keys;
    for (const [kind, drafted] of this.#draft)
      for (const key of drafted.keys()) if (this.#cell(kind, key) === undefined) keys.push({ kind, key });
    return keys.sort(
      (a, b) => DELTA_KINDS.indexOf(a.kind) - DELTA_KINDS.indexOf(b.kind) || compareKeys(a.key, b.key),
    );
  }

  /** Returns true if the same scope declares something else for the key in another version. */
  differs(other: VersionLayer, kind: DeltaKind, key: string): boolean {
    const version = this.version(kind, key);
    const isUntouched =
      version?.seq === other.version(kind, key)?.seq &&
      version?.isKept !== true &&
      this.#draft?.get(kind) === undefined &&
      other.#draft?.get(kind) === undefined;
    return !isUntouched && !this.agrees(other, kind, key);
  }

  /** Returns true if another scope declares the same for the key. @internal */
  agrees(other: VersionLayer, kind: DeltaKind, key: string): boolean {
    return sameStatement(this.get(kind, key), other.get(kind, key));
  }

  #cell(kind: DeltaKind, key: string): KeyCell | undefined {
    const of = this.#stored && this.#source.tables.scopes.keys.find(kind, key);
    return of && this.#stored?.cell(of);
  }
}

function firstFrom(sorted: readonly string[], key: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The configuration of a scope. Each key is resolved on demand. */
export class LayeredConfig {
  /** The widest comes first. */
  readonly layers: readonly VersionLayer[];

  constructor(layers: readonly VersionLayer[]) {
    this.layers = layers;
  }

  /** The configuration without the narrowest layer. */
  get inherited(): LayeredConfig {
    return new LayeredConfig(this.layers.slice(0, -1));
  }

  /** The part that the whole virtual cluster has. */
  get overlay(): LayeredConfig {
    return new LayeredConfig(this.layers.filter(({ scope }) => scope === 'Global' || 'VCluster' in scope));
  }

  item(kind: DeltaKind, key: string): EffectiveItem | undefined {
    return this.#itemUpTo(this.layers.length - 1, kind, key);
  }

  /** Returns the layer that determines a key. */
  origin(kind: DeltaKind, key: string): VersionLayer | undefined {
    return this.layers.findLast((layer) => layer.get(kind, key) !== undefined);
  }

  /** Returns the items whose keys begin with `prefix`, sorted by key. */
  items(kind: DeltaKind, prefix = ''): ReadonlyMap<string, EffectiveItem> {
    const items = new Map<string, EffectiveItem>();
    for (const key of this.layers.flatMap((layer) => layer.keys(kind, prefix)).sort(compareKeys)) {
      const item = items.get(key) ?? this.item(kind, key);
      if (item !== undefined) items.set(key, item);
    }
    return items;
  }

  #itemUpTo(last: number, kind: DeltaKind, key: string): EffectiveItem | undefined {
    for (let at = last; at >= 0; at -= 1) {
      const statement = this.layers[at]?.get(kind, key);
      if (statement === undefined) continue;
      const item = itemIn(statement);
      if (item === undefined || kind !== 'network' || !inherits(item.value)) return item;
      return { ...item, value: inheritedValue(item.value ?? '', this.#itemUpTo(at - 1, kind, key)?.value) };
    }
    return undefined;
  }
}
