/** Writes the page of a package in docs/api from the declarations in its folder `dist`. */
import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import ts from 'typescript';

const NOTE = '<!-- `pnpm api` writes this page from the doc comments in the sources. -->';

const manifestOf = (directory) => JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));

/** Returns the page that lists the packages. */
export function indexPage(directories) {
  const rows = directories.map((directory) => {
    const { name, description } = manifestOf(directory);
    return `- [${name}](${basename(directory)}.md): ${description}\n`;
  });
  return `# API reference\n\n${NOTE}\n\n${rows.join('')}`;
}

/** Returns the page of the package in `directory`. */
export function apiPage(directory) {
  const { name, description, exports } = manifestOf(directory);
  const declarations = new Declarations();
  const entries = Object.entries(exports)
    .filter(([path, target]) => typeof target?.import === 'object' && !/worker|^\.\/internal\b/.test(path))
    .map(([path, target]) => ({
      path: name + path.slice(1),
      names: declarations.exportsOf(resolve(directory, target.import.types)),
    }));

  /** The name under which the page shows each declaration. */
  const shown = new Map();
  for (const [exportedAs, { nodes }] of entries.flatMap(({ names }) => [...names]))
    if (nodes !== undefined && !shown.has(nodes[0])) shown.set(nodes[0], exportedAs);
  const anchors = new Set(shown.values());
  const generated = declarations.usedBy([...shown.keys()].filter(ts.isModuleDeclaration));

  let text = `# ${name}\n\n${NOTE}\n\n${description}. [README](../../packages/${basename(directory)}/README.md)\n`;
  const written = new Set();
  for (const { path, names } of entries) {
    if (names.size > 0) text += `\n## \`${path}\`\n`;
    const again = [];
    for (const [exportedAs, found] of [...names].sort(byName)) {
      const [first] = found.nodes ?? [];
      if (first === undefined) again.push(`\`${exportedAs}\` of \`${found.from}\``);
      else if (written.has(first)) again.push(link(shown.get(first)));
      else if (ts.isModuleDeclaration(first) || generated.has(first))
        text += `\n### ${exportedAs}\n\nMessages and services that are generated from \`proto\`.\n`;
      else text += section(exportedAs, found.nodes, anchors);
      if (first !== undefined) written.add(first);
    }
    if (again.length > 0) text += `\nAlso exports ${again.join(', ')}.\n`;
  }

  const own = [...written].filter((node) => !ts.isModuleDeclaration(node) && !generated.has(node));
  const others = [...declarations.usedBy(own)]
    .filter(([node]) => !written.has(node) && !generated.has(node))
    .map(([, { name: localName, nodes }]) => [localName.replace(/\$\w+$/, ''), nodes]);
  if (others.length > 0) text += '\n## Types without an export\n';
  for (const [localName, nodes] of others.sort(byName)) text += section(localName, nodes, anchors);
  return text;
}

const byName = ([left], [right]) => (left < right ? -1 : 1);
const link = (name) => `[\`${name}\`](#${name.toLowerCase()})`;

/** Returns the doc comment of a declaration as text, and its code without it. */
function section(name, nodes, anchors) {
  const [first] = nodes;
  const code = nodes.map((node, at) => codeOf(node, at > 0)).join('\n');
  return `\n### ${name}\n${commentOf(first, anchors)}\n\`\`\`ts\n${code}\n\`\`\`\n`;
}

function codeOf(node, hasComment) {
  const source = node.getSourceFile();
  return source.text
    .slice(node.getStart(source, hasComment), node.getEnd())
    .replace(/^((?:\/\*\*[^]*?\*\/\s*)?)(?:export )?declare /, '$1')
    .replace(/^ *#private;\n/gm, '')
    .replace(/\b(\w+)\$\w+\b/g, '$1')
    .replaceAll('    ', '  ');
}

function commentOf(node, anchors) {
  const [comment] = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).slice(-1);
  if (comment === undefined) return '';
  const text = comment
    .getText()
    .replace(/^\/\*\*\s?|\s*\*\/$/g, '')
    .replace(/^ *\* ?/gm, '')
    .replace(/^@(\w)(\w*)/gm, (_, first, rest) => `\n${first.toUpperCase()}${rest}:`)
    .replace(/\{@link ([\w.]+)\}/g, (_, target) => (anchors.has(target) ? link(target) : `\`${target}\``));
  return `\n${text.trim()}\n`;
}

