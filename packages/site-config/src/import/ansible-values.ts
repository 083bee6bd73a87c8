/** Reads values with the types that Ansible gives them. A dictionary is a `Map`, because templates see the order of its keys. */
import {
  FailedValue,
  Float,
  isMap,
  parseExactly,
  Printable,
} from '@pact-journal/boot-files/internal/ansible';
import { CST, Lexer, type Scalar } from 'yaml';
import { isList, tableOf, type Table } from './source.ts';

/** How Ansible marks a string whose braces are no template. */
export const UNSAFE = '__ansible_unsafe';

/** A value whose type the journal cannot keep, such as a timestamp. */
export const UNSTORABLE = new FailedValue('the journal cannot keep the type of this value');

/** A key that YAML does not read as a string. As the name of a host or a group, it keeps its spelling. */
export class TypedKey {
  readonly value: unknown;
  readonly #source: string;

  constructor(source: string, value: unknown) {
    this.#source = source;
    this.value = value;
  }

  toString(): string {
    return this.#source;
  }
}

export function yamlScalar(scalar: Scalar, isKey: boolean): unknown {
  const [value, source = ''] = [scalarValue(scalar), scalar.source];
  if (!isKey)
    return typeof value === 'number' && scalar.tag?.endsWith(':float') === true ? new Float(value) : value;
  return typeof value === 'string' || isMap(value) ? source : new TypedKey(source, value);
}

const TIMESTAMP =
  /^\d{4}-\d\d?-\d\d?(?:[Tt]|[ \t]+)\d\d?:\d\d:\d\d(?:\.\d*)?(?:[ \t]*(?:Z|[-+]\d\d?(?::\d\d)?))?$/u;
const RARE_FLOAT = /^(?:[-+]?(?:\.(?:inf|Inf|INF)|\d[\d_]*(?::[0-5]?\d)+\.[\d_]*)|\.(?:nan|NaN|NAN))$/u;

/** Ansible reads YAML 1.1, in which `no` is false and `0644` is 420. */
function scalarValue({ source = '', type, tag }: Scalar): unknown {
  if (/:(?:binary|timestamp)$/u.test(tag ?? '')) return UNSTORABLE;
  if (tag === '!unsafe') return new Map([[UNSAFE, source]]);
  if (tag?.endsWith(':str') === true || (type !== 'PLAIN' && !/:(?:int|float|bool)$/u.test(tag ?? '')))
    return source;
  if (/^(?:|~|null|Null|NULL)$/u.test(source)) return null;
  if (/^(?:[Yy]es|YES|[Oo]n|ON|[Tt]rue|TRUE)$/u.test(source)) return true;
  if (/^(?:[Nn]o|NO|[Oo]ff|OFF|[Ff]alse|FALSE)$/u.test(source)) return false;
  if (/^\d{4}-\d\d-\d\d$/u.test(source)) return new Printable(source);
  if (TIMESTAMP.test(source) || RARE_FLOAT.test(source)) return UNSTORABLE;
  const digits = source.replace(/^[-+]/u, '').replaceAll('_', '');
  const sign = source.startsWith('-') ? -1 : 1;
  if (
    /^(?:[-+]?\d[\d_]*\.[\d_]*|\.\d[\d_]*)(?:[eE][-+]\d+)?$/u.test(source) &&
    Number.isFinite(Number(digits))
  )
    return new Float(sign * Number(digits));
  if (!/^[-+]?(?:0b[01_]+|0x[\da-fA-F_]+|0[0-7_]*|[1-9][\d_]*(?::[0-5]?\d)*)$/u.test(source)) return source;
  const number = digits
    .replace(/^0(?=\d)/u, '0o')
    .split(':')
    .reduce((sum, part) => 60 * sum + Number(part), 0);
  if (Number.isSafeInteger(number)) return sign * number + 0;
  return /^-?[1-9]\d*$/u.test(source) ? new Printable(source) : UNSTORABLE;
}

const QUOTED = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^']*(?:''[^']*)*'/suy;
/** Each repair reads the text again. */
const REPAIRED_LENGTH_MAX = 4_000_000;

