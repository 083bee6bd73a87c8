# Machines for CI to try the project on as a new user would. Sourced by .ci/run; needs root, debootstrap and
# systemd-nspawn.
#
# machine_create                  a minimal Debian in $machines/debian, with CA certificates and nothing else
# machine_copy NAME               a machine of its own, made from that one
# machine_add_node NAME           gives it Node, npm and an unprivileged user, "user"
# machine_run NAME USER COMMAND   runs a command there with a clean environment; the array machine_options has more
#                                 options for systemd-nspawn

machines=$(mktemp -d)
chmod 755 "$machines"
trap 'rm -rf --one-file-system "$machines"' EXIT
machine_options=()

# Whether the machines are real ones. Else they are clean environments on this host.
machines_are_isolated() { [ -e "$machines/debian/etc/debian_version" ]; }

machine_create() {
  if [ "$(id -u)" != 0 ]; then
    echo 'Trying the project on a pristine machine needs root: run .ci/run as root.' >&2
    return 1
  fi
  # The release and the mirror of this host if it is a Debian.
  local codename=bookworm mirror=
  if grep -qx 'ID=debian' /etc/os-release; then
    codename=$(. /etc/os-release && echo "${VERSION_CODENAME:-bookworm}")
    mirror=$(sed -nE 's/^URIs: *(\S+).*/\1/p; s/^deb +(\[[^]]*\] *)?(\S+).*/\2/p' \
      /etc/apt/sources.list /etc/apt/sources.list.d/* 2>/dev/null | head -n 1)
  fi
  if debootstrap --variant=minbase --include=ca-certificates "$codename" "$machines/debian" $mirror \
    >"$machines/log" 2>&1; then
    # The installer of a real Debian writes this file.
    printf '127.0.0.1 localhost\n::1 localhost ip6-localhost\n' >"$machines/debian/etc/hosts"
    # No machine outlives CI, so dpkg need not wait for the disk.
    echo force-unsafe-io >"$machines/debian/etc/dpkg/dpkg.cfg.d/unsafe-io"
    # Authorities that this host trusts, for example that of a proxy.
    cp -L /etc/ssl/certs/ca-certificates.crt "$machines/debian/etc/ssl/certs/"
    return
  fi
  tail -n 3 "$machines/log"
  echo "No pristine machine: Debian's mirror is out of reach. Using a clean environment on this one instead."
  rm -rf "$machines/debian" && mkdir "$machines/debian"
}

machine_copy() { cp -a --one-file-system "$machines/debian" "$machines/$1"; }

machine_add_node() {
  local to=$machines/$1 npm
  npm=$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")
  mkdir -p "$to/usr/bin" "$to/usr/lib/node_modules" "$to/home/user"
  install "$(node -p process.execPath)" "$to/usr/bin/node"
  cp -r "$npm" "$to/usr/lib/node_modules/npm"
  ln -sf ../lib/node_modules/npm/bin/npm-cli.js "$to/usr/bin/npm"
  ln -sf ../lib/node_modules/npm/bin/npx-cli.js "$to/usr/bin/npx"
  # Only where packages come from, no build settings of this host.
  { grep -E 'registry|_auth' ~/.npmrc || true; } >"$to/home/user/.npmrc" 2>/dev/null
  if machines_are_isolated; then
    chroot "$to" useradd --uid 1000 --shell /bin/bash user
  else
    # The tools that every Debian has, and none that somebody installed.
    dpkg-query --show --showformat='${Essential} ${Package}\n' | sed -n 's/^yes //p' | xargs dpkg-query --listfiles |
      grep -E '^(/usr)?/bin/[^/]+$' | xargs -I{} ln -sf {} "$to/usr/bin/"
  fi
  chown -R 1000:1000 "$to/home/user"
}

machine_run() {
  local name=$1 user=$2
  shift 2
  if machines_are_isolated; then
    systemd-nspawn --quiet --directory="$machines/$name" --register=no --keep-unit --as-pid2 --pipe --user="$user" \
      --chdir="$(machine_home "$user")" --setenv=LANG=C.UTF-8 \
      --setenv=NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "${machine_options[@]}" env --unset=NOTIFY_SOCKET "$@"
  else
    local home=$machines/$name/home/user
    (cd "$home" && setpriv --reuid=1000 --regid=1000 --clear-groups env -i HOME="$home" LANG=C.UTF-8 \
      PATH="$machines/$name/usr/bin" NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "$@")
  fi
}

machine_home() { [ "$1" = root ] && echo /root || echo "/home/$1"; }
