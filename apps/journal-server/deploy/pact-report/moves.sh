# shellcheck shell=sh disable=SC2034,SC2154
# Refuses another owner's directory that a user can have renamed onto a declared path. A directory is foreign if a user can rename it,
# but cannot write to it. It belongs at its path if it is empty, or if a declared path in it already has the declared owner.
# $state/directories has the inodes and paths of those that have passed, so that an undo can still enter them.

FIRST_REGULAR_ID=1000
USERS_GID=100
NOBODY_UID=65534

# Prints the name of a local account. Arguments: passwd or group, and an ID
local_name() { sed -n "/^[^:]*:[^:]*:$2:/{s/:.*//p;q;}" "$root/etc/$1" 2>/dev/null; }

# Fails for a system account, or for its group. Arguments: passwd or group, and an ID
is_regular() {
  [ "$1:$2" != "group:$USERS_GID" ] || return 0
  [ "$2" -ge "$FIRST_REGULAR_ID" ] && [ "$2" != "$NOBODY_UID" ] &&
    ! grep -Eqs "^$(local_name "$1" "$2"):.*/(nologin|false)\$" "$root/etc/passwd"
}

account_name() { if is_live; then getent "$1" "$2" 2>/dev/null | cut -d : -f 1; else local_name "$1" "$2"; fi; }

# Arguments: UID and GID
is_private_group() { [ "$(account_name passwd "$1")" = "$(account_name group "$2" | grep . || echo :)" ]; }

# Arguments: the UID, GID, mode, device and inode of a directory, and then those of its parent
is_foreign() {
  [ "$4" = "$9" ] && [ $((0$3 & 01003)) != 3 ] || return
  [ "$2" = 0 ] || [ "$2" != "$7" ] || [ $((0$3 & 01030)) != $((030)) ] || [ $((0$8 & 022)) != $((020)) ] || return
  [ "$1" = "$6" ] || ! is_regular passwd "$6" || return 0
  [ $((0$8 & 01002)) = 2 ] ||
    { [ $((0$8 & 01020)) = $((020)) ] && [ "$6" != "$7" ] && is_regular group "$7" && ! is_private_group "$6" "$7" && ! is_private_group "$1" "$7"; }
}

is_empty() {
  for child in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    case ${child##*/} in .pact-*) ;; *) ! exists "$child" || return ;; esac
  done
}

# Arguments: an open directory, its real path, and its owner. Earlier declarations count too
has_declared_path() {
  { printf '%s\n' "${applied-}" && cat "$work/items" "$state"/items/*/line; } 2>/dev/null | (
    while IFS=$SEPARATOR read -r _ kind _ _ path first second third _; do
      case $kind in file | link | directory) resolve_folder "${path%/*}" || continue ;; *) continue ;; esac
      path=$real/${path##*/}
      case $path/ in "$2"/*) path=$1/.${path#"$2"} ;; *) continue ;; esac
      # A user can plant a path in a subdirectory that the user can write to
      [ "${path%/*}" = "$1" ] || [ "${path%/*}" = "$1/." ] ||
        case $(stat -c '%u %a' "${path%/*}" 2>/dev/null) in "$3 "*[0145][0145] | '0 '*[0145][0145]) ;; *) continue ;; esac
      case $kind in
        file) [ -f "$path" ] && find_ids "$third" && [ "$(stat -c %u "$path")" = "${ids%:*}" ] ;;
        link) [ "$(readlink "$path")" = "$first" ] ;;
        directory) [ -d "$path" ] && find_ids "$second" && [ "$(stat -c '%a %u:%g' "$path")" = "$first $ids" ] ;;
      esac && exit 0
    done
    exit 1
  )
}

# Checks the directory that was just pinned, and those above it. Argument: its real path
refuse_moved() {
  case $1 in "$root"/*/*) ;; *) return 0 ;; esac
  [ "$own_uid" = 0 ] && [ "$1" != "${plain_folder-}" ] || return 0
  checked=$1 level=$1 handle=$pinned/. is_plain=yes
  set -- "$handle"
  while [ "${level%/*}" != "$root" ]; do
    level=${level%/*} handle=$handle/..
    set -- "$@" "$handle"
  done
  try stat -c '%u %g %a %d %i' -- "$@" || return
  # shellcheck disable=SC2086
  set -- $output
  level=$checked handle=$pinned/.
  while [ $# -gt 5 ]; do
    [ "$6:$((0$8 & 022))" = 0:0 ] || is_plain=''
    if is_foreign "$@" && ! has_line "$5 ${level#"$root"}" "$state/directories"; then
      if ! is_empty "$handle" && ! has_declared_path "$handle" "$level" "$1"; then
        reason="failed: ${level#"$root"} has another owner's files, and a user could have moved it there"
        say "${reason#failed: }: move it away, or declare it as a directory with its present owner and mode"
        return 1
      fi
      printf '%s\n' "$5 ${level#"$root"}" >>"$state/directories"
    fi
    level=${level%/*} handle=$handle/..
    shift 5
  done
  # Only root can change the way to this directory, so its next file needs no check
  [ -z "$is_plain" ] || plain_folder=$checked
}

# Succeeds if a user can have put the pinned directory in the place of the one that the item has changed
is_substitute() {
  [ "$own_uid" = 0 ] && [ -s "$record/inode" ] || return
  # shellcheck disable=SC2046
  set -- $(stat -c '%u %g %a %d %i' -- "$pinned/." "$pinned/..")
  [ $# != 10 ] || { ! has_line "$5" "$record/inode" && is_foreign "$@" && ! is_empty "$pinned"; }
}

# Checks the existing directories of an item before it gets a record, because an undo could not enter a refused one either
is_in_place() {
  case $type in file | link | directory | absent) resolve_folder "${1%/*}" || return ;; *) return 0 ;; esac
  [ "$type" != directory ] || ! is_directory "$1" || real=$real/${1##*/}
  while [ -n "$real" ] && [ ! -d "$real" ]; do real=${real%/*}; done
  [ "$real" = "${plain_folder-}" ] || { pin 3 "$real" && refuse_moved "$real"; }
}
