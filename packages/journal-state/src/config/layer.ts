import { compareKeys } from '../parse/delta.ts';
import { type LayerScope, scopeKey } from '../parse/scope.ts';
import type { Changing } from '../past/moments.ts';
import type { Past } from '../past/past.ts';
import type { StoredList } from '../past/stored-list.ts';
import { extendDigest, recordDigest } from '../table-digest.ts';
import type { RecordDigest, TableDigest } from '../table-digest.ts';
import type { DeltaKind } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { KeyCell, UNSET } from './cell.ts';
import type { CellState, ConfigKey, Declared, KeyVersion } from './cell.ts';
import { VARIABLES_FOLDER } from './template.ts';

/**
 * Up to this number, a search through all cells is as fast as a map and needs much less memory. Most nodes declare only
 * a few keys.
 */
const SCANNED_CELLS_MAX = 16;

const NO_CELLS: readonly KeyCell[] = Object.freeze([]);

/** The highest number of items that any layer has ever had. */
export interface LargestLayer {
  itemCount: number;
}

/** Figures about all layers. */
export interface LayerTotals {
  readonly largest: LargestLayer;
  /** Increases with each change that a template can see: an interface, a variable, or whether a node has items. */
  templateInputs: number;
  /** Increases with each change of a file, or of a scope that is wider than a node. Snapshots do not store it. */
  sharedInputs: number;
}

/** What all layers share. */
export interface LayerContext {
  readonly digest: TableDigest;
  readonly totals: LayerTotals;
  readonly past: Past;
}

export interface LayerState {
  readonly newest: number;
  readonly newestDrift: number;
  readonly version: number;
  readonly cellCount: number;
}

/** Read access to a stored layer, or to a layer of a `Moment`. @internal */
export type LayerView = Readonly<
  Pick<Layer, 'allCells' | 'cell' | 'cells' | 'itemCount' | 'number' | 'revision' | 'scope' | 'version'>
>;

/** The declarations of one scope, by kind and key, with their history. */
export class Layer implements Changing<LayerState> {
  readonly scope: LayerScope;
  /** The number of the scope, in the order of first use. */
  readonly number: number;
  /** The sequence of the newest entry in this scope, or -1. The earlier entries are linked from it. */
  newest = UNSET;
  /** The sequence of the newest report of drift, or -1. */
  newestDrift = UNSET;
  /**
   * The sequences of all entries in ascending order. Not for nodes, because a node has few
   * entries, which are found by their links.
   */
  readonly sequences: StoredList | undefined;
  /** The number of the node in the table of nodes. -1 for other scopes, and before the node is in the table. */
  nodeNumber = UNSET;
  /** The sequence of the newest entry that changed the configuration of this scope, or -1. */
  version = UNSET;
  /** Increases with each change. The same number means the same configuration. */
  revision = 0;
  /** The number of keys with an item in this scope. */
  itemCount = 0;
  readonly #cells: KeyCell[] = [];
  /**
   * The keys of the cells, at the same positions. A search through this list needs less memory access than one through
   * the cells.
   */
  readonly #keys: ConfigKey[] = [];
  #byKey: Map<ConfigKey, KeyCell> | undefined = undefined;
  /** Sorted cells by kind. Filled on demand, and cleared by a new cell. */
  #sorted: Map<DeltaKind, readonly KeyCell[]> | undefined = undefined;
  readonly #digest: RecordDigest;
  readonly #context: LayerContext;

  constructor(scope: LayerScope, number: number, context: LayerContext) {
    this.scope = scope;
    this.number = number;
    this.sequences = scope === 'Global' || !('Node' in scope) ? context.past.list() : undefined;
    this.#digest = recordDigest(scopeKey(scope));
    this.#context = context;
  }

  /** Lists an entry under the scope. Call it before the entry changes the layer. */
  list(sequence: number): void {
    this.#context.past.moments.beforeChange(this);
    this.sequences?.push(sequence);
    this.newest = sequence;
  }

