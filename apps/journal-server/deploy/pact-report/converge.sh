# The applier of pact-report. Each line of the manifest is an item: ID, type, name, jobs, and the arguments of its type.
#
# A file in kinds/ has up to four functions per type, which get these arguments, and fail with $reason:
#   TYPE_same     succeeds if the node is as declared
#   TYPE_save     stores the present state in the folder $record
#   TYPE_put      makes the node as declared
#   TYPE_restore  brings back the state in $record
#
# The record is complete before the first change, and `applied` is written after the last one. Every step can be
# repeated, so the next run finishes the work of a killed one.

SEPARATOR=$(printf '\037')

# Ended items are restored in this order, and each type from the longest path to the shortest
TYPES='unit sysctl interface hostname cmdline absent link file directory mount omitted'

# Argument: look (change nothing) or correct
converge() {
  task=$1
  : >"$work/differences"
  : >"$work/hidden"
  : >"$work/restored"
  cat "$bundle"/manifest/* 2>/dev/null >"$work/items"
  find_boot_state
  find_remote_mounts
  verify_labels
  find_unmounted
  read_archives
  # A bundle from the port without TLS lacks the secrets, which must stay
  [ -n "$partial" ] || { adopt_archives; end_declarations; }
  for list in "$bundle"/manifest/*; do
    [ -e "$list" ] || continue
    for_each_item "$list" converge_item
    [ "$task" = look ] || run_system_jobs
  done
  # Mounts can have arrived since
  find_unmounted
  mv "$work/hidden" "$work/unhidden"
  for_each_item "$work/unhidden" converge_item last
  [ "$task" = look ] || { run_system_jobs; run_sysctl_job; run_unit_jobs; label_touched; }
  find_failed_jobs
  [ "$task" = look ] || run_own_jobs
}

# Calls a function with the arguments of each item in a file
for_each_item() {
  items=$1 visit=$2 attempt=${3-}
  while IFS= read -r line <&7; do
    IFS=$SEPARATOR
    set -f
    # shellcheck disable=SC2086
    set -- $line
    set +f
    unset IFS
    id=$1 type=$2 name=$3 jobs=$4 record=$state/items/$1 reason=''
    shift 4
    if is_remote "${1-}"; then while_answering visit_item "$@" || differs "$reason"; else visit_item "$@"; fi
  done 7<"$items"
}

visit_item() {
  "$visit" "$@"
  end_replacement
  unpin_all
}

converge_item() {
  case $type in hostname | cmdline) return ;; esac
  case " $TYPES " in *" $type "*) ;; *) differs "needs a newer $program" && return ;; esac
  if is_hidden "$1"; then
    [ -n "$attempt" ] || { printf '%s\n' "$line" >>"$work/hidden" && return; }
    differs 'its file system is not mounted'
    return
  fi
  is_reachable "$1" || { differs "$reason" && return; }
  applied=''
  [ ! -e "$record/applied" ] || IFS= read -r applied <"$record/applied"
  if "${type}_same" "$@"; then
    [ "$applied" = "$line" ] || only_looks || { keep_record "$@" && queue_if_restored "$1" && mark_applied; }
  elif only_looks; then
    differs "${reason:-changed on the node}"
  elif is_in_place "$1" && keep_record "$@" && begin_change && queue_jobs "$jobs" && "${type}_put" "$@"; then
    mark_applied
    [ -z "$name" ] || printf 'corrected: %s\n' "$name"
  else
    differs "${reason:-failed}"
  fi
}

only_looks() { [ "$task" = look ] || [ "${name%% *}" = network ]; }

keep_record() {
  if [ ! -d "$record" ]; then
    final=$record record=$state/new-record
    { rm -rf "$record" && mkdir "$record" && "${type}_save" "$@" && note_line && mv -T "$record" "$final"; } ||
      set --
    record=$final
    [ $# -gt 0 ] || because "${reason:-failed: cannot write to $state}"
  elif ! has_line "$line" "$record/line"; then
    note_line 2>/dev/null || because "failed: cannot write to $state"
  fi
}

# `since` lets the journal tell a problem of a commit from an older one
note_line() {
  printf '%s\n' "$sequence" >"$record/since" && printf '%s\n' "$line" >"$record/line.new" &&
    mv -f "$record/line.new" "$record/line"
}

# The former state must survive a power cut before it is replaced
begin_change() {
  try rm -f "$record/applied" || return
  set -- "$record/line" "$record" "$state/items"
  [ ! -f "$record/former" ] || [ -L "$record/former" ] || set -- "$@" "$record/former"
  sync "$@" 2>/dev/null || :
}

# The end of a file can have made this item true, for example if the path is now declared absent
queue_if_restored() { [ ! -s "$work/restored" ] || ! has_line "$1" "$work/restored" || queue_jobs "$jobs"; }

mark_applied() { printf '%s\n' "$line" >"$record/applied"; }

end_declarations() {
  cut -d "$SEPARATOR" -f 1 "$work/items" | sort >"$work/declared"
  for ending in $TYPES; do
    for each in "$state/items/$ending"-*; do [ ! -d "$each" ] || printf '%s\n' "${each##*/}"; done |
      comm -23 - "$work/declared" | while read -r each; do grep "^$each" "$state/items/$each/line"; done |
      sort -r -t "$SEPARATOR" -k 5 >"$work/ended"
    for_each_item "$work/ended" end_item
  done
}

end_item() {
  # The last working version is better than none, and the item is already reported
  [ "${5-}" = secret ] || [ "$type" != file ] || ! grep -Fq -e "${SEPARATOR}omitted$SEPARATOR$name$SEPARATOR" "$work/items" || return 0
  ! only_looks || { differs 'no longer declared' && return; }
  if [ -e "$record/applied" ]; then
    printf '%s\n' "$sequence" >"$record/since"
    rm -f "$record/applied"
  fi
  if is_hidden "$1" && is_mount_declared "$1"; then
    differs 'its file system is not mounted'
  elif is_hidden "$1" || { is_reachable "$1" && queue_jobs "$jobs" && "${type}_restore" "$@"; }; then
    rm -rf "$state/old-record" && mv -T "$record" "$state/old-record" && rm -rf "$state/old-record"
    printf '%s\n' "$1" >>"$work/restored"
    [ -z "$name" ] || printf 'corrected: %s\n' "$name"
  else
    differs "${reason:-failed}"
  fi
}

# The node is not as declared. An item without a name is only bookkeeping
differs() { [ -z "$name" ] || printf '%s%s%s\n' "$name" "$SEPARATOR" "$1" >>"$work/differences"; }