const parsed = (path, text) => ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);

const isInternal = (node) => ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal');

/** Removes the declarations and the members that have the tag `@internal`. */
function withoutInternal(source) {
  const kept = [];
  let from = 0;
  const visit = (node) => {
    if (!isInternal(node)) {
      ts.forEachChild(node, visit);
      return;
    }
    kept.push(source.text.slice(from, node.pos));
    from = node.end;
  };
  ts.forEachChild(source, visit);
  return from === 0 ? source : parsed(source.fileName, kept.join('') + source.text.slice(from));
}

/** The declarations in the files of one package. */
class Declarations {
  #files = new Map();

  /** Returns the names that a file exports, with their declarations, or with the other package that has them. */
  exportsOf(path) {
    const { exported } = this.#file(path);
    const found = [...exported].map(([name, from]) => [name, this.#resolve(path, from)]);
    return new Map(found.filter(([, { nodes, from }]) => nodes !== undefined || from !== undefined));
  }

  /** Returns the declarations that these ones mention, directly or not, by their first node. */
  usedBy(nodes) {
    const found = new Map();
    const visit = (node, path) => {
      // Some classes are only for reading. Their constructors take internal types.
      if (ts.isConstructorDeclaration(node)) return;
      if (ts.isIdentifier(node)) {
        const { nodes: used, path: place, name } = this.#resolve(path, { name: node.text });
        if (used === undefined || found.has(used[0])) return;
        found.set(used[0], { name, nodes: used });
        for (const each of used) ts.forEachChild(each, (child) => visit(child, place));
      } else ts.forEachChild(node, (child) => visit(child, path));
    };
    for (const node of nodes) ts.forEachChild(node, (child) => visit(child, node.getSourceFile().fileName));
    return found;
  }

  #resolve(path, { name, from }) {
    if (from !== undefined && !from.startsWith('.')) return { from };
    if (from !== undefined) {
      const target = resolve(path, '..', from.replace(/\.js$/, '.d.ts'));
      const next = this.#file(target).exported.get(name);
      return next === undefined ? {} : this.#resolve(target, next);
    }
    const { declared, imported } = this.#file(path);
    if (declared.has(name)) return { name, nodes: declared.get(name), path };
    return imported.has(name) ? this.#resolve(path, imported.get(name)) : {};
  }

  #file(path) {
    const known = this.#files.get(path);
    if (known !== undefined) return known;
    const source = withoutInternal(parsed(path, readFileSync(path, 'utf8')));
    const file = { declared: new Map(), imported: new Map(), exported: new Map() };
    const declare = (name, node) => file.declared.set(name, [...(file.declared.get(name) ?? []), node]);
    for (const statement of source.statements) {
      const from = statement.moduleSpecifier?.text;
      if (ts.isImportDeclaration(statement)) {
        const bindings = statement.importClause?.namedBindings;
        for (const { name, propertyName } of bindings?.elements ?? [])
          file.imported.set(name.text, { name: (propertyName ?? name).text, from });
      } else if (ts.isExportDeclaration(statement)) {
        for (const { name, propertyName } of statement.exportClause?.elements ?? [])
          file.exported.set(name.text, { name: (propertyName ?? name).text, from });
      } else if (ts.isVariableStatement(statement)) {
        for (const { name } of statement.declarationList.declarations) declare(name.text, statement);
      } else if (statement.name !== undefined) declare(statement.name.text, statement);
    }
    this.#files.set(path, file);
    return file;
  }
}
