import { isObject, kindOf, pathStep } from './value-kinds.ts';

/**
 * Compares a state with the initial state of the running release. Returns a phrase for each field that is missing or has
 * another type, such as `state.nextId is missing`. The elements of collections have no declared shape, and are skipped.
 */
export function shapeDifferences(initial: object, state: object): string[] {
  const differences: string[] = [];
  const seen = new Set<object>();
  const queue: [path: string, declared: unknown, found: unknown][] = [['state', initial, state]];
  for (const [path, declared, found] of queue) {
    const [expected, actual] = [typeOf(declared), typeOf(found)];
    if (expected === undefined || actual === undefined) continue;
    if (expected !== actual) differences.push(`${path} has the type ${actual} instead of ${expected}`);
    else if (expected === 'Object' && isObject(declared) && isObject(found) && !seen.has(declared)) {
      seen.add(declared);
      for (const key of Object.keys(declared)) {
        const value = dataOf(declared, key);
        if (key in found) queue.push([path + pathStep(key), value, dataOf(found, key)]);
        else if (value !== undefined) differences.push(`${path + pathStep(key)} is missing`);
      }
    }
  }
  return differences;
}

const dataOf = (object: object, key: string): unknown => Object.getOwnPropertyDescriptor(object, key)?.value;

/** Returns undefined for null and undefined, which can stand for any type. */
function typeOf(value: unknown): string | undefined {
  if (value === null || value === undefined) return undefined;
  return isObject(value) ? kindOf(value) : typeof value;
}
