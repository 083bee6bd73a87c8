/** Ansible's filters for strings, and Python's methods of strings. */
import { createHash } from 'node:crypto';
import { isList } from '../filter-limits.ts';
import { checkSize, fail, integerOf, isTrue, itemOf, listOf, stringOf, tuple } from './data.ts';
import {
  binary,
  filter,
  REQUIRED,
  unary,
  variadic,
  type FilterCaller,
  type Filter,
  type Filters,
} from './filter.ts';
import { formatted, joined, jsonOf, parseExactly, textOf, yamlOf } from './formats.ts';
import { matchesIn } from './pattern.ts';

const ofText = (run: (text: string) => unknown): Filter => unary((value) => run(textOf(value)));
const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1).toLowerCase();

function linesOf(text: string): string[] {
  const lines = text.split(/\r\n|[\n\r\v\f\x85\u2028\u2029]/u);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

const stripping = (side: 'left' | 'right' | 'both'): Filter =>
  filter({ chars: null }, ([value, chars]) => {
    const text = Array.from(textOf(value));
    const stripped = new Set(chars === null ? '' : stringOf(chars));
    const stays = (each: string): boolean => (chars === null ? /\S/u.test(each) : !stripped.has(each));
    if (!text.some(stays)) return '';
    return text
      .slice(
        side === 'right' ? 0 : text.findIndex(stays),
        side === 'left' ? undefined : text.findLastIndex(stays) + 1,
      )
      .join('');
  });

const padding = (pad: (text: string, fill: string) => string, fillchar = ' '): Filter =>
  filter({ width: REQUIRED, fillchar }, ([text, width, fill]) => {
    checkSize(integerOf(width) * stringOf(fill).length);
    return pad(stringOf(text), stringOf(fill).repeat(Math.max(0, integerOf(width) - listOf(text).length)));
  });

function split(text: string, separator: string, count: number): string[] {
  const parts = separator === '' ? ['', ...Array.from(text), ''] : text.split(separator);
  return count < 0 || count >= parts.length
    ? parts
    : [...parts.slice(0, count), parts.slice(count).join(separator)];
}

const COMMENT_STYLES: ReadonlyMap<unknown, readonly [beginning: string, decoration: string, end: string]> =
  new Map([
    ['plain', ['', '# ', '']],
    ['erlang', ['', '% ', '']],
    ['c', ['', '// ', '']],
    ['cblock', ['/*', ' * ', ' */']],
    ['xml', ['<!--', ' - ', '-->']],
  ]);

function comment([
  text,
  style,
  decoration,
  prefix,
  postfix,
  before,
  after,
  beginning,
  end,
]: readonly unknown[]): string {
  const usual =
    COMMENT_STYLES.get(style) ?? fail('unknown style of comment: use plain, c, cblock, erlang or xml');
  const mark = stringOf(decoration ?? usual[1]);
  const bare = mark.trimEnd();
  const times = (line: unknown, count: unknown): string[] => {
    checkSize(integerOf(count));
    return Array.from({ length: integerOf(count) }, () => stringOf(line));
  };
  return joined(
    [
      ...[stringOf(beginning ?? usual[0])].filter(Boolean),
      ...times(prefix ?? bare, before)
        .filter(Boolean)
        .map((line) => (line === '\n' ? '' : line)),
      (mark + joined(stringOf(text).split('\n'), `\n${mark}`)).replaceAll(`${mark}\n`, () => `${bare}\n`),
      ...times(postfix ?? bare, after),
      ...[stringOf(end ?? usual[2])].filter(Boolean),
    ],
    '\n',
  );
}

const SEARCH = { pattern: REQUIRED, ignorecase: false, multiline: false };
const search = (
  [text, pattern, ...flags]: readonly unknown[],
  { charge }: FilterCaller,
): ReturnType<typeof matchesIn> =>
  matchesIn(
    textOf(text),
    stringOf(pattern),
    flags.map((flag) =>
      typeof flag === 'string' ? fail('groups are not supported here: use regex_replace') : isTrue(flag),
    ),
    charge,
  );

function regexReplace(
  [value, pattern, replacement, ...flags]: readonly unknown[],
  caller: FilterCaller,
): string {
  const text = textOf(value);
  const parts = stringOf(replacement).split(/(\\(?:g<\d+>|\d+|[a-zA-Z\\]))/u);
  const escapes: Readonly<Record<string, string>> = { '\\n': '\n', '\\t': '\t', '\\r': '\r', '\\\\': '\\' };
  let [result, done] = ['', 0];
  for (const { start, end, groups } of search([text, pattern, ...flags], caller)) {
    result += text.slice(done, start);
    caller.charge(parts.length / 4);
    for (const [at, part] of parts.entries()) {
      const group = Number(/(?<=g<)\d+|(?<=\\)[1-9]\d?$/u.exec(part)?.[0]);
      if (at % 2 === 0) result += part;
      else
        result +=
          group < groups.length
            ? (groups[group] ?? '')
            : (escapes[part] ?? fail('unsupported escape in a replacement: use \\1'));
      checkSize(result.length);
    }
    done = end;
  }
  return result + text.slice(done);
}

const toJson: Filter['run'] = ([value, indent, sorts]) =>
  jsonOf(value, indent === null ? null : integerOf(indent), isTrue(sorts));
const toYaml = (usualIndent: number, isCompact: boolean): Filter =>
  filter({ indent: usualIndent, sort_keys: true, width: 80 }, ([value, indent, sorts, width]) =>
    yamlOf(value, integerOf(indent), isTrue(sorts), integerOf(width), isCompact),
  );
const choices = (value: unknown): readonly string[] => (isList(value) ? value : [value]).map(stringOf);

export const TEXT_FILTERS: Filters = {
  string: unary(textOf),
  append: binary((a, b) => textOf(a) + textOf(b)),
  lower: ofText((text) => text.toLowerCase()),
  upper: ofText((text) => text.toUpperCase()),
  capitalize: ofText((text) =>
    text.charAt(0).toUpperCase().length > 1
      ? fail('this letter has no single capital: use replace')
      : capitalized(text),
  ),
  title: ofText((text) => text.replaceAll(/[^-\s({[<]+/gu, capitalized)),
  trim: stripping('both'),
  lstrip: stripping('left'),
  rstrip: stripping('right'),
  ljust: padding((text, fill) => text + fill),
  rjust: padding((text, fill) => fill + text),
  zfill: padding((text, fill) => text.replace(/^[-+]?/u, (sign) => sign + fill), '0'),
  startswith: binary((text, start) => choices(start).some((each) => stringOf(text).startsWith(each))),
  endswith: binary((text, end) => choices(end).some((each) => stringOf(text).endsWith(each))),
  find: binary((text, part) => {
    const at = stringOf(text).indexOf(stringOf(part));
    return at < 0 ? at : listOf(stringOf(text).slice(0, at)).length;
  }),
  replace: filter({ old: REQUIRED, new: REQUIRED, count: -1 }, ([text, old, fresh, count]) =>
    joined(split(textOf(text), textOf(old), integerOf(count)), textOf(fresh)),
  ),
  split: filter({ sep: null, maxsplit: -1 }, ([text, separator, count]) => {
    if (isTrue(separator)) return split(stringOf(text), stringOf(separator), integerOf(count));
    return count === -1
      ? stringOf(text).split(/\s+/u).filter(Boolean)
      : fail('split with a limit needs a separator');
  }),
  splitlines: unary((text) => linesOf(stringOf(text))),
  indent: filter({ width: 4, first: false, blank: false }, ([text, width, first, blank]) => {
    const lines = linesOf(`${stringOf(text)}\n`);
    checkSize(lines.length * (typeof width === 'string' ? width.length : integerOf(width)));
    const margin = typeof width === 'string' ? width : ' '.repeat(Math.max(0, integerOf(width)));
    return lines
      .map((line, at) => ((at === 0 ? isTrue(first) : line !== '' || isTrue(blank)) ? margin + line : line))
      .join('\n');
  }),
  comment: filter(
    {
      style: 'plain',
      decoration: null,
      prefix: null,
      postfix: null,
      prefix_count: 1,
      postfix_count: 1,
      beginning: null,
      end: null,
    },
    comment,
  ),
  format: variadic(([pattern, ...values]) => formatted(textOf(pattern), values)),
  format_braces: variadic(([pattern, ...values]) => {
    let [next, size] = [0, 0];
    return stringOf(pattern).replaceAll(/\{\{|\}\}|\{(\d*)\}|[{}]/gu, (token, index: string | undefined) => {
      if (index === undefined)
        return token[1] ?? fail('unsupported placeholder: use {} or the filter format');
      const text = textOf(itemOf(values, index === '' ? next++ : Number(index)));
      checkSize((size += text.length));
      return text;
    });
  }),
  quote: unary((value) => {
    const text = textOf(value ?? '');
    return /^[\w@%+=:,./-]+$/u.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
  }),
  basename: unary((path) => stringOf(path).split('/').at(-1)),
  dirname: unary((path) =>
    stringOf(path)
      .slice(0, stringOf(path).lastIndexOf('/') + 1)
      .replace(/(?<=[^/])\/+$/u, ''),
  ),
  b64encode: ofText((text) => Buffer.from(text).toString('base64')),
  b64decode: ofText((text) => {
    const decoded = Buffer.from(text, 'base64').toString();
    return Buffer.from(decoded).toString('base64') === text.replaceAll(/\s/gu, '')
      ? decoded
      : fail('expected UTF-8 in base64');
  }),
  hash: filter({ hashtype: 'sha1' }, ([text, type]) =>
    /^(?:md5|sha(?:1|256|384|512))$/u.test(stringOf(type))
      ? createHash(stringOf(type)).update(textOf(text)).digest('hex')
      : fail('unknown hash: use sha256'),
  ),
  to_json: filter({ indent: null, sort_keys: false }, toJson),
  to_nice_json: filter({ indent: 4, sort_keys: true }, toJson),
  tojson: unary((value) =>
    jsonOf(value, null, true, true).replaceAll(
      /[<>&']/gu,
      (sign) => `\\u00${sign.charCodeAt(0).toString(16)}`,
    ),
  ),
  from_json: unary((text) => parseExactly(stringOf(text))),
  to_yaml: toYaml(2, true),
  to_nice_yaml: toYaml(4, false),
  regex_escape: ofText((text) => text.replaceAll(/[()[\]{}?*+\-|^$\\.&~# \t-\r]/gu, '\\$&')),
  regex_replace: filter(
    { pattern: REQUIRED, replacement: '', ignorecase: false, multiline: false },
    regexReplace,
  ),
  regex_search: filter(SEARCH, (values, caller) => search(values, caller).next().value?.groups[0] ?? null),
  regex_findall: filter({ pattern: REQUIRED }, (values, caller) =>
    Array.from(search(values, caller), ({ groups }) =>
      groups.length > 2 ? tuple(...groups.slice(1).map((group) => group ?? '')) : (groups.at(-1) ?? ''),
    ),
  ),
  urlencode: unary((text) =>
    stringOf(text).replaceAll(/[^\w.~/-]/gu, (sign) =>
      Buffer.from(sign).toString('hex').toUpperCase().replaceAll(/../gu, '%$&'),
    ),
  ),
  is_match: filter(SEARCH, (values, caller) => search(values, caller).next().value?.start === 0),
  is_search: filter(SEARCH, (values, caller) => search(values, caller).next().done !== true),
};
