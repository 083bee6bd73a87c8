/** Ansible's filters for lists and dictionaries. */
import { foldNames } from '@pact-journal/journal-state';
import { isList } from '../filter-limits.ts';
import {
  asRange,
  checkSize,
  compare,
  ELEMENT_SIZE,
  entriesOf,
  extentOf,
  fail,
  fitting,
  identityOf,
  integerOf,
  isDict,
  isTrue,
  isTuple,
  itemOf,
  keyOf,
  listOf,
  pushed,
  sequenceLike,
  stringOf,
  tuple,
  Undefined,
  Unordered,
  used,
  valueAt,
  type Dict,
} from './data.ts';
import {
  binary,
  filter,
  REQUIRED,
  unary,
  variadic,
  type FilterCaller,
  type Filter,
  type Filters,
} from './filter.ts';
import { joined, textOf } from './formats.ts';

/** Follows a path such as `disks.0.name`. */
function attributeOf(value: unknown, path: unknown, { charge }: FilterCaller): unknown {
  if (path === null) return value;
  charge(1 + textOf(path).length / 16);
  return textOf(path)
    .split('.')
    .reduce((owner, key) => itemOf(owner, /^\d+$/u.test(key) ? Number(key) : key), value);
}

const folded = (value: unknown, keepsCase: unknown): unknown =>
  typeof value === 'string' && !isTrue(keepsCase) ? value.toLowerCase() : used(value);

function sorted([list, reverse, keepsCase, attribute]: readonly unknown[], caller: FilterCaller): unknown[] {
  const paths = typeof attribute === 'string' ? attribute.split(',') : [attribute];
  return listOf(list)
    .map((value) => ({
      value,
      key: paths.map((path) => folded(attributeOf(value, path, caller), keepsCase)),
    }))
    .sort((a, b) => (isTrue(reverse) ? -1 : 1) * compare(a.key, b.key))
    .map(({ value }) => value);
}

function distinct(list: readonly unknown[], key = (value: unknown): unknown => value): unknown[] {
  const seen = new Set<string>();
  return list.filter((each) => seen.size < seen.add(identityOf(key(each))).size);
}

const isHashable = (value: unknown): boolean =>
  isTuple(value) ? value.every(isHashable) : !isList(value) && !isDict(value);
const hasString = (value: unknown): boolean =>
  isList(value) ? value.some(hasString) : typeof value === 'string';

/** Ansible keeps the order of lists and dictionaries, and gives strings a random one. Other values follow their hashes. */
const setOperation = (compute: (list: unknown, other: unknown) => readonly unknown[]): Filter =>
  binary((list, other) => {
    const result = fitting(compute(list, other));
    const isSet = listOf(list).every(isHashable) && listOf(other).every(isHashable);
    return isSet && result.filter((each) => !hasString(each)).length > 1 ? new Unordered(result) : result;
  });

const comparing = (keepsCommon: boolean): Filter =>
  setOperation((list, other) => {
    const others = new Set(listOf(other).map(identityOf));
    return distinct(listOf(list)).filter((each) => others.has(identityOf(each)) === keepsCommon);
  });

/** Jinja's `map` and `select` take every false value as an empty list. */
const elementsOf = (value: unknown): readonly unknown[] => (isTrue(value) ? listOf(value) : []);

const selecting = (keeps: boolean, hasAttribute: boolean): Filter =>
  variadic(([list, ...given], caller) => {
    const [path, test = 'truthy', ...rest] = hasAttribute ? given : [null, ...given];
    return elementsOf(list).filter(
      (each) =>
        isTrue(caller.call(`is_${stringOf(test)}`, [attributeOf(each, path, caller), ...rest])) === keeps,
    );
  });

function flattened(list: unknown, levels: number): unknown[] {
  return listOf(list).flatMap((each) => {
    if (used(each) === null || each === 'None' || each === 'null') return [];
    return isList(each) && levels > 0 ? flattened(each, levels - 1) : [each];
  });
}

function merged(low: unknown, high: unknown, isRecursive: boolean, caller: FilterCaller): Dict {
  // Of two equal dictionaries, Ansible takes the second one, with its order.
  const result = new Map(caller.call('is_eq', [low, high]) === true ? [] : entriesOf(low));
  for (const [key, value] of entriesOf(high)) {
    const old = result.get(key);
    result.set(key, isRecursive && isDict(old) && isDict(value) ? merged(old, value, true, caller) : value);
  }
  return result;
}

const combining = (isRecursive: boolean): Filter =>
  variadic((values, caller) =>
    flattened(values, 1).reduceRight((high, low) => merged(low, high, isRecursive, caller), new Map()),
  );

function range(given: readonly unknown[]): number[] {
  const [start = 0, end = 0, step = 1] = (given.length === 1 ? [0, ...given] : given).map(integerOf);
  const length = step === 0 ? fail('the step of a range is 0') : Math.ceil((end - start) / step);
  checkSize(length * ELEMENT_SIZE);
  return Array.from({ length }, (_, at) => start + at * step);
}

const itemsOf = (value: unknown): (readonly unknown[])[] =>
  entriesOf(value).map(([key, each]) => tuple(key, each));

const BY_KEY = { case_sensitive: false, attribute: null };
const ITEM_NAMES = { key_name: 'key', value_name: 'value' };

