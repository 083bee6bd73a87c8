/** Parsers for the values of options. */
import { closest, distance } from 'fastest-levenshtein';
import { FORMATS, type Format } from '@pact-journal/site-config/internal/files';
import { CliError } from '../errors.ts';

/** Parses a whole number from `min` to `max`. */
export function parseCount(
  option: string,
  min: number,
  max: number = Number.MAX_SAFE_INTEGER,
): (text: string) => number {
  return (text) => {
    const value = /^\d+$/u.test(text) ? Number(text) : Number.NaN;
    if (!Number.isSafeInteger(value) || value < min || value > max) {
      const upper =
        max === Number.MAX_SAFE_INTEGER
          ? `of at least ${String(min)}`
          : `from ${String(min)} to ${String(max)}`;
      throw new CliError('usage', `${option}: "${text}" is not a whole number ${upper}`);
    }
    return value;
  };
}

const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };

/** Parses a duration such as `90s`, `15m`, `2h`, `1h30m` or `10d`. Returns seconds. */
export function parseDuration(option: string): (text: string) => number {
  return (text) => {
    if (/^(?:\d+[smhd])+$/u.test(text)) {
      let total = 0;
      for (const match of text.matchAll(/(\d+)([smhd])/gu)) {
        total += Number(match[1]) * (SECONDS[match[2] ?? ''] ?? Number.NaN);
      }
      if (Number.isSafeInteger(total)) return total;
    }
    throw new CliError('usage', `${option}: "${text}" is not a duration such as 30m, 2h, 1h30m or 10d`);
  };
}

/** Parses a point in time, such as `2h` for two hours ago, or a date with or without a time. */
export function parseSince(option: string): (text: string) => Date {
  return (text) => {
    if (/^[\dsmhd]+$/u.test(text)) return new Date(Date.now() - 1000 * parseDuration(option)(text));
    const time = new Date(text);
    if (/^\d{4}-\d\d-\d\d/u.test(text) && !Number.isNaN(time.getTime())) return time;
    throw new CliError(
      'usage',
      `${option}: "${text}" is neither a duration such as 7d nor a date such as 2026-12-31T08:00`,
    );
  };
}

/** Parses one of `names`, in upper or lower case. Errors list the names. */
export function parseChoice<Name extends string>(
  option: string,
  names: readonly Name[],
): (text: string) => Name {
  return (text) => {
    const found = names.find((name) => name.toLowerCase() === text.toLowerCase());
    if (found !== undefined) return found;
    throw new CliError('usage', `${option}: "${text}" is not one of ${names.join(', ')}${hint(text, names)}`);
  };
}

/** Parses `--format`. sysctl.d(5) is the name of the folder, and also of the format. */
export const parseFormatName = (text: string): Format =>
  parseChoice('--format', FORMATS)(text.replace(/^sysctl\.d$/u, 'sysctl'));

/** Parses a comma-separated list of kinds. */
export function parseKinds<Kind extends string>(
  option: string,
  kinds: readonly Kind[],
): (text: string) => readonly Kind[] {
  const one = parseChoice(option, kinds);
  return (text) => {
    const parts = text.split(',').map((part) => part.trim());
    return [...new Set(parts.filter((part) => part !== '').map(one))];
  };
}

function hint(text: string, names: readonly string[]): string {
  const nearest = closest(text.toLowerCase(), [...names]);
  return distance(text.toLowerCase(), nearest) <= 3 ? `; did you mean ${nearest}?` : '';
}

/** With the other filters, this fits into the 64 KiB of a request. */
const SEARCH_BYTES_MAX = 63 * 1024;

export function parseSearchText(text: string): string {
  if (Buffer.byteLength(text) <= SEARCH_BYTES_MAX) return text;
  throw new CliError('usage', '--grep: the text is longer than 63 KiB: search for a part of it');
}
