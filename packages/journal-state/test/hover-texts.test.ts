import { join } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';

const source = join(import.meta.dirname, '..', 'src');
const entries = ['', 'node', 'properties', 'testing'].map((folder) => join(source, folder, 'index.ts'));

it('each public name, and each member of a public class, has a hover text', () => {
  const program = ts.createProgram(entries, { module: ts.ModuleKind.NodeNext, noLib: true, types: [] });
  const checker = program.getTypeChecker();
  const isCurrent = (symbol: ts.Symbol): boolean =>
    !symbol.name.startsWith('#') &&
    symbol.declarations?.[0]?.getSourceFile().fileName.endsWith('deprecated-internals.ts') !== true &&
    !symbol.getJsDocTags(checker).some(({ name }) => name === 'deprecated' || name === 'internal');
  const exported = entries
    .flatMap((entry) => program.getSourceFile(entry) ?? [])
    .flatMap((file) => checker.getSymbolAtLocation(file) ?? [])
    .flatMap((module) => checker.getExportsOfModule(module))
    .filter(isCurrent)
    .map((symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
    .filter(isCurrent);
  const members = exported
    .filter(({ flags }) => flags & ts.SymbolFlags.Class)
    .flatMap((symbol) => checker.getDeclaredTypeOfSymbol(symbol).getProperties())
    .filter(isCurrent);
  const missing = [...exported, ...members].filter(
    (symbol) => symbol.getDocumentationComment(checker).length === 0,
  );
  expect(exported.map(({ name }) => name)).toEqual(expect.arrayContaining(['JournalState', 'aCommit']));
  expect(missing.map(({ name }) => name)).toEqual([]);
});
