/** What filters cost. Most of them cannot pause, so the size of their input decides how long a member does nothing else. */
import { TemplateError, type Steps } from '@pact-journal/journal-state/internal/config';

const STEPS_PER_ELEMENT = 1 / 4;
const STEPS_PER_CHARACTER = 1 / 64;

/** These filters pause, or only copy memory. */
const QUICK_FILTER =
  /^(?:append|prepend|join|slice|concat|push|pop|(?:un)?shift|reverse|compact|map|sum|hostlist|(?:up|down)case|[lr]?strip|truncate|\w+_first|base64_\w+|\w*sha256)$/u;
/** The input of each other filter can take this share of a template's steps. */
const SLOW_SHARE = 1 / 32;
/** These filters parse an argument. */
const PARSING_FILTER = /^(?:where|reject|has|find|find_index|group_by|map|sum|sort|sort_natural)(_exp)?$/u;
const EXPRESSION_LENGTH_MAX = 4_096;
/** A search from the end can compare all of the pattern at each position. */
const COMPARISONS_MAX = 2 ** 27;

export const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

const weights = new WeakMap<object, number>();

/** Returns the steps that it takes to read a value. A list can contain another list many times. */
export function weightOf(value: unknown): number {
  if (typeof value === 'string') return value.length * STEPS_PER_CHARACTER;
  if (!isList(value)) return 0;
  const weight =
    weights.get(value) ?? value.reduce<number>((sum, each) => sum + STEPS_PER_ELEMENT + weightOf(each), 0);
  weights.set(value, weight);
  return weight;
}

const lengthOf = (value: unknown): number => weightOf(value) / STEPS_PER_CHARACTER;

/** Returns the check for the input and the arguments of a filter. It throws a `TemplateError`. */
export function limitOf(
  name: string,
  pauses: boolean,
): (values: readonly unknown[], stepsMax: number) => void {
  const isSlow = !pauses && !QUICK_FILTER.test(name);
  const parsing = PARSING_FILTER.exec(name);
  const parsed = parsing === null ? -1 : parsing[1] === undefined ? 1 : 2;
  const searchesBack = name.endsWith('_last');
  return (values, stepsMax) => {
    if (
      (isSlow && weightOf(values) > SLOW_SHARE * stepsMax) ||
      (parsed > 0 && lengthOf(values[parsed]) > EXPRESSION_LENGTH_MAX) ||
      (searchesBack && lengthOf(values[0]) * lengthOf(values[1]) > COMPARISONS_MAX)
    )
      throw new TemplateError(`the filter ${name} gets too much at once: use it on smaller parts, in a loop`);
  };
}

/** Returns the least length of a value as JSON, but stops beyond `enough`. This also computes the fields of nodes in steps. */
export function* jsonLength(value: unknown, isIndented: boolean, enough: number): Steps<number> {
  let length = 0;
  for (let level = [value], depth = 0; level.length > 0; depth += 1) {
    const next: unknown[] = [];
    for (const each of level) {
      if (typeof each === 'string') length += each.length;
      if (typeof each !== 'object' || each === null) continue;
      for (const [key, inner] of isList(each) ? each.entries() : Object.entries(each)) {
        length += 2 + (typeof key === 'string' ? key.length + 3 : 0) + (isIndented ? depth : 0);
        if (typeof inner === 'string' || typeof inner === 'object') next.push(inner);
      }
      if (length > enough) return length;
      yield;
    }
    level = next;
  }
  return length;
}
