#!/bin/sh
# Compares a running node with its configuration in pact-journal. Needs only curl, tar and coreutils.
# It never prints or sends the contents of files, because they can be secret.

usage() {
  cat <<'END'
Usage: pact-report [OPTION]... URL...

Compares this node with its configuration in pact-journal, prints what differs, and reports it to the journal.

  URL            address of a member, such as https://journal.example.org:9443. If it does not respond, the next one is used
  --apply        first correct what is safe on a running node: files, sysctls, and which units are enabled.
                 This also starts and stops these units, and reloads or restarts those that a changed file names.
                 Mounts and the network stay as they are
  --no-report    only print what differs
  --node NAME    the name of this node in the journal. Default: the name in its certificate
  --cacert FILE  the certificate authority of the members. Default: /etc/pact/server-ca.pem
  --cert FILE    the certificate of this node. Default: /etc/pact/node.pem
  --key FILE     the key of this node. Default: /etc/pact/node.key
  --root DIR     compare the system in this directory, for example an image. No service starts

Exit status: 0 if nothing differs, 1 if something differs, 2 for wrong arguments, 3 if no member accepts the request.
END
}

fail() {
  printf 'pact-report: %s\n' "$2" >&2
  exit "$1"
}

apply='' quiet='' node=self root='' urls=''
cacert=/etc/pact/server-ca.pem cert=/etc/pact/node.pem key=/etc/pact/node.key
while [ $# -gt 0 ]; do
  case $1 in
    --node | --cacert | --cert | --key | --root) [ $# -gt 1 ] || fail 2 "$1 needs a value: see --help" ;;
  esac
  case $1 in
    --help | -h) usage; exit 0 ;;
    --apply) apply=yes ;;
    --no-report) quiet=yes ;;
    --node) node=$2; shift ;;
    --cacert) cacert=$2; shift ;;
    --cert) cert=$2; shift ;;
    --key) key=$2; shift ;;
    --root) root=${2%/}; shift; [ -d "$root/" ] || fail 2 "$root is not a directory" ;;
    http://* | https://*) urls="$urls ${1%/}" ;;
    *) fail 2 "unknown argument $1: see --help" ;;
  esac
  shift
done
[ -n "$urls" ] || fail 2 'missing address of a member, such as https://journal.example.org:9443: see --help'
case $node in
  '' | *[!A-Za-z0-9._-]*) fail 2 "$node is not the name of a node: pass --node NAME" ;;
esac

export LC_ALL=C
umask 077
memory=/run # files can be secret, so they should not reach a disk
[ -w "$memory" ] || memory=${TMPDIR:-/tmp}
work=$(mktemp -d "$memory/pact-report.XXXXXX") || fail 3 "cannot create a directory in $memory"
trap 'rm -rf "$work"' EXIT
trap 'exit 3' HUP INT TERM
new=$work/root units=/etc/systemd/system changed='' started='' stopped=''
mkdir "$new"
: >"$work/found"
: >"$work/corrected"

# Sends a request to the first member that responds. Arguments: the file for the response, the path, options of curl
request() {
  output=$1 path=$2
  shift 2
  for pause in 0 2 5 10 20; do
    sleep "$pause"
    for url in $urls; do
      status=$(curl --silent --show-error --connect-timeout 5 --max-time 120 --cacert "$cacert" --cert "$cert" \
        --key "$key" --output "$output" --write-out '%{http_code}' "$@" "$url/boot/$path" 2>"$work/errors") || status=000
      case $status in
        2??) return 0 ;;
        000 | 5??) ;;
        *) break 2 ;;
      esac
    done
  done
  reason=''
  case $status in
    000) read -r reason <"$work/errors" ;;
    *) read -r reason <"$output" ;;
  esac
  fail 3 "$url/boot/$path: ${reason:-status $status}"
}

is_root() { [ "$(id -u)" = 0 ]; }

# Only root can set owners
attributes() { if is_root; then stat -c '%a %u:%g' "$1"; else stat -c %a "$1"; fi; }

same_file() {
  if [ -L "$1" ]; then
    [ -L "$2" ] && [ "$(readlink "$1")" = "$(readlink "$2")" ]
  else
    [ -f "$2" ] && [ ! -L "$2" ] && [ "$(attributes "$1")" = "$(attributes "$2")" ] &&
      [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]
  fi
}

