/**
 * Python's values, as a template from Ansible sees them. A number is an integer, a `Map` is a dictionary, and null is None.
 *
 * Liquid evaluates all operands, but Jinja skips `x > 1` in `x is defined and x > 1`. So a failure is a value, which becomes an
 * error only when an output, a condition or a loop uses it.
 */
import { TemplateError } from '@pact-journal/journal-state/internal/config';
import { isList } from '../filter-limits.ts';

export class FailedValue extends TemplateError {}
/** The only failure that `default` and `is defined` handle. */
export class Undefined extends FailedValue {}

/** A set of numbers. Their order in Ansible follows from Python's hash table, so only filters that ignore it get the elements. */
export class Unordered extends FailedValue {
  readonly elements: readonly unknown[];

  constructor(elements: readonly unknown[]) {
    super('union, intersect and difference order numbers differently in Ansible: add | sort');
    this.elements = elements;
  }
}

export function fail(reason: string): never {
  throw new FailedValue(reason);
}

/** Returns the result of `compute`, or its failure. */
export function attempt(compute: () => unknown): unknown {
  try {
    return compute();
  } catch (error) {
    if (error instanceof FailedValue) return error;
    throw error;
  }
}

/** Throws if the value is a failure. */
export function used(value: unknown): unknown {
  if (value instanceof FailedValue) throw value;
  return value;
}

/** Python prints 2.0 differently from 2. */
export class Float {
  readonly value: number;

  constructor(value: number) {
    this.value = Number.isFinite(value) ? value : fail('the result is not a number');
  }

  toString(): string {
    const size = Math.abs(this.value);
    if (size === 0) return Object.is(this.value, -0) ? '-0.0' : '0.0';
    if (size < 1e-4 || size >= 1e16) return this.value.toExponential().replace(/(?<=e[+-])\d$/u, '0$&');
    return Number.isInteger(size) ? this.value.toFixed(1) : String(this.value);
  }
}

/** A dictionary that computes its values on demand, such as `hostvars`. */
export class LazyDict {
  readonly get: (key: string) => unknown;
  readonly keys: () => readonly string[];

  constructor(get: LazyDict['get'], keys?: LazyDict['keys']) {
    this.get = get;
    this.keys = keys ?? (() => fail('the variables and facts of a node cannot be listed: name one'));
  }
}

/** A date, or an integer with more than 15 digits. A template can print it, and every other use fails. */
export class Printable {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): never {
    return fail('a date or a very large integer can only be printed: convert it with string');
  }

  toJSON(): never {
    return this.toString();
  }
}

export type DictKey = string | number;
export type Dict = ReadonlyMap<DictKey, unknown>;
export const isMap = (value: unknown): value is Dict => value instanceof Map;
export const isDict = (value: unknown): value is Dict | LazyDict => isMap(value) || value instanceof LazyDict;
export const isNumeric = (value: unknown): boolean =>
  typeof value === 'number' || typeof value === 'boolean' || value instanceof Float;

const tuples = new WeakSet<object>();
export const isTuple = (value: unknown): value is readonly unknown[] => isList(value) && tuples.has(value);
export function tuple(...elements: unknown[]): readonly unknown[] {
  tuples.add(elements);
  return elements;
}

/** Python's `range` has the elements of a list, but does not print or compare like one. */
const ranges = new WeakSet<object>();
export const isRange = (value: unknown): boolean => isList(value) && ranges.has(value);
export function asRange(elements: readonly unknown[]): readonly unknown[] {
  ranges.add(elements);
  return elements;
}

/** Makes new elements a tuple or a range if `model` is one. */
export function sequenceLike(model: unknown, elements: readonly unknown[]): readonly unknown[] {
  if (isTuple(model)) tuples.add(elements);
  return isRange(model) ? asRange(elements) : elements;
}

function expected(what: string, value: unknown): never {
  if (used(value) instanceof Printable) String(value);
  return fail(`expected ${what}: check the type of the value`);
}

export const stringOf = (value: unknown): string =>
  typeof value === 'string' ? value : expected('a string', value);
export const integerOf = (value: unknown): number =>
  Number.isSafeInteger(value) ? (value as number) + 0 : expected('an integer below 2^53', value);
export const keyOf = (value: unknown): DictKey => (typeof value === 'number' ? value : stringOf(value));

/** Returns undefined if the dictionary lacks the key. */
export function valueAt(owner: Dict | LazyDict, given: unknown): unknown {
  if (given === null) return undefined;
  const key = keyOf(given);
  if (typeof key === 'string') return owner.get(key);
  if (isMap(owner) && owner.has(key)) return owner.get(key);
  // JSON and site files turn the key 7 into "7", so Ansible may have found it.
  return owner.get(String(key)) === undefined
    ? undefined
    : fail('the key is a number, but the dictionary has it as a string: convert it with string');
}

export function numberOf(value: unknown): number {
  if (value instanceof Float) return value.value;
  return isNumeric(value) ? Number(value) : expected('a number', value);
}

/** Returns what a loop over the value visits. */
export function listOf(value: unknown): readonly unknown[] {
  if (isList(value)) return value;
  if (typeof value === 'string') return Array.from(fitting(value));
  return isDict(value) ? [...value.keys()] : expected('a list', value);
}

export function entriesOf(value: unknown): (readonly [DictKey, unknown])[] {
  if (value instanceof LazyDict) return value.keys().map((key) => [key, value.get(key)]);
  return isMap(value) ? [...value] : expected('a dictionary', value);
}

