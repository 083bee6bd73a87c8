#!/bin/bash
# Fails if Slurm would drop jobs, which no undo could bring back. Its argument is a new slurm.conf, or a unit that is about to restart.
# Slurm itself decides: a second slurmctld loads a copy of the saved state, without a network and without the site's programs.
# If that gives no result, the script fails too, unless the controller was already down.
set -o pipefail
START_SECONDS=25
# The controller saves a change of its jobs within this time.
SAVE_SECONDS=6
CONFIG=/etc/slurm/slurm.conf

# $unit is the daemon that is being checked.
fail() { echo "$*, or pass --accept-loss unit:$unit" >&2 && exit 1; }
is_active() { [ "$(systemctl is-active "$unit" 2>/dev/null)" = active ]; }
is_accepted() { [[ " $PACT_ACCEPTED_LOSSES " == *" unit:$unit "* ]]; }

unknown() {
  [ -n "$was_down" ] || fail "cannot tell whether $unit would keep its jobs: $*. Correct that"
  # The change can be the repair. The hook health adds this line to the node's result.
  echo "slurm:jobs is not checked: the controller is down, and $*" | tee -a /run/pact-slurm-unchecked
  exit 0
}

queue() { timeout -s KILL 20 squeue --all --local --noheader "$@"; }
list_jobs() { queue --states=PENDING,CONFIGURING,RUNNING,SUSPENDED --format='%A %T'; }
has_includes() { grep -qsiE '^\s*include\s' "$1"; }
value_of() { grep -oiP "(^|\s)$1\s*=\s*\"?\K[^\s\"]+" | tail -n 1; }

