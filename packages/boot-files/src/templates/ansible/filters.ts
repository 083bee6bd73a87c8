/** All filters of a template from Ansible. Arithmetic and tests are filters too, because Liquid has no syntax for them. */
import { isList } from '../filter-limits.ts';
import {
  areEqual,
  attempt,
  checkSize,
  compare,
  contains,
  extentOf,
  fail,
  FailedValue,
  fitting,
  Float,
  integerOf,
  isDict,
  isNumeric,
  isTrue,
  isTuple,
  numberOf,
  Printable,
  sequenceLike,
  stringOf,
  Undefined,
  Unordered,
  used,
} from './data.ts';
import { binary, filter, REQUIRED, unary, type FilterCaller, type Filter, type Filters } from './filter.ts';
import { fixed, formatted, textOf } from './formats.ts';
import { LIST_FILTERS } from './list-filters.ts';
import { TEXT_FILTERS } from './text-filters.ts';

function calculate(a: unknown, b: unknown, operation: (x: number, y: number) => number): unknown {
  const result = operation(numberOf(a), numberOf(b));
  return a instanceof Float || b instanceof Float ? new Float(result) : integerOf(result);
}

const remainder = (x: number, y: number): number =>
  x % y === 0 ? 0 * y : (x % y) + (x < 0 === y < 0 ? 0 : y);

function times(a: unknown, b: unknown): unknown {
  if (isNumeric(a)) return isNumeric(b) ? calculate(a, b, (x, y) => x * y) : times(b, a);
  const length = Math.max(0, integerOf(b));
  checkSize(length * Math.max(1, extentOf(a).size));
  return isList(a) ? sequenceLike(a, Array.from({ length }, () => a).flat()) : stringOf(a).repeat(length);
}

function parsed(value: unknown): number | undefined {
  if (isNumeric(value)) return numberOf(value);
  if (value instanceof Printable) value.toString();
  const text = typeof value === 'string' ? value.trim().replaceAll(/(?<=\d)_(?=\d)/gu, '') : '';
  if (/^[-+]?(?:inf|infinity|nan)$/iu.test(text)) fail('the result is not a number');
  return /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/iu.test(text) ? Number(text) : undefined;
}

const versionOf = (value: unknown): readonly unknown[] =>
  textOf(isTrue(value) ? value : fail('a version is empty'))
    .split(/(\d+|[a-z]+|\.)/u)
    .filter((part) => part !== '' && part !== '.')
    .map((part) => (/^\d/u.test(part) ? Number(part) : part));

const isCollection = (value: unknown): boolean => typeof value === 'string' || isList(value) || isDict(value);
const isDefined = (value: unknown): boolean => !(value instanceof Undefined) && used(value) !== undefined;

const NUMBER_FILTERS: Filters = {
  plus: binary((a, b) => {
    if (isList(a) && isList(b)) return sequenceLike(a, [...a, ...b]);
    return typeof a === 'string' ? a + stringOf(b) : calculate(a, b, (x, y) => x + y);
  }),
  minus: binary((a, b) => calculate(a, b, (x, y) => x - y)),
  times: binary(times),
  divided_by: binary((a, b) => new Float(numberOf(a) / numberOf(b))),
  floor_divided_by: binary((a, b) =>
    calculate(a, b, (x, y) => Math.round((x - remainder(x, y)) / y) || 0 * (x / y)),
  ),
  modulo: binary((a, b) =>
    typeof a === 'string' ? formatted(a, isTuple(b) ? b : [b]) : calculate(a, b, remainder),
  ),
  // The precision of `**` for numbers depends on the version of Node.
  power: binary((a, b) =>
    integerOf(b) < 0 || integerOf(b) > 64
      ? fail('an exponent must be from 0 to 64')
      : integerOf(Number(BigInt(integerOf(a)) ** BigInt(integerOf(b)))),
  ),
  pow: filter({ y: REQUIRED }, (values, { call }) => new Float(numberOf(call('power', values)))),
  abs: unary((value) => calculate(value, 0, Math.abs)),
  int: filter({ default: 0 }, ([value, otherwise]) => {
    const number = parsed(value);
    return number === undefined ? otherwise : integerOf(Math.trunc(number));
  }),
  float: unary((value) => new Float(parsed(value) ?? 0)),
  round: filter({ precision: 0, method: 'common' }, ([value, digits, method]) => {
    if (method !== 'ceil' && method !== 'floor')
      return calculate(value, integerOf(digits), (x, y) => Number(fixed(x, y)));
    const scale = Number(`1e${String(integerOf(digits))}`);
    return new Float((Math[method](numberOf(value) * scale) + 0) / scale);
  }),
};

