# Changes paths of the node safely. Paths are absolute, without $root.

# Sets $ids to UID:GID for an owner such as munge:munge. Only root can set owners
find_ids() {
  [ -n "${own_ids-}" ] || own_ids=$(id -u):$(id -g)
  [ "${own_ids%:*}" = 0 ] || { ids=$own_ids && return; }
  ids=$(id_in passwd "${1%:*}"):$(id_in group "${1#*:}")
  case $ids in :* | *:) because "failed: the node does not know the owner $1" ;; esac
}

id_in() {
  case $2 in
    *[!0-9]*) if [ -n "$root" ] && [ -e "$root/etc/$1" ]; then cat "$root/etc/$1"; else getent "$1" "$2"; fi 2>/dev/null |
      while IFS=: read -r account _ number _; do [ "$account" != "$2" ] || { echo "$number" && break; }; done ;;
    *) echo "$2" ;;
  esac
}

# Arguments: path, mode and owner
has_attributes() {
  find_ids "$3" && [ "$(stat -c '%a %u:%g' "$root$1")" = "$2 $ids" ] && has_right_label "$1"
}

# Arguments: a file, mode and owner. An owner from a directory service is unknown early in a boot. Until a later run,
# such a file belongs to root, and is not setuid. With five digits, chmod also clears the setgid bit of a directory
set_attributes() {
  if find_ids "$3"; then
    try chown "$ids" "$1" && try chmod "$(printf %05d "$2")" "$1"
  else
    try chmod "$(printf %05o $((0$2 & 01777)))" "$1"
  fi
}

# Pins a declared directory, so that its owner and mode can be set
pin_directory() { resolve_folder "${1%/*}" && pin 3 "$real/${1##*/}" && refuse_moved "$real/${1##*/}"; }

# Creates the missing folders above a path, notes them in the record, and pins the last one
make_parents() {
  parent=${1%/*}
  # A link in an image must not lead to this machine
  [ -z "$root" ] || case $(realpath -m "$root$parent")/ in "$root"/*) ;; *) because 'failed: a link leads out of the root' || return ;; esac
  while ! exists "$root$parent/." && [ -n "$parent" ]; do
    printf '%s\n' "$parent" >>"$record/parents"
    touched "$parent"
    parent=${parent%/*}
  done
  while [ "$parent" != "${1%/*}" ]; do
    below=${1#"$parent"/}
    parent=$parent/${below%%/*}
    pin_parent "$parent" || return
    # shellcheck disable=SC2016
    try sh -c 'umask 022 && mkdir "$1" || [ -d "$1" ]' sh "$place" || return
  done
  pin_parent "$1"
}

# A folder that this program has created goes with the last item in it
remove_parents() {
  end_replacement
  [ ! -e "$record/parents" ] || cat "$record/parents" >>"$state/parents"
  [ -e "$state/parents" ] || return 0
  sort -ru "$state/parents" | while IFS= read -r parent; do
    grep '^directory-' "$work/items" | grep -Fq -e "$SEPARATOR$parent$SEPARATOR" || { pin_parent "$parent" && rmdir "$place" 2>/dev/null; } ||
      { resolve_folder "$parent" && [ ! -d "$real" ]; } || printf '%s\n' "$parent"
  done >"$state/parents.new"
  mv -f "$state/parents.new" "$state/parents"
}

# Sets $stored to a folder for the original of a path, next to it. Succeeds if that has one. A user can make such a folder too
has_stored_original() {
  stored_name=.pact-original-${id#*-}
  resolve_folder "${1%/*}" && [ -d "$real/$stored_name" ] && pin_private 3 "$real/$stored_name" && stored=$pinned && exists "$stored/former"
}

# Another file system can outlast the state folder, so it keeps the original too
keep_on_storage() {
  exists "$record/former" && [ "$(stat -L -c %d "$root${1%/*}/")" != "$(stat -c %d "$state")" ] || return 0
  case $(stat -f -c %T "$root${1%/*}/") in tmpfs | ramfs) return 0 ;; esac
  ! has_stored_original "$1" || [ "$(fingerprint "$stored/former")" != "$(fingerprint "$record/former")" ] || return 0
  exists "$real/$stored_name" || try mkdir -m 700 "${place%/*}/$stored_name" || return
  pin_private 3 "$real/$stored_name" && stored=$pinned || return
  try cp -aT --backup=numbered "$record/former" "$stored/former" && try sync -f "$stored"
}

is_directory() { [ -d "$root$1" ] && [ ! -L "$root$1" ]; }

# Sets $temporary to a free name beside a path. Programs that read whole folders skip names with a dot
begin_replacement() {
  ! is_directory "$1" || because 'failed: the path is a directory' || return
  temporary_name=.pact-new-$(printf %s "$node" | tr -c 'A-Za-z0-9' - | cut -c -200)
  make_parents "$1" || return
  temporary=${place%/*}/$temporary_name
  # cp and chown would follow a link that a user puts in the place of the new file
  case $(stat -L -c '%u %a' "${place%/*}/") in
    "$own_uid "*[0145][0145]) ;;
    *)
      staging=${place%/*}/.pact-stage-$temporary_name
      { exists "$staging" || try mkdir -m 700 "$staging"; } && pin_private 4 "$real/${staging##*/}" || return
      temporary=$pinned/new
      ;;
  esac
  try rm -f "$temporary"
}

end_replacement() {
  [ -z "${staging-}" ] || rmdir "$staging" 2>/dev/null
  staging=''
}

# No program ever reads half of a file
finish_replacement() {
  touched "$1"
  label_as "$temporary" "$1"
  { [ -L "$temporary" ] || try sync "$temporary"; } && try mv -fT "$temporary" "$place" && return
  rm -f "$temporary"
  return 1
}

# Returns 0 if the item is a path on a file system that is not mounted. The mount would hide the file
is_hidden() {
  case $type in file | link | directory | absent) ;; *) return 1 ;; esac
  is_below "$1" "$work/unmounted"
}

is_mount_declared() { is_below "$1" "$work/mount-points"; }

# Arguments: a path, and a file with folders
is_below() {
  while IFS= read -r folder; do
    case $1/ in "$folder"/*) return 0 ;; esac
  done <"$2"
  return 1
}
