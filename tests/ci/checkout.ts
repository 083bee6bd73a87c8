/** Asks Git about the files and commits of this checkout. Uncommitted and new files count like committed ones. */
import { capture, command } from '../../scripts/lib/workspace.mjs';

const pathsFrom = (...args: string[]): string[] =>
  command('git', args)
    .split('\0')
    .filter((path) => path !== '');

const newFiles = (): string[] => pathsFrom('ls-files', '-z', '--others', '--exclude-standard');

export const allFiles = (): string[] => [...pathsFrom('ls-files', '-z'), ...newFiles()];

/** Includes deleted files, and both names of a renamed one. */
export const changedSince = (commit: string): string[] => [
  ...pathsFrom('diff', '-z', '--name-only', '--no-renames', commit, '--'),
  ...newFiles(),
];

/** Returns the full hash, or undefined if this clone has no such commit. */
export function commitNamed(name: string): string | undefined {
  const { code, stdout } = capture('git', ['rev-parse', '--verify', '--end-of-options', `${name}^{commit}`]);
  return code === 0 ? stdout.trim() : undefined;
}

/** Returns undefined if the commits have no common ancestor, or if one of them is unknown. */
export function commonAncestor(one: string, other: string): string | undefined {
  const { code, stdout } = capture('git', ['merge-base', '--end-of-options', one, other]);
  return code === 0 ? stdout.trim() : undefined;
}