  cell(of: ConfigKey): KeyCell | undefined {
    if (this.#byKey !== undefined) return this.#byKey.get(of);
    const at = this.#keys.indexOf(of);
    return at < 0 ? undefined : this.#cells[at];
  }

  /** Returns all cells of a kind sorted by key, including those without a declaration. */
  cells(kind: DeltaKind): readonly KeyCell[] {
    if (this.#cells.length === 0) return NO_CELLS;
    if (this.#byKey === undefined) return this.#sort(kind);
    this.#sorted ??= new Map();
    let sorted = this.#sorted.get(kind);
    if (sorted === undefined) this.#sorted.set(kind, (sorted = this.#sort(kind)));
    return sorted;
  }

  #sort(kind: DeltaKind): readonly KeyCell[] {
    const cells = this.#cells.filter((cell) => cell.of.kind === kind);
    if (cells.length > 1) cells.sort((a, b) => compareKeys(a.of.key, b.of.key));
    return cells;
  }

  /** Returns all cells in the order of their first declaration. */
  allCells(): readonly KeyCell[] {
    return this.#cells;
  }

  /** Sets the declaration of a key. See `KeyCell.set`. */
  set(of: ConfigKey, version: KeyVersion, declared: Declared, isOfRollback = false): void {
    const { digest, past, totals } = this.#context;
    past.moments.beforeChange(this);
    const wasEmpty = this.itemCount === 0;
    let cell = this.cell(of);
    if (cell === undefined) {
      cell = this.#add(new KeyCell(this.scope, of));
    } else {
      past.moments.beforeChange(cell);
      digest.remove(this.#digestOf(cell));
      if (cell.hasItem) this.itemCount -= 1;
      if (cell.isKept) of.kept -= 1;
    }
    cell.set(version, declared, isOfRollback);
    this.#count(cell);
    if (this.itemCount > totals.largest.itemCount) totals.largest.itemCount = this.itemCount;
    const isVariable = of.kind === 'files' && of.key.startsWith(VARIABLES_FOLDER);
    const isNode = this.scope !== 'Global' && 'Node' in this.scope;
    if (of.kind === 'network' || isVariable || (isNode && wasEmpty !== (this.itemCount === 0)))
      totals.templateInputs += 1;
    if (of.kind === 'files' || !isNode) totals.sharedInputs += 1;
  }

  /** Outdates everything that was computed from this layer, although its cells stay the same. @internal */
  invalidate(): void {
    const { totals } = this.#context;
    this.revision += 1;
    totals.templateInputs += 1;
    totals.sharedInputs += 1;
  }

  /** See `KeyCell.rememberKept`. @internal */
  rememberKept(of: ConfigKey, covered?: EffectiveItem): void {
    this.cell(of)?.rememberKept(covered);
  }

  #count(cell: KeyCell): void {
    if (cell.hasItem) this.itemCount += 1;
    if (cell.isKept) cell.of.kept += 1;
    this.#context.digest.add(this.#digestOf(cell));
    this.revision += 1;
  }

  freeze(): LayerState {
    const { newest, newestDrift, version } = this;
    return { newest, newestDrift, version, cellCount: this.#cells.length };
  }

  /** Adds the next cell from a snapshot. Sort the cells of each key by `rank` afterwards. */
  restoreCell(of: ConfigKey, rank: number, state: CellState): void {
    const cell = this.#add(new KeyCell(this.scope, of, rank));
    cell.restore(state);
    this.#count(cell);
  }

  /** Returns a copy for reading, in which these cells replace the cells with the same keys. No table or key refers to the copy. */
  with(cells: readonly KeyCell[]): Layer {
    const copy = new Layer(this.scope, this.number, this.#context);
    for (const cell of new Map([...this.#cells, ...cells].map((each) => [each.of, each])).values()) {
      copy.#insert(cell);
      if (cell.hasItem) copy.itemCount += 1;
    }
    return Object.assign(copy, { revision: this.revision, version: this.version });
  }

  #add(cell: KeyCell): KeyCell {
    this.#insert(cell);
    cell.of.cells.push(cell);
    return cell;
  }

  #insert(cell: KeyCell): void {
    const { of } = cell;
    this.#cells.push(cell);
    this.#sorted = undefined;
    if (this.#byKey !== undefined) {
      this.#byKey.set(of, cell);
    } else if (this.#keys.push(of) > SCANNED_CELLS_MAX) {
      this.#byKey = new Map(this.#cells.map((known) => [known.of, known]));
      this.#keys.length = 0;
    }
  }

  #digestOf(cell: KeyCell): RecordDigest {
    const { high, low } = cell.of.digest;
    return extendDigest(extendDigest(this.#digest, high, low), cell.seq, cell.source);
  }
}
