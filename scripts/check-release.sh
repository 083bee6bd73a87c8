#!/usr/bin/env bash
# `scripts/check-release.sh ROOT`: tries the packages in release/ on a Debian without Node and without a network.
#
# ROOT is the folder of a minimal Debian, and is changed. The first part starts the server by the unit's ExecStart line.
# If ROOT has systemd, the second part boots it, runs the commands that the README prints, reboots, upgrades and removes.
# Needs root, rpm and systemd-nspawn.
set -euo pipefail
cd "$(dirname "$0")/.."

machine=$(realpath "$1")
options=(--quiet --directory="$machine" --private-network --register=no --keep-unit)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Runs standard input as a script in ROOT, in a container without systemd.
in_container() {
  cat >"$machine/root/check.sh"
  systemd-nspawn "${options[@]}" --as-pid2 --pipe --chdir=/root bash -euo pipefail check.sh
}

# Boots ROOT, runs standard input as a script there after the service has started, and shuts down.
in_booted_machine() {
  cat >"$machine/root/check.sh"
  rm -f "$machine/root/check.log"
  cat >"$machine/etc/systemd/system/check.service" <<'END'
[Unit]
After=pact-journal.service
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
WorkingDirectory=/root
Environment=HOME=/root
ExecStart=bash -euo pipefail check.sh
StandardOutput=append:/root/check.log
StandardError=append:/root/check.log
END
  mkdir -p "$machine/etc/systemd/system/multi-user.target.wants"
  ln -sf ../check.service "$machine/etc/systemd/system/multi-user.target.wants/"
  local code=0
  timeout --kill-after=30 300 systemd-nspawn "${options[@]}" --boot </dev/null >"$scratch/boot.log" 2>&1 || code=$?
  cat "$machine/root/check.log" || cat "$scratch/boot.log"
  return $code
}

# Builds the same package with a higher version and another default configuration, for an upgrade.
build_next_version() {
  dpkg-deb --raw-extract release/pact-journal_*.deb "$scratch/next"
  echo '# new default' >>"$scratch/next/etc/pact/journal.toml"
  sed -i 's/^Version: .*/&.1/' "$scratch/next/DEBIAN/control"
  dpkg-deb -Znone --root-owner-group --build "$scratch/next" "$machine/root/next.deb" >/dev/null
}

if [ -e "$machine/usr/bin/node" ]; then
  echo "error: $machine has Node, and this checks a machine without it" >&2
  exit 2
fi
cp release/pact-*.deb release/pact-journal-*.tar.gz "$machine/root/"

echo '--- without systemd: install, start, commit, remove, purge'
in_container <<'END'
dpkg -i pact-journal_*.deb
# Without a network, this machine cannot get iproute2.
dpkg -i --force-depends pact-node_*.deb 2>/dev/null
pact-node --help >/dev/null
/usr/lib/pact-node/pact-node --help >/dev/null
/usr/lib/pact-journal/deploy/pact-node/pact-node --help >/dev/null
# With SELinux, a service leaves the domain of systemd only if its program is in such a folder.
sed -n 's/^Exec[A-Za-z]*=[-+]*\([^ ]*\).*/\1/p' /usr/lib/systemd/system/pact-*.service | while read -r program; do
  [[ $(realpath -m "$program") =~ /s?bin/[^/]+$ ]]
done
[ -e /etc/systemd/system/multi-user.target.wants/pact-node-boot.service ]
dpkg --purge pact-node
[ -z "$(find /etc /usr -name '*pact-node*' -not -path '/usr/lib/pact-journal/*')" ]
[ "$(stat -c %U:%a /var/lib/pact/journal)" = pact:750 ]
command=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/pact-journal.service)
setpriv --reuid=pact --regid=pact --clear-groups $command >server.log &
until pact-journal status; do
  kill -0 $! || { cat server.log; exit 1; }
  sleep 0.2
done 2>/dev/null
echo '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"10"}]}' | pact-journal commit --global -f - -m first
kill $!
wait $!
dpkg --remove pact-journal
dpkg --purge pact-journal
[ ! -e /usr/lib/pact-journal ]
[ ! -e /etc/pact ]
[ -n "$(ls /var/lib/pact/journal)" ]
END

echo '--- the .tar.gz: use it in place, install, remove'
in_container <<'END'
tar -xzf pact-journal-*.tar.gz
./pact-journal-*/bin/pact-journal --version
./pact-journal-*/install.sh
setpriv --reuid=pact --regid=pact --clear-groups pact-journal config check --config /etc/pact/journal.toml >/dev/null
/usr/lib/pact-journal/install.sh --remove
[ ! -e /usr/lib/pact-journal ]
[ ! -e /usr/bin/pact-journal ]
[ -n "$(ls /var/lib/pact/journal)" ]
rm -r /etc/pact /var/lib/pact
END

