/** Finds names in the application's sources that the running program does not list. */
import ts from 'typescript';
import { isForeign } from '../sources.ts';

export interface Literals {
  /** Environment variables and alarm codes. */
  readonly lines: readonly string[];
  /** Texts that could be HTTP paths. */
  readonly paths: readonly string[];
}

export function findLiterals(program: ts.Program): Literals {
  const checker = program.getTypeChecker();
  const lines = new Set<string>();
  const paths = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node)) {
      if (/^PACT_[A-Z_]*[A-Z]$/u.test(node.text)) lines.add(`variable ${node.text}`);
      if (/^\/(?:[a-z][\w./-]*)?$/u.test(node.text)) paths.add(node.text);
    } else if (ts.isTypeAliasDeclaration(node) && node.name.text === 'AlarmCode') {
      const codes = checker.getTypeAtLocation(node);
      for (const code of codes.isUnion() ? codes.types : [])
        if (code.isStringLiteral()) lines.add(`alarm ${code.value}`);
    }
    ts.forEachChild(node, visit);
  };
  for (const file of program.getSourceFiles())
    if (!isForeign(file) && !file.fileName.includes('/src/gen/')) visit(file);
  return { lines: [...lines], paths: [...paths] };
}
