# Folders, messages and the lock.

export LC_ALL=C
umask 077

NEWLINE='
'
program=pact-report root='' reason=''

say() { printf '%s: %s\n' "$program" "$1" >&2; }

# Arguments: the exit status and the message
fail() {
  say "$2"
  exit "$1"
}

# Sets the reason of a failure, and fails
because() {
  reason=$1
  return 1
}

# Runs a command. If it fails, the first line of its output is the reason
try() {
  output=$("$@" 2>&1 </dev/null 9>&-) || because "failed: $(printf '%s\n' "${output:-$1}" | sed -n '/./{p;q;}')"
}

has() { command -v "$1" >/dev/null; }

is_root() { [ "$(id -u)" = 0 ]; }

# Returns 0 if this is the system that runs, not an image
is_live() { [ -z "$root" ]; }

has_systemd() { is_live && [ -d /run/systemd/system ]; }

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# Arguments: a line and a file
has_line() { grep -Fxqs -e "$1" "$2"; }

use_root() {
  { [ -d "$1" ] && root=$(realpath -- "$1"); } || fail 2 "$1 is not a directory"
  root=${root%/}
}

# $state is on the root file system, because the initramfs has mounted no other. $run lasts until the next boot
prepare() {
  state=$root/etc/pact/state run=$root/run/pact-node
  # Files can be secret, so they should not reach a disk
  memory=/run
  [ -w "$memory" ] || memory=${TMPDIR:-/tmp}
  # A process that was killed has left its folder. A chroot or a container can share $memory with running processes
  # that it cannot see, so only the folders of this PID namespace are removed, and none without /proc
  namespace=$(readlink /proc/self/ns/pid 2>/dev/null | tr -cd 0-9)
  [ -z "$namespace" ] || for work in "$memory/pact-report.$namespace".*.*; do
    owner=${work#"$memory/pact-report.$namespace."}
    kill -0 "${owner%.*}" 2>/dev/null || rm -rf "$work" 2>/dev/null
  done
  work=$(mktemp -d "$memory/pact-report.${namespace:-unknown}.$$.XXXXXX") || fail 3 "cannot create a directory in $memory"
  worker=''
  trap '[ -z "$worker" ] || kill "$worker" 2>/dev/null; rm -rf "$work"' EXIT
  trap 'exit 143' HUP INT TERM
}

# Waits until no other process changes this node
lock() {
  (umask 022 && mkdir -p "${state%/*}" "${run%/*}") || fail 3 "cannot create ${state%/*}"
  mkdir -p "$state/items" "$run" || fail 3 "cannot create $state"
  exec 9>"$run/lock"
  ! has flock || flock 9
}
