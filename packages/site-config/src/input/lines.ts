/** Adds the line to an error about a value. The parsers keep no positions, so the file is parsed again after an error. */
import { isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from 'yaml';
import { isSiteConfigError, SiteConfigError } from '../errors.ts';
import { isTable } from './fields/values.ts';
import { parseFormat, type Format } from './formats.ts';
import { withUnixLines, type InputText } from './input.ts';
import { tomlKeysIn, type LocatedKey } from './toml-keys.ts';

/** The parsers with positions need several hundred times the size of a file in memory. An error still names the keys. */
const LOCATED_LENGTH_MAX = 2 ** 20;

/** Returns the result of `read`. Its errors must name the file, and then the keys that lead to the value. */
export async function withLines<Result>(
  input: InputText,
  format: Format,
  read: () => Result,
): Promise<Result> {
  try {
    return read();
  } catch (error) {
    if (!isSiteConfigError(error)) throw error;
    throw new SiteConfigError(error.code, await withLine(input, format, error.message), { cause: error });
  }
}

/** Returns the message unchanged if it names no key of the file, or if the file is very large. */
export async function withLine(input: InputText, format: Format, message: string): Promise<string> {
  if (!message.startsWith(`${input.name}: `) || input.text.length > LOCATED_LENGTH_MAX) return message;
  const place = message.slice(input.name.length + 2);
  const keys = await keysIn(withUnixLines(input).text, format).catch(() => []);
  const [best] = keys
    .filter(({ path }) => spellingsOf(path).some((each) => beginsWith(place, each)))
    .sort((a, b) => b.path.join('.').length - a.path.join('.').length);
  return best === undefined ? message : `${message} (line ${String(best.line)})`;
}

/** A later check names an item by its kind and its canonical key, also if it stands in `remove`. */
const spellingsOf = (path: readonly string[]): readonly (readonly string[])[] => [
  path,
  path
    .filter((name, at) => name !== 'remove' || at !== path.length - 3)
    .map((name) => name.replace(/(?<=.)\/$/u, '')),
];

function beginsWith(place: string, path: readonly string[]): boolean {
  let rest = place;
  for (const name of path) {
    const separator = rest.startsWith(name)
      ? /^(?:: (?:unknown attribute ")?|[ ."]|(?=\[))/u.exec(rest.slice(name.length))
      : null;
    if (separator === null) return false;
    rest = rest.slice(name.length + separator[0].length);
  }
  return true;
}

async function keysIn(text: string, format: Format): Promise<readonly LocatedKey[]> {
  if (format === 'toml') return tomlKeysIn(text);
  if (format === 'sysctl' || format === 'fstab')
    return text
      .split('\n')
      .flatMap((line, at) => (/^\s*[^\s#;]/u.test(line) ? keysOfLine(line, at + 1, format) : []));
  const lineCounter = new LineCounter();
  return [...yamlKeys(parseDocument(text, { lineCounter, uniqueKeys: false }).contents, [], lineCounter)];
}

function keysOfLine(text: string, line: number, format: Format): readonly LocatedKey[] {
  return Object.entries(parseFormat({ name: '', text }, format, 'a line') ?? {}).flatMap(([kind, items]) =>
    Object.keys(isTable(items) ? items : {}).map((key) => ({ path: [kind, key], line })),
  );
}

function* yamlKeys(node: unknown, parent: readonly string[], lines: LineCounter): Generator<LocatedKey> {
  for (const [at, item] of (isSeq(node) ? node.items.filter(isNode) : []).entries()) {
    const line = lines.linePos(item.range?.[0] ?? 0).line;
    const key = isMap(item) ? item.get('key') : isScalar(item) && item.value;
    // An error names an item of a delta by its position, or by its key.
    if (typeof key === 'string') yield { path: [...parent, key], line };
    yield { path: [...parent, `[${String(at)}]`], line };
    yield* yamlKeys(item, [...parent, `[${String(at)}]`], lines);
  }
  for (const { key, value } of isMap(node) ? node.items : []) {
    if (!isScalar(key)) continue;
    const path = [...parent, key.source ?? String(key.value)];
    yield { path, line: lines.linePos(key.range?.[0] ?? 0).line };
    yield* yamlKeys(value, path, lines);
  }
}