/** Ansible accepts a quoted string whose later lines are not indented. Indenting them makes it valid YAML with the same value. */
export function withIndentedQuotes(text: string, budget = REPAIRED_LENGTH_MAX): string {
  if (text.length > budget) return text;
  let [at, previous] = [0, ''];
  for (const token of new Lexer().lex(text)) {
    QUOTED.lastIndex = at;
    const whole = (previous === CST.SCALAR ? undefined : QUOTED.exec(text)?.[0]) ?? '';
    if (/^["']/u.test(token) && whole.length > token.length) {
      const indented = whole.replaceAll(
        '\n',
        `\n${' '.repeat(Math.min(100, at - text.lastIndexOf('\n', at)))}`,
      );
      return withIndentedQuotes(
        text.slice(0, at) + indented + text.slice(at + whole.length),
        budget - text.length,
      );
    }
    // The lexer adds markers that the text does not have.
    if (text.startsWith(token, at)) at += token.length;
    previous = token;
  }
  return text;
}

const PYTHON_TOKEN =
  /"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|#.*|,\s*(?=[\])}])|[-+]?\.?\d(?:[eE][-+]|[\w.])*(?:\s*:)?|\w+|[()\u00a0]/gu;
const IN_JSON: ReadonlyMap<string, string> = new Map(
  Object.entries({ True: 'true', False: 'false', None: 'null', '(': '[', ')': ']', '\u00a0': ' ' }),
);

/** Marks an integer key on its way through JSON. */
const INTEGER_KEY = '\0';

/** Returns a number of Python as JSON, or the token itself. */
function numberAsJson(token: string): string {
  const digits = token.replace(/^[-+]/u, '').replaceAll(/(?<=[\da-f])_(?=[\da-f])/giu, '');
  const sign = token.startsWith('-') ? '-' : '';
  if (!Number.isFinite(Number(digits)) || /^0+[1-9]\d*$/u.test(digits)) return token;
  return sign + String(/^(?:\d+$|0[box])/iu.test(digits) ? BigInt(digits) : new Float(Number(digits)));
}

/** In an INI file, a value is a literal of Python, or else a string. */
export function pythonLiteral(text: string): unknown {
  const json = text.replaceAll(PYTHON_TOKEN, (token) => {
    if (/^[#,]/u.test(token)) return '';
    if (/^-?\d{1,15}\s*:$/u.test(token)) return `${JSON.stringify(INTEGER_KEY + token.slice(0, -1))}:`;
    if (/^[-+.\d]/u.test(token)) return numberAsJson(token);
    if (!/^(["']).*\1$/u.test(token)) return IN_JSON.get(token) ?? '?';
    return JSON.stringify(
      token
        .slice(1, -1)
        .replaceAll(/\\([\\"'nt])/gu, (_, sign: string) => ({ n: '\n', t: '\t' })[sign] ?? sign),
    );
  });
  // Values with commas between them are a tuple, even without parentheses.
  const values = parseExactly(`[${json.replace(/,\s*$/u, '')}]`, (key) =>
    key.startsWith(INTEGER_KEY) ? Number(key.slice(1)) : key,
  );
  if (!isList(values) || values.length === 0) return text;
  if (values.length > 1 || json.trimEnd().endsWith(',')) return values;
  const [value] = values;
  return isList(value) && value.length === 1 && /^\(.*[^,\s]\s*\)$/u.test(text) ? value[0] : value;
}

/** The readers of mounts and kernel parameters leave out an entry with braces, and keep the others. */
const UNRESOLVED = '{{';

/** Tests a value, and all keys and values in it. */
export const hasPart = (value: unknown, test: (part: unknown, isKey: boolean) => boolean): boolean =>
  test(value, false) ||
  (isMap(value) && [...value.keys()].some((key) => test(key, true))) ||
  ((isList(value) || isMap(value)) && [...value.values()].some((each) => hasPart(each, test)));

/** Returns the value with strings as scalars and plain objects as tables, as the other formats have it. */
export function asTexts(value: unknown): unknown {
  if (value instanceof Printable) return value.text;
  if (isList(value)) return value.map(asTexts);
  if (isMap(value)) return Object.fromEntries(Array.from(value, ([key, each]) => [key, asTexts(each)]));
  return typeof value === 'number' || typeof value === 'boolean' || value instanceof Float
    ? String(value)
    : value instanceof FailedValue
      ? UNRESOLVED
      : value;
}

/** Returns the top level of a dictionary as a table. */
export const fieldsOf = (value: unknown, where: string): Table =>
  isMap(value) ? Object.fromEntries(value) : tableOf(asTexts(value), where);

export function asJson(value: unknown): string {
  if (isList(value)) return `[${value.map(asJson).join()}]`;
  if (isMap(value))
    return `{${Array.from(value, ([key, each]) => `${asJson(String(key))}:${asJson(each)}`).join()}}`;
  if (value instanceof Printable) return JSON.stringify(value.text);
  return value instanceof Float ? String(value) : JSON.stringify(value);
}