# Replaces a file at once, so that no program reads a half of it
put_file() {
  same_file "$1" "$2" && return 0
  [ ! -d "$2" ] || [ -L "$2" ] || return 1
  (umask 022 && mkdir -p "${2%/*}") && cp -dp "$1" "$2.pact-new" && mv -fT "$2.pact-new" "$2"
}

put_unit_file() { put_file "$@" && changed=yes; }

# Arguments: kind, key, a function that returns 0 if nothing differs, a function that corrects it or -, their arguments
check() {
  kind=$1 name=$2 is_same=$3 correct=$4
  shift 4
  "$is_same" "$@" && return
  if [ -n "$apply" ] && [ "$correct" != - ] && "$correct" "$@" && "$is_same" "$@"; then
    printf 'corrected: %s %s\n' "$kind" "$name"
    [ "$kind" != files ] || printf '%s\n' "$name" >>"$work/corrected"
  else
    printf '%s %s\n' "$kind" "$name" >>"$work/found"
  fi
}

# Separates words by one space, as the kernel does not always
words() (
  unset IFS
  set -f
  # shellcheck disable=SC2086
  set -- $1
  printf '%s' "$*"
)

# A name such as net.ipv4.conf.*.rp_filter stands for several sysctls
same_sysctl() (
  IFS=''
  for setting in $1; do
    [ -e "$setting" ] || return 1
    # Some sysctls can only be written
    [ ! -r "$setting" ] || [ "$(words "$(cat "$setting")")" = "$(words "$2")" ] || return 1
  done
)

put_sysctl() (
  IFS=''
  for setting in $1; do [ ! -e "$setting" ] || printf '%s\n' "$2" >"$setting"; done
)

check_sysctls() {
  while read -r sysctl _ value; do
    case $sysctl in '' | '#'*) continue ;; esac
    sysctl=${sysctl#-}
    # In a name such as net/ipv4/conf/eth0.1/forwarding, a dot is no separator
    case ${sysctl#"${sysctl%%[./]*}"} in
      /*) file=$sysctl ;;
      *) file=$(printf %s "$sysctl" | tr ./ /.) ;;
    esac
    check kernel "$sysctl" same_sysctl put_sysctl "$root/proc/sys/$file" "$value"
  done <"$1"
}

control() { command -v systemctl >/dev/null && systemctl ${root:+--root="$root"} "$@" >/dev/null 2>&1; }

is_running() { [ -z "$root" ] && [ -d /run/systemd/system ]; }

is_masked() { [ "$(readlink "$root$units/$1")" = /dev/null ]; }

# A unit such as getty@tty1.service comes from the file getty@.service
has_unit() {
  case $1 in *@*.*) set -- "${1%%@*}@.${1##*.}" ;; esac
  for folder in /etc /run /usr/local/lib /usr/lib /lib; do
    [ ! -e "$root$folder/systemd/system/$1" ] || return 0
  done
  return 1
}

# Only the names of these links count for systemd, not their targets
same_unit() {
  state=disable
  for link in "$root$units"/*.wants/"$2" "$root$units"/*.requires/"$2"; do
    target=$(readlink "$link") || continue
    [ "$target" = /dev/null ] || is_masked "$2" || ! has_unit "$2" || state=enable
  done
  [ "$state" = "$1" ]
}

put_unit() {
  [ "$1" = disable ] || ! is_masked "$2" || control unmask "$2"
  control preset "$2"
  if ! same_unit "$@"; then
    for link in "$new$units"/*.wants/"$2"; do put_file "$link" "$root${link#"$new"}"; done
  fi
  changed=yes
  case $1 in
    disable) stopped="$stopped $2" ;;
    *) started="$started $2" ;;
  esac
}

# Other units and D-Bus can start a disabled unit, too
is_needed() {
  [ -n "$(systemctl show --value --property=WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy,BusName "$1")" ]
}

is_stopped() {
  ! is_running || ! systemctl --quiet is-active "$1" || is_needed "$1"
}

check_units() {
  [ -z "$apply" ] || put_file "$1" "$root${1#"$new"}"
  while read -r state unit; do
    case $state in '' | '#'*) continue ;; esac
    check services "$unit" same_unit put_unit "$state" "$unit"
    # An administrator can have started the unit by hand, so --apply does not stop it
    case "$state $stopped " in
      enable* | *" $unit "*) ;;
      *) check services "$unit" is_stopped - "$unit" ;;
    esac
  done <"$1"
}

is_mounted() {
  same_file "$1" "$2" || return 1
  [ -e "$root/proc/self/mounts" ] || return 0
  while read -r _ point _; do
    [ "$(printf %b "$point")" != "$3" ] || return 0
  done <"$root/proc/self/mounts"
  return 1
}

# In a unit, %% stands for one %. Only an administrator mounts what has the option noauto
check_mount() {
  point=$(sed -n 's/%%/%/g; s/^Where=//p' "$1")
  case ",$(sed -n 's/^Options=//p' "$1")," in
    *,noauto,*) check mounts "$point" same_file - "$1" "$2" ;;
    *) check mounts "$point" is_mounted - "$1" "$2" "$point" ;;
  esac
}

# The files of an interface can be there while another program configures it
same_network() {
  same_file "$1" "$2" || return 1
  { [ -z "$root" ] && command -v ip >/dev/null; } || return 0
  ! grep -q '^ActivationPolicy=' "$1" || return 0
  interface=$(sed -n 's/^Name=//p' "$1")
  mac=$(sed -n 's/^PermanentMACAddress=//p' "$1")
  [ -z "$mac" ] || interface=$(ip -o link | sed -n "/ $mac /s/^[0-9]*: \([^:@]*\).*/\1/p" | head -n 1)
  present=$(ip -o address show dev "$interface" 2>/dev/null) || return 1
  for address in $(sed -n 's/^Address=\([0-9./]*\)$/\1/p' "$1"); do
    case $present in *" $address "*) ;; *) return 1 ;; esac
  done
  mtu=$(sed -n 's/^MTUBytes=//p' "$1")
  [ -z "$mtu" ] || [ "$(cat "/sys/class/net/$interface/mtu")" = "$mtu" ]
}

