/**
 * Finds the options in source code, and the program that gets each one.
 *
 * An option belongs to the last known program before it: in its command of a shell script, or else in its statement. If the
 * statement has none and declares a variable, the statements that use this variable decide.
 */
import ts from 'typescript';

export interface PassedOption {
  /** Undefined if the code around the option names no known program. */
  readonly program: string | undefined;
  /** Without its value. `--…` has a computed name. */
  readonly option: string;
}

type IsProgram = (word: string) => boolean;

/** Stands for an expression in a template. */
const VALUE = '…';
const OPTION = /^(?:--?[A-Za-z]|--…)[\w…-]*/u;
/** The outer command continues after it. */
const SUBSTITUTION = /\$\([^()]*\)/gu;
/** Messages recommend options of `pact-journal` and `pact-node` with these words. */
const ADVICE = /^(?:add|and|option|or|pass|with|without)$/u;

/** Returns the options in a shell script, or in a message that quotes a command. */
export function optionsInScript(script: string, isProgram: IsProgram): readonly PassedOption[] {
  const substitutions = script.match(SUBSTITUTION) ?? [];
  const commands = [script.replaceAll(SUBSTITUTION, VALUE), ...substitutions]
    .join('\n')
    .replaceAll(/^\s*#.*|\\\n/gmu, ' ')
    .replaceAll(/\[\[ .*? \]\]/gu, (test) => test.replaceAll(/&&|\|\|/gu, ' '))
    .replaceAll(/\[\[? /gu, ';test ')
    .split(/[\n;|`]|&&|\$\(|<\(/u);
  return commands.flatMap((command) => {
    const words = command.split(/[\s'"()]+|:\+/u);
    let program: string | undefined;
    return words.flatMap((word, at) => {
      const name = word.replace(/^\/.*\//u, '');
      if (isProgram(name)) program = name;
      const option = OPTION.exec(word)?.[0];
      const isAdvice = program === undefined && ADVICE.test(words[at - 1] ?? '');
      return option === undefined || isAdvice ? [] : { program, option };
    });
  });
}

function textOf(node: ts.Node): string | undefined {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isTemplateExpression(node)) return undefined;
  return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join(VALUE);
}

function descendantsOf(node: ts.Node): readonly ts.Node[] {
  const found: ts.Node[] = [];
  const visit = (each: ts.Node): void => {
    found.push(each);
    each.forEachChild(visit);
  };
  visit(node);
  return found;
}

/** A function with the name of a program, such as `systemctl`, runs that program. */
const nameIn = (node: ts.Node): string | undefined =>
  ts.isIdentifier(node) && ts.isCallExpression(node.parent) && node.parent.expression === node
    ? node.text
    : textOf(node);

function programsFor(node: ts.Node, isProgram: IsProgram, seen = new Set<ts.Node>()): readonly string[] {
  const owner = ts.findAncestor(node, (each) => ts.isStatement(each) || ts.isPropertyAssignment(each));
  if (owner === undefined) return [];
  const isBefore = (each: ts.Node): boolean => each.end <= node.getStart();
  const program = descendantsOf(owner)
    .filter(isBefore)
    .flatMap((each) => nameIn(each) ?? [])
    .findLast(isProgram);
  if (program !== undefined) return [program];
  if (!ts.isVariableStatement(owner) || seen.has(owner)) return [];
  seen.add(owner);
  const variable = owner.declarationList.declarations[0]?.name.getText();
  return descendantsOf(owner.parent)
    .filter((each) => ts.isIdentifier(each) && each.text === variable && each.pos >= owner.end)
    .flatMap((use) => programsFor(use, isProgram, seen));
}

/** Returns the options in all strings of a TypeScript module. */
export function optionsInModule(source: string, isProgram: IsProgram): readonly PassedOption[] {
  const file = ts.createSourceFile('module.ts', source, ts.ScriptTarget.Latest, true);
  return descendantsOf(file).flatMap((node) => {
    const text = textOf(node) ?? '';
    const found = optionsInScript(text, isProgram);
    // A string that begins with an option is an argument. In a script, an option without a program has an unknown one.
    if (!OPTION.test(text)) return found;
    const programs = programsFor(node, isProgram);
    return found.flatMap((each) =>
      each.program === undefined && programs.length > 0
        ? programs.map((program) => ({ ...each, program }))
        : each,
    );
  });
}
