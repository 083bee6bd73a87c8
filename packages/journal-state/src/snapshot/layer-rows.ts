/** Converts between layers and the rows of a section: one row per layer, followed by one for each of its cells. */
import type { Held, KeptValue } from '../config/cell.ts';
import type { Layer } from '../config/layer.ts';
import type { ScopeTable } from '../config/scopes.ts';
import type { Trail } from '../config/versions.ts';
import { assert } from '../errors.ts';
import { LargeMap } from '../past/large.ts';
import type { LayerScope } from '../parse/scope.ts';
import type { Frozen } from '../past/moments.ts';
import type { ListState } from '../past/stored-list.ts';
import type { DeltaItem } from '../types.ts';

type Spec = NonNullable<DeltaItem['spec']>;

/** Many cells share a value. A section contains it once, and from then on its number among the shared values. */
type Shared<Value> = Value | number;

type LayerRow = readonly [
  scope: LayerScope,
  newest: number,
  newestDrift: number,
  version: number,
  sequences: ListState | null,
];

/** `form` says what the cell holds. Only an item has `value` and `spec`. */
type CellRow = readonly [
  key: number,
  rank: number,
  seq: number,
  source: number,
  form: number,
  value: Shared<string> | null,
  spec: Shared<Spec> | null,
  trail: Shared<Trail> | null,
  keptValues: Shared<readonly KeptValue[]> | null,
];

/** By `form`. The next form is an item. */
const WITHOUT_ITEM: readonly Held[] = [undefined, null, false];
const ITEM = WITHOUT_ITEM.length;

export function* layerRows(
  layers: readonly Layer[],
  moment: Frozen,
): Generator<LayerRow | CellRow, void, undefined> {
  let count = 0;
  const sharing = <Value>(identify: (value: Value) => string | number) => {
    const numbers = new LargeMap<string | number, number>();
    return (value: Value | null | undefined): Shared<Value> | null => {
      if (value === null || value === undefined) return null;
      const identity = identify(value);
      const known = numbers.get(identity);
      if (known !== undefined) return known;
      numbers.set(identity, count);
      count += 1;
      return value;
    };
  };
  const texts = new WeakMap<object, string>();
  const textOf = (json: object): string => {
    const text = texts.get(json) ?? JSON.stringify(json);
    texts.set(json, text);
    return text;
  };
  const [value, trail] = [sharing<string>((text) => text), sharing<Trail>(([newest]) => newest)];
  const [spec, kept] = [sharing<Spec>(textOf), sharing<readonly KeptValue[]>(JSON.stringify)];
  for (const layer of layers) {
    const { cellCount, newest, newestDrift, version } = moment.stateOf(layer);
    const sequences = layer.sequences === undefined ? null : moment.stateOf(layer.sequences);
    yield [layer.scope, newest, newestDrift, version, sequences];
    for (const cell of layer.allCells().slice(0, cellCount)) {
      const state = moment.stateOf(cell);
      const { held } = state;
      const item = typeof held === 'string' ? { value: held, spec: undefined } : held || undefined;
      yield [
        cell.of.number,
        cell.rank,
        state.seq,
        state.source,
        item === undefined ? WITHOUT_ITEM.indexOf(held) : ITEM,
        value(item?.value),
        spec(item?.spec),
        trail(state.trail),
        kept(state.keptValues),
      ];
    }
  }
}

const isCell = (row: LayerRow | CellRow): row is CellRow => typeof row[0] === 'number';

/** A shorter value costs less than its place in a map. */
const INTERNED_LENGTH_MIN = 256;

export class LayerRestorer {
  readonly #scopes: ScopeTable;
  /** So that the sections share their long values. */
  readonly #values = new LargeMap<string, string>();
  count = 0;

  constructor(scopes: ScopeTable) {
    this.#scopes = scopes;
  }

  /** Begins a section, and returns the function for its rows. */
  section(): (row: LayerRow | CellRow) => void {
    const shared: unknown[] = [];
    const take = <Value>(given: Shared<Value> | null): Value | undefined => {
      if (typeof given === 'number') return shared[given] as Value;
      if (given !== null) shared.push(given);
      return given ?? undefined;
    };
    let layer: Layer | undefined;
    return (row) => {
      if (!isCell(row)) {
        layer = this.#layer(row);
        return;
      }
      const [key, rank, seq, source, form, text] = row;
      const of = this.#scopes.keys.numbered.at(key);
      assert(layer !== undefined && of !== undefined, 'a cell has a scope and a key');
      const value = take<string>(typeof text === 'string' ? this.#intern(text) : text) ?? null;
      const spec = take<Spec>(row[6]);
      const item = spec === undefined && value !== null ? value : { value, spec };
      const held = form === ITEM ? item : WITHOUT_ITEM[form];
      const [trail, keptValues] = [take<Trail>(row[7]), take<readonly KeptValue[]>(row[8])];
      layer.restoreCell(of, rank, { seq, source, held, trail, keptValues });
    };
  }

  #layer([scope, newest, newestDrift, version, sequences]: LayerRow): Layer {
    const layer = this.#scopes.layer(scope);
    assert(layer.number === this.count, 'a scope comes once');
    this.count += 1;
    layer.newest = newest;
    layer.newestDrift = newestDrift;
    layer.version = version;
    if (sequences !== null) layer.sequences?.restore(sequences);
    return layer;
  }

  #intern(text: string): string {
    if (text.length < INTERNED_LENGTH_MIN) return text;
    const known = this.#values.get(text);
    if (known === undefined) this.#values.set(text, text);
    return known ?? text;
  }
}
