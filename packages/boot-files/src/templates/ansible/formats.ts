/** Prints values as Python, its json module and PyYAML do. */
import { tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { isList } from '../filter-limits.ts';
import {
  checkSize,
  compare,
  entriesOf,
  extentOf,
  fail,
  FailedValue,
  fitting,
  Float,
  integerOf,
  isDict,
  isMap,
  isRange,
  isTuple,
  itemOf,
  numberOf,
  Printable,
  used,
  type DictKey,
} from './data.ts';

/** Python's `str`. */
export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : value instanceof Printable ? value.text : reprOf(value);

function reprOf(value: unknown): string {
  if (used(value) === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (isRange(value)) fail('Ansible prints no numbers for a range: add | list');
  if (isTuple(value)) fail('versions of Ansible print a tuple differently: use join');
  if (isList(value)) return `[${value.map(reprOf).join(', ')}]`;
  if (isDict(value))
    return `{${entriesOf(value)
      .map((entry) => entry.map(reprOf).join(': '))
      .join(', ')}}`;
  if (typeof value !== 'string') return String(value);
  if (/(?![ \n\r\t])[\p{Cc}\p{Cf}\p{Z}]/u.test(value))
    fail('a list has a control character: use join or to_json');
  const inner = JSON.stringify(value).slice(1, -1).replaceAll('\\"', '"');
  return value.includes("'") && !value.includes('"') ? `"${inner}"` : `'${inner.replaceAll("'", "\\'")}'`;
}

const sortedEntries = (value: unknown): (readonly [DictKey, unknown])[] =>
  entriesOf(value).sort(([a], [b]) => compare(a, b));

const printableJson = ({ text }: Printable): string => (/^-?\d+$/u.test(text) ? text : `"${text}"`);

/** Ansible's filters turn the keys into strings before they sort them. Jinja's `tojson` keeps their types. */
export function jsonOf(root: unknown, indent: number | null, isSorted: boolean, keepsKeys = false): string {
  checkSize(indent ?? 0);
  const keyed = (value: unknown): unknown =>
    keepsKeys ? value : new Map(entriesOf(value).map(([key, each]) => [String(key), each]));
  const print = (value: unknown, margin: string): string => {
    if (value instanceof Float) return String(value);
    if (value instanceof Printable) return printableJson(value);
    if (!isList(value) && !isDict(value))
      return JSON.stringify(used(value)).replaceAll(/[^ -~]/gu, (character) =>
        character
          .split('')
          .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
          .join(''),
      );
    const inner = margin + ' '.repeat(indent ?? 0);
    checkSize((inner.length * extentOf(root).size) / 64);
    const parts = isList(value)
      ? value.map((each) => print(each, inner))
      : (isSorted ? sortedEntries : entriesOf)(keyed(value)).map(
          ([key, each]) => `${print(String(key), inner)}: ${print(each, inner)}`,
        );
    const body =
      indent === null || parts.length === 0 ? parts.join(', ') : inner + parts.join(`,${inner}`) + margin;
    return isList(value) ? `[${body}]` : `{${body}}`;
  };
  return print(root, '\n');
}

/** Parses JSON. Unlike `JSON.parse`, it keeps the order of all keys, and distinguishes 1.0 from 1. */
export function parseExactly(json: string, readKey = (key: string): DictKey => key): unknown {
  if (tooDeepAt(json) !== undefined) return new FailedValue('the JSON is nested too deeply');
  try {
    JSON.parse(json);
  } catch {
    return new FailedValue('a value is not JSON');
  }
  const marked = json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/gu, (token) =>
    token.startsWith('"') ? `"s${token.slice(1)}` : `"n${token}"`,
  );
  const restore = (value: unknown): unknown => {
    if (isList(value)) return value.map(restore);
    if (typeof value === 'object' && value !== null)
      return new Map(Object.entries(value).map(([key, each]) => [readKey(key.slice(1)), restore(each)]));
    if (typeof value !== 'string') return value;
    const text = value.slice(1);
    if (value.startsWith('s')) return text;
    if (/[.e]/iu.test(text)) return Number.isFinite(Number(text)) ? new Float(Number(text)) : text;
    return Number.isSafeInteger(Number(text)) ? Number(text) : new Printable(text);
  };
  return restore(JSON.parse(marked));
}

const YAML_WORD =
  /^(?:|~|=|<<|[Nn]ull|NULL|[Tt]rue|TRUE|[Ff]alse|FALSE|[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF)$/u;
const YAML_NUMBER =
  /^(?:[-+]?(?:0b[01_]+|0x[\da-fA-F_]+|0[0-7_]*|[1-9][\d_]*(?::[0-5]?\d)*|\d[\d_]*\.[\d_]*(?:[eE][-+]\d+)?)|[-+]?\d[\d_]*(?::[0-5]?\d)+\.[\d_]*|\.\d[\d_]*(?:[eE][-+]\d+)?|\d{4}-\d\d-\d\d)$/u;
const YAML_SYNTAX = /^[ #,[\]{}&*!|>'"%@`]|^[-?](?: |$)|^---|^\.\.\.|:(?: |$)| #| $|\n/u;
const YAML_UNSUPPORTED = /[^ -~\n]| \n|\n |^\d{4}-\d\d?-\d\d?[Tt ]|^[-+]?\.(?:inf|nan)$/iu;

/** `isCompact`: collections of scalars take one line. Fails if PyYAML would write double quotes or an anchor. */
export function yamlOf(
  root: unknown,
  indent: number,
  isSorted: boolean,
  width: number,
  isCompact: boolean,
): string {
  const refuse = (): never => fail('this value has no simple form in YAML: use to_json or a loop');
  const limit = width > 2 * indent ? width : 80;
  const seen = new Set<unknown>();
  const entries = isSorted ? sortedEntries : entriesOf;
  const isCollection = (value: unknown): boolean => isList(value) || isDict(value);
  const scalar = (value: unknown, isInFlow = false): string => {
    if (typeof value !== 'string')
      return value instanceof Float ? String(value).replace(/^(-?\d)e/u, '$1.0e') : String(used(value));
    if (YAML_UNSUPPORTED.test(value)) refuse();
    const isQuoted =
      [YAML_WORD, YAML_NUMBER, YAML_SYNTAX].some((form) => form.test(value)) ||
      (isInFlow && /[,?[\]{}:]/u.test(value));
    return isQuoted ? `'${value.replaceAll("'", "''")}'` : value;
  };
  const nameOf = (key: unknown, isInFlow = false): string =>
    (isInFlow ? /\n|.{129}/u : /^$|\n|.{121}/u).test(String(key)) ? refuse() : scalar(key, isInFlow);
  /** The value begins at `start`. A line that has passed the width breaks at the next space, and continues at `margin`. */
  const inline = (value: unknown, start: number, margin: number): string | undefined => {
    let [text, column] = ['', start];
    const write = (part: string): void => {
      checkSize((text += part).length);
      column += part.length;
    };
    const breakLine = (to: number): void => {
      write(width < 0 ? refuse() : `\n${' '.repeat(to)}`);
      column = to;
    };
    const fold = (whole: string, to: number): void => {
      for (const { 0: part, index } of whole.matchAll(/\n+| +|[^ \n]+/gu)) {
        const isAtQuote = whole.startsWith("'") && (index === 1 || index === whole.length - 2);
        const breaks = part === ' ' && column > limit && !isAtQuote;
        if (!breaks) write(part);
        if (breaks || part.startsWith('\n')) breakLine(to);
      }
    };
    if (!isCollection(value)) {
      fold(scalar(value), margin);
      return text;
    }
    const parts = isList(value) ? value.map((each) => [undefined, each]) : entries(value);
    if (seen.size === seen.add(value).size) refuse();
    if (parts.length > 0 && (!isCompact || parts.flat().some(isCollection))) return undefined;
    write(isList(value) ? '[' : '{');
    for (const [at, [key, each]] of parts.entries()) {
      if (at > 0) write(',');
      if (column > limit) breakLine(margin);
      else if (at > 0) write(' ');
      if (key !== undefined) write(`${nameOf(key, true)}: `);
      fold(scalar(each, true), margin + indent);
    }
    return text + (isList(value) ? ']' : '}');
  };
  const block = (value: unknown, column: number): string => {
    const lines = isList(value)
      ? value.map(
          (each) =>
            `- ${inline(each, column + 2, column + indent) ?? ' '.repeat(indent - 2) + block(each, column + indent)}`,
        )
      : entries(value).map(([key, each]) => {
          const name = nameOf(key);
          const short = inline(each, column + name.length + 2, column + indent);
          const inner = isList(each) ? column : column + indent;
          return short === undefined
            ? `${name}:\n${' '.repeat(inner)}${block(each, inner)}`
            : `${name}: ${short}`;
        });
    return joined(lines, `\n${' '.repeat(column)}`);
  };
  if (!isCollection(root) || indent < 2 || indent > 9) refuse();
  return `${inline(root, 0, indent) ?? block(root, 0)}\n`;
}

export function joined(parts: readonly string[], separator: string): string {
  checkSize(parts.reduce((size, part) => size + part.length + separator.length, 0));
  return parts.join(separator);
}

/** Rounds a tie to the even digit, as Python does. */
export function fixed(number: number, digits: number): string {
  if (digits < 0 || digits > 20 || Math.abs(number) >= 1e21) fail('cannot round to this precision');
  if (Object.is(number, -0)) return `-${fixed(0, digits)}`;
  const exact = number.toFixed(100);
  const kept = exact.slice(0, digits - 100).replace(/\.$/u, '');
  return /^50*$/u.test(exact.slice(digits - 100)) && /[02468]$/u.test(kept) ? kept : number.toFixed(digits);
}

/** Python's `pattern % values`. */
export function formatted(pattern: string, values: readonly unknown[]): string {
  let [next, size] = [0, 0];
  const result = pattern.replaceAll(
    /%(?:\((\w+)\))?([-0]?)(\d{0,3})(?:\.(\d))?(.?)/gu,
    (_, name: string | undefined, flag: string, width: string, digits: string | undefined, type: string) => {
      if (type === '%') return '%';
      const value = name === undefined ? itemOf(values, next++) : itemOf(values[0], name);
      let text: string;
      if (type === 'f') text = fixed(numberOf(value), Number(digits ?? 6));
      else if (digits !== undefined || !/[sdixo]/u.test(type))
        fail('unsupported format: use %s, %d, %x, %o or %f');
      else if (type === 's') text = textOf(value);
      else text = integerOf(Math.trunc(numberOf(value))).toString({ x: 16, o: 8 }[type] ?? 10);
      const lack = Math.max(0, Number(width) - Array.from(text).length);
      checkSize((size += text.length + lack));
      if (flag === '0' && type !== 's') return text.replace(/^-?/u, (sign) => sign + '0'.repeat(lack));
      return flag === '-' ? text + ' '.repeat(lack) : ' '.repeat(lack) + text;
    },
  );
  return next < values.length && !isMap(values[0])
    ? fail('the format has too few placeholders')
    : fitting(result);
}
