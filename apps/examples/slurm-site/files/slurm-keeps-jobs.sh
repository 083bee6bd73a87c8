#!/bin/bash
# Fails if Slurm would drop jobs, which no undo could bring back. Its argument is a new slurm.conf, or a unit that is about to restart.
# Slurm itself decides: a second slurmctld loads a copy of the saved state, without a network and without the site's programs.
set -o pipefail
START_SECONDS=25
# The controller saves a change of its jobs within this time.
SAVE_SECONDS=6

fail() { echo "$*" >&2 && exit 1; }
list_jobs() { timeout 20 squeue --all --noheader --states=PENDING,RUNNING,SUSPENDED --format='%A %T' | sort; }

# Prints a configuration together with the files that it includes.
expanded() {
  local line file
  while IFS= read -r line || [ -n "$line" ]; do
    if [[ ${line,,} =~ ^[[:space:]]*include[[:space:]] ]]; then
      read -r _ file _ <<<"$line"
      [ "${2:-0}" -lt 8 ] && (cd /etc/slurm && expanded "$file" $((${2:-0} + 1))) || return
    else
      printf '%s\n' "$line"
    fi
  done <"$1"
}

# Runs in its own namespaces. Prints the jobs that survive a start with the configuration $1. $2 is an empty directory.
trial() {
  local settings state user
  settings=$(expanded "$1" | sed 's/#.*//') || exit
  value_of() { grep -oiP "(^|\s)$1\s*=\s*\"?\K[^\s\"]+" <<<"$settings" | tail -n 1; }
  state=$(value_of StateSaveLocation) user=$(value_of SlurmUser)
  ip link set lo up && mount -t tmpfs -o mode=755 trial "$2" && cd "$2" && cp -a /etc/slurm etc && mkdir -m 700 state || exit
  chown "${user:=root}" state || exit
  # Slurm's own user can read the state even with root_squash. Slurm needs the directory of each job, but not its script.
  # shellcheck disable=SC2016
  setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups sh -c '[ -d "$0" ] || exit 0; cd "$0" &&
    find . -maxdepth 1 -type f ! -name "trigger_state*" ! -name "*.new" -exec cp -t "$1" {} + &&
    find . -maxdepth 2 -type d -path "./hash.*" | (cd "$1" && xargs -r mkdir -p)' "${state:-/var/spool}" "$2/state" || exit
  rm -f etc/slurm.conf
  {
    sed -E 's/(^|\s)(Slurmctld(Host|Addr|PidFile|LogFile|Primary\w+)|Control(Machine|Addr)|Backup\w+|StateSaveLocation|SlurmSchedLog\w+|\w+Slurmctld|Resv(Pro|Epi)log|(Suspend|Resume|ResumeFail|Reboot)Program|MailProg|JobComp\w+|BurstBufferType|Topology\w+)\s*=\s*("[^"]*"|\S*)//Ig' <<<"$settings"
    printf '%s\n' "SlurmctldHost=${HOSTNAME%%.*}(127.0.0.1)" "StateSaveLocation=$2/state" "SlurmctldPidFile=$2/state/pid" \
      "SlurmctldLogFile=$2/state/log" MailProg=/bin/true
  } >etc/slurm.conf
  # The resolver returns no IPv4 address unless the machine has one besides 127.0.0.1.
  ip address add 127.0.0.2/8 dev lo
  export SLURM_CONF=$2/etc/slurm.conf
  # Under another name, the hooks do not mistake it for the controller.
  ln -s "$(command -v slurmctld)" slurm-trial
  ./slurm-trial -D >output 2>&1 &
  until [ -n "$(ss -Hlt)" ]; do
    if ! kill -0 $! 2>/dev/null || [ $SECONDS -ge $START_SECONDS ]; then tail -n 1 output >&2 && exit 1; fi
    sleep 0.1
  done
  list_jobs
}

survivors() { unshare --mount --net --pid --fork --kill-child --mount-proc "$0" --trial "$1" "$work/trial" 2>"$work/error"; }

# The hook health adds this line to the node's result.
unknown() {
  echo "slurm:jobs is not checked: $*" | tee -a /run/pact-slurm-unchecked
  exit 0
}

