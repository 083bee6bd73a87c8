# shellcheck shell=sh
# The commands in `user-data`. `pnpm generate` copies each section to gen/cloud-init.ts, without comments and empty lines.
# All but the last one form a `bootcmd`, which runs on every boot and before packages are installed.

## USER_LINK
# Succeeds, and prints a warning, if an absolute path leads through a link that a user owns. Units have this line too, in single quotes.
user_link() { up=$1; while [ -n "$up" ] && { [ ! -L "$up" ] || [ "$(stat -c %u "$up")" = 0 ]; }; do up=${up%/*}; done; [ -n "$up" ] && echo "skipping $1, because a user owns the link $up" >&2; }

## UNPACK
# The boot has already planned to mount what the last configuration had. Without its file, the unit is no longer loaded.
mounts=$(sed -En 's#^/etc/systemd/system/([^/]*\.(mount|automount|swap))$#\1#p' /etc/pact/generated* 2>/dev/null || true)
# A mount behind a link has a second unit.
mounts=$(printf '%s\n' "$mounts"; sed -n 's/^Requires=\(.*mount\)$/\1/p' /run/systemd/generator.early/*.d/pact-mounts.conf 2>/dev/null || true)
# On a disk, there are still the generated files of the last boot.
sed -n '/^\//p' /etc/pact/generated* 2>/dev/null | while read -r file; do rm -f "$file"; done
unpacked=$(mktemp) archive=$(mktemp) skipped=$(mktemp)
# tar follows a link that a user has left on the disk, so the paths below such a link are skipped. No user runs this early in a boot.
unpack() {
  cat >"$archive"
  tar -t -z -f "$archive" --quoting-style=literal | sed -n 's#/[^/]*$##p' | sort -u | while IFS= read -r folder; do
    ! user_link "/$folder" || printf '%s\n' "$folder"
  done >"$skipped"
  tar -x -v -z -f "$archive" --anchored --no-wildcards -X "$skipped" -C /
}
base64 -d <<'END' | unpack >"$unpacked"
<archive>
END
# tar gives a new file the SELinux label of its folder, and a new folder can need another one.
[ ! -e /sys/fs/selinux/enforce ] || while IFS= read -r path; do
  while [ -n "$path" ]; do printf '/%s\n' "$path"; case $path in */*) path=${path%/*} ;; *) path= ;; esac; done
done <"$unpacked" | sort -u | restorecon -iF -f -
rm -f "$unpacked" "$archive" "$skipped"

## DELETE_ABSENT
# pact-absent.service has this line too, in single quotes. `read` removes spaces at the end, so each path gets a dot until then.
sed -n "s/^absent - //p" /etc/pact/actions* 2>/dev/null | sed "s/$/./" | while read -r path; do user_link "${path%/*}" || rm -f "${path%.}" || true; done

## APPLY_NETWORK
# The network is up already, because the configuration came through it. Some versions never ask for `network-config`.
# D-Bus does not run yet, so `networkctl reload` would fail.
systemctl try-restart systemd-networkd
if systemctl --quiet is-active NetworkManager; then
  nmcli connection reload
  for file in /etc/NetworkManager/system-connections/pact-*; do
    ! grep -q "^autoconnect=false" "$file" || continue
    name=${file##*/}; nmcli --wait 10 connection up "${name%.nmconnection}"
  done
fi

## APPLY
hostname -F /etc/hostname || true
# One by one, because a unit that the image does not have would stop the others.
sed -n "s/^[a-z]* //p" /etc/systemd/system-preset/00-pact.preset 2>/dev/null | while read -r unit; do systemctl --no-reload preset "$unit"; done
systemctl daemon-reload
printf '%s\n' "$mounts" | while read -r unit; do
  [ -z "$unit" ] || [ -n "$(systemctl show --value --property=FragmentPath -- "$unit")" ] || systemctl --no-block stop -- "$unit"
done
# The boot has planned to start all units that the image enables. This cancels the disabled ones, unless another unit needs them.
sed -n "s/^disable //p" /etc/systemd/system-preset/00-pact.preset 2>/dev/null | while read -r unit; do
  [ -n "$(systemctl show --value --property=WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy "$unit")" ] || systemctl --no-block stop "$unit" 2>/dev/null
done
sysctl --quiet --system || true
[ ! -e /etc/systemd/system/pact-owners.service ] || systemctl start pact-owners.service || true
# The services start later, because cloud-init itself is a part of the boot.
systemctl --no-block start swap.target local-fs.target remote-fs.target multi-user.target

## AFTER_PACKAGES
# Packages can create the owners of files, and bring the units of services.
[ ! -e /etc/systemd/system/pact-owners.service ] || systemctl start pact-owners.service
sed -n "s/^enable //p" /etc/systemd/system-preset/00-pact.preset 2>/dev/null | while read -r unit; do systemctl enable "$unit"; systemctl --no-block start "$unit"; done
