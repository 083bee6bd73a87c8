/** Finds the data that `JSON.stringify` would drop or replace without an error. */

interface Loss {
  readonly what: string;
  /** For example `.tags[0]`. */
  readonly path: string;
}

const BOXED = new Set(['Number', 'String', 'Boolean']);
const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1);

/**
 * Returns the first loss, or undefined. A method `toJSON` is a deliberate conversion, and an undefined property reads the same
 * when it is gone, so both are accepted. The caller has ruled out cycles and very deep values.
 */
export function findJsonLoss(given: unknown, key = ''): Loss | undefined {
  const convertible = given as { toJSON?(key: string): unknown } | null | undefined;
  const value = typeof convertible?.toJSON === 'function' ? convertible.toJSON(key) : given;
  const lost = (what: string, path = ''): Loss => ({ what, path });
  if (value === null) return tagOf(given) === 'Date' ? lost('invalid Date') : undefined;
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : lost(String(value));
  if (typeof value === 'function' || typeof value === 'symbol') return lost(typeof value);
  if (typeof value !== 'object') return undefined;
  const tag = tagOf(value);
  if (BOXED.has(tag)) return findJsonLoss(value.valueOf());
  if (tag !== 'Object' && tag !== 'Array') return lost(tag);
  const symbol = Object.getOwnPropertySymbols(value).find((each) =>
    Object.prototype.propertyIsEnumerable.call(value, each),
  );
  if (symbol !== undefined) return lost('symbol key', `[${String(symbol)}]`);
  const hole = Array.isArray(value) ? value.findIndex((item) => item === undefined) : -1;
  if (hole >= 0) return lost('undefined', `[${hole}]`);
  for (const name in value) {
    const child: unknown = Reflect.get(value, name);
    if (!Object.hasOwn(value, name)) {
      if (typeof child === 'function') continue;
      return lost('inherited property', stepOf(name));
    }
    const loss = tag === 'Array' && !/^\d+$/u.test(name) ? lost('named property') : findJsonLoss(child, name);
    if (loss !== undefined) return lost(loss.what, stepOf(name) + loss.path);
  }
  return undefined;
}

function stepOf(name: string): string {
  if (/^\d+$/u.test(name)) return `[${name}]`;
  return /^\w+$/u.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
}
