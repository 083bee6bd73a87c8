/** Finds the public names of a package for which an editor shows no text. */
import ts from 'typescript';

const MEMBER = ts.SymbolFlags.Property | ts.SymbolFlags.Method | ts.SymbolFlags.Accessor;

/** Checks the exports of the files, and the members of their classes and interfaces. */
export function namesWithoutHoverText(entries: readonly string[]): readonly string[] {
  const program = ts.createProgram(entries, {
    module: ts.ModuleKind.NodeNext,
    // A member inherits the text of its interface, which can be in another package.
    customConditions: ['@pact-journal/source'],
    noLib: true,
    types: [],
  });
  const checker = program.getTypeChecker();
  const isSilent = (symbol: ts.Symbol): boolean => symbol.getDocumentationComment(checker).length === 0;
  const exported = entries.flatMap((entry) => {
    const file = program.getSourceFile(entry);
    const module = file && checker.getSymbolAtLocation(file);
    if (module === undefined) throw new Error(`${entry} is not a module`);
    return checker.getExportsOfModule(module);
  });
  return exported
    .map((symbol) =>
      (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol),
    )
    .flatMap((symbol) => {
      const members = [...(symbol.members?.values() ?? []), ...(symbol.exports?.values() ?? [])].filter(
        ({ flags, name }) => (flags & MEMBER) !== 0 && !name.startsWith('#') && name !== 'prototype',
      );
      return [
        ...(isSilent(symbol) ? [symbol.name] : []),
        ...members.filter(isSilent).map(({ name }) => `${symbol.name}.${name}`),
      ];
    });
}
