/** Lists the exports of all entry points, with every type that they mention. */
import ts from 'typescript';
import { hasFlag, hasTag, isDeprecatedInternal, isInternal, original, type Sources } from '../sources.ts';
import { TypeWriter } from './type-writer.ts';

interface Export {
  /** For example `raft-core/testing:MemoryLog`. */
  readonly name: string;
  readonly symbol: ts.Symbol;
}

export function exportLines({ program, entryPoints }: Sources): string[] {
  const checker = program.getTypeChecker();
  const exportsOf = (module: ts.Symbol | undefined, prefix: string): Export[] =>
    (module === undefined ? [] : checker.getExportsOfModule(module)).flatMap((exported) => {
      const [name, symbol] = [prefix + exported.name, original(checker, exported)];
      if (isInternal(checker, exported) || isDeprecatedInternal(exported)) return [];
      return hasFlag(symbol, ts.SymbolFlags.Module) ? exportsOf(symbol, `${name}.`) : [{ name, symbol }];
    });
  const all = [...entryPoints].flatMap(([entry, file]) => {
    const source = program.getSourceFile(file);
    if (source === undefined) throw new Error(`the entry point ${entry} has no source: ${file} is missing`);
    return exportsOf(checker.getSymbolAtLocation(source), `${entry}:`);
  });
  all.sort((left, right) => rank(left) - rank(right) || (left.name < right.name ? -1 : 1));

  const writer = new TypeWriter(checker);
  for (const { name, symbol } of all) if (hasFlag(symbol, ts.SymbolFlags.Type)) writer.addType(name, symbol);
  for (const { name, symbol } of all)
    if (hasFlag(symbol, ts.SymbolFlags.Value)) writer.addValue(name, symbol);
  return [...[...entryPoints.keys()].map((entry) => `entry ${entry}`), ...writer.finish()];
}

/** A type can have several names. The name with the lowest rank gets the lines, and the others refer to it. */
function rank({ name, symbol }: Export): number {
  const file = symbol.declarations?.[0]?.getSourceFile().fileName ?? '';
  const isOwnPackage = file.includes(`/${name.replace(/[/:].*/u, '')}/src/`);
  const drawbacks = [hasTag(symbol, 'deprecated'), !isOwnPackage, !name.endsWith(symbol.name)];
  return drawbacks.filter(Boolean).length;
}
