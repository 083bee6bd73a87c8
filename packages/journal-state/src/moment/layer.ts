/** One scope at a moment. It reads the stored layer, and holds only the cells that a proposed entry writes. */
import { bisect } from '../bisect.ts';
import { KeyCell, UNSET } from '../config/cell.ts';
import type { ConfigKey, Declared, KeptValue, KeyVersion } from '../config/cell.ts';
import { afterKept, type FoldDraft, type FoldLayer } from '../config/fold.ts';
import { byKindAndKey } from '../config/keys.ts';
import type { Layer, LayerView } from '../config/layer.ts';
import { isNode } from '../config/layers-of.ts';
import { isFromRollback, sameDeclared, type VersionReader } from '../config/resolve.ts';
import { compareKeys } from '../parse/delta.ts';
import type { LayerScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { DeltaKind } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { hasGlobalValue, isLiquid } from '../config/global-origin.ts';

/** `null`: the key is absent. `forbidden`: a `Remove` also deletes the file or package of the image. Undefined: nothing is declared. */
type Statement = EffectiveItem | 'forbidden' | null | undefined;

export interface LayerSource extends FoldDraft {
  readonly tables: Tables;
  /** The newest stored entry that counts. Infinity if the layers follow the journal. */
  readonly at: number;
  readonly reader: VersionReader;
  widerLayers(scope: LayerScope): readonly MomentLayer[];
}

/** A cell that no table refers to. The stored cell has its earlier versions. */
class DetachedCell extends KeyCell {
  stored: KeyCell | undefined;

  override versionAt(sequence: number): KeyVersion | undefined {
    return this.seq <= sequence ? this : this.stored?.versionAt(sequence);
  }

  override keptValue(sequence: number): KeptValue | undefined {
    return super.keptValue(sequence) ?? this.stored?.keptValue(sequence);
  }
}

export class MomentLayer implements FoldLayer {
  readonly scope: LayerScope;
  readonly number: number;
  readonly revision: number;
  readonly stored: Layer | undefined;
  readonly #source: LayerSource;
  #written: Map<ConfigKey, KeyCell> | undefined;
  #view: LayerView | undefined;
  #sorted: Map<DeltaKind, readonly ConfigKey[]> | undefined;
  #compared: { readonly other: MomentLayer; readonly keys: readonly ConfigKey[] } | undefined;

  /** `spareNumber`: identifies the layer if the journal does not have the scope. */
  constructor(source: LayerSource, scope: LayerScope, spareNumber: number) {
    this.#source = source;
    this.stored = source.tables.scopes.find(scope);
    this.scope = this.stored?.scope ?? scope;
    this.number = this.stored?.number ?? spareNumber;
    this.revision = this.stored?.revision ?? UNSET;
  }

  get version(): number {
    return this.stored?.version ?? UNSET;
  }

  /** The fastest way to read the present: the stored layer if it cannot differ, or a copy if many nodes share it. */
  get presentView(): LayerView | undefined {
    const { scope, stored } = this;
    if (this.#view !== undefined || stored === undefined) return this.#view;
    return (this.#view = this.#isAsStored ? stored : isNode(scope) ? this : stored.with(this.allCells()));
  }

  get itemCount(): number {
    return this.allCells().filter(({ hasItem }) => hasItem).length;
  }

  cell(of: ConfigKey): KeyCell | undefined {
    const written = this.#written?.get(of);
    const cell = written ?? this.#storedCell(of);
    if (cell?.isKept !== true) return cell;
    const wider = this.#source.widerLayers(this.scope).map((layer) => layer.#written?.get(of));
    const next = afterKept(cell, wider, written?.seq);
    return next === undefined ? cell : this.#detached(of, ...next);
  }

  cells(kind: DeltaKind): readonly KeyCell[] {
    return this.#cellsOf(this.#sortedKeys(kind));
  }

  allCells(): readonly KeyCell[] {
    return this.#isAsStored ? (this.stored?.allCells() ?? []) : this.#cellsOf(this.#keys());
  }

  get #isAsStored(): boolean {
    const canDiffer = ({ isKept, seq }: KeyCell): boolean => isKept || seq > this.#source.at;
    return this.#written === undefined && this.stored?.allCells().some(canDiffer) !== true;
  }

  set(of: ConfigKey, version: KeyVersion, declared: Declared, isOfRollback?: boolean): void {
    (this.#written ??= new Map()).set(of, this.#detached(of, version, declared, isOfRollback));
  }

  rememberKept(of: ConfigKey, covered?: EffectiveItem): void {
    this.#written?.get(of)?.rememberKept(covered);
  }

  get(kind: DeltaKind, key: string): Statement {
    const of = this.#source.keys.find(kind, key);
    const cell = of && this.cell(of);
    return (kind === 'files' || kind === 'packages') && cell?.isForbidden === true
      ? 'forbidden'
      : cell?.declared;
  }

  /** Returns true if the scope's file is a global one, even if only a rollback keeps it. */
  hasGlobalFile(path: string): boolean {
    const of = this.#source.keys.find('files', path);
    return hasGlobalValue(this.#source.tables, of && this.cell(of));
  }

  /** Returns the keys with this prefix that the scope has ever declared, sorted. */
  keys(kind: DeltaKind, prefix = ''): readonly string[] {
    const all = this.#sortedKeys(kind);
    const found = prefix === '' ? all : all.slice(firstFrom(all, prefix), firstFrom(all, `${prefix}\uFFFF`));
    return found.map(({ key }) => key);
  }

  /** Returns all keys that the scope has ever declared, in any order. `other`: the same scope at another moment, whose keys count too. */
  allKeys(other: MomentLayer = this): ConfigKey[] {
    if (other === this || other.#written === undefined) return this.#keys();
    if (this.#written === undefined) return other.#keys();
    // Each moment has its own objects for the keys that the journal does not have yet.
    const both = [...this.#keys(), ...other.#keys()];
    return [...new Map(both.map((of) => [`${of.kind} ${of.key}`, of])).values()];
  }

  /** Like `allKeys`, in the order of an effect: sorted if an entry is proposed for the scope. */
  listedKeys(other: MomentLayer = this): readonly ConfigKey[] {
    const keys = this.allKeys(other);
    return keys.length > 1 && (this.#written ?? other.#written) ? keys.sort(byKindAndKey) : keys;
  }

  /** Returns the keys that an entry has written between this layer and the same scope at another moment. */
  keysWrittenSince(other: MomentLayer): readonly ConfigKey[] {
    if (this.#compared?.other === other) return this.#compared.keys;
    const [first, last] = [
      Math.min(this.#source.at, other.#source.at),
      Math.max(this.#source.at, other.#source.at),
    ];
    const keys: ConfigKey[] = [];
    for (const written of [this.#written, other.#written]) written?.forEach(({ of }) => keys.push(of));
    const stored = this.stored ?? other.stored;
    if (stored !== undefined && first < last && stored.version > first)
      for (const cell of stored.allCells())
        if (cell.seq > first && (cell.versionAt(last)?.seq ?? UNSET) > first) keys.push(cell.of);
    this.#compared = { other, keys };
    return keys;
  }

  /** Returns true if the same scope declares something else for the key at another moment. */
  differs(other: MomentLayer, kind: DeltaKind, key: string): boolean {
    const seq = this.#untouchedSince(kind, key);
    return (seq === undefined || seq !== other.#untouchedSince(kind, key)) && !this.agrees(other, kind, key);
  }

  /** Returns true if another scope declares the same for the key. */
  agrees(other: MomentLayer, kind: DeltaKind, key: string): boolean {
    const [a, b] = [this.get(kind, key), other.get(kind, key)];
    if (typeof a !== 'object' || typeof b !== 'object') return a === b;
    return (
      sameDeclared(a, b) &&
      (!isLiquid({ declared: a }) || this.hasGlobalFile(key) === other.hasGlobalFile(key))
    );
  }

  /** Returns the entry of the stored version without reading it. Returns undefined if a proposed entry may have replaced it. */
  #untouchedSince(kind: DeltaKind, key: string): number | undefined {
    const of = this.#source.keys.find(kind, key);
    if (of !== undefined && this.#written?.has(of) === true) return undefined;
    const version = of && this.stored?.cell(of)?.versionAt(this.#source.at);
    return version?.isKept === true ? undefined : (version?.seq ?? UNSET);
  }

  #storedCell(of: ConfigKey): KeyCell | undefined {
    const { at, reader, tables } = this.#source;
    const cell = this.stored?.cell(of);
    if (cell === undefined || cell.seq <= at) return cell;
    const version = cell.versionAt(at);
    if (version === undefined) return undefined;
    const declared = reader.read(cell, version);
    return this.#detached(
      of,
      version,
      declared,
      declared === null && isFromRollback(tables.entries, version),
    );
  }

  #detached(of: ConfigKey, version: KeyVersion, declared: Declared, isOfRollback?: boolean): KeyCell {
    const cell = new DetachedCell(this.scope, of);
    cell.stored = this.stored?.cell(of);
    cell.set(version, declared, isOfRollback);
    return cell;
  }

  #cellsOf(keys: readonly ConfigKey[]): readonly KeyCell[] {
    return keys.map((of) => this.cell(of)).filter((cell) => cell !== undefined);
  }

  #keys(cells = this.stored?.allCells()): ConfigKey[] {
    const keys = cells?.map(({ of }) => of) ?? [];
    for (const of of this.#written?.keys() ?? []) {
      // A commit can add the same key while a query pauses.
      const known = of.cells.length > 0 ? of : this.#source.tables.scopes.keys.find(of.kind, of.key);
      if ((known && this.stored?.cell(known)) === undefined) keys.push(of);
    }
    return keys;
  }

  #sortedKeys(kind: DeltaKind): readonly ConfigKey[] {
    const known = this.#sorted?.get(kind);
    if (known !== undefined) return known;
    const keys = this.#keys(this.stored?.cells(kind)).filter((of) => of.kind === kind);
    if (keys.length <= 1 && isNode(this.scope)) return keys;
    keys.sort((a, b) => compareKeys(a.key, b.key));
    (this.#sorted ??= new Map()).set(kind, keys);
    return keys;
  }
}

const firstFrom = (sorted: readonly ConfigKey[], key: string): number =>
  bisect(sorted.length, (at) => (sorted[at]?.key ?? '') < key);
