# Files, links, directories, and paths that must not exist.

# Arguments: path, SHA-256, mode, owner
file_same() {
  [ -f "$root$1" ] && [ ! -L "$root$1" ] && [ "$(sha256sum <"$root$1")" = "$2  -" ] && has_attributes "$1" "$3" "$4"
}

file_put() {
  begin_replacement "$1" && keep_manual_change "$1" || return
  { try cp "$bundle/content/$2" "$temporary" && set_attributes "$temporary" "$3" "$4"; } || { rm -f "$temporary" && return 1; }
  # An unknown owner must not cause a restart at each attempt
  if ! find_ids "$4" && [ -f "$root$1" ] && [ "$(sha256sum <"$root$1")" = "$2  -" ]; then
    rm -f "$temporary"
    return 1
  fi
  finish_replacement "$1" && find_ids "$4"
}

# The last manual version of a file stays in its record
keep_manual_change() {
  [ -n "$applied" ] && [ -f "$root$1" ] && [ ! -L "$root$1" ] || return 0
  case $applied in *"$(sha256sum <"$root$1" | cut -c -64)"*) return 0 ;; esac
  try cp "$root$1" "$record/manual" && say "$1 was changed by hand: that version is now $record/manual"
}

# A file that an archive of the journal has brought is no former state
file_save() {
  exists "$root$1" && ! is_directory "$1" || return 0
  ! is_generated "$1" || return 0
  if is_delivered "$1"; then
    is_addition "$1" || true >"$record/unknown"
    [ -e "$record/unknown" ] || return 0
  fi
  try cp -a "$root$1" "$record/former"
}

file_restore() {
  if [ -e "$record/unknown" ]; then
    [ ! -f "$root$1" ] || ! is_as_recorded "$1" ||
      because 'no longer declared, and the archive has kept no former version: replace or delete it'
  elif exists "$record/former"; then
    begin_replacement "$1" && try cp -a "$record/former" "$temporary" && try touch -h "$temporary" && finish_replacement "$1"
  else
    is_directory "$1" || [ ! -d "$root${1%/*}/" ] || { begin_replacement "$1" && try rm -f "$root$1"; } || return
    remove_parents
  fi
}

is_as_recorded() {
  present=$(sha256sum <"$root$1" | cut -c -64)
  [ "$present" = "$(sha256sum <"$record/former" | cut -c -64)" ] || grep -q "$present" "$record/line"
}

# Arguments: path, target
link_same() { [ -L "$root$1" ] && [ "$(readlink "$root$1" && echo .)" = "$2$NEWLINE." ]; }

link_put() { begin_replacement "$1" && try ln -s -- "$2" "$temporary" && finish_replacement "$1"; }

link_save() { file_save "$@"; }

link_restore() { file_restore "$@"; }

# Argument: path
absent_same() { ! exists "$root$1"; }

absent_put() { begin_replacement "$1" && try rm -f "$root$1"; }

absent_save() { file_save "$@"; }

# A file that has appeared since is not ours
absent_restore() { ! exists "$record/former" || exists "$root$1" || file_restore "$@"; }

# Arguments: path, mode, owner
directory_same() { is_directory "$1" && has_attributes "$@"; }

directory_put() {
  is_directory "$1" || ! exists "$root$1" || because 'failed: the path is not a directory' || return
  touched "$1"
  make_parents "$1" && try mkdir -p "$root$1" && set_attributes "$root$1" "$2" "$3" && find_ids "$3"
}

directory_save() {
  if is_directory "$1"; then stat -c '%a %u:%g' "$root$1" >"$record/attributes"; else printf '%s\n' "$1" >"$record/parents"; fi
}

# A directory that programs have filled stays
directory_restore() {
  [ -e "$record/attributes" ] || { remove_parents && return; }
  read -r former_mode former_owner <"$record/attributes"
  ! is_directory "$1" || set_attributes "$root$1" "$former_mode" "$former_owner"
}

# A declaration that the journal cannot deliver. Argument: the reason
omitted_same() { because "left out: $1"; }

omitted_put() { omitted_same "$1"; }

omitted_save() { :; }

omitted_restore() { name=''; }
