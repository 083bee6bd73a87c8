/** Adds the line to an error about a value. The parsers keep no positions, so the file is parsed again after an error. */
import type { AST } from 'toml-eslint-parser';
import { isMap, isScalar, LineCounter, parseDocument } from 'yaml';
import { isSiteConfigError, SiteConfigError } from '../errors.ts';
import type { Format } from './formats.ts';
import { withUnixLines, type InputText } from './input.ts';

interface Key {
  readonly path: readonly string[];
  readonly line: number;
}

/** Returns the result of `read`. Its errors must name the file, and then the keys that lead to the value. */
export async function withLines<Result>(
  input: InputText,
  format: Format,
  read: () => Result,
): Promise<Result> {
  try {
    return read();
  } catch (error) {
    if (!isSiteConfigError(error) || !error.message.startsWith(`${input.name}: `)) throw error;
    const place = error.message.slice(input.name.length + 2);
    const keys = await keysIn(withUnixLines(input).text, format).catch(() => []);
    const [best] = keys
      .filter(({ path }) => beginsWith(place, path))
      .sort((a, b) => b.path.join('.').length - a.path.join('.').length);
    if (best === undefined) throw error;
    throw new SiteConfigError(error.code, `${error.message} (line ${String(best.line)})`, { cause: error });
  }
}

function beginsWith(place: string, path: readonly string[]): boolean {
  let rest = place;
  for (const name of path) {
    const separator = rest.startsWith(name) ? /^(?:: |[ .])/u.exec(rest.slice(name.length)) : null;
    if (separator === null) return false;
    rest = rest.slice(name.length + separator[0].length);
  }
  return true;
}

async function keysIn(text: string, format: Format): Promise<readonly Key[]> {
  if (format === 'toml') {
    const { parseTOML } = await import('toml-eslint-parser');
    return [...tomlKeys(parseTOML(text).body[0].body, [])];
  }
  if (format !== 'yaml' && format !== 'json') return [];
  const lineCounter = new LineCounter();
  return [...yamlKeys(parseDocument(text, { lineCounter, uniqueKeys: false }).contents, [], lineCounter)];
}

function* tomlKeys(
  nodes: readonly (AST.TOMLKeyValue | AST.TOMLTable)[],
  parent: readonly string[],
): Generator<Key> {
  for (const node of nodes) {
    const path = [...parent];
    for (const key of node.key.keys) {
      path.push(key.type === 'TOMLBare' ? key.name : key.value);
      yield { path: [...path], line: key.loc.start.line };
    }
    if (node.type === 'TOMLTable') yield* tomlKeys(node.body, path);
    else if (node.value.type === 'TOMLInlineTable') yield* tomlKeys(node.value.body, path);
  }
}

function* yamlKeys(node: unknown, parent: readonly string[], lines: LineCounter): Generator<Key> {
  for (const { key, value } of isMap(node) ? node.items : []) {
    if (!isScalar(key)) continue;
    const path = [...parent, key.source ?? String(key.value)];
    yield { path, line: lines.linePos(key.range?.[0] ?? 0).line };
    yield* yamlKeys(value, path, lines);
  }
}
