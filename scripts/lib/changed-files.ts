/** Finds the files that a check must read again, because the newest release has passed it with all others. */
import { NEWEST_RELEASE } from './release-setup.ts';
import { capture } from './workspace.mjs';

const linesOf = (...args: string[]): string[] | undefined => {
  const { code, stdout } = capture('git', [...args, '-z']);
  return code === 0 ? stdout.split('\0').filter((file) => file !== '') : undefined;
};

/** The versions and the settings of the checks. */
const AFFECTS_ALL = /^(?:eslint\.config\.mjs|\.prettier.*|\.editorconfig|tsconfig\.base\.json)$/u;
const TOOL = /^[+-] +(?:prettier|eslint|typescript)[\w-]*:/mu;

/** Returns `.` if any file can have a new finding, or if git does not have the release. */
export function changedFiles(): string[] {
  const changed = linesOf('diff', '--name-only', '--no-renames', '--diff-filter=d', NEWEST_RELEASE);
  const added = linesOf('ls-files', '--others', '--exclude-standard');
  if (changed === undefined || added === undefined || changed.some((file) => AFFECTS_ALL.test(file)))
    return ['.'];
  const { stdout } = capture('git', ['diff', NEWEST_RELEASE, '--', 'pnpm-workspace.yaml']);
  return TOOL.test(stdout) ? ['.'] : [...changed, ...added];
}