is_generated() {
  [ ! -L "$1" ] || return 0
  IFS= read -r first 2>/dev/null <"$1"
  case $first in '# From the configuration journal.'*) ;; *) return 1 ;; esac
}

is_gone() { [ ! -e "$1" ] && [ ! -L "$1" ]; }

delete_file() { rm -f "$1" && changed=yes; }

# On a disk, there can be files of an earlier configuration
check_former() {
  sed -n '/^\//p' "$root"/etc/pact/generated* 2>/dev/null >"$work/former"
  while IFS= read -r former; do
    { is_gone "$new$former" && is_generated "$root$former"; } || continue
    case $former in
      # The next boot would delete the files in an old list
      /etc/pact/actions*) [ -z "$apply" ] || rm -f "$root$former" ;;
      /etc/pact/* | "$units"/pact-absent.service | "$units"/*/pact-absent.service) ;;
      /etc/systemd/network/* | /etc/NetworkManager/*) check files "$former" is_gone - "$root$former" ;;
      *) check files "$former" is_gone delete_file "$root$former" ;;
    esac
    is_gone "$root$former" || printf '%s\n' "$former" >>"$new/etc/pact/generated"
  done <"$work/former"
}

# Arguments: a line and a file
has_line() {
  while IFS= read -r each; do [ "$each" != "$1" ] || return 0; done <"$2"
  return 1
}

same_directory() { [ -d "$2" ] && [ ! -L "$2" ] && [ "$(attributes "$1")" = "$(attributes "$2")" ]; }

# With five digits, chmod also clears the setgid bit of a directory
put_directory() {
  [ ! -L "$2" ] && (umask 022 && mkdir -p "$2" 2>/dev/null) || return 1
  ! is_root || chown "$(stat -c %u:%g "$1")" "$2"
  chmod "$(printf %05d "$(stat -c %a "$1")")" "$2"
}

put_absent() { { [ ! -d "$1" ] || [ -L "$1" ]; } && delete_file "$1"; }

# Each line is VERB UNIT PATH. The path can end in a space
check_actions() {
  sed -n '/^[a-z]/p' "$new"/etc/pact/actions* 2>/dev/null >"$work/actions"
  while IFS= read -r action; do
    path=${action#* * }
    case $action in
      absent*) check files "$path" is_gone put_absent "$root$path" ;;
      directory*) check files "$path" same_directory put_directory "$new$path" "$root$path" ;;
    esac
  done <"$work/actions"
}

# Each unit gets one job, and a unit that is not running stays off
notify_units() {
  while IFS= read -r action; do
    case $action in
      reload* | restart*) ! has_line "${action#* * }" "$work/corrected" || printf '%s\n' "${action%% /*}" ;;
    esac
  done <"$work/actions" | sort -u >"$work/jobs"
  while read -r verb unit; do
    case $verb in
      restart) job=try-restart ;;
      *) job=try-reload-or-restart; ! has_line "restart $unit" "$work/jobs" || continue ;;
    esac
    systemctl "$job" --no-block "$unit" </dev/null || printf 'services %s\n' "$unit" >>"$work/found"
  done <"$work/jobs"
}

check_file() {
  path=${1#"$new"}
  if [ -L "$1" ] && has_line "link - $path" "$work/actions"; then
    check files "$path" same_file put_unit_file "$1" "$root$path"
    return
  fi
  case $path in
    /etc/pact/actions* | "$units"/pact-absent.service | "$units"/*/pact-absent.service)
      [ -z "$apply" ] || put_file "$1" "$root$path"
      ;;
    /etc/pact/version | /etc/pact/left-out* | "$units"/*.wants/* | "$units"/*.requires/*) ;;
    /etc/sysctl.d/90-pact.conf)
      [ -z "$apply" ] || put_file "$1" "$root$path"
      check_sysctls "$1"
      ;;
    /etc/pact/generated* | /etc/pact/owners* | /etc/pact/delivered*) [ -z "$apply" ] || put_file "$1" "$root$path" ;;
    /etc/systemd/system-preset/00-pact.preset) check_units "$1" ;;
    "$units"/*.mount) check_mount "$1" "$root$path" ;;
    /etc/systemd/network/05-pact-*.network)
      name=${path##*/05-pact-}
      check network "${name%.network}" same_network - "$1" "$root$path"
      ;;
    /etc/NetworkManager/system-connections/pact-* | /etc/systemd/network/??-pact-*)
      name=${path#*pact-}
      check network "${name%.*}" same_file - "$1" "$root$path"
      ;;
    "$units"/*)
      if [ -L "$1" ]; then
        check services "${path##*/}" same_file put_unit_file "$1" "$root$path"
      else
        check files "$path" same_file put_unit_file "$1" "$root$path"
      fi
      ;;
    *) check files "$path" same_file put_file "$1" "$root$path" ;;
  esac
}

