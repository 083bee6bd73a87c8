/** The files and the checks of `pnpm lint`. All tools run in the root, where their settings and ignore files are. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { changedFiles } from './changed-files.ts';
import type { Checks } from './checks.ts';
import { isWithin } from './script-rules.ts';
import { fail, root } from './workspace.mjs';

export const PRETTIER_OPTIONS = ['--log-level=warn', '--ignore-unknown', '--no-error-on-unmatched-pattern'];
const ESLINT_OPTIONS = ['--max-warnings=0', '--no-warn-ignored', '--no-error-on-unmatched-pattern'];

export interface PathSelection {
  /** The paths on the command line, or else the current directory, relative to the root. */
  readonly scope: readonly string[];
  /** The same paths, or with `--changed` the files in them that have changed since the last landing. */
  readonly paths: readonly string[];
}

/** Parses `[--changed] [PATH...]`. Exits if a path does not exist. */
export function selectPaths(args: readonly string[]): PathSelection {
  const given = args.filter((arg) => arg !== '--changed');
  const unknown = given.find((path) => !existsSync(path));
  if (unknown !== undefined)
    fail(`unknown option or path ${unknown}: pass --changed, files or directories`, 2);
  const scope = (given.length > 0 ? given : ['.']).map((path) => relative(root, path) || '.');
  const changed = args.includes('--changed') ? changedFiles() : ['.'];
  return { scope, paths: changed.includes('.') ? scope : changed.filter((file) => isWithin(scope, file)) };
}

export function lintChecks({ scope, paths }: PathSelection): Checks {
  return {
    'languages of scripts, ShellCheck, Go and Python': ['node', 'scripts/check-scripts.ts', ...scope],
    // Without a path, prettier would read its standard input, and eslint all files.
    ...(paths.length > 0 && {
      formatting: ['prettier', '--check', ...PRETTIER_OPTIONS, ...paths],
      lint: ['eslint', ...ESLINT_OPTIONS, ...paths],
    }),
  };
}
