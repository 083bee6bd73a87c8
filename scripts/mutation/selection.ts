/** Turns the arguments of `node scripts/mutate.ts` into lists of files. */
import { existsSync, globSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { root } from '../lib/workspace.mjs';
import { tierOf } from '../testing/tiers.ts';

/** All paths start at the root of the repository. */
export interface Selection {
  /** A file can have a range of lines, as in `FILE:10-40`. */
  readonly sources: readonly string[];
  readonly tests: readonly string[];
}

const fromRoot = (path: string): string => relative(root, resolve(root, path));

function sourcesIn(argument: string): string[] {
  const source = fromRoot(argument);
  const path = join(root, source.replace(/:\d+-\d+$/u, ''));
  const [, first = '1', last = '1'] = /:(\d+)-(\d+)$/u.exec(source) ?? [];
  if (Number(first) < 1 || Number(first) > Number(last))
    throw new Error(`${argument} has no valid range of lines`);
  if (!existsSync(path)) throw new Error(`${argument} does not exist`);
  if (!/^(?:apps|packages)\/[^/]+\/src(?:\/|$)/u.test(source))
    throw new Error(`${argument} is not in the src directory of a package`);
  return statSync(path).isDirectory() ? globSync(`${source}/**/*.{ts,tsx}`, { cwd: root }) : [source];
}

/** Without `testPaths`, selects the quick tests of the sources' own packages. Throws if a path selects nothing. */
export function select(
  sourcePaths: readonly string[],
  testPaths: readonly string[],
  files: readonly string[],
): Selection {
  const sources = [...new Set(sourcePaths.flatMap(sourcesIn))].sort();
  if (sources.length === 0) throw new Error('missing source: name a TypeScript file or its directory');
  const quick = files.filter((file) => tierOf(file) === 'quick');
  const places =
    testPaths.length > 0 ? testPaths.map(fromRoot) : sources.map((file) => file.replace(/\/src\/.*/u, ''));
  const tests = places.flatMap((place) => {
    const found = quick.filter((file) => file === place || file.startsWith(`${place}/`));
    if (found.length === 0) throw new Error(`${place} has no quick test`);
    return found;
  });
  return { sources, tests: [...new Set(tests)] };
}
