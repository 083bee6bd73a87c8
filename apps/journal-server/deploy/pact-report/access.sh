# shellcheck shell=sh disable=SC2034,SC2154
# Keeps users from redirecting a path. Only root's own links are followed, and each directory that is changed is pinned: it stays
# open, and commands reach it through /proc/self/fd. Descriptor 5 is the item's directory, 4 the staging directory, and 3 any other.

LINKS_MAX=40
ANSWER_SECONDS=10
WATCH_SECONDS=1

# Lists the mounts that can hang
find_remote_mounts() {
  own_uid=$(id -u) answering=$NEWLINE
  : >"$work/hanging"
  remote_mounts=$NEWLINE$(grep -Ev '^\S+ \S+ (ext.|xfs|btrfs|zfs|f2fs|vfat|overlay|squashfs|erofs|\w*tmpfs|ramfs) ' /proc/self/mounts 2>/dev/null |
    cut -d ' ' -f 2 | sed 's/\\040/ /g')$NEWLINE
}

# Fails if the mount has timed out in this run
is_responsive() {
  [ ! -s "$work/hanging" ] || ! has_line "$1" "$work/hanging" || because "failed: the file system at $1 does not answer"
}

probe_mount() {
  is_responsive "$1" || return
  timeout --foreground -s KILL "$ANSWER_SECONDS" stat -f -- "$1" >/dev/null 2>&1 9>&-
  [ $? -lt 124 ] || printf '%s\n' "$1" >>"$work/hanging"
  is_responsive "$1"
}

# Fails if the path is a mount point whose server does not answer. After the first request, watch_mounts notices an outage
answers() {
  case $remote_mounts in *"$NEWLINE$1$NEWLINE"*) ;; *) return 0 ;; esac
  case $answering in
    *"$NEWLINE$1$NEWLINE"*) is_responsive "$1" ;;
    *) probe_mount "$1" && answering=$answering$1$NEWLINE ;;
  esac || return
  [ "$1" = "${mount_point-}" ] || printf '%s\n' "$1" >>"$work/used"
}

# Succeeds if the item's path leads to a remote mount, and sets $mount_point. It does not touch that mount
is_remote() {
  mount_point=''
  case $type in file | link | directory | absent) ;; *) return 1 ;; esac
  ! resolve_folder "${1%/*}" is_local || is_local "$real/${1##*/}"
  reason=''
  [ -n "$mount_point" ]
}

is_local() { case $remote_mounts in *"$NEWLINE$1$NEWLINE"*) mount_point=$1 && return 1 ;; esac }

# Runs a command in a subshell, and kills that if a mount that it uses stops answering. A large copy can take any time.
# A program that still waits for the mount must keep neither the lock nor the caller's pipes open
while_answering() {
  answers "$mount_point" || return
  printf '%s\n' "$mount_point" >"$work/used"
  "$@" 2>"$work/errors" 9>&- &
  worker=$!
  watch_mounts "$worker" >/dev/null 2>&1 9>&- &
  wait "$worker" 2>/dev/null
  worker_status=$? worker=''
  # A subshell of bash that gets TERM just after its start runs our EXIT trap, which would remove $work
  { kill -KILL "$!"; wait "$!"; } 2>/dev/null
  [ ! -s "$work/errors" ] || cat "$work/errors" >&2
  [ "$worker_status" -gt 128 ] || return 0
  while IFS= read -r point; do is_responsive "$point" || return; done <"$work/used"
  because 'failed: the step was killed'
}

# Argument: the process to kill during an outage
watch_mounts() {
  while sleep "$WATCH_SECONDS" && kill -0 "$1"; do
    while IFS= read -r point; do probe_mount "$point" || { kill -KILL "$1"; return; }; done <"$work/used"
  done
}

# Succeeds if no user can have made, replaced or moved this link
is_trusted_link() {
  while [ -n "$1" ] && [ "$1" != "$root" ]; do
    facts=$(stat -c '%u %g %A' -- "$1") || return
    case $facts in "0 "* | "$own_uid "*) ;; *) return 1 ;; esac
    case $facts in *' l'* | *[tT] | *' d????-??-'? | *" $own_uid d???????-"?) ;; *) return 1 ;; esac
    set -- "${1%/*}"
  done
}

# Sets $real to the path of a directory without links. It need not exist. The second argument replaces the check of each component
resolve_folder() {
  real=$root unresolved=${1#/}/ link_count=0
  while [ -n "$unresolved" ]; do
    component=${unresolved%%/*} unresolved=${unresolved#*/}
    case $component in '' | .) continue ;; ..) real=${real%/*} && continue ;; esac
    "${2:-answers}" "$real/$component" || return
    if [ -L "$real/$component" ]; then
      is_trusted_link "$real/$component" && [ $((link_count += 1)) -le "$LINKS_MAX" ] ||
        because "failed: ${real#"$root"}/$component is a symbolic link that a user controls: remove it, or declare the real path" || return
      unresolved=$(readlink -- "$real/$component")/$unresolved
      case $unresolved in /*) real='' ;; esac
    else
      real=$real/$component
    fi
  done
}

# Succeeds if the item's path can be seen, or is known not to exist
is_reachable() {
  case $type in file | link | directory | absent) ;; *) return 0 ;; esac
  resolve_folder "${1%/*}" && answers "$real/${1##*/}" || return
  exists "$root$1" || try stat -- "$root$1" ||
    case $reason in *'No such file or directory' | *'Not a directory') reason='' ;; *) return 1 ;; esac
}

# Fails if users can change a directory on the way that is mounted into the root. An image that is being built has no users yet
refuse_mounted() {
  [ -n "$1" ] && [ "$1" != "$root" ] || return 0
  # shellcheck disable=SC2046
  set -- "$1" $(stat -c '%d %u %g %a' -- "$1" "$root/" 2>/dev/null)
  [ $# != 9 ] || [ "$2" != "$6" ] || return 0
  if [ $# = 9 ] && { is_regular passwd "$3" || [ $((0$5 & 01002)) = 2 ] || { [ $((0$5 & 01020)) = $((020)) ] && is_regular group "$4"; }; }; then
    because "failed: users can change $1, and safe access to it needs /proc: mount it"
  else
    refuse_mounted "${1%/*}"
  fi
}

# Opens a directory, and sets $pinned to a path that always leads to it. Arguments: a descriptor, and a path without links
pin() {
  pinned=$2
  if [ ! -d /proc/self/fd ]; then
    refuse_mounted "$2"
    return
  fi
  pinned=/proc/self/fd/$1
  { eval "command exec $1<\"\$2/.\""; } 2>/dev/null || because "failed: cannot open $2" || return
  [ "$(readlink "$pinned")" = "${2:-/}" ] || because "failed: $2 was replaced while the node worked on it"
}

# Like pin, for a directory that must be closed to users. With root_squash, it belongs to the user 65534
pin_private() {
  pin "$@" || return
  case $(stat -L -c '%u %a' "$pinned") in
    "$own_uid "*[0145][0145] | '65534 '*700) ;;
    *) because "failed: $2 belongs to another user" ;;
  esac
}

# Pins the directory above a path. Sets $place to the path for commands that follow no link at its end, and $real to that directory
pin_parent() { resolve_folder "${1%/*}" && pin 5 "$real" && refuse_moved "$real" && place=$pinned/${1##*/}; }

# An open directory would keep its mount busy
unpin_all() { exec 3<&- 4<&- 5<&-; }