export const LIST_FILTERS: Filters = {
  list: unary((value) => [...listOf(value)]),
  list_of: variadic((values) => values),
  tuple_of: variadic((values) => tuple(...values)),
  dict: unary(
    (value) =>
      new Map(
        isDict(value)
          ? entriesOf(value)
          : listOf(value).map((pair) => [keyOf(itemOf(pair, 0)), itemOf(pair, 1)]),
      ),
  ),
  dict_of: variadic(
    (values) =>
      new Map(range([0, values.length, 2]).map((at) => [keyOf(values[at]), itemOf(values, at + 1)])),
  ),
  push: filter({ element: REQUIRED }, ([list, element], { charge }) => {
    charge(listOf(list).length / 128);
    return pushed(listOf(list), element);
  }),
  dict_kv: binary((value, key) => new Map([[keyOf(key), value]])),
  is_any: unary((list) => listOf(list).some(isTrue)),
  is_all: unary((list) => listOf(list).every(isTrue)),
  is_subset: filter(
    { b: REQUIRED },
    (values, { call }) => !isTrue(call('length', [call('difference', values)])),
  ),
  range: variadic((values) => asRange(range(values))),
  item: binary(itemOf),
  get: filter({ key: REQUIRED, default: null }, ([owner, key, otherwise]) => {
    used(owner);
    const item = isDict(owner) ? valueAt(owner, key) : fail('get needs a dictionary');
    return item === undefined || item instanceof Undefined ? otherwise : item;
  }),
  extract: filter({ container: REQUIRED, morekeys: null }, ([key, container, more], { charge }) => {
    const keys = [key, more ?? []].flat();
    charge(keys.length);
    return keys.reduce((owner, each) => itemOf(owner, each), container);
  }),
  between: filter({ start: REQUIRED, stop: null }, ([value, start, stop]) => {
    const part = listOf(value).slice(integerOf(start ?? 0), stop === null ? undefined : integerOf(stop));
    return typeof value === 'string' ? part.join('') : sequenceLike(value, part);
  }),
  index: binary((list, value) => {
    const at = isList(list) ? list.map(identityOf).indexOf(identityOf(value)) : -1;
    return at < 0 ? fail('index needs a list that contains the value') : at;
  }),
  length: unary((value) => listOf(value).length),
  first: unary((value) => itemOf(listOf(value), 0)),
  last: unary((value) => itemOf(listOf(value), -1)),
  reverse: unary((value) =>
    typeof value === 'string' ? listOf(value).toReversed().join('') : listOf(value).toReversed(),
  ),
  join: filter({ d: '', attribute: null }, ([list, separator, path], caller) =>
    joined(
      listOf(list).map((each) => textOf(attributeOf(each, path, caller))),
      textOf(separator),
    ),
  ),
  hostlist: unary((names) => foldNames(distinct([names].flat()).map(stringOf))),
  sort: filter({ reverse: false, ...BY_KEY }, sorted),
  min: filter(BY_KEY, ([list, ...key], caller) => itemOf(sorted([list, false, ...key], caller), 0)),
  max: filter(BY_KEY, ([list, ...key], caller) => itemOf(sorted([list, true, ...key], caller), 0)),
  sum: filter({ attribute: null, start: 0 }, ([list, path, start], caller) =>
    listOf(list).reduce((sum, each) => caller.call('plus', [sum, attributeOf(each, path, caller)]), start),
  ),
  unique: filter(BY_KEY, ([list, keepsCase, path], caller) =>
    distinct(listOf(list), (each) => folded(attributeOf(each, path, caller), keepsCase)),
  ),
  union: setOperation((a, b) => distinct([...listOf(a), ...listOf(b)])),
  intersect: comparing(true),
  difference: comparing(false),
  flatten: filter({ levels: null }, ([list, levels]) =>
    flattened(list, levels === null ? Infinity : integerOf(levels)),
  ),
  zip: binary((a, b) => {
    const others = listOf(b);
    return listOf(a)
      .slice(0, others.length)
      .map((each, at) => tuple(each, others[at]));
  }),
  product: binary((a, b) => {
    checkSize(listOf(a).length * listOf(b).length * ELEMENT_SIZE);
    return listOf(a).flatMap((left) => listOf(b).map((right) => tuple(left, right)));
  }),
  map: variadic(([list, name, ...rest], { call }) => {
    let size = 0;
    return elementsOf(list).map((each) => {
      const result = call(stringOf(name), [each, ...rest]);
      checkSize((size += extentOf(result).size));
      return result;
    });
  }),
  map_attribute: filter({ attribute: REQUIRED, default: null }, ([list, path, otherwise], caller) =>
    elementsOf(list)
      .map((each) => attributeOf(each, path, caller))
      .map((each) => (each instanceof Undefined ? (otherwise ?? each) : each)),
  ),
  select: selecting(true, false),
  reject: selecting(false, false),
  selectattr: selecting(true, true),
  rejectattr: selecting(false, true),
  items: unary(itemsOf),
  keys: unary((value) => itemsOf(value).map(([key]) => key)),
  values: unary((value) => entriesOf(value).map(([, each]) => each)),
  dictsort: filter(
    { case_sensitive: false, by: 'key', reverse: false },
    ([value, keepsCase, by, reverse], caller) =>
      sorted([itemsOf(value), reverse, keepsCase, Number(by === 'value')], caller),
  ),
  dict2items: filter(ITEM_NAMES, ([value, ...names]) =>
    itemsOf(value).map((entry) => new Map(names.map((name, at) => [stringOf(name), entry[at]]))),
  ),
  items2dict: filter(
    ITEM_NAMES,
    ([list, key, value]) =>
      new Map(listOf(list).map((each) => [keyOf(itemOf(each, key)), used(itemOf(each, value))])),
  ),
  update: binary((old, added) => new Map([...entriesOf(old), ...entriesOf(added)])),
  combine: combining(false),
  combine_recursive: combining(true),
};
