/** Keeps internal names out of the public entry points, except for those that were there in a release. */
import { posix } from 'node:path';
import ts from 'typescript';
import { DEPRECATED_INTERNALS, specifiersIn } from '../lib/deprecated-internals.ts';
import { hasFlag, isDeprecatedInternal, isInternal, original, type Sources } from './sources.ts';
import type { LineRecord } from './records.ts';
import { findBreaks } from './types/compare.ts';
import { Declarations } from './types/declarations.ts';

/** Returns the lines of `surface/internal-names.txt`, such as `utilities reasonOf`. */
export const parseInternalNames = (text: string): ReadonlySet<string> =>
  new Set(text.split('\n').filter((line) => /^\w/u.test(line)));

/** Returns one text for each recorded type or member of a deprecated internal name that today's lines break. */
export const findInternalBreaks = (records: readonly LineRecord[], today: ReadonlySet<string>): string[] =>
  records.flatMap(({ name, lines }) =>
    findBreaks(lines, today).map(({ line, reason }) => `${name} ${line}\n    ${reason}`),
  );

/**
 * Finds the new members of private types, such as `Tables`, which only deprecated names expose. The next release would
 * freeze them. A type that also has lines in the public surface can grow.
 */
export function findExposedMembers(
  recorded: ReadonlySet<string>,
  today: ReadonlySet<string>,
  publicLines: ReadonlySet<string>,
): string[] {
  const old = new Declarations(recorded);
  const publicNames = new Set(
    [...new Declarations(publicLines).types.keys()].map((name) => name.replace(/(?:\/.*)?:/u, '~')),
  );
  return [...new Declarations(today).types]
    .filter(([name]) => /^[\w-]*~\w+$/u.test(name) && old.types.has(name) && !publicNames.has(name))
    .flatMap(([name, members]) => members.filter(({ key }) => old.membersOf(name, key).length === 0))
    .map(
      ({ line }) =>
        `${line}\n    a deprecated name exposes this new member of a private type: tag it @internal`,
    );
}

export function findInternalExports(
  { program, entryPoints }: Sources,
  recorded: ReadonlySet<string>,
): string[] {
  const checker = program.getTypeChecker();
  const missing = new Set(recorded);
  const problemsIn = (module: ts.Symbol | undefined, prefix: string): string[] =>
    (module === undefined ? [] : checker.getExportsOfModule(module)).flatMap((exported) => {
      const [name, symbol] = [prefix + exported.name, original(checker, exported)];
      if (isDeprecatedInternal(exported) && missing.delete(name)) return [];
      if (isDeprecatedInternal(exported) || isInternal(checker, exported))
        return [`${name}\n    this name is internal: export it only from an entry point below internal/`];
      return hasFlag(symbol, ts.SymbolFlags.Module) ? problemsIn(symbol, `${name}.`) : [];
    });
  const problems = [...entryPoints].flatMap(([entry, file]) => {
    const source = program.getSourceFile(file);
    return problemsIn(source && checker.getSymbolAtLocation(source), `${entry} `);
  });
  const advice = `programs may import this name: export it from ${DEPRECATED_INTERNALS}`;
  return [...problems, ...Array.from(missing, (name) => `${name}\n    ${advice}`)];
}

/** Finds the imports of a file that use the deprecated way to an internal name. `file` starts at the root of the checkout. */
export function findDeprecatedImports(file: string, text: string, recorded: ReadonlySet<string>): string[] {
  const imports = /(\{[^{}]*\}|\* as \w+|\*)(?: from |\s*=\s*(?:await import|require)\()'([^']+)'/gu;
  return [...text.matchAll(imports)].flatMap(([, list = '', target = '']) => {
    const path = target.startsWith('.') ? posix.join(posix.dirname(file), target) : target;
    const [, name = ''] = /^(?:@pact-journal|packages)\/([\w-]+)(?:\/src\/index\.ts)?$/u.exec(path) ?? [];
    const uses = list.startsWith('* as ')
      ? (text.match(new RegExp(`(?<=\\b${list.slice(5)}\\.)\\w+`, 'gu')) ?? []).join()
      : list;
    const isDirect = path.endsWith(DEPRECATED_INTERNALS) && !file.endsWith('/src/index.ts');
    return specifiersIn(uses)
      .filter(({ from }) => isDirect || recorded.has(`${name} ${from}`))
      .map(
        ({ from }) =>
          `${file}\n    ${from} is deprecated in ${target}: import it from an entry point below internal/`,
      );
  });
}
