/** Lists the exports of all entry points, with every type that they mention. */
import ts from 'typescript';
import { hasFlag, hasTag, isDeprecatedInternal, isInternal, original, type Sources } from '../sources.ts';
import { TypeWriter } from './type-writer.ts';

interface Export {
  /** For example `raft-core/testing:MemoryLog`. */
  readonly name: string;
  readonly symbol: ts.Symbol;
  readonly isPublic: boolean;
  /** False for a class behind `export type`: no program can call its constructor or its static methods. */
  readonly hasValue: boolean;
}

/** Returns true if `export type` or `import type` is on the way from an entry point to the declaration. */
function isTypeOnly(checker: ts.TypeChecker, symbol: ts.Symbol | undefined): boolean {
  if (symbol === undefined || !hasFlag(symbol, ts.SymbolFlags.Alias)) return false;
  return (
    symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) === true ||
    isTypeOnly(checker, checker.getImmediateAliasedSymbol(symbol))
  );
}

function allExports({ program, entryPoints }: Sources): Export[] {
  const checker = program.getTypeChecker();
  const exportsOf = (module: ts.Symbol | undefined, prefix: string): Export[] =>
    (module === undefined ? [] : checker.getExportsOfModule(module)).flatMap((exported) => {
      const [name, symbol] = [prefix + exported.name, original(checker, exported)];
      const isPublic = !isInternal(checker, exported) && !isDeprecatedInternal(exported);
      const hasValue = hasFlag(symbol, ts.SymbolFlags.Value) && !isTypeOnly(checker, exported);
      return isPublic && hasFlag(symbol, ts.SymbolFlags.Module)
        ? exportsOf(symbol, `${name}.`)
        : [{ name, symbol, isPublic, hasValue }];
    });
  const all = [...entryPoints].flatMap(([entry, file]) => {
    const source = program.getSourceFile(file);
    if (source === undefined) throw new Error(`the entry point ${entry} has no source: ${file} is missing`);
    return exportsOf(checker.getSymbolAtLocation(source), `${entry}:`);
  });
  return all.sort((left, right) => rank(left) - rank(right) || (left.name < right.name ? -1 : 1));
}

function linesOf(writer: TypeWriter, all: readonly Export[]): string[] {
  for (const { name, symbol } of all) if (hasFlag(symbol, ts.SymbolFlags.Type)) writer.addType(name, symbol);
  for (const { name, symbol, hasValue } of all) if (hasValue) writer.addValue(name, symbol);
  return writer.finish();
}

export function exportLines(sources: Sources): string[] {
  const lines = linesOf(
    new TypeWriter(sources.program.getTypeChecker()),
    allExports(sources).filter(({ isPublic }) => isPublic),
  );
  return [...[...sources.entryPoints.keys()].map((entry) => `entry ${entry}`), ...lines];
}

/** Describes the deprecated internal names with their members. `names` has the lines of `surface/internal-names.txt`. */
export function internalLines(sources: Sources, names: ReadonlySet<string>): string[] {
  const all = allExports(sources);
  const writer = new TypeWriter(sources.program.getTypeChecker(), true);
  for (const { name, symbol, isPublic } of all)
    if (isPublic && hasFlag(symbol, ts.SymbolFlags.Type)) writer.addReference(name, symbol);
  return linesOf(
    writer,
    all.filter(({ name }) => names.has(name.replace(':', ' '))),
  );
}

/** A type can have several names. The name with the lowest rank gets the lines, and the others refer to it. */
function rank({ name, symbol }: Export): number {
  const file = symbol.declarations?.[0]?.getSourceFile().fileName ?? '';
  const isOwnPackage = file.includes(`/${name.replace(/[/:].*/u, '')}/src/`);
  const drawbacks = [hasTag(symbol, 'deprecated'), !isOwnPackage, !name.endsWith(symbol.name)];
  return drawbacks.filter(Boolean).length;
}
