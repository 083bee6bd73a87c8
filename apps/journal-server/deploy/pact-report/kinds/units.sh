# Units that are enabled, disabled or masked. Arguments: the unit and its state.

control() { systemctl ${root:+"--root=$root"} --no-reload "$@"; }

unit_property() { systemctl show --value --property="$2" -- "$1" 2>/dev/null; }

# A unit without an [Install] section is enabled by a link that this program adds
WANTS=/etc/systemd/system/multi-user.target.wants

unit_state() {
  found=$(control is-enabled -- "$1" 2>/dev/null)
  # An archive disables a unit with a link to /dev/null
  for link in "$root"/etc/systemd/system/*.wants/"$1"; do
    [ "$found" != enabled ] || [ "$(readlink "$link")" != /dev/null ] || found=disabled
  done
  case $found in
    enabled | masked | disabled) echo "$found" ;;
    '' | not-found) echo missing ;;
    *) if [ -L "$root$WANTS/$1" ]; then echo enabled; else echo disabled; fi ;;
  esac
}

# systemctl enables a unit only by its real name. On Debian, sshd.service is another name of ssh.service
real_unit() {
  for folder in /etc /usr/lib /lib; do
    case $(readlink "$root$folder/systemd/system/$1") in
      '' | /dev/null | *@.*) ;;
      *) basename "$(readlink "$root$folder/systemd/system/$1")" && return ;;
    esac
  done
  printf '%s\n' "$1"
}

UNIT_FACTS=ActiveState,Job,Type,ConditionResult,ConditionTimestampMonotonic,InactiveExitTimestampMonotonic

unit_same() {
  [ "$2" = masked ] || set -- "$(real_unit "$1")" "$2"
  present=$(unit_state "$1")
  case $2:$present in
    "$2:$2" | disabled:missing | disabled:masked) ;;
    *) because "is $present" || return ;;
  esac
  has_systemd || return 0
  systemctl show --property="$UNIT_FACTS" -- "$1" >"$work/unit" 2>/dev/null
  # systemd is about to start or stop it
  ! grep -q '^Job=[1-9]' "$work/unit" || return 0
  if [ "$2" = enabled ]; then
    grep -Eq '^ActiveState=(active|reloading)$' "$work/unit" || may_be_inactive "$1" || because 'does not run'
  else
    grep -Eq '^ActiveState=(inactive|failed)$' "$work/unit" || { [ "$2" = disabled ] && is_needed "$1"; } || because 'runs'
  fi
}

may_be_inactive() {
  has_line ActiveState=inactive "$work/unit" || return
  { has_line Type=oneshot "$work/unit" && ! has_line InactiveExitTimestampMonotonic=0 "$work/unit"; } ||
    { has_line ConditionResult=no "$work/unit" && ! has_line ConditionTimestampMonotonic=0 "$work/unit"; } ||
    [ -n "$(unit_property "$1" TriggeredBy)" ]
}

# Other units and D-Bus can start a disabled unit, too
is_needed() { [ -n "$(unit_property "$1" RequiredBy,BoundBy,UpheldBy,WantedBy,TriggeredBy,BusName)" ]; }

unit_put() {
  [ "$2" = masked ] || set -- "$(real_unit "$1")" "$2"
  # An administrator has started it
  [ "$2:$(unit_state "$1")" != disabled:disabled ] || because runs || return
  if [ "$2" = enabled ]; then queue_jobs "start/$1"; else queue_jobs "stop/$1"; fi && set_unit_state "$@" && return
  rm -f "$state/jobs/start/$1"
  return 1
}

set_unit_state() {
  queue_jobs system/units || return
  touched /etc/systemd/system/
  [ "$2" = masked ] || [ "$(unit_state "$1")" != masked ] || try control unmask -- "$1" || return
  case $2:$(unit_state "$1") in
    "$2:$2" | disabled:missing | missing:*) ;;
    masked:*) try control mask -- "$1" ;;
    enabled:missing) because 'failed: the node has no such unit' ;;
    enabled:*)
      for link in "$root"/etc/systemd/system/*.wants/"$1"; do [ "$(readlink "$link")" != /dev/null ] || rm -f "$link"; done
      try control enable -- "$1" || return
      [ "$(unit_state "$1")" = enabled ] || try control add-wants multi-user.target -- "$1"
      ;;
    disabled:*) try control disable -- "$1" ;;
  esac
}

# An image runs what it has enabled
unit_save() {
  [ "$2" = masked ] || set -- "$(real_unit "$1")"
  former=$(unit_state "$1") ran=stop
  ! is_generated "/etc/systemd/system/$1" || former=disabled
  if has_systemd; then
    ! systemctl --quiet is-active -- "$1" || ran=start
  elif [ "$former" = enabled ]; then
    ran=start
  fi
  printf '%s %s %s\n' "$former" "$ran" "$1" >"$record/former"
}

unit_restore() {
  read -r former ran unit <"$record/former"
  [ "$former" != missing ] || former=disabled
  # The same commit can have removed the unit itself
  [ "$(unit_state "$unit")" = missing ] || { queue_jobs "$ran/$unit" && set_unit_state "$unit" "$former"; }
}
