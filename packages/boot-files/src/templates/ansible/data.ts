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

/** A key such as 7. JSON does not show whether it was a number or a string, so it works only where both give the same result. */
export class DigitKey {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): never {
    return fail('a key of a dictionary can be a number or a string: convert it with int or string');
  }

  toJSON(): never {
    return this.toString();
  }
}

export const keyValue = (key: string): unknown => (/^(?:0|-?[1-9]\d*)$/u.test(key) ? new DigitKey(key) : key);

export type Dict = ReadonlyMap<string, unknown>;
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

function expected(what: string, value: unknown): never {
  if (used(value) instanceof DigitKey) String(value);
  return fail(`expected ${what}: check the type of the value`);
}

export const stringOf = (value: unknown): string =>
  typeof value === 'string' ? value : expected('a string', value);
export const integerOf = (value: unknown): number =>
  Number.isSafeInteger(value) ? (value as number) + 0 : expected('an integer below 2^53', value);
export const keyOf = (value: unknown): string =>
  value instanceof DigitKey ? value.text : typeof value === 'number' ? String(value) : stringOf(value);

export function numberOf(value: unknown): number {
  if (value instanceof Float) return value.value;
  return isNumeric(value) ? Number(value) : expected('a number', value);
}

/** Returns what a loop over the value visits. */
export function listOf(value: unknown): readonly unknown[] {
  if (isList(value)) return value;
  if (typeof value === 'string') return Array.from(fitting(value));
  return isDict(value) ? Array.from(value.keys(), keyValue) : expected('a list', value);
}

export function entriesOf(value: unknown): (readonly [string, unknown])[] {
  return isDict(value)
    ? Array.from(value.keys(), (key) => [key, value.get(key)])
    : expected('a dictionary', value);
}

/** For results that depend on the types of the keys. JSON stores the keys 1 and "1" alike. */
export function namedEntriesOf(value: unknown): (readonly [string, unknown])[] {
  const entries = entriesOf(value);
  return entries.some(([key]) => keyValue(key) !== key)
    ? fail('a dictionary has a number as a key: use a loop')
    : entries;
}

const METHOD =
  /^(?:count|index|title|format|split|replace|join|sort|reverse|append|remove|lower|upper|partition)$/u;

/** Returns `owner[key]`. `name` describes the item if it is undefined. */
export function itemOf(owner: unknown, key: unknown, name?: () => string): unknown {
  if (owner instanceof FailedValue) return owner;
  let item: unknown;
  if (used(key) === null) item = undefined;
  else if (isDict(owner)) item = owner.get(keyOf(key));
  else if (isList(owner) || typeof owner === 'string') {
    if (typeof key !== 'string') item = listOf(owner).at(integerOf(key));
    else if (METHOD.test(key)) fail(`${key} is a method of Python: test whether the value is a mapping`);
  }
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
  if (isList(value)) return `${isTuple(value) ? 'tuple' : ''}[${value.map(identityOf).join()}]`;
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
  if (isDict(whole))
    return (
      (typeof used(part) === 'string' || typeof part === 'number' || part instanceof DigitKey) &&
      used(whole.get(keyOf(part))) !== undefined
    );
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