# Prints a configuration together with the files that it includes, and without comments.
expanded() {
  local line file
  while IFS= read -r line || [ -n "$line" ]; do
    line=${line%%#*}
    if [[ ${line,,} =~ (^|[[:space:]])clustername[[:space:]]*=[[:space:]\"]*([^[:space:]\"]+) ]]; then cluster=${BASH_REMATCH[2]}; fi
    if [[ ${line,,} =~ ^[[:space:]]*include[[:space:]] ]]; then
      read -r _ file _ <<<"${line//%c/$cluster}"
      [[ $file == /* ]] || file=${CONFIG%/*}/$file
      [ "${2:-0}" -lt 8 ] && expanded "$file" $((${2:-0} + 1)) || return
    else
      printf '%s\n' "$line"
    fi
  done <"$1"
}

# Sets $settings, $state and $user from the configuration $1.
read_settings() {
  settings=$(expanded "$1") || return
  state=$(value_of StateSaveLocation <<<"$settings") user=$(value_of SlurmUser <<<"$settings")
  : "${state:=/var/spool}" "${user:=root}"
}

# Slurm's own user can read the state even with root_squash.
as_slurm() { setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups "$@"; }
has_saved_jobs() { read_settings "$1" && { [ -e "$state/job_state" ] || as_slurm test -e "$state/job_state"; }; } 2>/dev/null

make_read_only() {
  local targets target refused=()
  targets=$(findmnt --raw --noheadings --types noautofs --output TARGET) || return
  while read -r target; do
    printf -v target %b "$target"
    mount --no-mtab --no-canonicalize --internal-only -o remount,bind,ro "$target" 2>/dev/null || refused+=("$target")
  done <<<"$targets"
  # A mount that another one hides cannot be changed. Its path then leads to the other one, or to a device.
  for target in "${refused[@]}"; do
    if [[ -w $target && (-d $target || -f $target) ]]; then echo "cannot make $target read-only" >&2 && return 1; fi
  done
}

# Runs in its own namespaces, and can write only to the empty directory $2, which becomes its /run.
# Prints the jobs after a start with the configuration $1. A job that this start has ended has the state DROPPED.
trial() {
  local service began
  read_settings "$1" && make_read_only && mount --no-mtab -t tmpfs -o mode=755 trial "$2" && cd "$2" || exit
  mkdir etc munge && install -d -o "$user" state slurmctld && chmod 700 state || exit
  # Slurm needs the directory of each job, but not its script. A file can vanish for a moment while the controller replaces it.
  # shellcheck disable=SC2016
  as_slurm sh -c '[ -d "$0" ] || exit 0; cd "$0" && for _ in 1 2 3; do
    find . -maxdepth 1 -xtype f ! -name "trigger_state*" ! -name "*.new" -exec cp -f --preserve=mode -t "$1" {} + &&
    find . -maxdepth 2 -type d -path "./hash.*" | (cd "$1" && xargs -r mkdir -p) && break; done' "$state" "$2/state" || exit
  # The accounts can come from a directory server.
  for service in nscd nslcd samba; do
    [ ! -d /run/$service ] || { mkdir $service && mount --no-mtab --bind /run/$service $service; } || exit
  done
  mount --no-mtab --rbind "$2" /run && cd /run && ln -s "${CONFIG%/*}"/* etc && rm -f etc/slurm.conf || exit
  export SLURM_CONF=/run/etc/slurm.conf TMPDIR=/run
  {
    sed -E 's/(^|\s)(Slurmctld(Host|Addr|PidFile|LogFile|Primary\w+)|Control(Machine|Addr)|Backup\w+|StateSaveLocation|SlurmSchedLog\w+|\w+Slurmctld|Resv(Pro|Epi)log|(Suspend|Resume|ResumeFail|Reboot)Program|MailProg|JobComp\w+|JobSubmitPlugins|BurstBufferType|Topology\w+|AuthInfo|AccountingStorage\w*Host)\s*=\s*("[^"]*"|\S*)//Ig' <<<"$settings"
    printf '%s\n' "SlurmctldHost=${HOSTNAME%%.*}(127.0.0.1)" StateSaveLocation=/run/state SlurmctldPidFile=/run/state/pid \
      SlurmctldLogFile=/run/state/log {MailProg,SuspendProgram,ResumeProgram}=/bin/true AuthInfo=socket=/run/munge/socket
  } >etc/slurm.conf || exit
  # The resolver returns no IPv4 address unless the machine has one besides 127.0.0.1.
  ip link set lo up && ip address add 127.0.0.2/8 dev lo || exit
  # The machine's own munged can be down.
  if command -v munged >/dev/null; then
    head -c 128 /dev/urandom | install -m 600 /dev/stdin munge/key &&
      munged --force --socket=/run/munge/socket --key-file=/run/munge/key --pid-file=/run/munge/pid \
        --log-file=/run/munge/log --seed-file=/run/munge/seed --group-update-time=-1 >&2 || exit
  fi
  began=$(date +%s)
  # Some versions load their plugins only under this name.
  slurmctld -D >output 2>&1 &
  until [ -n "$(ss -Hlt)" ] && list_jobs >kept; do
    if ! kill -0 $! 2>/dev/null; then grep -E 'error:|fatal:' output >&2 || tail -n 1 output >&2; exit 1; fi
    if [ $SECONDS -ge $START_SECONDS ]; then echo "no response within $START_SECONDS seconds" >&2 && exit 1; fi
    sleep 0.1
  done
  cat kept
  SLURM_TIME_FORMAT=%s queue --states=NODE_FAIL,FAILED,COMPLETING --format='%A %e' | awk -v began="$began" '$2 + 0 >= began { print $1, "DROPPED" }'
}

# Sets $survivors to the result of a trial with the file $1, or fails and sets $problem.
try_file() {
  problem='cannot create a directory in /run'
  if [ -z "$work" ]; then
    work=$(mktemp -d /run/pact-slurm-trial.XXXXXX) && trap 'rm -rf "$work"' EXIT && chmod 755 "$work" && mkdir "$work/trial" || return
  fi
  survivors=$(timeout --foreground -s KILL $((START_SECONDS + 20)) \
    unshare --mount --net --ipc --pid --fork --kill-child --mount-proc "$0" --trial "$1" "$work/trial" 2>"$work/error") && return
  problem="a trial controller has failed with status $?: $(tail -n 2 "$work/error" | paste -sd ' ')"
  return 1
}

# Prints the jobs of the list $1 that the list $2 lacks, or has put back into the queue.
lost() {
  awk '!NF || $2 == "DROPPED" { next } FILENAME == ARGV[1] { now[$1] = $2; next }
    !($1 in now) || ($2 != "PENDING" && now[$1] == "PENDING") { print $1 }' <(echo "$2") <(echo "$1")
}

refuse_loss_of() {
  [ -z "$1" ] || fail "the controller would drop $(wc -l <<<"$1") of its jobs ($(head -n 5 <<<"$1" | paste -sd ' ')): keep their partitions and nodes until they end, cancel them"
}

compare_with_queue() {
  try_file "$1" || unknown "$problem"
  dropped=$(lost "$present" "$survivors") || unknown 'cannot compare the jobs'
  [ -n "$dropped" ] || return 0
  # A job can also be missing because it has just begun or ended.
  sleep $SAVE_SECONDS
  try_file "$1" || unknown "$problem"
  later=$(list_jobs) || later=$present
  refuse_loss_of "$(lost "$present" "$survivors" | grep -vxFf <(lost "$present" "$later"))"
}

# A controller that is down or does not respond still has its saved jobs.
compare_with_state() {
  local saved
  if [ "$1" != $CONFIG ] && has_saved_jobs $CONFIG && try_file $CONFIG; then
    saved=$survivors
    [ -n "$saved" ] || return 0
  elif ! has_saved_jobs "$1"; then
    ! has_saved_jobs $CONFIG || fail 'the controller would not find its saved jobs: keep StateSaveLocation, copy the state there'
    # A new controller has no state yet.
    [ -z "$was_down" ] || return 0
    # A controller creates this file when it starts, and job_state only when it has something to save.
    { read_settings "$1" && as_slurm test -e "$state/clustername"; } || unknown 'neither squeue nor StateSaveLocation shows the jobs'
  fi
  try_file "$1" || unknown "$problem"
  dropped=$({ lost "$saved" "$survivors" && sed -n 's/ DROPPED$//p' <<<"$survivors"; } | sort -nu) || unknown 'cannot compare the jobs'
  refuse_loss_of "$dropped"
}

# Exits unless this machine is a controller that can have jobs. Sets $present to the jobs if the controller responds.
find_controller() {
  unit=slurmctld.service
  ! is_accepted || exit 0
  if pgrep -x slurmctld >/dev/null || is_active; then
    if present=$(list_jobs 2>/dev/null); then [ -n "$present" ] || exit 0; else present=; fi
  elif [[ " $PACT_RESTARTING_UNITS " != *" $unit "* ]]; then
    [ "$1" = $unit ] || systemctl --quiet is-enabled $unit 2>/dev/null || exit 0
    was_down=yes
  fi
}

check_jobs() { if [ -n "$present" ]; then compare_with_queue "$1"; else compare_with_state "$1"; fi; }

# If pgrep fails, any running slurmd can have steps.
has_steps() { pgrep -f '^slurmstepd: \[[0-9]' >/dev/null || { [ $? != 1 ] && is_active; }; }

# A restarted slurmd finds its steps in the same way as scontrol does. If it cannot parse the file, it does not start, and the jobs survive.
finds_steps() {
  local name
  name=$(pgrep -ax slurmd | sed -n '1s/.* -[A-Za-z]*N *\([^ ]*\).*/\1/p')
  steps=$(SLURM_CONF=$1 timeout -s KILL 10 scontrol listpids ${name:+'*' "$name"} 2>&1)
  grep -qE '^-?[0-9]+ +-?[0-9]+ |fatal: Unable to process configuration' <<<"$steps"
}

check_steps() {
  # A step has no process for a moment when it begins or ends.
  for pause in 0 1 2; do
    sleep $pause
    if ! has_steps || finds_steps "$1"; then return; fi
  done
  finds_steps $CONFIG || unknown "scontrol listpids does not find them: ${steps##*$'\n'}"
  fail 'slurmd would lose its running jobs, for example because SlurmdSpoolDir changes: pass --drain'
}

check_file() {
  # The node can write an included file after this one. The hook then checks both before the restart.
  if has_includes "$1" && ! expanded "$1" &>/dev/null; then exit 0; fi
  unit=slurmd.service
  is_accepted || check_steps "$1"
  find_controller "$1"
  check_jobs "$1"
}

# Succeeds if $unit would start its daemon with -c. systemd itself expands the variables, by running echo in its place.
clears_state() {
  local shown settings words
  shown=$(systemctl show --property=Environment,EnvironmentFiles "$unit") || unknown 'cannot read its options'
  mapfile -t settings < <(sed -E '/^$/d; s/^EnvironmentFiles=(.*) \(ignore_errors=\w+\)$/EnvironmentFile=-\1/; s/^/--property=/' <<<"$shown")
  read -ra words < <(systemctl show --property=ExecStart --value "$unit" | sed -E 's/.* argv\[\]=//; s/ ; .*//') || unknown 'cannot read its options'
  # shellcheck disable=SC2016
  line=$(systemd-run --quiet --pipe --collect "${settings[@]}" echo "${words[@]}" -f '${SLURM_CONF}' 2>&1 </dev/null) || unknown "cannot read its options: $line"
  [[ "$line " =~ \ -[bBdDiMrRsvZ]*c[a-zA-Z]*\  ]] && return
  if [[ $line =~ \ -[bBDiMrRsvZ]*f\ *([^\ ]+) && ! ${BASH_REMATCH[1]} -ef $CONFIG ]]; then unknown "it would read ${BASH_REMATCH[1]} instead of $CONFIG"; fi
  return 1
}

# The check of slurm.conf sees neither the daemon's options nor a change of an included file.
check_controller() {
  find_controller "$1"
  ! clears_state || fail 'with the option -c, the controller would drop all of its jobs: remove it'
  ! has_includes $CONFIG || check_jobs $CONFIG
}

# Unless Slurm moves the steps to other control groups, they belong to slurmd's unit.
stop_ends_steps() {
  local pid
  [[ $(systemctl show --property=KillMode --value "$unit") =~ ^(process|none)$ ]] && return 1
  for pid in $(pgrep -f '^slurmstepd: \[[0-9]'); do
    if grep -qsE "^(0:|[0-9]+:name=systemd):.*/$unit(/|$)" "/proc/$pid/cgroup"; then return; fi
  done
  return 1
}

check_slurmd() {
  unit=slurmd.service
  has_steps || exit 0
  ! clears_state || fail 'with the option -c, slurmd would end its running jobs: pass --drain'
  ! stop_ends_steps || fail 'systemd would end the running jobs together with slurmd: set KillMode=process in its unit'
  ! has_includes $CONFIG || check_steps $CONFIG
}

umask 022
# The variables of an administrator's shell could hide jobs, or select another cluster.
unset "${!SQUEUE_@}" "${!SLURM_@}" was_down present work
# A node in a folder has other paths and restarts no unit, so it never gets to the Slurm of the machine that has the folder.
case $1 in
  --trial) [ $$ = 1 ] && trial "$2" "$3" ;;
  "${CONFIG%/*}"/*) check_file "$1" ;;
  slurmctld.service) check_controller "$1" ;;
  slurmd.service) check_slurmd ;;
esac
