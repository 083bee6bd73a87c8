/** Reads configuration in TOML. */
import { parse, TomlError } from 'smol-toml';
import { NESTING_MAX } from '@pact-journal/journal-state/internal/nesting';
import { tomlReason } from './toml-reason.ts';
import { SiteConfigError } from '../errors.ts';
import { Fraction, isList, isTable } from './fields/values.ts';
import { NO_BREAK_SPACE, tooDeep, type InputText } from './input.ts';

/** Matches the modes whose spelling matters. It also matches strings and comments, to skip their contents. */
const TOKENS = new RegExp(
  [
    String.raw`(?<![\w-])((?:mode|"mode"|'mode')[ \t]*=[ \t]*)(0\w+)(?=[\s,}#]|$)`,
    String.raw`"""[^"\\]*(?:(?:\\[^]|"(?!""))[^"\\]*)*"{3,5}`,
    String.raw`'''[^]*?'{3,5}`,
    String.raw`"[^"\\\n]*(?:\\[^][^"\\\n]*)*"`,
    String.raw`'[^'\n]*'`,
    String.raw`#[^\n]*`,
  ].join('|'),
  'g',
);

/** The parser returns the same value for `0o777` and `511`. So a mode with a leading zero becomes an octal text. */
function withSpellings(text: string): string {
  return text.replace(TOKENS, (token: string, mode?: string, digits?: string) => {
    if (mode === undefined || digits === undefined) return token;
    const bits = /^0[box]/u.test(digits) ? Number(digits.replaceAll('_', '')) : Number.NaN;
    return `${mode}"${Number.isNaN(bits) ? digits : `0${bits.toString(8)}`}"`;
  });
}

/** Also limits the nesting, because the parser does not count dotted keys. */
function withFractions(value: unknown, name: string, level: number): unknown {
  if (typeof value === 'number') return new Fraction(value);
  if (!isList(value) && !isTable(value)) return value;
  if (level > NESTING_MAX) throw tooDeep(name);
  const convert = (inner: unknown): unknown => withFractions(inner, name, level + 1);
  if (isList(value)) return value.map(convert);
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, convert(inner)]));
}

/** Returns integers as `bigint`, and other numbers as `Fraction`. Errors name the line, and the key if the mistake is in its value. */
export function parseToml({ name, text }: InputText): unknown {
  const source = withSpellings(text);
  try {
    return withFractions(parse(source, { integersAsBigInt: true, maxDepth: NESTING_MAX }), name, 1);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    if (error.message.includes('excessively nested')) throw tooDeep(`${name}, line ${String(error.line)}`);
    const line = source.split('\n')[error.line - 1] ?? '';
    const key = /([\w.-]+)["']?\s*=\s*[\w.+-]*$/u.exec(line.slice(0, error.column).slice(-200))?.[1];
    const hint = key === undefined ? '' : `; write ${key} = "VALUE"`;
    const reason = line.includes(NO_BREAK_SPACE.character)
      ? NO_BREAK_SPACE.advice
      : `${tomlReason(error)}${hint}`;
    throw new SiteConfigError('invalidInput', `${name}, line ${String(error.line)}: ${reason}`, {
      cause: error,
    });
  }
}