check_folder() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then
      check_folder "$entry"
    elif [ -e "$entry" ] || [ -L "$entry" ]; then
      check_file "$entry"
    fi
  done
}

# The archive contains no names of owners. The dot keeps spaces at the end of a path
set_owners() {
  sed -n '/^[0-7]/s/$/./p' "$new"/etc/pact/owners* 2>/dev/null >"$work/owners"
  while read -r mode owner path; do
    path=${path%.}
    chown -h "$owner" "$new$path" 2>/dev/null || printf 'files %s\n' "$path" >>"$work/found"
    chmod "$mode" "$new$path"
  done <"$work/owners"
}

request "$work/tar" "$node.tar" --dump-header "$work/headers"
if [ -n "$apply" ] && [ -n "$(sed -n '/^pact-emergency:/p' "$work/headers")" ]; then
  apply=''
  printf 'pact-report: this node has an emergency, so nothing is corrected\n' >&2
fi
tar -x -p -f "$work/tar" -C "$new" || fail 3 'cannot unpack the configuration'
! is_root || set_owners
check_former
check_actions
check_folder "$new"
if [ -n "$changed" ] && is_running; then
  systemctl daemon-reload
  for unit in $stopped; do is_needed "$unit" || systemctl stop --no-block "$unit"; done
  for unit in $started; do systemctl start --no-block "$unit"; done
fi
! is_running || notify_units

sort -u "$work/found" >"$work/differences"
{
  if [ -r "$root/etc/pact/version" ]; then
    while read -r line; do
      case $line in '' | *[!0-9]*) ;; *) printf 'version %s\n' "$line" ;; esac
    done <"$root/etc/pact/version"
  fi
  # The journal accepts 100 differences with 16 KiB
  size=0 count=0
  while read -r line; do
    size=$((size + ${#line})) count=$((count + 1))
    [ "$count" -le 100 ] && [ "$size" -le 16384 ] || break
    printf '%s\n' "$line"
  done <"$work/differences"
} >"$work/report"
while read -r line; do printf 'differs: %s\n' "$line"; done <"$work/differences"
[ -n "$quiet" ] || request "$work/answer" "$node/report" --data-binary "@$work/report"
[ ! -s "$work/differences" ]
