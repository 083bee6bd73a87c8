/** The basic types of fields. A parser accepts its type as any format or option spells it, and refuses the rest. */
import { distance } from 'fastest-levenshtein';
import { SiteConfigError } from '../../errors.ts';

export type Table = Readonly<Record<string, unknown>>;

/** Returns the typed value. Errors begin with `where`, which names the file and the field, or the option. */
export type ValueParser<Value> = (value: unknown, where: string) => Value;

export type FieldTypes = Readonly<Record<string, ValueParser<unknown>>>;
export type ValuesOf<Of extends FieldTypes> = { readonly [Name in keyof Of]?: ReturnType<Of[Name]> };

/** A whole number, `true`, `false` or nothing, without quotes in YAML. The type of the field decides if it is text. */
export class Unquoted {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A number with a decimal point in JSON or TOML. Its spelling is lost: 23.10 and 23.1 are the same. */
export class Fraction {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

export const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

export const isTable = (value: unknown): value is Table =>
  typeof value === 'object' &&
  value !== null &&
  !(isList(value) || value instanceof Date || value instanceof Unquoted || value instanceof Fraction);

export const isBlank = (value: unknown): boolean =>
  value === null || (value instanceof Unquoted && value.text === '');

/** Returns true for `true` and `false` without quotes. */
export const isBoolean = (value: unknown): boolean =>
  typeof value === 'boolean' || (value instanceof Unquoted && /^(?:true|false)$/iu.test(value.text));

/** Returns the spelling of a text, a whole number or a boolean, and undefined for other values. */
export function spellingOf(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (value instanceof Unquoted) return value.text;
  const isExact = typeof value === 'bigint' || typeof value === 'boolean' || Number.isSafeInteger(value);
  return isExact ? String(value) : undefined;
}

/** Throws a usage error. `expected` names the type and gives an example. */
export function refuse(value: unknown, where: string, expected: string): never {
  throw new SiteConfigError('invalidInput', `${where}: expected ${expected}, but found ${described(value)}`);
}

function described(value: unknown): string {
  if (value === undefined || isBlank(value)) return 'no value';
  if (isList(value)) return 'a list';
  if (isTable(value)) return Object.keys(value).length === 0 ? 'an empty table' : 'a table';
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 80));
  return spellingOf(value) ?? (value instanceof Date ? 'a date' : 'a floating-point number');
}

/** Parses a text. A number such as 23.10 would lose its last digit, so only whole numbers may stand without quotes. */
export function text(example: string): ValueParser<string> {
  return (value, where) => {
    const spelling = typeof value === 'boolean' ? undefined : spellingOf(value);
    if (spelling !== undefined) return spelling;
    if (
      typeof value === 'number' ||
      typeof value === 'boolean' ||
      value instanceof Date ||
      value instanceof Fraction
    )
      throw new SiteConfigError('invalidInput', `${where}: write the value in quotes, such as "${example}"`);
    return refuse(value, where, `a value such as "${example}"`);
  };
}

/** Like `text`, but an empty text, `true` and `false` need quotes in YAML too. */
export function required(example: string): ValueParser<string> {
  const parse = text(example);
  return (value, where) =>
    isBlank(value) || isBoolean(value)
      ? refuse(value, where, `a value such as "${example}"`)
      : parse(value, where);
}

/** Parses a text with a certain form. */
export function matching(isValid: (text: string) => boolean, expected: string): ValueParser<string> {
  return (value, where) => {
    const spelling = isBoolean(value) ? undefined : spellingOf(value);
    return spelling !== undefined && isValid(spelling) ? spelling : refuse(value, where, expected);
  };
}

/** Returns the boolean that a value spells, or undefined. */
export function truthOf(value: unknown): boolean | undefined {
  const spelling = spellingOf(value) ?? '';
  if (/^(?:true|yes|y|on|1)$/iu.test(spelling)) return true;
  return /^(?:false|no|n|off|0)$/iu.test(spelling) ? false : undefined;
}

export const boolean: ValueParser<boolean> = (value, where) =>
  truthOf(value) ?? refuse(value, where, 'true or false');

/** Parses a switch that is off by default. Programs write null for a field that is not set. */
export const flag: ValueParser<boolean> = (value, where) => value !== null && boolean(value, where);

export const wholeNumber =
  (expected: string): ValueParser<number> =>
  (value, where) =>
    Number(matching((digits) => /^(?:0|[1-9]\d{0,14})$/u.test(digits), expected)(value, where));

/** Parses one value or a list of values. */
export function listOf(parse: ValueParser<string>): ValueParser<readonly string[]> {
  return (value, where) => (isList(value) ? value : [value]).map((part) => parse(part, where));
}

/** Like `listOf`, but also takes a text with commas between the names. */
export function namesOf(parse: ValueParser<string>): ValueParser<readonly string[]> {
  const split = (names: string): readonly string[] => names.split(',').flatMap((name) => name.trim() || []);
  return (value, where) => listOf(parse)(typeof value === 'string' ? split(value) : value, where);
}

/** Parses one value or a list of values, and joins them with commas. */
export function commaList(parse: ValueParser<string>): ValueParser<string> {
  return (value, where) => listOf(parse)(value, where).join(',');
}

/** Returns the known name that equals `name`, or that `name` probably misspells. */
export function meantBy(name: string, known: readonly string[]): string | undefined {
  return known.find((other) => distance(name.toLowerCase(), other) <= (other.length > 4 ? 2 : 1));
}

/** Like `meantBy`, where other names are valid too: `session` is not a misspelled `version`. */
export function misspells(name: string, known: readonly string[]): string | undefined {
  const first = name.charAt(0).toLowerCase();
  return meantBy(
    name,
    known.filter((other) => other.startsWith(first)),
  );
}

/** Parses each field of a table, and refuses unknown fields. `advice` ends the message of such a refusal. */
export function parseFields<Of extends FieldTypes>(
  fields: Of,
  table: Table,
  where: string,
  advice = '',
): ValuesOf<Of> {
  const values = Object.entries(table).map(([name, value]) => {
    const parse = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (parse !== undefined) return [name, parse(value, `${where}: ${name}`)];
    const known = Object.keys(fields);
    const meant = meantBy(name, known);
    const hint = meant === undefined ? advice : `; did you mean ${meant}?`;
    throw new SiteConfigError(
      'invalidInput',
      `${where}: unknown attribute "${name}": use ${known.join(', ')}${hint}`,
    );
  });
  return Object.fromEntries(values) as ValuesOf<Of>;
}
