import type { TomlError } from 'smol-toml';

const TOML_HINTS: readonly (readonly [RegExp, string])[] = [
  [/^control characters|^unfinished string/, 'a closing quote is probably missing'],
  [/^invalid value|numeric literal/, 'text needs quotes'],
];

/** Returns one line without the place, and what the error usually means. */
export function tomlReason({ message }: TomlError): string {
  const reason = message.split('\n')[0]?.replace(/^Invalid TOML document: /, '') ?? '';
  const hint = TOML_HINTS.find(([pattern]) => pattern.test(reason))?.[1];
  return hint === undefined ? reason : `${reason}: ${hint}`;
}
