# What must follow a change, such as restart/munge.service. A job is an empty file, written before the change.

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

# Each verb is one transaction, so systemd keeps the order of the units. A unit that is off stays off
run_unit_jobs() {
  : >"$work/ran"
  for verb in stop restart reload start; do
    set --
    for job in "$state/jobs/$verb"/*; do [ ! -e "$job" ] || set -- "$@" "${job##*/}"; done
    [ $# -gt 0 ] || continue
    ! has_systemd || run_verb "$verb" "$@"
    # A restart includes a reload
    [ "$verb" != restart ] || for unit; do rm -f "$state/jobs/reload/$unit"; done
    rm -rf "${state:?}/jobs/$verb"
  done
  [ -s "$work/ran" ] && [ -z "$booting" ] || return 0
  # Many programs end just after their start if their configuration is wrong
  sleep 0.5
  mkdir -p "$run/started"
  while read -r unit; do printf '%s\n' "$sequence" >"$run/started/$unit" && rm -f "$run/restarts/$unit"; done <"$work/ran"
}

run_verb() {
  action=$1
  shift
  for unit; do
    shift
    case $action:$(unit_property "$unit" ActiveState) in
      # During a boot, its start can be waiting
      stop:inactive) [ -n "$(unit_property "$unit" Job)" ] || continue ;;
      restart:inactive | reload:inactive) continue ;;
      # The change can be the repair
      restart:failed | reload:failed)
        [ "$(unit_property "$unit" UnitFileState)" = disabled ] && ! exists "$run/started/$unit" && continue
        queue_jobs "start/$unit"
        continue
        ;;
      start:failed) systemctl reset-failed -- "$unit" ;;
    esac
    set -- "$@" "$unit"
  done
  [ $# -gt 0 ] || return 0
  [ "$action" = stop ] || printf '%s\n' "$@" >>"$work/ran"
  [ "$action" != reload ] || action=reload-or-restart
  # Quick commits must not use up the starts that systemd allows
  [ "$action" = stop ] || systemctl reset-failed -- "$@" 2>/dev/null
  # During a boot, these units wait for this program
  timeout 60 systemctl ${booting:+--no-block} "$action" -- "$@" </dev/null 9>&-
}

# A unit with Restart= runs most of the time, even if it fails again and again. run_verb has reset its counter
state_since_last_look() {
  restarts=$(unit_property "$1" NRestarts) known=$(cat "$run/restarts/$1" 2>/dev/null)
  [ "${restarts:-0}" -gt "${known:-0}" ] || { unit_property "$1" SubState; return; }
  [ "$task" = look ] || { mkdir -p "$run/restarts" && echo "$restarts" >"$run/restarts/$1"; }
  echo restarted
}

# A unit that failed after a change is a problem of this change, until it runs again
find_failed_jobs() {
  has_systemd || return 0
  for job in "$run"/started/*; do
    [ -e "$job" ] || continue
    name="services ${job##*/}"
    case $(state_since_last_look "${job##*/}") in
      restarted) not_applied 'failed: the unit has ended, and systemd has restarted it' "$(cat "$job")" ;;
      failed | auto-restart*) not_applied 'failed: the unit does not run' "$(cat "$job")" ;;
      # It can still fail, so the node looks again soon
      *) if [ $(($(date +%s) - $(stat -c %Y "$job"))) -lt 30 ]; then pending=yes; else [ "$task" = look ] || rm -f "$job"; fi ;;
    esac
  done
}
