/** Recognizes the built-in objects that a state can contain. It avoids `instanceof`, because Jest runs tests in another realm. */

const VIEWS = [
  ...[
    'Int8Array',
    'Uint8Array',
    'Uint8ClampedArray',
    'Int16Array',
    'Uint16Array',
    'Int32Array',
    'Uint32Array',
  ],
  ...['Float32Array', 'Float64Array', 'BigInt64Array', 'BigUint64Array', 'DataView'],
];
export const BINARY_KINDS: ReadonlySet<string> = new Set(['Buffer', 'ArrayBuffer', ...VIEWS]);

/** Only some runtimes have these. */
const { Buffer: nodeBuffer, process: nodeProcess } = globalThis as {
  Buffer?: { readonly prototype: object; from(memory: ArrayBufferLike): object };
  process?: { getBuiltinModule?(name: 'node:util'): { types: { isProxy(value: unknown): boolean } } };
};
const nodeTypes = nodeProcess?.getBuiltinModule?.('node:util').types;
const builtInNames = new WeakMap<object, string | undefined>();

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
export const isProxy = (value: object): boolean => nodeTypes?.isProxy(value) === true;
export const prototypeOf = (value: object): object | null => Object.getPrototypeOf(value) as object | null;

/** Returns the class that a prototype belongs to, or undefined for an ordinary object that serves as a prototype. */
export function classOf(prototype: object): { readonly name: string; toString(): string } | undefined {
  const owner: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value;
  return typeof owner === 'function' && owner.prototype === prototype ? owner : undefined;
}

/** Returns a name such as `Map` for the prototype of a built-in class. A user's class with the same name does not count. */
export function builtInName(prototype: object): string | undefined {
  if (prototype === Object.prototype) return 'Object';
  if (prototype === nodeBuffer?.prototype) return 'Buffer';
  if (!builtInNames.has(prototype)) {
    const owner = classOf(prototype);
    builtInNames.set(prototype, /\[native code\]\s*\}$/u.test(String(owner)) ? owner?.name : undefined);
  }
  return builtInNames.get(prototype);
}

/** Returns what an object is internally, such as `Array`, `Map` or `Buffer`. An instance of a user's class is an `Object`. */
export function kindOf(value: object): string {
  if (Array.isArray(value)) return 'Array';
  const prototype = prototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return 'Object';
  if (ArrayBuffer.isView(value) && prototype === nodeBuffer?.prototype) return 'Buffer';
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  try {
    // An object that only inherits from one of these has the same tag, but their getters reject it.
    if (tag === 'Map' || tag === 'Set') Reflect.get(globalThis[tag].prototype, 'size', value);
    else if (BINARY_KINDS.has(tag)) Reflect.get(value, 'byteLength');
    return tag;
  } catch {
    return 'Object';
  }
}

/** Returns a view of the memory of a binary value. */
export function bytesOf(value: object): Uint8Array {
  return ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : new Uint8Array(value as ArrayBuffer);
}

/** Returns a value of one of the `BINARY_KINDS` that owns `memory`. */
export function binaryOf(kind: string, memory: ArrayBufferLike): object {
  if (kind === 'ArrayBuffer') return memory;
  if (kind === 'Buffer') return nodeBuffer?.from(memory) ?? new Uint8Array(memory);
  return new (Reflect.get(globalThis, kind) as new (memory: ArrayBufferLike) => object)(memory);
}

/** Returns the part of a path that selects a property, such as `.name`, `[3]` or `["a b"]`. */
export function pathStep(key: PropertyKey): string {
  if (typeof key !== 'string' || /^\d+$/u.test(key)) return `[${String(key)}]`;
  return /^[A-Za-z_$][\w$]*$/u.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}
