/**
 * Encodes the state of a small machine, with one line of JSON per object. The README describes the format. It needs no
 * recursion, so a command cannot exhaust the stack, and an object that occurs twice is still one object after a restore.
 */
import { RaftError } from '../errors.ts';

type Line = readonly [kind: keyof typeof KINDS, ...items: unknown[]];

const KINDS = {
  Object: () => ({}),
  Dictionary: () => Object.create(null) as object,
  Array: () => [],
  Sparse: () => [],
  Map: () => new Map(),
  Set: () => new Set(),
  Date: () => new Date(0),
};

/** Throws `invalidArgument` for a value that `decodeValue` could not return. */
export function encodeValue(root: object): string[] {
  const numbers = new Map<unknown, number>([[root, 0]]);
  const encode = (value: unknown): unknown => {
    if (value === undefined) return [];
    if (typeof value === 'bigint') return ['bigint', String(value)];
    if (Object.is(value, -0)) return ['number', '-0'];
    if (typeof value === 'number') return Number.isFinite(value) ? value : ['number', String(value)];
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
    if (!numbers.has(value)) numbers.set(value, numbers.size);
    return [numbers.get(value)];
  };
  // The iterator also visits the objects that `encode` adds.
  return Array.from(numbers.keys(), (object) => JSON.stringify(lineOf(object as object).map(encode)));
}

function lineOf(object: object): Line {
  // Compares names, because Jest runs tests in another realm.
  const prototype = Object.getPrototypeOf(object) as object | null;
  const kind =
    prototype === null ? 'Dictionary' : (prototype.constructor as { name?: string } | undefined)?.name;
  if (kind === 'Array' && !isDense(object as unknown[]))
    return ['Sparse', 'length', (object as unknown[]).length, ...Object.entries(object as unknown[]).flat()];
  if (kind === 'Array' || kind === 'Set') return [kind, ...(object as Iterable<unknown>)];
  if (kind === 'Map') return [kind, ...[...(object as Map<unknown, unknown>)].flat()];
  if (kind === 'Date') return [kind, (object as Date).getTime()];
  if (kind === 'Object' || kind === 'Dictionary')
    return [kind, ...Object.entries(object as Record<string, unknown>).flat()];
  throw new RaftError(
    'invalidArgument',
    `createStateMachine: a snapshot cannot store the ${kind ?? 'object'} in the state; use plain objects, arrays, maps, sets and dates`,
  );
}

/** Returns false for an array with holes or named properties. Names come after the indexes. */
function isDense(array: readonly unknown[]): boolean {
  const keys = Object.keys(array);
  return keys.length === array.length && (keys.at(-1) ?? '-1') === String(array.length - 1);
}

export function decodeValue(texts: readonly string[]): unknown {
  const lines = texts.map((text) => JSON.parse(text) as Line);
  const objects: object[] = lines.map(([kind]) => KINDS[kind]());
  const decode = (item: unknown): unknown => {
    if (!Array.isArray(item)) return item;
    const [tag, text] = item as [number | 'bigint' | 'number' | undefined, string];
    if (tag === undefined) return undefined;
    if (typeof tag === 'number') return objects[tag];
    return tag === 'bigint' ? BigInt(text) : Number(text);
  };
  for (const [at, [kind, ...items]] of lines.entries()) fill(objects[at] as object, kind, items.map(decode));
  return objects[0];
}

function fill(object: object, kind: Line[0], items: readonly unknown[]): void {
  if (object instanceof Date) object.setTime(items[0] as number);
  else if (object instanceof Set) for (const item of items) object.add(item);
  else if (kind === 'Array') for (const item of items) (object as unknown[]).push(item);
  else
    for (let at = 0; at < items.length; at += 2) {
      const [key, value] = [items[at], items[at + 1]];
      if (object instanceof Map) object.set(key, value);
      else if (Array.isArray(object) && key === 'length') object.length = value as number;
      // An assignment would lose the key `__proto__`.
      else
        Object.defineProperty(object, key as string, {
          value,
          writable: true,
          enumerable: true,
          configurable: true,
        });
    }
}
