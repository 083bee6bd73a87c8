import { readFile } from 'node:fs/promises';
import { parse, TomlError } from 'smol-toml';
import { tomlReason } from '@pact-journal/site-config/internal/text';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { ConfigError } from './errors.ts';

/** A parsed TOML file that can return the line of a key. */
export interface TomlSource {
  readonly path: string;
  readonly table: Readonly<Record<string, unknown>>;
  /** Returns `PATH:LINE`, or `PATH` if the line is not found. */
  where(keyPath: readonly string[]): string;
}

/** Reads and parses a TOML file. Throws a {@link ConfigError} with the code `unreadable` or `syntax`. */
export async function readToml(path: string): Promise<TomlSource> {
  let source: string;
  try {
    source = await readFile(path, 'utf8');
  } catch (error) {
    const reason = systemCode(error) ?? 'unknown error';
    throw new ConfigError(
      [
        {
          code: 'unreadable',
          where: path,
          message: `cannot read this configuration file (${reason}): check the path, or use another file with --config`,
        },
      ],
      { cause: error },
    );
  }
  return parseToml(path, source);
}

/** Parses TOML text. `path` is only used in messages. Throws a {@link ConfigError} with the code `syntax`. */
export function parseToml(path: string, source: string): TomlSource {
  try {
    return { path, table: parse(source), where: (keyPath) => locate(path, source, keyPath) };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const message = `invalid TOML: ${tomlReason(error)}`;
    const where = `${path}:${String(error.line)}:${String(error.column)}`;
    throw new ConfigError([{ code: 'syntax', where, message }], { cause: error });
  }
}

/**
 * Finds the line of a key by searching headers and assignments. For unusual forms, such as a key in an inline table,
 * it returns the line of the nearest table or key above.
 */
function locate(path: string, source: string, keyPath: readonly string[]): string {
  const wanted = keyPath.filter((part) => !/^\d+$/.test(part));
  let header: readonly string[] = [];
  let nearest: { readonly line: number; readonly depth: number } | undefined;
  for (const [index, text] of source.split('\n').entries()) {
    const headerText = /^\s*\[\[?([^\]]+)\]\]?\s*(#.*)?$/.exec(text)?.[1];
    const keyText = /^\s*([\w."'-]+)\s*=/.exec(text)?.[1];
    if (headerText !== undefined) header = splitKey(headerText);
    const here =
      headerText !== undefined
        ? header
        : keyText !== undefined
          ? [...header, ...splitKey(keyText)]
          : undefined;
    if (here === undefined || here.length > wanted.length || !here.every((part, at) => part === wanted[at]))
      continue;
    if (nearest === undefined || here.length > nearest.depth)
      nearest = { line: index + 1, depth: here.length };
  }
  return nearest === undefined ? path : `${path}:${String(nearest.line)}`;
}

function splitKey(text: string): readonly string[] {
  return text.split('.').map((part) => part.trim().replace(/^["']|["']$/g, ''));
}
