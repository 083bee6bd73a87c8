/**
 * The script that writes commands to journald. sshd gives a command neither to its log nor to sshrc, and a ForceCommand would
 * override the forced commands of keys. The log of sudo has its caller's user ID, so anyone could forge it.
 */
import { existsSync } from 'node:fs';
import type { Host } from '../system/host.ts';
import { parentProgram } from './parent.ts';

export const SCRIPT_PATH = '/etc/pact/record-session';
export const IDENTIFIER = 'pact-session';
/** Separates the arguments of sudo. */
export const ARGUMENT_END = '\u001F';
const FORCED = `\${SSH_ORIGINAL_COMMAND+ # forced instead of: $SSH_ORIGINAL_COMMAND}`;

/**
 * A note is the field `PACT_NOTE=KIND PID CLIENT VALUE BYTES TEXT.`, with at most 4 KiB. It has no `MESSAGE`, so syslog does not get it.
 *
 * sshd's own shell is the leader of a session. It becomes a small parent, whose arguments `pkill -f` does not match. The child
 * starts as the shell would have. With `hidepid`, a user cannot read the name of sshd.
 * zsh, tcsh and fish evaluate what the script prints. Without Perl, sh is the parent, and only for bash.
 * Then only a command that needs its own process group gets one, because sshd sends a client's signals to the group of the parent.
 */
export const scriptFor = (
  groups: readonly string[],
): string => `# Written by pact-node, because the policy has record_sessions.
# sh runs only this block. The rest is for bash.
if [ "$1" = run ]; then
  if [ $# -gt 2 ]; then
    PACT_COMMAND=$(shift 2; printf %s "$@" | /usr/bin/base64 -d) || exit 254
    export PACT_COMMAND="\${PACT_COMMAND%.}"
  fi
  [ -x /usr/bin/perl ] && SHLVL=0 PERL_BADLANG=0 exec /usr/bin/perl -C0 -ftX -x ${SCRIPT_PATH} "$2" "\${2##*/}"
  set -- "$2" "$PACT_COMMAND"
  unset PACT_COMMAND
  exec 3>&2 2>/dev/null
  trap : INT QUIT TERM USR1 USR2
  case $2 in *setsid* | *'-$$'*) [ -t 0 ] || set -- "$1" "$2" "$(command -v setsid)" ;; esac
  (SHLVL=0 exec $3 "$1" -c "$2" bash 2>&3 3>&-)
  status=$?
  printf 'SYSLOG_IDENTIFIER=${IDENTIFIER}\\nPACT_NOTE=exit %s 0 %s 0 .\\n' $$ $status | /usr/bin/logger --journald
  exit $status
fi

: '
${parentProgram(IDENTIFIER)}
'

pact_note() {
  local LC_ALL=C text client
  text=\${4:0:3800} client=\${SSH_CLIENT-}
  text=\${text//'%'/%25} client=\${client% *}
  text=\${text//$'\\n'/%0A} client=\${client:0:80} client=\${client:-0}
  # logger blocks while the queue of journald is full.
  read -rt 3 text < <(exec /usr/bin/logger --journald < <(printf 'SYSLOG_IDENTIFIER=${IDENTIFIER}\\nPACT_NOTE=%s %s %s %s %s %s.\\n' \\
    "$1" "$2" "\${client//[!0-9a-z.:%]/_}" "\${3// /%20}" "\${#4}" "\${text:0:3800}"))
  return 0
} >/dev/null 2>&1

pact_is_recorded() {
  local IFS=' ' stat parent=sshd group
  read -ra stat <"/proc/$1/stat"
  read -r parent <"/proc/\${stat[3]}/comm"
  [[ \${stat[5]} == "$1" && $parent == sshd* ]] || return
  [[ $EUID == 0 ]] && return
  while read -rd '' group; do
    case $group in ${groups.map((group) => `'${group}'`).join(' | ')}) return 0 ;; esac
  done < <(/usr/bin/id -Gnz)
  return 1
} 2>/dev/null

case \${1-} in
  sudo)
    [[ $PAM_TYPE == open_session ]] || { pact_note sudo-end $PPID 0 ''; exit 0; }
    mapfile -d '' words </proc/$PPID/environ
    for word in "\${words[@]}"; do [[ $word == SSH_CLIENT=* ]] && SSH_CLIENT=\${word#*=}; done
    mapfile -d '' words </proc/$PPID/cmdline
    [[ \${words[0]} == *sudoedit ]] && words[0]=sudoedit || words[0]=sudo
    IFS=$'\\x1f'
    pact_note sudo "$PPID" "$PAM_RUSER" "\${words[*]}"
    exit 0
    ;;
  note) pact_note "$2" 0 "$3" "$4" ;;
  exit) pact_note exit "$2" "$3" '' ;;
  zsh | tcsh | fish)
    pact_is_recorded "$2" && mapfile -d '' words <"/proc/$2/cmdline" || exit 0
    # Only a command has these arguments. On a terminal, tcsh overwrites its own name.
    [[ \${#words[@]} == 3 && /proc/$2/exe -ef $SHELL && \${words[1]} == -c ]] || exit 0
    pact_note command "$2" 0 "\${words[2]}${FORCED}"
    # fish has already run the files in conf.d, so it must not start again.
    [[ $1 == fish ]] && echo "function __pact_exit -e fish_exit; LC_ALL=C /bin/bash -p ${SCRIPT_PATH} exit $2 \\$argv; end" && exit 0
    # The parent in sh is only for bash.
    [[ -x /usr/bin/perl ]] || exit 0
    run='exec /bin/sh ${SCRIPT_PATH} run "$SHELL"'
    [[ $1 == zsh ]] && echo 'export PACT_COMMAND="$ZSH_EXECUTION_STRING";' "$run" && exit 0
    # tcsh sets $command only after its startup files.
    encoded=$(printf %s. "\${words[2]}" | /usr/bin/base64 -w 1000) && echo "$run" $encoded
    ;;
  ssh)
    if [[ $0 == bash ]] && pact_is_recorded $$; then
      pact_note command $$ 0 "$BASH_EXECUTION_STRING${FORCED}" 2>/dev/null
      shopt -s execfail
      PACT_COMMAND=$BASH_EXECUTION_STRING exec /bin/sh ${SCRIPT_PATH} run "$BASH"
    fi
    unset -f pact_note pact_is_recorded
    ;;
esac
`;

/** Records an action of this program, if recording is on. Any process can call it. */
export async function note(
  host: Host,
  kind: 'unit' | 'drift' | 'repair',
  value: number,
  text: string,
): Promise<void> {
  if (existsSync(host.root + SCRIPT_PATH))
    await host.programs.run('bash', ['-p', SCRIPT_PATH, 'note', kind, String(value), text], {
      timeoutMs: 5_000,
    });
}
