/** The files and the checks of `pnpm lint`. All tools run in the root, where their settings and ignore files are. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import type { Checks } from './checks.ts';
import { fail, root } from './workspace.mjs';

/** Lets oxfmt and oxlint pass if they read none of the given files, such as a shell script. */
export const ALLOW_NO_FILES = '--no-error-on-unmatched-pattern';

/** Returns the given paths, or else the current directory, relative to the root. Exits if a path does not exist. */
export function selectPaths(args: readonly string[]): string[] {
  const unknown = args.find((path) => !existsSync(path));
  if (unknown !== undefined) fail(`unknown option or path ${unknown}: pass files or directories`, 2);
  return (args.length > 0 ? args : ['.']).map((path) => relative(root, path) || '.');
}

export function lintChecks(paths: readonly string[]): Checks {
  return {
    'languages of scripts, ShellCheck, Go and Python': ['node', 'scripts/check-scripts.ts', ...paths],
    formatting: ['oxfmt', '--check', ALLOW_NO_FILES, ...paths],
    lint: ['oxlint', ALLOW_NO_FILES, ...paths],
  };
}