/** If a value has no item with such a name, Jinja finds Python's attribute. */
export const DICT_ATTRIBUTE =
  /^(?:items|keys|values|get|update|pop|popitem|setdefault|fromkeys|copy|clear|__\w+__)$/u;
const LIST_ATTRIBUTE = /^(?:count|index|sort|reverse|append|extend|insert|remove|pop|copy|clear)$/u;
const STRING_ATTRIBUTE =
  /^(?:count|r?(?:index|find|split|partition)|[lr]?strip|[lr]just|(?:is)?(?:title|lower|upper)|is(?:alnum|alpha|ascii|decimal|digit|identifier|numeric|printable|space)|(?:starts|ends)with|remove(?:pre|suf)fix|format(?:_map)?|replace|join|capitalize|casefold|center|encode|expandtabs|maketrans|splitlines|swapcase|translate|zfill)$/u;

function isAttribute(owner: unknown, key: string): boolean {
  if (isDict(owner)) return DICT_ATTRIBUTE.test(key);
  if (isList(owner)) return isRange(owner) || LIST_ATTRIBUTE.test(key);
  if (isNumeric(owner)) return /^(?:real|imag|numerator|denominator|hex)$/u.test(key);
  return typeof owner === 'string' ? STRING_ATTRIBUTE.test(key) : owner instanceof Printable;
}

/** Returns `owner[key]`. `name` describes the item if it is undefined. */
export function itemOf(owner: unknown, key: unknown, name?: () => string): unknown {
  if (owner instanceof Unordered) fail(owner.message);
  if (owner instanceof FailedValue) return owner;
  let item: unknown;
  if (used(key) === null) item = undefined;
  else if (isDict(owner)) item = valueAt(owner, key);
  else if ((isList(owner) || typeof owner === 'string') && typeof key !== 'string')
    item = listOf(owner).at(integerOf(key));
  if (item === undefined && typeof key === 'string' && isAttribute(owner, key))
    fail('the key names an attribute of Python: test whether the value is a mapping, and use get');
  return item === undefined
    ? new Undefined(`the node has no value for ${name?.() ?? 'an item of a list or dictionary'}`)
    : item;
}

export function isTrue(value: unknown): boolean {
  if (isList(value)) return value.length > 0;
  if (isMap(value)) return value.size > 0;
  return value instanceof Float ? value.value !== 0 : Boolean(used(value));
}

/** Returns a string that equal values share. */
export function identityOf(value: unknown): string {
  if (isNumeric(value)) return String(numberOf(value));
  if (isList(value))
    return `${isTuple(value) ? 'tuple' : isRange(value) ? 'range' : ''}[${value.map(identityOf).join()}]`;
  return isDict(value) ? `{${entriesOf(value).map(identityOf).sort().join()}}` : JSON.stringify(used(value));
}

export const areEqual = (a: unknown, b: unknown): boolean =>
  typeof a === 'string' && typeof b === 'string' ? a === b : identityOf(a) === identityOf(b);

export function compare(a: unknown, b: unknown): number {
  if (typeof a === 'string') return Number(a > stringOf(b)) - Number(a < stringOf(b));
  if (!isList(a) || !isList(b)) return numberOf(a) - numberOf(b);
  const at = a.findIndex((each, index) => index >= b.length || !areEqual(each, b[index]));
  return at < 0 || at >= b.length ? a.length - b.length : compare(a[at], b[at]);
}

export function contains(whole: unknown, part: unknown): boolean {
  if (typeof whole === 'string') return whole.includes(stringOf(part));
  if (isDict(whole)) return used(valueAt(whole, part)) !== undefined;
  const identity = identityOf(part);
  return listOf(whole).some((each) =>
    typeof each === 'string' ? each === part : identityOf(each) === identity,
  );
}

/** Filters cannot pause, so this limits how long a member does nothing else. */
const SIZE_MAX = 2_000_000;
const DEPTH_MAX = 200;
export const ELEMENT_SIZE = 16;

export function checkSize(size: number): void {
  if (size > SIZE_MAX)
    throw new TemplateError(
      `a value has more than ${String(SIZE_MAX)} characters: use smaller parts, in a loop`,
    );
}

interface Extent {
  size: number;
  depth: number;
}

const extents = new WeakMap<object, Extent>();

/** A list can contain another list many times, and each time counts. */
export function extentOf(value: unknown): Extent {
  if (!isList(value) && !isMap(value))
    return { size: typeof value === 'string' ? value.length : 0, depth: 0 };
  const known = extents.get(value);
  if (known !== undefined) return known;
  const extent = { size: 0, depth: 1 };
  for (const each of isList(value) ? value : [...value.keys(), ...value.values()]) {
    const { size, depth } = extentOf(each);
    extent.size += ELEMENT_SIZE + size;
    extent.depth = Math.max(extent.depth, depth + 1);
  }
  extents.set(value, extent);
  return extent;
}

/** Returns a longer copy of a list, without measuring all of its elements again. */
export function pushed(list: readonly unknown[], element: unknown): readonly unknown[] {
  const [result, old, added] = [[...list, element], extentOf(list), extentOf([element])];
  extents.set(result, { size: old.size + added.size, depth: Math.max(old.depth, added.depth) });
  return fitting(result);
}

/** Returns the value, or throws if it is too large or too deep. */
export function fitting<Value>(value: Value): Value {
  const { size, depth } = extentOf(value);
  checkSize(size);
  if (depth > DEPTH_MAX) throw new TemplateError('a value is nested too deeply');
  return value;
}