# Prints the jobs of the list $1 that the list $2 lacks, or has put back into the queue.
lost() { awk 'FILENAME == ARGV[1] { now[$1] = $2; next } NF && (!($1 in now) || ($2 != "PENDING" && now[$1] == "PENDING"))' <(echo "$2") <(echo "$1"); }

# Sets $present to the controller's jobs, and $with_new to those that survive with the file $1. Exits if none is lost.
first_trial() {
  pgrep -x slurmctld >/dev/null || exit 0
  present=$(list_jobs) || unknown 'the controller does not respond'
  [ -n "$present" ] || exit 0
  work=$(mktemp -d /run/pact-slurm-trial.XXXXXX) && chmod 755 "$work" && mkdir "$work/trial" || exit
  trap 'rm -rf "$work"' EXIT
  with_new=$(survivors "$1") || unknown "a trial controller does not start: $(tail -n 1 "$work/error")"
  [ -n "$(lost "$present" "$with_new")" ] || exit 0
}

# A job can also be missing because it has just begun or ended. So this fails only if the file $1 loses one of the saved jobs $2 that still exists.
second_trial() {
  with_new=$(survivors "$1") || unknown "a trial controller does not start: $(tail -n 1 "$work/error")"
  present=$(list_jobs) || unknown 'the controller does not respond'
  dropped=$(lost "$2" "$with_new" | grep -xFf <(echo "$present") | cut -d ' ' -f 1) || exit 0
  fail "the controller would drop $(wc -l <<<"$dropped") of its jobs ($(head -n 5 <<<"$dropped" | paste -sd ' ')): keep their partitions and nodes until they end, or cancel them"
}

# A restarted slurmd finds its steps in the same way as scontrol does. With a fatal error, it does not start, and the jobs survive.
list_steps() { SLURM_CONF=$1 timeout 20 scontrol listpids 2>&1 | awk '/fatal:/ { print "fatal" } $2 ~ /^[0-9]+$/ { print $2 }'; }

check_file() {
  steps=$(list_steps /etc/slurm/slurm.conf | grep -v fatal)
  if [ -n "$steps" ] && [ -z "$(list_steps "$1")" ] && grep -qxF "$steps" <(list_steps /etc/slurm/slurm.conf); then
    fail 'slurmd would lose its running jobs, for example because SlurmdSpoolDir changes: pass --drain'
  fi
  first_trial "$1"
  with_old=$(survivors /etc/slurm/slurm.conf | grep .) || unknown 'a trial controller has no jobs with the present file either'
  second_trial "$1" "$with_old"
}

# Succeeds if the unit $1 would start its daemon with -c. systemd itself expands the variables, by running echo in its place.
clears_state() {
  local settings words
  mapfile -t settings < <(systemctl show --property=Environment,EnvironmentFiles "$1" |
    sed -E 's/^EnvironmentFiles=(.*) \(ignore_errors=\w+\)$/EnvironmentFile=-\1/; s/^/--property=/')
  read -ra words < <(systemctl show --property=ExecStart --value "$1" | sed -E 's/.* argv\[\]=//; s/ ; .*//')
  line=$(systemd-run --quiet --pipe --collect "${settings[@]}" echo "${words[@]}" 2>&1 </dev/null) || unknown "cannot read the options of $1: $line"
  [[ "$line " =~ \ -[bBdDiMrRsv]*c[a-zA-Z]*\  ]]
}

# The check of slurm.conf sees neither the daemon's options nor a change of an included file.
check_controller() {
  if clears_state slurmctld.service && ! { present=$(list_jobs) && [ -z "$present" ]; }; then
    fail 'with the option -c, the controller would drop all of its jobs'
  fi
  grep -qiE '^\s*include\s' /etc/slurm/slurm.conf || exit 0
  first_trial /etc/slurm/slurm.conf
  sleep $SAVE_SECONDS
  second_trial /etc/slurm/slurm.conf "$present"
}

check_slurmd() {
  pgrep -f '^slurmstepd: \[[0-9]' >/dev/null || exit 0
  ! clears_state slurmd.service || fail 'with the option -c, slurmd would end its running jobs: pass --drain'
}

umask 022
# A node in a folder has other paths and restarts no unit, so it never gets to the Slurm of the machine that has the folder.
case $1 in
  --trial) trial "$2" "$3" ;;
  /etc/slurm/*) check_file "$1" ;;
  slurmctld.service) check_controller ;;
  slurmd.service) check_slurmd ;;
esac
