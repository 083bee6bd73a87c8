/** Lists the JSON fields of each command, from the types of the values that its action can pass to `out.json`. */
import ts from 'typescript';
import { isForeign, original } from '../sources.ts';
import type { Action } from './commands.ts';
import { fieldsOfValue } from './json-value.ts';

export function jsonLines(program: ts.Program, actions: readonly Action[]): string[] {
  const reader = new OutputReader(program.getTypeChecker());
  return actions.flatMap(({ command, calls }) => {
    const roots = calls.flatMap(({ file, line, column }) => {
      const source = program.getSourceFile(file);
      if (source === undefined || !isCommandLine(source)) return [];
      return callAt(source, source.getPositionOfLineAndCharacter(line - 1, column - 1))?.arguments ?? [];
    });
    return reader.fieldsPrintedBy(roots).map((field) => `json ${command} ${field}`);
  });
}

const isCommandLine = (node: ts.Node): boolean =>
  !isForeign(node) && /\/(?:src\/cli|journal-cli\/src)\//u.test(node.getSourceFile().fileName);

/** Returns the innermost call around a position. */
function callAt(node: ts.Node, position: number): ts.CallExpression | undefined {
  if (position < node.pos || position >= node.end) return undefined;
  const inner = ts.forEachChild(node, (child) => callAt(child, position));
  return inner ?? (ts.isCallExpression(node) ? node : undefined);
}

/** What one piece of code prints itself, and the functions that it mentions. */
interface Summary {
  readonly fields: string[];
  readonly mentioned: ts.Node[];
}

class OutputReader {
  readonly #checker: ts.TypeChecker;
  readonly #summaries = new Map<ts.Node, Summary>();

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker;
  }

  fieldsPrintedBy(roots: readonly ts.Node[]): string[] {
    const reached = new Set(roots);
    for (const node of reached) for (const next of this.#summaryOf(node).mentioned) reached.add(next);
    return [...reached].flatMap((node) => this.#summaryOf(node).fields);
  }

  #summaryOf(root: ts.Node): Summary {
    const known = this.#summaries.get(root);
    if (known !== undefined) return known;
    const summary: Summary = { fields: [], mentioned: [] };
    const visit = (node: ts.Node): void => {
      if (ts.isTypeNode(node)) return;
      const printed = printedValue(node);
      if (printed !== undefined) summary.fields.push(...fieldsOfValue(this.#checker, printed, ''));
      if (ts.isIdentifier(node)) summary.mentioned.push(...this.#functionsNamedBy(node));
      ts.forEachChild(node, visit);
    };
    visit(root);
    this.#summaries.set(root, summary);
    return summary;
  }

  #functionsNamedBy(name: ts.Identifier): ts.Node[] {
    const { parent } = name;
    // Resolving a property is slow, and only a called one can print.
    if (ts.isPropertyAccessExpression(parent) && parent.name === name && !ts.isCallExpression(parent.parent))
      return [];
    const found = this.#checker.getSymbolAtLocation(name);
    const symbol = found && original(this.#checker, found);
    // The type leads to the function behind `const { name } = await import(...)`.
    const isTakenApart =
      symbol?.valueDeclaration !== undefined && ts.isBindingElement(symbol.valueDeclaration);
    const node = (isTakenApart ? this.#checker.getTypeOfSymbol(symbol).getSymbol() : symbol)
      ?.valueDeclaration;
    if (node === undefined || !isCommandLine(node)) return [];
    const isFunctionVariable = ts.isVariableDeclaration(node) && ts.isFunctionLike(node.initializer);
    return ts.isFunctionLike(node) || isFunctionVariable ? [node] : [];
  }
}

/** Returns the argument of `out.json(...)`, or of a `JSON.stringify(...)` inside another call of `out`. */
function printedValue(node: ts.Node): ts.Node | undefined {
  if (!ts.isCallExpression(node)) return undefined;
  const calls = (call: ts.Node, pattern: RegExp): boolean =>
    ts.isCallExpression(call) && pattern.test(call.expression.getText());
  const isPrinted =
    calls(node, /\bout\.json$/u) ||
    (calls(node, /^JSON\.stringify$/u) &&
      ts.findAncestor(node, (each) => calls(each, /\bout\.raw$/u)) !== undefined);
  return isPrinted ? node.arguments[0] : undefined;
}