echo '--- the .rpm files: install both, upgrade, remove'
# rpm runs the scriptlets in ROOT, but does not know the packages of a Debian.
rpm_there() { rpm --root "$machine" --dbpath /var/lib/rpm --nodeps "$@"; }
rpm_there --install release/pact-*.rpm
in_container <<'END'
pact-journal --version
[ "$(stat -c %U:%a /var/lib/pact/journal)" = pact:750 ]
pact-node --help >/dev/null
echo '# edited' >>/etc/pact/node.conf
rm /etc/systemd/system/multi-user.target.wants/pact-node.service
END
rpm_there --reinstall release/pact-node-*.rpm
in_container <<'END'
tail -n 1 /etc/pact/node.conf | grep '# edited'
[ ! -L /etc/systemd/system/multi-user.target.wants/pact-node.service ]
[ -e /etc/systemd/system/multi-user.target.wants/pact-node-boot.service ]
END
rpm_there --erase pact-node pact-journal
in_container <<'END'
[ -z "$(find /etc /usr -name '*pact-*')" ]
[ -d /var/lib/pact/journal ]
rm -r /etc/pact /var/lib/pact
END

if [ ! -x "$machine/usr/lib/systemd/systemd" ] && [ ! -x "$machine/lib/systemd/systemd" ]; then
  echo "--- $machine has no systemd: not booted"
  exit
fi
[ -x "$machine/usr/bin/sudo" ] || printf '#!/bin/sh\nexec "$@"\n' | install -m 755 /dev/stdin "$machine/usr/bin/sudo"

echo '--- with systemd: the commands of the README'
{
  node scripts/readme-commands.mjs README.md 'Install it on servers'
  cat <<'END'
echo '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"10"}]}' | pact-journal commit --global -f - -m first
echo '# edited' >>/etc/pact/journal.toml
END
} | in_booted_machine

echo '--- with TLS: a worker serves a wave of connections within the limits of the unit'
in_booted_machine <<'END'
pact-journal certs init --dir /etc/pact/certs --cluster-id check --members 1 --host 127.0.0.1 >/dev/null
chown -R pact /etc/pact/certs
printf 'PACT_JOURNAL_TLS_%s=/etc/pact/certs/member-1/server.%s\n' CERT pem KEY key >/etc/pact/journal.env
systemctl restart pact-journal
NODE_EXTRA_CA_CERTS=/etc/pact/certs/server-ca.pem /usr/lib/pact-journal/runtime/node --eval '
  for (let count = 0; count < 300; count += 1) {
    const session = http2.connect("https://127.0.0.1:9443");
    session.request({ ":path": "/boot/pact-report" }).on("close", () => session.close()).resume();
  }'
systemctl status --full --lines=0 pact-journal | grep worker-main
[ -z "$(journalctl --unit pact-journal --grep 'a worker for' --quiet)" ]
rm -r /etc/pact/certs /etc/pact/journal.env
END

echo '--- after a reboot: upgrade the running service, then remove it'
build_next_version
in_booted_machine <<'END'
pact-journal log | grep first
before=$(systemctl show --property=MainPID pact-journal)
apt-get install --quiet=2 --option=Dpkg::Options::=--force-confold ./next.deb
[ "$(systemctl is-active pact-journal)" = active ]
[ "$(systemctl show --property=MainPID pact-journal)" != "$before" ]
tail -n 1 /etc/pact/journal.toml | grep '# edited'
pact-journal log | grep first
apt-get remove --quiet=2 pact-journal
[ "$(systemctl is-active pact-journal)" = inactive ]
apt-get purge --quiet=2 pact-journal
[ -n "$(ls /var/lib/pact/journal)" ]
END

echo '--- the .tar.gz takes over the data, and upgrades'
in_booted_machine <<'END'
(cd pact-journal-*-linux-*/ && sudo ./install.sh)
systemctl enable --now pact-journal
pact-journal log | grep first
before=$(systemctl show --property=MainPID pact-journal)
(cd pact-journal-*-linux-*/ && sudo ./install.sh)
[ "$(systemctl show --property=MainPID pact-journal)" != "$before" ]
pact-journal log | grep first
(cd pact-journal-*-linux-*/ && sudo ./install.sh --remove)
[ "$(systemctl is-active pact-journal)" = inactive ]
[ -n "$(ls /var/lib/pact/journal)" ]
END
echo 'the packages work'
