/** The files that call the script, each with its line. No line does harm without the script, or with an older one. */
import { basename } from 'node:path';
import { bestEffort, readText, realPath } from '../system/files.ts';
import { USER_FILE_BYTES_MAX } from '../system/user-files.ts';
import { SCRIPT_PATH } from './script.ts';

const CALL = `/bin/bash -p ${SCRIPT_PATH}`;

/** Debian's path comes before RHEL's. dash and ksh read no file before a command. */
const CALLERS = [
  {
    program: 'bash',
    paths: ['/etc/bash.bashrc', '/etc/bashrc'],
    line: `if [ -n "\${BASH_EXECUTION_STRING-}" ] && [ -r ${SCRIPT_PATH} ]; then . ${SCRIPT_PATH} ssh; fi`,
  },
  {
    program: 'zsh',
    paths: ['/etc/zsh/zshenv', '/etc/zshenv'],
    line: `if [[ -n \${ZSH_EXECUTION_STRING-} && -n \${SSH_CLIENT-} && -r ${SCRIPT_PATH} ]]; then eval "$(LC_ALL=C ${CALL} zsh $$)"; fi`,
  },
  {
    program: 'tcsh',
    paths: ['/etc/csh.cshrc'],
    line: `if ($?shlvl && ! $?loginsh && $?SSH_CLIENT && -r ${SCRIPT_PATH}) eval 'if ($shlvl == 1) eval "\`/usr/bin/env LC_ALL=C ${CALL} tcsh $$\`"'`,
  },
  {
    program: 'fish',
    paths: ['/etc/fish/config.fish'],
    line: `if set -q SSH_CLIENT; and not status is-interactive; and test -r ${SCRIPT_PATH}; LC_ALL=C ${CALL} fish $fish_pid | source; end`,
  },
  {
    program: 'sudo',
    paths: ['/etc/pam.d/sudo', '/etc/pam.d/sudo-i'],
    line: `-session [default=ignore] pam_exec.so quiet seteuid ${CALL} sudo`,
  },
] as const;

export const CALLER_LINES: ReadonlyMap<string, string> = new Map(
  CALLERS.flatMap(({ paths, line }) => paths.map((path) => [path, `${line}\n`] as const)),
);

/** Returns the files of which this login shell reads one before a command. `csh` can be a link to tcsh. */
export function startupFilesOf(root: string, shell: string): readonly string[] {
  const name = basename(shell.endsWith('/csh') ? (bestEffort(() => realPath(root + shell)) ?? '') : shell);
  return CALLERS.find(({ program }) => program === name)?.paths ?? [];
}

/** RHEL's bash reads `/etc/bashrc` only through the user's own file, which can return before that. */
export const readsBashrc = (home: string): boolean =>
  /\breturn\b|\/etc\/bashrc/u.exec(
    (bestEffort(() => readText(`${home}/.bashrc`, USER_FILE_BYTES_MAX)) ?? '').replaceAll(/^\s*#.*/gmu, ''),
  )?.[0] === '/etc/bashrc';

export const recordsCommands = (root: string, shell: string, home: string): boolean =>
  startupFilesOf(root, shell).some(
    (path) =>
      readText(root + path)?.includes(SCRIPT_PATH) === true &&
      (path !== '/etc/bashrc' || readsBashrc(root + home)),
  );
