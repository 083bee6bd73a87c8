/** Finds the names and members that a page of docs/api has lost. */
import ts from 'typescript';

interface ApiPage {
  /** The exported names, by entry point. */
  readonly exports: ReadonlyMap<string, readonly string[]>;
  /** The declarations of each name, also of the types without an export. */
  readonly declarations: ReadonlyMap<string, ts.Node>;
}

const allOf = (text: string, pattern: RegExp): string[] => [...(text.match(pattern) ?? [])];

function readPage(page: string): ApiPage {
  const exports = new Map<string, readonly string[]>();
  const declarations = new Map<string, ts.Node>();
  for (const section of page.split(/^## /mu)) {
    const entry = /^`(.+)`\n/u.exec(section)?.[1];
    const others = /^Also exports .*/mu.exec(section)?.[0] ?? '';
    if (entry !== undefined)
      exports.set(entry, [...allOf(section, /(?<=^### ).+/gmu), ...allOf(others, /(?<=`)[\w$]+(?=`)/gu)]);
    for (const part of section.split(/^### /mu).slice(1)) {
      // The doc comment can have examples, and the declaration comes last.
      const code = allOf(part, /(?<=^```ts\n).*?(?=^```$)/gmsu).at(-1) ?? '';
      declarations.set(
        part.slice(0, part.indexOf('\n')),
        ts.createSourceFile('', code, ts.ScriptTarget.Latest),
      );
    }
  }
  return { exports, declarations };
}

/** Returns the members of a declaration at any depth, with those that it inherits from types of the same page. */
function membersOf(page: ApiPage, name: string): ReadonlySet<string> {
  const members = new Set<string>();
  const visit = (node: ts.Node): void => {
    if ((ts.isTypeElement(node) || ts.isClassElement(node)) && node.name && ts.isIdentifier(node.name))
      members.add(node.name.text);
    if (ts.isExpressionWithTypeArguments(node) && ts.isIdentifier(node.expression))
      for (const inherited of membersOf(page, node.expression.text)) members.add(inherited);
    ts.forEachChild(node, visit);
  };
  page.declarations.get(name)?.forEachChild(visit);
  return members;
}

/** Returns what `released` has and `present` lacks, as `Name` or `Name.member`. */
export function removedNames(released: string, present: string): readonly string[] {
  const before = readPage(released);
  const now = readPage(present);
  const names = [...before.exports].flatMap(([entry, exported]) =>
    exported.filter((name) => now.exports.get(entry)?.includes(name) !== true),
  );
  const members = [...before.declarations.keys()]
    .filter((name) => now.declarations.has(name))
    .flatMap((name) => {
      const kept = membersOf(now, name);
      return [...membersOf(before, name)].flatMap((member) => (kept.has(member) ? [] : `${name}.${member}`));
    });
  return [...new Set([...names, ...members])];
}
