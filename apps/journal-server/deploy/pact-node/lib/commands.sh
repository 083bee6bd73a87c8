# The commands apply, fetch, boot and diff.

# Applies a bundle. Arguments: its file, and correct or follow. In an emergency, administrators repair the node by hand,
# so only a node that has no configuration at all is changed
apply_bundle() {
  lock
  open_bundle "$1"
  store_bundle "$1"
  if [ "$mode" = emergency ] && { [ -z "$booting$offline" ] || { [ -e "$root/etc/pact/version" ] && [ ! -e "$run/fresh" ]; }; }; then
    converge look
    printf '%s the node has an emergency\n' "$sequence" >"$work/problems"
    say 'this node has an emergency, so nothing is changed'
  else
    [ -e "$root/etc/pact/version" ] || true >"$run/fresh"
    if [ -z "$rollout" ]; then rm -f "$state/rollout"; else echo "$rollout" >"$state/rollout"; fi 2>/dev/null
    if [ "$mode" = enforce ]; then converge correct; else converge "$2"; fi
  fi
  unlock
}

command_apply() {
  if [ -n "$given_bundle" ]; then
    apply_bundle "$given_bundle" correct
  else
    require_members
    patiently 20 fetch_bundle "$work/download" || fail 3 "$reason"
    apply_bundle "$work/download" correct
    send_report || say "cannot report: $reason"
  fi
  print_differences
}

# Leaves the bundle for this boot in $run/download. Waits for the journal without end, unless a disk has a configuration
command_fetch() {
  require_members
  mkdir -p "$run"
  limit=forever
  ! has_stored_bundle || limit=$FALLBACK_SECONDS
  if ! patiently "$limit" fetch_bundle "$work/download"; then
    say "using the last good configuration, because the journal does not answer: $reason"
    cp "$(stored_bundle)" "$work/download"
    note_fallback
  fi
  mv -f "$work/download" "$run/download"
}

# Differences must not keep the services from starting
command_boot() {
  booting=yes
  is_intact "$run/download" || command_fetch
  # A later boot must not find it, even if this one fails
  try mv -f "$run/download" "$work/download" || fail 3 "$reason"
  apply_bundle "$work/download" correct
  print_differences || :
}

command_diff() {
  [ -e "$(stored_bundle)" ] || fail 3 'this node has no configuration yet: run pact-node apply'
  has_stored_bundle || fail 3 'the stored configuration is damaged: run pact-node apply'
  lock
  open_bundle "$(stored_bundle)"
  converge look
  unlock
  [ -z "$paths" ] || choose_differences
  print_differences && return
  ! has diff || for_each_item "$work/items" print_changed_lines
  return 1
}

# Keeps the differences at and below the given paths
choose_differences() {
  printf %s "$paths" >"$work/paths"
  while IFS= read -r path; do
    names_below "$path" | grep . || fail 2 "nothing is declared at or below $path"
  done <"$work/paths" >"$work/names"
  grep -F -f "$work/names" "$work/differences" >"$work/chosen"
  mv "$work/chosen" "$work/differences"
}

# An item that has ended is only among the differences
names_below() {
  { cut -d "$SEPARATOR" -f 3,5 "$work/items" && cut -d "$SEPARATOR" -f 1 "$work/differences"; } |
    while IFS=$SEPARATOR read -r name place; do
      case $name in
        '') continue ;;
        'files /'* | 'mounts /'*) place=${name#* } ;;
        'kernel '*.*) place=/proc/sys/$(printf %s "${name#* }" | tr ./ /.) ;;
      esac
      case $place in "$1" | "${1%/}"/*) printf '%s%s\n' "$name" "$SEPARATOR" ;; esac
    done
}

# A file that not everyone can read stays off the screen
print_changed_lines() {
  [ "$type" = file ] && [ $((0$3 & 4)) != 0 ] && [ "${5-}" != secret ] && [ -f "$root$1" ] || return 0
  grep -Fq -e "files $1$SEPARATOR" "$work/differences" && is_readable_by_all "$1" || return 0
  diff -u --label "$1 (declared)" --label "$1" "$bundle/content/$2" "$root$1"
}
