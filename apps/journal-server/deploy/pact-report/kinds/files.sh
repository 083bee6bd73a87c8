# Files, links, directories, and paths that must not exist.

# Arguments: path, SHA-256, mode, owner, and public or secret
file_same() {
  ! is_directory "$1" || because 'the path is a directory' || return
  [ -f "$root$1" ] && [ ! -L "$root$1" ] && [ "$(sha256sum <"$root$1")" = "$2  -" ] && has_attributes "$1" "$3" "$4"
}

file_put() {
  begin_replacement "$1" && keep_on_storage "$1" && keep_manual_change "$1" "$applied" || return
  { try cp "$bundle/content/$2" "$temporary" && set_attributes "$temporary" "$3" "$4"; } || { rm -f "$temporary" && return 1; }
  # An unknown owner must not cause a restart at each attempt
  if ! find_ids "$4" && [ -f "$root$1" ] && [ "$(sha256sum <"$root$1")" = "$2  -" ]; then
    rm -f "$temporary"
    return 1
  fi
  finish_replacement "$1" && find_ids "$4"
}

# Keeps the last manual version of a file, unless it is a secret. Arguments: the path, and the line that it should match
keep_manual_change() {
  [ -f "$root$1" ] && [ ! -L "$root$1" ] || return 0
  case $2 in '' | *"${SEPARATOR}secret" | *"$(fingerprint "$root$1")"*) return 0 ;; esac
  try mkdir -p "$state/manual" && pin_parent "$1" && try cp -P --remove-destination "$place" "$state/manual/$id" &&
    say "$1 was changed by hand: that version is now $state/manual/$id"
}

fingerprint() { if [ -L "$1" ]; then readlink "$1"; else sha256sum <"$1" | cut -c -64; fi; }

is_former() { exists "$record/former" && [ "$(fingerprint "$root$1")" = "$(fingerprint "$record/former")" ]; }

# What an archive has brought, or an administrator has committed on the node, is no former state
file_save() {
  # Another node, or this one before its boot, has replaced the file
  if has_stored_original "$1" && "${type}_same" "$@"; then
    try cp -a "$stored/former" "$record/former"
    return
  fi
  exists "$root$1" && ! is_directory "$1" && ! is_generated "$1" && ! is_own_mask "$1" && ! has_line "$1" "$work/secrets" || return 0
  if is_delivered "$1" || is_committed_here "$@"; then
    [ "${5-}" != secret ] && ! is_addition "$1" || return 0
    true >"$record/unknown"
  fi
  pin_parent "$1" && try cp -a "$place" "$record/former" || return
  [ -L "$record/former" ] || [ ! -d "$record/former" ] || because 'failed: the path is a directory'
}

is_committed_here() { has_line "$1" "$state/committed" && "${type}_same" "$@"; }

# The mask of a declaration that has just changed
is_own_mask() {
  [ "${1%/*}" = /etc/systemd/system ] && [ "$(readlink "$root$1")" = /dev/null ] &&
    grep -Fqs -e "$SEPARATOR${1##*/}${SEPARATOR}masked" "$state"/items/unit-*/line
}

file_restore() {
  # The file can have become a secret after its record was made
  [ "${5-}" != secret ] || [ ! -e "$record/unknown" ] || try rm -f "$record/former" "$record/unknown" || return
  if [ -e "$record/unknown" ]; then
    exists "$root$1" && ! is_directory "$1" || return 0
    ! { is_former "$1" || grep -Fq -e "$(fingerprint "$root$1")" "$record/line"; } ||
      because 'no longer declared, and its former version is unknown: replace or delete it'
    return
  fi
  [ "$type:$#" != file:5 ] || [ ! -f "$root$1" ] || is_former "$1" || keep_manual_change "$1" "$line" || return
  if exists "$record/former"; then
    begin_replacement "$1" && try cp -a "$record/former" "$temporary" && try touch -h "$temporary" && finish_replacement "$1" || return
    has_stored_original "$1" && [ "$(fingerprint "$stored/former")" = "$(fingerprint "$record/former")" ] || return 0
    try rm -f "$stored/former" && { rmdir "${place%/*}/$stored_name" 2>/dev/null || :; }
  else
    is_directory "$1" || [ ! -d "$root${1%/*}/" ] || { begin_replacement "$1" && try rm -f "$place"; } || return
    remove_parents
  fi
}

# Arguments: path, target
link_same() { [ -L "$root$1" ] && [ "$(readlink "$root$1" && echo .)" = "$2$NEWLINE." ]; }

link_put() { begin_replacement "$1" && keep_on_storage "$1" && try ln -s -- "$2" "$temporary" && finish_replacement "$1"; }

link_save() { file_save "$@"; }

link_restore() { file_restore "$@"; }

# Argument: path
absent_same() { ! exists "$root$1"; }

absent_put() { begin_replacement "$1" && keep_on_storage "$1" && try rm -f "$place"; }

absent_save() { file_save "$@"; }

# A file that has appeared since is not ours
absent_restore() { ! exists "$record/former" || exists "$root$1" || file_restore "$@"; }

# Arguments: path, mode, owner
directory_same() { is_directory "$1" && has_attributes "$@"; }

directory_put() {
  is_directory "$1" || ! exists "$root$1" || because 'failed: the path is not a directory' || return
  touched "$1"
  make_parents "$1" && { [ -d "$place" ] || try mkdir "$place"; } && pin_directory "$1" || return
  stat -c %i "$pinned/." >"$record/inode" && set_attributes "$pinned/." "$2" "$3" && find_ids "$3"
}

directory_save() {
  if is_directory "$1"; then stat -c '%a %u:%g' "$root$1" >"$record/attributes"; else printf '%s\n' "$1" >"$record/parents"; fi
}

# A directory that programs have filled stays
directory_restore() {
  [ -e "$record/attributes" ] || { remove_parents && return; }
  read -r former_mode former_owner <"$record/attributes"
  is_directory "$1" || return 0
  pin_directory "$1" || return
  if is_substitute; then
    say "$1 is not the same directory as before, so it keeps its owner and mode"
  else
    set_attributes "$pinned/." "$former_mode" "$former_owner"
  fi
}

# A declaration that the journal cannot deliver. Argument: the reason
omitted_same() { because "left out: $1"; }

omitted_put() { omitted_same "$1"; }

omitted_save() { :; }

omitted_restore() { name=''; }
