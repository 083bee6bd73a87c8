/** Reads the internal names that the main entry point of a package still exports. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const DEPRECATED_INTERNALS = 'src/deprecated-internals.ts';

/** Returns the exports and imports in a list such as `a, type B, c as d`, each with its two names. */
export const specifiersIn = (list: string): { readonly from: string; readonly to: string }[] =>
  Array.from(list.matchAll(/(?:type )?([\w$*]+)(?: as ([\w$]+))?/gu), ([, from = '', to = from]) => ({
    from,
    to,
  }));

export function deprecatedInternals(directory: string): string[] {
  const file = join(directory, DEPRECATED_INTERNALS);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const lists = Array.from(
    text.matchAll(/^export (?:type )?(\{[^}]*\}|\* as \w+)/gmu),
    ([, list = '']) => list,
  );
  return specifiersIn(lists.join()).map(({ to }) => to);
}

/** Marks these exports of a declaration file. TypeScript reads the tag only directly before an exported name. */
export function withDeprecations(declarations: string, names: readonly string[]): string {
  const tag =
    '/** @deprecated This name is internal, and its type and behavior can change in any release. */';
  return declarations.replace(/(?<=^export (?:type )?\{)[^}]+/gmu, (list) =>
    list
      .split(',')
      .map((each) => (names.includes(specifiersIn(each)[0]?.to ?? '') ? `\n${tag}\n${each}` : each))
      .join(),
  );
}
