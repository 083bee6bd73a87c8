/** Reads values with the types that Ansible gives them. A dictionary is a `Map`, because templates see the order of its keys. */
import { FailedValue, Float, isMap, parseExactly } from '@pact-journal/boot-files/internal/ansible';
import { CST, Lexer, type Scalar } from 'yaml';
import { isList, tableOf, type Table } from './source.ts';

/** How Ansible marks a string whose braces are no template. */
export const UNSAFE = '__ansible_unsafe';

/** Ansible reads YAML 1.1, in which `no` is false and `0644` is 420. */
export function yamlScalar({ source = '', type, tag }: Scalar): unknown {
  if (tag === '!unsafe') return new Map([[UNSAFE, source]]);
  if (tag?.endsWith(':str') === true || (type !== 'PLAIN' && !/:(?:int|float|bool)$/u.test(tag ?? '')))
    return source;
  if (/^(?:|~|null|Null|NULL)$/u.test(source)) return null;
  if (/^(?:[Yy]es|YES|[Oo]n|ON|[Tt]rue|TRUE)$/u.test(source)) return true;
  if (/^(?:[Nn]o|NO|[Oo]ff|OFF|[Ff]alse|FALSE)$/u.test(source)) return false;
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
  return Number.isSafeInteger(number) ? sign * number + 0 : source;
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
  /"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|#.*|,\s*(?=[\])}])|\d+(?=:)|\d[\w.]*|\w+|[()\u00a0]/gu;
const IN_JSON: ReadonlyMap<string, string> = new Map(
  Object.entries({ True: 'true', False: 'false', None: 'null', '(': '[', ')': ']', '\u00a0': ' ' }),
);

/** In an INI file, a value is a literal of Python, or else a string. */
export function pythonLiteral(text: string): unknown {
  const json = text.replaceAll(PYTHON_TOKEN, (token, at: number) => {
    if (/^[#,]/u.test(token)) return '';
    if (/^\d/u.test(token)) return text[at + token.length] === ':' ? `"${token}"` : token;
    if (!/^(["']).*\1$/u.test(token)) return IN_JSON.get(token) ?? '?';
    return JSON.stringify(
      token
        .slice(1, -1)
        .replaceAll(/\\([\\"'nt])/gu, (_, sign: string) => ({ n: '\n', t: '\t' })[sign] ?? sign),
    );
  });
  const value = parseExactly(json);
  return value instanceof FailedValue ? text : value;
}

/** The readers of mounts and kernel parameters leave out an entry with braces, and keep the others. */
const UNRESOLVED = '{{';

export const hasFailure = (value: unknown): boolean =>
  value instanceof FailedValue || ((isList(value) || isMap(value)) && [...value.values()].some(hasFailure));

/** Returns the value with strings as scalars and plain objects as tables, as the other formats have it. */
export function asTexts(value: unknown): unknown {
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
  if (isMap(value)) return `{${Array.from(value, (entry) => entry.map(asJson).join(':')).join()}}`;
  return value instanceof Float ? String(value) : JSON.stringify(value);
}
