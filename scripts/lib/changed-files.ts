/** Finds the files that a check must read again, because all others have passed it at the last landing. */
import { lastLanding } from '../../tests/ci/landing.ts';
import { capture } from './workspace.mjs';

const linesOf = (...args: string[]): string[] | undefined => {
  const { code, stdout } = capture('git', [...args, '-z']);
  return code === 0 ? stdout.split('\0').filter((file) => file !== '') : undefined;
};

/** The versions and the settings of the checks. */
const AFFECTS_ALL = /^(?:eslint\.config\.mjs|\.prettier.*|\.editorconfig|tsconfig\.base\.json)$/u;
const TOOL = /^[+-] +(?:prettier|eslint|typescript)[\w-]*:/mu;

/** Returns `.` if any file can have a new finding, or if git does not have the last landing. */
export function changedFiles(): string[] {
  const { commit } = lastLanding();
  const changed = linesOf('diff', '--name-only', '--no-renames', '--diff-filter=d', commit);
  const added = linesOf('ls-files', '--others', '--exclude-standard');
  if (changed === undefined || added === undefined || changed.some((file) => AFFECTS_ALL.test(file)))
    return ['.'];
  const { stdout } = capture('git', ['diff', commit, '--', 'pnpm-workspace.yaml']);
  return TOOL.test(stdout) ? ['.'] : [...changed, ...added];
}