const LOGIC_FILTERS: Filters = {
  default: filter({ default_value: '', boolean: false }, ([value, otherwise, ifFalse]) =>
    isDefined(value) && (!isTrue(ifFalse) || isTrue(value)) ? value : otherwise,
  ),
  mandatory: filter({ msg: null }, ([value]) =>
    isDefined(value) ? value : fail((value as Undefined).message),
  ),
  ternary: filter({ true_val: REQUIRED, false_val: REQUIRED, none_val: null }, ([value, yes, no, none]) =>
    isTrue(value) ? yes : value === null ? (none ?? no) : no,
  ),
  bool: unary((value) =>
    typeof value === 'string' ? /^(?:yes|on|true|1)$/iu.test(value) : areEqual(value, 1),
  ),
  not: unary((value) => !isTrue(value)),
  and: binary((a, b) => (isTrue(a) ? b : a)),
  or: binary((a, b) => (isTrue(a) ? a : b)),
  is_defined: unary(isDefined),
  is_undefined: unary((value) => !isDefined(value)),
  is_none: unary((value) => value === null),
  is_true: unary((value) => value === true),
  is_false: unary((value) => value === false),
  is_truthy: unary(isTrue),
  is_falsy: unary((value) => !isTrue(value)),
  is_boolean: unary((value) => typeof value === 'boolean'),
  is_string: unary((value) => typeof value === 'string'),
  is_number: unary(isNumeric),
  is_integer: unary((value) => typeof value === 'number'),
  is_float: unary((value) => value instanceof Float),
  is_mapping: unary(isDict),
  is_iterable: unary(isCollection),
  is_sequence: unary(isCollection),
  is_even: unary((value) => remainder(numberOf(value), 2) === 0),
  is_odd: unary((value) => remainder(numberOf(value), 2) === 1),
  is_divisibleby: binary((a, b) => numberOf(calculate(a, b, remainder)) === 0),
  is_sameas: binary((a, b) =>
    b === null || typeof b === 'boolean' ? a === b : fail('sameas needs true, false or none: use =='),
  ),
  is_eq: binary(areEqual),
  is_ne: binary((a, b) => !areEqual(a, b)),
  is_lt: binary((a, b) => compare(a, b) < 0),
  is_le: binary((a, b) => compare(a, b) <= 0),
  is_gt: binary((a, b) => compare(a, b) > 0),
  is_ge: binary((a, b) => compare(a, b) >= 0),
  is_in: binary((a, b) => contains(b, a)),
  is_contains: binary(contains),
  is_version: filter({ version: REQUIRED, operator: 'eq' }, ([a, b, operator], { call }) =>
    call(`is_${stringOf(operator)}`, [versionOf(a), versionOf(b)]),
  ),
};

export const FILTERS: ReadonlyMap<string, Filter> = new Map(
  Object.entries({ ...TEXT_FILTERS, ...LIST_FILTERS, ...NUMBER_FILTERS, ...LOGIC_FILTERS }),
);

const ALIASES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    d: 'default',
    'community.general.dict_kv': 'dict_kv',
    count: 'length',
    is_equalto: 'is_eq',
    'is_==': 'is_eq',
    'is_=': 'is_eq',
    'is_!=': 'is_ne',
    'is_<': 'is_lt',
    'is_<=': 'is_le',
    'is_>': 'is_gt',
    'is_>=': 'is_ge',
    is_lessthan: 'is_lt',
    is_greaterthan: 'is_gt',
    is_regex: 'is_search',
    is_version_compare: 'is_version',
  }),
);

/** Returns the name that a filter of Ansible has in `FILTERS`. */
export function filterName(given: string): string {
  const name = given.replace('ansible.builtin.', '');
  return ALIASES.get(name) ?? name;
}

/** These filters decide themselves which of their arguments they use. */
const LAZY = /^(?:default|mandatory|ternary|and|or|get|is_(?:un)?defined|\w+_of)$/u;
/** Their cost does not depend on the size of a list or a dictionary. */
const CHEAP =
  /^(?:default|ternary|and|or|not|get|item|extract|is_(?:(?:un)?defined|none|mapping|string|iterable))$/u;
const CHEAP_FOR_LISTS = /^(?:length|first|last|push)$/u;
export const CHARACTERS_PER_STEP = 64;

const IGNORES_ORDER =
  /^(?:sort|length|min|max|sum|not|union|intersect|difference|is_(?:in|contains|subset))$/u;

function argumentOf(name: string, value: unknown): unknown {
  if (!(value instanceof Unordered) || name === 'list') return value;
  return IGNORES_ORDER.test(name) ? value.elements : new FailedValue(value.message);
}

export function callerOf(charge: FilterCaller['charge']): FilterCaller {
  const run = (name: string, given: readonly unknown[]): unknown => {
    charge(1);
    const found = FILTERS.get(name) ?? fail(`undefined filter: ${name}`);
    const defaults = Object.values(found.parameters ?? {});
    const values = [...given.map((each) => argumentOf(name, each)), ...defaults.slice(given.length - 1)];
    if (found.parameters !== undefined && (values.length > defaults.length + 1 || values.includes(REQUIRED)))
      fail(`the filter ${name} has the wrong number of arguments`);
    if (!LAZY.test(name)) values.forEach(used);
    if (/^is_(?:number|integer)$/u.test(name) && values[0] instanceof Printable) values[0].toString();
    const isCheap = CHEAP.test(name) || (CHEAP_FOR_LISTS.test(name) && isList(values[0]));
    charge(
      extentOf(fitting(isCheap ? values.filter((each) => typeof each === 'string') : values)).size /
        CHARACTERS_PER_STEP,
    );
    const result = found.run(values, caller);
    if (!isCheap) charge(extentOf(fitting(result)).size / CHARACTERS_PER_STEP);
    return result;
  };
  const caller: FilterCaller = {
    charge,
    call: (name, values) => attempt(() => run(filterName(name), values)),
  };
  return caller;
}
