/** Deep copies that keep a small machine's state apart from its callers. They need no recursion, and keep cycles. */
import { BINARY_KINDS, binaryOf, bytesOf, classOf, isObject, kindOf, prototypeOf } from './value-kinds.ts';

/** Matches the source of a class with private fields, also after a compiler has replaced them. */
const PRIVATE_FIELDS = /\.#|\b_+private|_class_?private|\.get\(this\)/iu;
const ITERATORS = new Set(['Array Iterator', 'Map Iterator', 'Set Iterator']);

/** Returns a writable copy of an initial state, without the hidden tags and methods that some parsers attach to their results. */
export const copyState = <Value>(state: Value): Value => deepCopy(state, false);

/**
 * Returns the present value of a result: getters and the iterators of collections are evaluated. Unlike a state, a result
 * can be anything. Values that cannot be copied, such as functions and instances with private fields, are passed on.
 */
export const copyResult = <Value>(result: Value): Value =>
  isObject(result) ? deepCopy(result, true) : result;

function deepCopy<Value>(root: Value, isResult: boolean): Value {
  const copies = new Map<object, object>();
  // An inherited getter must run on the object that inherits it.
  const prototypes = new Set<object>();
  const copy = (value: unknown): unknown => {
    if (!isObject(value)) return value;
    if (copies.has(value)) return copies.get(value);
    const kind = kindOf(value);
    if (ITERATORS.has(kind)) return Array.from(value as Iterable<unknown>, copy).values();
    const empty = isResult && isPassedOn(value, kind) ? undefined : emptyLike(value, kind);
    if (empty !== undefined) copies.set(value, empty);
    return empty ?? value;
  };
  const result = copy(root) as Value;
  // The iterator also visits the objects that `copy` adds.
  for (const [source, target] of copies) {
    if (target instanceof Map)
      for (const [key, value] of source as Map<unknown, unknown>) target.set(copy(key), copy(value));
    else if (target instanceof Set) for (const value of source as Set<unknown>) target.add(copy(value));
    for (const key of ArrayBuffer.isView(source) ? [] : Reflect.ownKeys(source)) {
      if (key === 'length' && Array.isArray(source)) continue;
      const property = propertyOf(source, key, isResult && !prototypes.has(source));
      if (!isResult && isHiddenHelper(key, property)) continue;
      if ('value' in property) Object.assign(property, { value: copy(property.value), writable: true });
      if (property.writable === true && property.enumerable === true && !(key in target))
        (target as Record<PropertyKey, unknown>)[key] = property.value;
      else Object.defineProperty(target, key, { ...property, configurable: true });
    }
    const prototype = prototypeOf(source);
    if (prototype === prototypeOf(target)) continue;
    const isData = prototype !== null && classOf(prototype) === undefined;
    if (isData) prototypes.add(prototype);
    Object.setPrototypeOf(target, isData ? (copy(prototype) as object) : prototype);
  }
  return result;
}

function isHiddenHelper(key: PropertyKey, property: PropertyDescriptor): boolean {
  const isUniqueSymbol = typeof key === 'symbol' && Symbol.keyFor(key) === undefined;
  return property.enumerable !== true && (isUniqueSymbol || typeof property.value === 'function');
}

function propertyOf(source: object, key: PropertyKey, evaluates: boolean): PropertyDescriptor {
  const property = Object.getOwnPropertyDescriptor(source, key) ?? {};
  if ('value' in property || !evaluates) return property;
  try {
    return { value: Reflect.get(source, key) as unknown, enumerable: property.enumerable === true };
  } catch {
    // The caller gets the error when it reads the property. Here, it would stop the member.
    return property;
  }
}

/** Returns true for a constant that callers may compare by identity, and for an instance that a copy would break. */
function isPassedOn(value: object, kind: string): boolean {
  for (let next = prototypeOf(value); next !== null && next !== Object.prototype; next = prototypeOf(next))
    if (PRIVATE_FIELDS.test(String(classOf(next)))) return true;
  const prototype = prototypeOf(value);
  const name = prototype === null ? 'Object' : classOf(prototype)?.name;
  if (name === undefined || (kind !== 'Object' && kind !== 'Error')) return false;
  if (name === 'Object' && !Object.isFrozen(value)) return false;
  return Reflect.ownKeys(value).every((key) => {
    const property = propertyOf(value, key, key === 'stack');
    return 'value' in property && !isObject(property.value);
  });
}

function emptyLike(value: object, kind: string): object | undefined {
  if (kind === 'Object') return {};
  if (kind === 'Array') return new Array<unknown>((value as unknown[]).length);
  if (kind === 'Map') return new Map();
  if (kind === 'Set') return new Set();
  if (kind === 'Date') return new Date(value as Date);
  if (kind === 'Error') return new Error();
  return BINARY_KINDS.has(kind) ? binaryOf(kind, bytesOf(value).slice().buffer) : undefined;
}
