/** Loads the sources of a checkout into the TypeScript compiler. The checkout must be installed, but not built. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { DEPRECATED_INTERNALS } from '../lib/deprecated-internals.ts';

export const SOURCE_CONDITION = '@pact-journal/source';

export interface Sources {
  readonly program: ts.Program;
  /** The source file of each entry point, by a name such as `raft-core/testing`. */
  readonly entryPoints: ReadonlyMap<string, string>;
}

interface Manifest {
  readonly private?: boolean;
  readonly exports?: Readonly<Record<string, string | null | Readonly<Record<string, unknown>>>>;
}

/** Loads the entry points of all published packages, and the files in `more`. */
export function loadSources(checkout: string, more: readonly string[] = []): Sources {
  const entryPoints = new Map(['packages', 'apps'].flatMap((group) => entryPointsIn(join(checkout, group))));
  const program = ts.createProgram([...entryPoints.values(), ...more], {
    target: ts.ScriptTarget.ES2023,
    lib: ['lib.es2023.d.ts'],
    module: ts.ModuleKind.NodeNext,
    customConditions: [SOURCE_CONDITION],
    types: ['node'],
    typeRoots: [join(checkout, 'node_modules/@types')],
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    allowImportingTsExtensions: true,
    noEmit: true,
  });
  return { program, entryPoints };
}

function entryPointsIn(group: string): [string, string][] {
  const names = existsSync(group) ? readdirSync(group).sort() : [];
  return names.flatMap((name) => {
    const file = join(group, name, 'package.json');
    const manifest = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Manifest) : {};
    if (manifest.private === true) return [];
    return Object.entries(manifest.exports ?? {}).flatMap(([path, target]): [string, string][] => {
      const source = typeof target === 'object' ? target?.[SOURCE_CONDITION] : undefined;
      if (typeof source !== 'string' || /^\.\/internal(?:\/|$)/u.test(path)) return [];
      return [[name + path.slice(1), join(group, name, source)]];
    });
  });
}

/** Returns true for a declaration of the language, of Node or of a dependency. */
export function isForeign(node: ts.Node): boolean {
  return node.getSourceFile().fileName.includes('/node_modules/');
}

/** Returns true if the comment of a declaration, or of the `export` statement that names it, has the tag. */
export function hasTag(symbol: ts.Symbol | undefined, tag: 'internal' | 'deprecated'): boolean {
  const tags =
    symbol?.declarations?.flatMap((node) =>
      ts.getJSDocTags(ts.findAncestor(node, ts.isExportDeclaration) ?? node),
    ) ?? [];
  return tags.some(({ tagName }) => tagName.text === tag);
}

/** Returns true if an export, or the declaration that it names, has the tag `@internal`. */
export const isInternal = (checker: ts.TypeChecker, exported: ts.Symbol): boolean =>
  hasTag(exported, 'internal') || hasTag(original(checker, exported), 'internal');

export const isDeprecatedInternal = ({ declarations = [] }: ts.Symbol): boolean =>
  declarations.some((node) => node.getSourceFile().fileName.endsWith(DEPRECATED_INTERNALS));

export const hasFlag = ({ flags }: { readonly flags: number }, mask: number): boolean => (flags & mask) !== 0;

/** Follows imports and exports to the symbol that they name. */
export function original(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return hasFlag(symbol, ts.SymbolFlags.Alias) ? checker.getAliasedSymbol(symbol) : symbol;
}
