#!/bin/sh
# Compares a running node with its configuration in pact-journal. Needs only curl, tar, gzip, grep, sed and coreutils.
# It never prints or sends the contents of files, because they can be secret.
# shellcheck disable=SC2034,SC2154

usage() {
  cat <<'END'
Usage: pact-report [OPTION]... URL...

Compares this node with its configuration in pact-journal, prints what differs, and reports it to the journal.

  URL            address of a member, such as https://journal.example.org:9443. If it does not respond, the next one is used
  --apply        first correct what is safe on a running node: files, sysctls, new mounts, and which units are enabled.
                 This also starts and stops these units, and reloads or restarts those that a changed file names.
                 What an earlier --apply has replaced returns when its declaration ends. The network stays as it is
  --no-report    only print what differs
  --node NAME    the name of this node in the journal. Default: the name in its certificate
  --cacert FILE  the certificate authority of the members. Default: /etc/pact/server-ca.pem
  --cert FILE    the certificate of this node. Default: /etc/pact/node.pem
  --key FILE     the key of this node. Default: /etc/pact/node.key
  --root DIR     compare the system in this directory, for example an image. No service starts

Exit status: 0 if nothing differs, 1 if something differs, 2 for wrong arguments, 3 if no member accepts the request.
END
}

# The applier. A member that serves this script puts the files here
for part in access bundle boot-state archives clock common converge jobs labels members moves paths report; do
  # shellcheck source=/dev/null
  . "$(dirname "$0")/pact-report/$part.sh"
done
for part in "$(dirname "$0")"/pact-report/kinds/*.sh; do
  # shellcheck source=/dev/null
  . "$part"
done
# End of the applier

task=look quiet='' node_path=self urls=''
CA=/etc/pact/server-ca.pem cert=/etc/pact/node.pem key=/etc/pact/node.key
while [ $# -gt 0 ]; do
  case $1 in
    --node | --cacert | --cert | --key | --root) [ $# -gt 1 ] || fail 2 "$1 needs a value: see --help" ;;
  esac
  case $1 in
    --help | -h) usage && exit 0 ;;
    --apply) task=correct ;;
    --no-report) quiet=yes ;;
    --node) node_path=$2 && shift ;;
    --cacert) CA=$2 && shift ;;
    --cert) cert=$2 && shift ;;
    --key) key=$2 && shift ;;
    --root) use_root "$2" && shift ;;
    http://* | https://*) urls=${urls:+$urls$NEWLINE}${1%/} ;;
    *) fail 2 "unknown argument $1: see --help" ;;
  esac
  shift
done
[ -n "$urls" ] || fail 2 'missing address of a member, such as https://journal.example.org:9443: see --help'
case $node_path in
  '' | *[!A-Za-z0-9._-]*) fail 2 "$node_path is not the name of a node: pass --node NAME" ;;
esac

# Repeats a request while no member answers
request_as_node() {
  for pause in 0 2 5 10 20; do
    sleep "$pause"
    request "$@" --cert "$cert" --key "$key" && return
    case $status in 4??) break ;; esac
  done
  fail 3 "$reason"
}

# The last download stays in memory, so that a member sends only what has changed
stored_bundle() { echo "$run/report-bundle"; }

prepare
fetch_bundle "$work/download" || fail 3 "$reason"
open_bundle "$work/download"
[ -n "$root" ] || [ "$status" = 304 ] ||
  { mkdir -p "$run" && cp "$work/download" "$work/kept" && mv -f "$work/kept" "$(stored_bundle)"; } 2>/dev/null
if [ "$task" = correct ] && [ "$mode" = emergency ]; then
  task=look
  say 'this node has an emergency, so nothing is corrected'
fi
[ "$task" = look ] || lock
converge "$task" >"$work/corrected"
sort -u "$work/corrected"
cut -d "$SEPARATOR" -f 1 "$work/differences" | sort -u | sed 's/^/differs: /'
[ -n "$quiet" ] || send_report
[ ! -s "$work/differences" ]
