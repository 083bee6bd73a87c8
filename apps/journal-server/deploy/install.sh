#!/bin/sh
# Installs pact-journal as a systemd service on any Linux with glibc. Run it from an unpacked release, or from the
# package that `npm install --global` installed:
#
#   sudo ./install.sh             installs, or upgrades and restarts the service if it is running
#   sudo ./install.sh --remove    removes the program, and keeps the configuration and the data
#
# The .deb and the .rpm use the same steps: --files fills them, and their scripts call --configure and --stop.
set -eu
umask 022

here=$(dirname "$(dirname "$(readlink -f "$0")")")
root=${DESTDIR:-}
program=/usr/bin/pact-journal
config=/etc/pact/journal.toml
data=/var/lib/pact/journal
unit=/usr/lib/systemd/system/pact-journal.service
completion=/usr/share/bash-completion/completions/pact-journal
docs=/usr/share/doc/pact-journal
if [ -x "$here/runtime/node" ]; then bundled=yes tree=/usr/lib/pact-journal; else bundled=no tree=$here; fi

fail() {
  echo "error: $*" >&2
  exit 1
}

belongs_to_dpkg() {
  dpkg --search "$program" >/dev/null 2>&1
}

belongs_to_rpm() {
  rpm --query --file "$program" >/dev/null 2>&1
}

check_machine() {
  ! belongs_to_rpm || fail 'pact-journal is installed as an RPM package: upgrade it with an .rpm, or remove it first'
  ! belongs_to_dpkg || fail 'pact-journal is installed as a Debian package: upgrade it with a .deb, or remove it first'
  [ $bundled = yes ] || return 0
  reason=$("$here/runtime/node" --version 2>&1) ||
    fail "this release does not run on this machine ($(uname -m)): $(echo "$reason" | head -n 1)"
  needed=$(($(du -sk "$here" | cut -f 1) / 1024))
  free=$(($(df -Pk /usr/lib | awk 'NR == 2 { print $4 }') / 1024))
  [ "$free" -gt "$needed" ] || fail "no space left: /usr/lib has $free MiB free, and $needed MiB are needed"
}

# Copies the release with its own Node. The old version stays in place until the new one is complete.
copy_release() {
  mkdir -p "$root/usr/lib" "$root/usr/bin"
  if [ "$here" != "$tree" ]; then
    rm -rf "$root$tree.new"
    cp -R "$here" "$root$tree.new"
    chmod -R u=rwX,go=rX "$root$tree.new"
    rm -rf "$root$tree"
    mv "$root$tree.new" "$root$tree"
  fi
  ln -sf ../lib/pact-journal/bin/pact-journal "$root$program"
}

# Leaves npm's package where it is. The unit needs the program in /usr/bin, and a Node that does not depend on PATH.
link_npm_package() {
  [ ! -d "$here/src" ] || fail "$here is a source checkout: run \`npm run release\` in it and install what that builds"
  case $here in
    /home/* | "$HOME"/*) fail "the service cannot read $here: install Node and pact-journal for all users" ;;
  esac
  [ "$(readlink -f "$program")" != "$here/bin/pact-journal.js" ] || return 0
  node=$(readlink -f "$here/../../../../bin/node")
  [ -x "$node" ] || node=$(command -v node) || fail 'node is not on the PATH of root'
  rm -f "$program"
  printf '#!/bin/sh\nexec "%s" "%s" "$@"\n' "$node" "$here/bin/pact-journal.js" >"$program"
  chmod 755 "$program"
}

install_files() {
  if [ $bundled = yes ]; then copy_release; else link_npm_package; fi
  for file in "$unit" "$config" "$completion" "$docs/config"; do mkdir -p "$root$(dirname "$file")"; done
  "$root$program" completion bash >"$root$completion"
  cp "$here/deploy/systemd/pact-journal.service" "$root$unit"
  [ -e "$root$config" ] || cp "$here/config/standalone.toml" "$root$config"
  # An existing installation can have links to single pages.
  rm -f "$root$docs"/*.md
  for name in config deploy docs; do ln -sfn "$tree/$name" "$root$docs/$name"; done
}

configure() {
  id pact >/dev/null 2>&1 ||
    useradd --system --user-group --no-create-home --home-dir /var/lib/pact --shell /usr/sbin/nologin pact
  [ -d "$data" ] || install -d -m 0750 -o pact -g pact "$data"
  if command -v restorecon >/dev/null; then restorecon -RF "$tree" "$program" "$unit" /etc/pact /var/lib/pact; fi
  if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    case $(systemctl is-active pact-journal) in
      active | activating | reloading)
        systemctl restart pact-journal || echo 'the service did not start again: journalctl -u pact-journal' >&2
        return 0
        ;;
    esac
  fi
  cat <<END
pact-journal is installed, but not started. A single node needs no configuration. Next:
  sudo systemctl enable --now pact-journal
For a member of a cluster, do this instead. "pact-journal certs bundle" writes the file:
  sudo pact-journal certs install FILE
END
}

stop() {
  command -v systemctl >/dev/null || return 0
  if [ -d /run/systemd/system ]; then systemctl stop pact-journal; fi
  systemctl --quiet disable pact-journal
}

remove() {
  [ ! -e "$unit" ] || stop
  # A link into node_modules belongs to npm.
  case $(readlink "$program") in *node_modules*) ;; *) rm -f "$program" ;; esac
  rm -rf /usr/lib/pact-journal "$unit" "$completion" "$docs"
  if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
  echo "pact-journal is removed. Its configuration in /etc/pact and its data in $data are still there."
}

[ -n "$root" ] || [ "$(id -u)" = 0 ] || fail "this needs root: sudo $0${1:+ $1}"
case ${1:-} in
  '')
    check_machine
    install_files
    configure
    ;;
  --remove)
    ! belongs_to_dpkg || fail 'pact-journal is installed as a Debian package: run apt-get remove pact-journal'
    ! belongs_to_rpm || fail 'pact-journal is installed as an RPM package: run dnf remove pact-journal'
    remove
    ;;
  --files) install_files ;;
  --configure) configure ;;
  --stop) stop ;;
  *) fail "unknown argument $1: use no argument, or --remove" ;;
esac
