/**
 * Flattens the state of a small machine into one row per object, and refuses what a snapshot could not bring back.
 *
 * Objects are numbered breadth first, so no state can exhaust the stack, and an object that occurs twice stays one object.
 * A row has the enumerable data of its object. Whatever else `apply` can observe, such as a prototype or a read-only
 * property, goes into a list of details. That list follows the rows of the state.
 */
import { RaftError } from '../errors.ts';
import { BINARY_KINDS, builtInName, bytesOf, classOf, isObject, isProxy } from './value-kinds.ts';
import { kindOf, pathStep, prototypeOf } from './value-kinds.ts';

export type ObjectRow = [kind: string, ...items: unknown[]];

export type Detail =
  | readonly ['prototype', owner: object, prototype: object | null]
  | readonly ['property' | 'symbol', owner: object, key: string, descriptor: PropertyDescriptor]
  | readonly ['nonExtensible', owner: object]
  | readonly ['metadata', metadata: object];

const STORED_KINDS = new Set(['Object', 'Array', 'Map', 'Set', 'Date', ...BINARY_KINDS]);
/** Listing the named properties of a typed array also lists each index, which is too slow for a larger one. */
const LISTED_ELEMENTS_MAX = 256;
const SHOWN_PATH_CHARACTERS = 400;

export class UnstorableError extends RaftError {
  /** The node keeps its log and retries. If it stopped, all members would stop at the same entry. */
  readonly temporary = true;

  constructor(what: string, path: string) {
    const advice = 'use plain objects, arrays, maps, sets, dates and bytes';
    super('invalidArgument', `createStateMachine: a snapshot cannot store the ${what} at ${path}; ${advice}`);
  }
}

export class ObjectGraph {
  readonly rows: ObjectRow[] = [];
  /** The row of each object. */
  readonly numbers = new Map<unknown, number>();
  readonly #objects: object[] = [];
  /** The object through which each one was first reached. */
  readonly #parents: (object | undefined)[] = [];
  readonly #details: Detail[] = [];
  /** Objects that may have details. */
  readonly #unusual: object[] = [];
  readonly #views = new Map<ArrayBufferLike, { owner: object; start: number; end: number }[]>();

  /** Adds the enumerable data. Throws `UnstorableError` for a function, a symbol or an instance of a class. */
  constructor(root: object) {
    this.#add(root, undefined);
    this.#addRows();
  }

  /** Adds the details. Throws `UnstorableError` for a getter, a proxy, a unique symbol as a key, or overlapping bytes. */
  addDetails(metadata?: object): void {
    const list = this.#details;
    const at = this.rows.length;
    this.#add(list, undefined);
    this.#addRows();
    // The iterator also visits the objects that the details lead to.
    for (const owner of this.#unusual) {
      this.#describe(owner);
      this.#addRows();
    }
    this.#checkOverlaps();
    if (metadata !== undefined) list.push(['metadata', metadata]);
    for (const detail of list) this.#add(detail, list);
    this.#addRows();
    if (list.length === 0) this.rows.pop();
    else this.rows[at] = ['Array', ...list];
  }

  #add(value: unknown, parent: object | undefined): void {
    if (typeof value === 'function' || typeof value === 'symbol')
      throw new UnstorableError(
        typeof value,
        parent ? this.#pathOf(parent) + stepTo(parent, value) : 'state',
      );
    if (!isObject(value) || this.numbers.has(value)) return;
    this.numbers.set(value, this.#objects.length);
    this.#objects.push(value);
    this.#parents.push(parent);
  }

  #addRows(): void {
    for (let next; (next = this.#objects[this.rows.length]) !== undefined;) {
      const row = this.#rowOf(next);
      this.rows.push(row);
      if (!BINARY_KINDS.has(row[0])) for (const item of row) this.#add(item, next);
    }
  }

