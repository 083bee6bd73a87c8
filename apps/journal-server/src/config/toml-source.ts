import { readFile } from 'node:fs/promises';
import { parse, TomlError } from 'smol-toml';
import { tomlKeysIn, tomlReason, type LocatedKey } from '@pact-journal/site-config/internal/text';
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
  const table = parseToml(path, source);
  // A second parser finds the lines. If it refuses the text, the messages only lack them.
  const keys = await tomlKeysIn(source).catch(() => []);
  return { path, table, where: (keyPath) => locate(path, keys, keyPath) };
}

/** Parses TOML text. `path` is only used in messages. Throws a {@link ConfigError} with the code `syntax`. */
function parseToml(path: string, source: string): TomlSource['table'] {
  try {
    return parse(source);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const message = `invalid TOML: ${tomlReason(error)}`;
    const where = `${path}:${String(error.line)}:${String(error.column)}`;
    throw new ConfigError([{ code: 'syntax', where, message }], { cause: error });
  }
}

/** Returns the place of a key, or of the nearest key above it. A number in `keyPath` is a position in an array. */
function locate(path: string, keys: readonly LocatedKey[], keyPath: readonly string[]): string {
  const wanted = keyPath.map((part) => part.replace(/^\d+$/u, '[$&]'));
  const [nearest] = keys
    .filter((key) => key.path.every((part, at) => part === wanted[at]))
    .sort((one, other) => other.path.length - one.path.length);
  return nearest === undefined ? path : `${path}:${String(nearest.line)}`;
}
