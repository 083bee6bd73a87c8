# What must follow a change, such as restart/munge.service. A job is an empty file, written before the change.
# A job that has failed stays for the next run, and contains the entry that has caused it.

queue_jobs() {
  for job in $1; do
    { mkdir -p "$state/jobs/${job%%/*}" && true >"$state/jobs/$job"; } || because "failed: cannot write to $state" || return
  done
}

# These run between the lists of the manifest, because later items need them
run_system_jobs() {
  if [ -e "$state/jobs/system/users" ]; then
    if is_root && has systemd-sysusers; then
      try systemd-sysusers ${root:+"--root=$root"} || say "systemd-sysusers $reason"
      for account in passwd group shadow gshadow; do touched "/etc/$account" "/etc/$account-"; done
    fi
    rm -f "$state/jobs/system/users"
  fi
  if [ -e "$state/jobs/system/units" ]; then
    ! has_systemd || systemctl daemon-reload
    rm -f "$state/jobs/system/units"
  fi
}

# Gives ended sysctls the values from the files of the image. The file of the journal must be current by now
run_sysctl_job() {
  [ -e "$state/sysctls-of-image" ] || return 0
  ! has_systemd || while IFS= read -r setting; do
    /lib/systemd/systemd-sysctl --prefix="/$setting" </dev/null
  done <"$state/sysctls-of-image"
  rm -f "$state/sysctls-of-image"
}

# A unit that is off stays off
run_unit_jobs() {
  : >"$work/ran"
  : >"$work/own-jobs"
  for verb in stop restart reload start; do
    set --
    for job in "$state/jobs/$verb"/*; do
      [ -e "$job" ] || continue
      case ${job##*/} in
        pact-node.service | pact-node-boot.service) rm "$job" && echo "$verb ${job##*/}" >>"$work/own-jobs" ;;
        *) set -- "$@" "${job##*/}" ;;
      esac
    done
    : >"$work/refused"
    ! has_systemd || run_verb "$@"
    for unit; do
      # A restart includes a reload
      [ "$verb" != restart ] || rm -f "$state/jobs/reload/$unit"
      job=$state/jobs/$verb/$unit
      if has_line "$unit" "$work/refused"; then [ -s "$job" ] || echo "$sequence" >"$job"; else rm -f "$job"; fi
    done
    rmdir "$state/jobs/$verb" 2>/dev/null
  done
  [ -s "$work/ran" ] || return 0
  # Many programs end just after their start if their configuration is wrong
  sleep 0.5
  mkdir -p "$run/started"
  while read -r unit; do printf '%s\n' "$sequence" >"$run/started/$unit" && rm -f "$run/restarts/$unit"; done <"$work/ran"
}

# These jobs end this process or wait for its lock, so they come after all other work
run_own_jobs() {
  has_systemd || return 0
  sed 's/^re[a-z]*/try-restart/' "$work/own-jobs" | uniq | while read -r own_verb own_unit; do
    systemctl --no-block "$own_verb" -- "$own_unit" </dev/null 9>&-
  done
}

# Runs $verb for the given units
run_verb() {
  for unit; do
    shift
    case $verb:$(unit_property "$unit" ActiveState) in
      # During a boot, its start can be waiting
      stop:inactive) [ -n "$(unit_property "$unit" Job)" ] || { forget_failure "$unit"; continue; } ;;
      restart:inactive | reload:inactive) continue ;;
      # The change can be the repair
      restart:failed | reload:failed)
        [ "$(unit_property "$unit" UnitFileState)" = disabled ] && ! exists "$run/started/$unit" && continue
        queue_jobs "start/$unit"
        continue
        ;;
    esac
    set -- "$@" "$unit"
  done
  [ $# -gt 0 ] || return 0
  # Quick commits must not use up the starts that systemd allows
  [ "$verb" = stop ] || systemctl reset-failed -- "$@" 2>/dev/null
  case $verb in
    stop)
      transact stop "$@"
      for unit; do forget_failure "$unit"; done
      ;;
    restart) restart_units "$@" ;;
    # Only the exit status tells that a reload has failed
    reload) for unit; do if transact reload-or-restart "$unit"; then note_ran "$unit"; else note_refused "$unit"; fi; done ;;
    start)
      transact start "$@"
      note_ran "$@"
      ;;
  esac
}

# In one transaction, systemd keeps the order of the units
transact() {
  action=$1
  shift
  timeout 60 systemctl "$action" -- "$@" </dev/null 9>&-
}

restart_units() {
  for unit; do last_start "$unit"; done >"$work/starts"
  if transact restart "$@"; then note_ran "$@" && return; fi
  for unit; do
    if has_line "$(last_start "$unit")" "$work/starts" && [ -z "$(unit_property "$unit" Job)" ]; then
      note_refused "$unit"
    else
      note_ran "$unit"
    fi
  done
}

last_start() { printf '%s %s\n' "$1" "$(unit_property "$1" InvocationID)"; }

note_ran() { printf '%s\n' "$@" >>"$work/ran"; }

# A unit that has ended is reported as such
note_refused() {
  if [ "$(unit_property "$1" ActiveState)" = failed ]; then note_ran "$1"; else printf '%s\n' "$1" >>"$work/refused"; fi
}

forget_failure() {
  rm -f "$run/started/$1" "$run/restarts/$1"
  systemctl reset-failed -- "$1" 2>/dev/null
}

# Returns 0 for a failed unit that is gone, masked, or declared as disabled
is_given_up() {
  [ "$(unit_property "$1" ActiveState)" = failed ] || return
  case $(unit_property "$1" LoadState) in not-found | masked) return 0 ;; esac
  grep -Fq -e "$SEPARATOR$1${SEPARATOR}disabled" "$work/items"
}

# A unit with Restart= runs most of the time, even if it fails again and again. run_verb has reset its counter
state_since_last_look() {
  restarts=$(unit_property "$1" NRestarts) known=$(cat "$run/restarts/$1" 2>/dev/null)
  [ "${restarts:-0}" -gt "${known:-0}" ] || { unit_property "$1" SubState; return; }
  [ "$task" = look ] || { mkdir -p "$run/restarts" && echo "$restarts" >"$run/restarts/$1"; }
  echo restarted
}

# A unit that failed after a change is a problem of this change, until it runs again or should no longer run
find_failed_jobs() {
  has_systemd || return 0
  for verb in restart reload; do
    for job in "$state/jobs/$verb"/*; do
      name="services ${job##*/}"
      [ ! -s "$job" ] || differs "failed: the unit did not $verb"
    done
  done
  for job in "$run"/started/*; do
    [ -e "$job" ] || continue
    if is_given_up "${job##*/}"; then
      [ "$task" = look ] || forget_failure "${job##*/}"
      continue
    fi
    name="services ${job##*/}"
    case $(state_since_last_look "${job##*/}") in
      restarted) differs 'failed: the unit has ended, and systemd has restarted it' ;;
      failed | auto-restart*) differs 'failed: the unit does not run' ;;
      # It can still fail, so the next run looks again
      *) [ $(($(date +%s) - $(stat -c %Y "$job"))) -lt 30 ] || [ "$task" = look ] || rm -f "$job" ;;
    esac
  done
}