  #rowOf(object: object): ObjectRow {
    const [kind, prototype] = [kindOf(object), prototypeOf(object)];
    const isUsual = hasUsualPrototype(object, kind);
    const className = isUsual || prototype === null ? undefined : classOf(prototype)?.name;
    if (className !== undefined || !STORED_KINDS.has(kind))
      throw new UnstorableError(className === '' ? 'instance' : (className ?? kind), this.#pathOf(object));
    if (object === Object.prototype) throw new UnstorableError('Object.prototype', this.#pathOf(object));
    const row: ObjectRow = [kind === 'Object' && prototype === null ? 'Dictionary' : kind];
    let hasDetails = !isUsual || !Object.isExtensible(object) || isProxy(object);
    for (const key of keysOf(object)) {
      const property = Object.getOwnPropertyDescriptor(object, key) ?? {};
      hasDetails ||= !isInRow(kind, key, property);
      if (hasProperties(kind) && typeof key === 'string' && property.enumerable === true)
        row.push(key, property.value);
    }
    if (hasDetails) this.#unusual.push(object);
    if (kind === 'Array') return arrayRow((object as unknown[]).length, row.slice(1));
    if (kind === 'Map') Map.prototype.forEach.call(object, (value, key) => row.push(key, value));
    else if (kind === 'Set') Set.prototype.forEach.call(object, (value) => row.push(value));
    else if (kind === 'Date') row.push(Date.prototype.getTime.call(object));
    else if (BINARY_KINDS.has(kind)) row.push(this.#viewOf(object));
    return row;
  }

  #describe(owner: object): void {
    if (isProxy(owner)) throw new UnstorableError('Proxy', this.#pathOf(owner));
    const kind = kindOf(owner);
    for (const key of keysOf(owner)) {
      const property = Object.getOwnPropertyDescriptor(owner, key) ?? {};
      if (isInRow(kind, key, property)) continue;
      const name = typeof key === 'string' ? key : Symbol.keyFor(key);
      if (name === undefined || !('value' in property))
        throw new UnstorableError(
          name === undefined ? 'symbol key' : 'getter or setter',
          this.#pathOf(owner) + pathStep(key),
        );
      this.#add(property.value, owner);
      this.#details.push([typeof key === 'string' ? 'property' : 'symbol', owner, name, property]);
    }
    if (!hasUsualPrototype(owner, kind)) {
      this.#add(prototypeOf(owner), owner);
      this.#details.push(['prototype', owner, prototypeOf(owner)]);
    }
    if (!Object.isExtensible(owner)) this.#details.push(['nonExtensible', owner]);
  }

  #viewOf(owner: object): Uint8Array {
    const bytes = bytesOf(owner);
    const views = this.#views.get(bytes.buffer) ?? [];
    if (bytes.length > 0)
      views.push({ owner, start: bytes.byteOffset, end: bytes.byteOffset + bytes.length });
    this.#views.set(bytes.buffer, views);
    return bytes;
  }

  /** After a restore, each binary value has its own memory, so a write to one would no longer show in the other. */
  #checkOverlaps(): void {
    for (const views of this.#views.values())
      for (const [at, { owner, start }] of views.sort((a, b) => a.start - b.start).entries()) {
        const previous = views[at - 1];
        if (previous !== undefined && start < previous.end)
          throw new UnstorableError(
            `second view of the bytes of ${this.#pathOf(previous.owner)}`,
            this.#pathOf(owner),
          );
      }
  }

  #pathOf(object: object): string {
    let path = '';
    for (let child = object, parent; (parent = this.#parents[this.numbers.get(child) ?? 0]); child = parent) {
      path = stepTo(parent, child) + path;
      if (path.length > SHOWN_PATH_CHARACTERS) return `state…${path.slice(-SHOWN_PATH_CHARACTERS)}`;
    }
    return `state${path}`;
  }
}

const hasProperties = (kind: string): boolean => kind === 'Object' || kind === 'Array';

function hasUsualPrototype(object: object, kind: string): boolean {
  const prototype = prototypeOf(object);
  return prototype === null ? kind === 'Object' : builtInName(prototype) === kind;
}

/** Returns true if the row of an object describes this property completely. */
function isInRow(
  kind: string,
  key: PropertyKey,
  { writable, enumerable, configurable }: PropertyDescriptor,
): boolean {
  if (writable !== true || typeof key !== 'string' || !hasProperties(kind)) return false;
  return (enumerable === true && configurable === true) || (kind === 'Array' && key === 'length');
}

/** Returns the own keys, without the indexes of a typed array. */
function keysOf(object: object): readonly (string | symbol)[] {
  if (!ArrayBuffer.isView(object)) return Reflect.ownKeys(object);
  const { length = 0 } = object as { length?: number };
  return length > LISTED_ELEMENTS_MAX
    ? Object.getOwnPropertySymbols(object)
    : Reflect.ownKeys(object).slice(length);
}

/** `pairs` has keys and values in turn. Names come after the indexes, so the last key shows whether there are any. */
function arrayRow(length: number, pairs: readonly unknown[]): ObjectRow {
  const isDense = pairs.length === 2 * length && (pairs.at(-2) ?? '-1') === String(length - 1);
  return isDense
    ? ['Array', ...pairs.filter((_, at) => at % 2 === 1)]
    : ['Sparse', 'length', length, ...pairs];
}

/** Searches an object for a child. Only errors need paths, so the walk does not record them. */
function stepTo(parent: object, child: unknown): string {
  const key = keysOf(parent).find((each) => Object.getOwnPropertyDescriptor(parent, each)?.value === child);
  if (key !== undefined) return pathStep(key);
  if (prototypeOf(parent) === child) return '.__proto__';
  const entries = [...(parent as Map<unknown, unknown>).entries()];
  const at = entries.findIndex((entry) => entry.includes(child));
  const [name, value] = entries[at] ?? [];
  if (value !== child) return `.keys()[${at}]`;
  if (name === child || isObject(name)) return `.values()[${at}]`;
  return `.get(${typeof name === 'string' ? JSON.stringify(name) : String(name)})`;
}
