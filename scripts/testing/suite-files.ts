/** Assigns each test file to exactly one suite, by the rules in the vitest.config.ts of its package. */
import { globSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../lib/workspace.mjs';

/** The parts of `npm run test:system`, in the order in which CI starts them. They start many processes or other programs, or compute for long. */
export const SYSTEM_SUITES = [
  'system-simulations',
  'system-stored',
  'system-rollout',
  'system-boots',
  'system-members',
  'system-auth',
  'system-backup',
  'system-libraries',
  'system-cli',
  'system-monitoring',
  'system-deploy',
  'system-console',
] as const;

/** `images` needs root, `upgrade` runs an earlier release, and the files of `system-slow` take turns in CI. */
export type SuiteName = 'quick' | 'images' | 'upgrade' | 'system-slow' | (typeof SYSTEM_SUITES)[number];

/**
 * Glob patterns below a package's `test` directory, without `.test.ts`. The first suite with a matching pattern gets the
 * file, and a file that matches none is quick.
 */
export type SuiteRules = Readonly<Partial<Record<SuiteName, readonly string[]>>>;

/** The suite of each test file, by its path from the root of the repository. */
export type SuiteFiles = ReadonlyMap<string, SuiteName>;

/** Throws if a pattern matches no file, because a renamed test would otherwise change its suite unnoticed. */
export function filesOfPackage(directory: string, rules: SuiteRules): SuiteFiles {
  const find = (pattern: string): string[] =>
    globSync(`test/${pattern}.test.ts`, { cwd: directory }).map((file) =>
      join(relative(root, directory), file),
    );
  const files = new Map<string, SuiteName>(find('**/*').map((file) => [file, 'quick']));
  for (const [suite, patterns] of Object.entries(rules).reverse()) {
    for (const pattern of patterns) {
      const found = find(pattern);
      if (found.length === 0)
        throw new Error(`${directory}/vitest.config.ts: no test file matches ${pattern}`);
      for (const file of found) files.set(file, suite as SuiteName);
    }
  }
  return files;
}

export async function filesOfWorkspace(): Promise<SuiteFiles> {
  const configs = globSync(['{apps,packages}/*/vitest.config.ts', '{scripts,tests}/vitest.config.ts'], {
    cwd: root,
  });
  const packages = configs.sort().map(async (config) => {
    const path = join(root, config);
    const { suites = {} } = (await import(pathToFileURL(path).href)) as { readonly suites?: SuiteRules };
    return [...filesOfPackage(dirname(path), suites)];
  });
  return new Map((await Promise.all(packages)).flat());
}
