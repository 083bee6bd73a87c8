/** Finds files, sections and functions that Markdown pages mention and that do not exist. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import ts from 'typescript';

/** A path from the root of the repository, in backticks. `packages/NAME` and `packages/*` stand for many paths. */
const PATH = /`((?:packages|apps|scripts|proto|docs|\.ci|\.github|\.changeset)\/[\w./-]+)`/g;
const PLACEHOLDER = /(^|\/)[A-Z]+(\/|$)/;
const LINK = /\]\(([^)\s]+)\)/g;
/** A table cell that contains only a source file. The next cell names declarations in this file. */
const FILE_CELL = /^`([\w./-]+\.(?:ts|mjs))`$/;

const withoutCodeBlocks = (text) =>
  text.replace(/^( *)```[\s\S]*?^\1```$/gm, (code) => code.replace(/[^\n]+/g, ''));

/** Returns the anchors that GitHub gives to the headings of a page, and those that renamed headings have kept. */
function anchorsOf(text) {
  const headings = withoutCodeBlocks(text).matchAll(/^#+ (.+)$/gm);
  const slug = (heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/\s/g, '-');
  const kept = Array.from(withoutCodeBlocks(text).matchAll(/^<a id="(.+)"><\/a>$/gm), ([, id]) => id);
  return new Set([...Array.from(headings, ([, heading]) => slug(heading)), ...kept]);
}

/** Returns the functions, classes, types and constants of a source file, and their members as `Class.member`. */
function declarationsIn(text) {
  const source = ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest, false);
  const names = new Set();
  const nameOf = ({ name }) => (name === undefined ? undefined : (name.text ?? name.escapedText));
  const visit = (statement) => {
    if (ts.isVariableStatement(statement)) {
      for (const declaration of statement.declarationList.declarations) names.add(nameOf(declaration));
      return;
    }
    const name = nameOf(statement);
    if (name === undefined) return;
    names.add(name);
    for (const member of statement.members ?? []) names.add(`${name}.${nameOf(member)}`);
  };
  source.statements.forEach(visit);
  return names;
}

/** Returns one line for each mention in the page `file` of something that does not exist below `root`. */
export function checkReferences(root, file, text) {
  const findings = [];
  for (const [at, line] of withoutCodeBlocks(text).split('\n').entries()) {
    const report = (what) => findings.push(`${file}:${at + 1}: ${what}`);
    for (const [, path] of line.matchAll(PATH))
      if (!PLACEHOLDER.test(path) && !existsSync(join(root, path))) report(`${path} does not exist`);
    for (const [, target] of line.matchAll(LINK)) {
      const problem = checkLink(root, file, target);
      if (problem !== undefined) report(problem);
    }
    const cells = line.split('|').map((cell) => cell.trim());
    for (const [position, cell] of cells.entries()) {
      const [, source] = FILE_CELL.exec(cell) ?? [];
      if (source === undefined || !existsSync(join(root, source))) continue;
      const declared = declarationsIn(readFileSync(join(root, source), 'utf8'));
      for (const [, name] of (cells[position + 1] ?? '').matchAll(/`([^`]+)`/g))
        if (!declared.has(name)) report(`${source} does not declare ${name}`);
    }
  }
  return findings;
}

/** Returns one line for each name of code in a page, such as `RaftNode.propose`, that is not among `words`. */
export function checkNames(file, text, words) {
  const names = withoutCodeBlocks(text).matchAll(/`(\w*[A-Z]\w*(?:\.#?\w+)?)`/g);
  return Array.from(names, ([, name]) => name)
    .filter((name) => !name.split(/\.#?/).every((word) => words.has(word)))
    .map((name) => `${file}: there is no ${name} in the sources`);
}

function checkLink(root, file, target) {
  if (/^[a-z]+:/.test(target)) return undefined;
  const [path, anchor] = target.split('#');
  const page = path === '' ? file : normalize(join(dirname(file), path));
  if (!existsSync(join(root, page))) return `the link to ${target} leads nowhere`;
  if (anchor === undefined || statSync(join(root, page)).isDirectory()) return undefined;
  return anchorsOf(readFileSync(join(root, page), 'utf8')).has(anchor)
    ? undefined
    : `${page} has no section #${anchor}`;
}
