#!/bin/sh
# Runs pact-node in the root file system. Arguments: its mount point, and the netroot of dracut or an empty text.

system=$1 netroot=$2
PROGRAM=/usr/lib/pact-node/pact-node
KERNEL_MOUNTS='/proc /sys /dev /run'
DHCP_RETRY_SECONDS=10

say() { printf 'pact-node: %s\n' "$1" >&2; }

in_system() { PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$system" "$@"; }

# The file of the image is often a link into /run, whose target does not exist yet
lend_resolver() {
  resolver=$system$(in_system realpath -m /etc/resolv.conf) was_missing=''
  [ -e "$resolver" ] || { mkdir -p "${resolver%/*}" && true >"$resolver" && was_missing=yes; }
  cat /etc/resolv.conf >/tmp/pact-resolv.conf 2>/dev/null
  mount --bind /tmp/pact-resolv.conf "$resolver"
}

return_resolver() {
  umount "$resolver"
  [ -z "$was_missing" ] || rm -f "$resolver"
}

# NetworkManager asks only once in an initramfs, but after a power cut, the switch or the DHCP server can start later
keep_asking_for_address() {
  while :; do
    if [ -z "$(ip -o address show scope global)" ]; then
      say 'waiting for the network: no interface has an address'
      if [ -n "${DRACUT_SYSTEMD-}" ]; then
        for device in /sys/class/net/*; do
          case $(nmcli -g GENERAL.STATE device show "${device##*/}") in
            30\ *) nmcli --wait 0 device connect "${device##*/}" ;;
          esac
        done
      else
        NetworkManager --configure-and-quit=initrd --no-daemon
      fi >/dev/null 2>&1
    fi
    cat /etc/resolv.conf >/tmp/pact-resolv.conf 2>/dev/null
    sleep "$DHCP_RETRY_SECONDS" >/dev/null 2>&1
  done
}

fetch() {
  lend_resolver
  keep_asking_for_address &
  asker=$!
  in_system "$PROGRAM" fetch
  set -- $?
  kill "$asker"
  wait "$asker" 2>/dev/null
  return_resolver
  return "$1"
}

# NetworkManager would keep the connection of the initramfs, and networkd its address. A root file system on the network
# needs them, so pact-node-boot.service then switches to the declared profile
hand_over_network() {
  case $netroot in '' | livenet:*) ;; *) return 0 ;; esac
  set -- "$system"/etc/pact/state/items/interface-*
  [ -e "$1" ] || return 0
  [ -z "${DRACUT_SYSTEMD-}" ] || systemctl stop nm-initrd.service systemd-networkd.socket systemd-networkd.service 2>/dev/null
  rm -rf /run/NetworkManager/devices /run/systemd/netif/leases/*
  for device in /sys/class/net/*/device; do
    [ -e "$device" ] || continue
    device=${device%/device}
    ip link set dev "${device##*/}" down
    ip address flush dev "${device##*/}"
  done
}

[ -e "$system$PROGRAM" ] || { say "the root file system has no $PROGRAM" && exit 1; }
[ -w "$system/etc" ] || mount -o remount,rw "$system" || exit 1
for folder in $KERNEL_MOUNTS; do mount --bind "$folder" "$system$folder"; done

# Status 1 only means that something differs, such as a file that cannot be written
fetch && { in_system "$PROGRAM" apply --offline --bundle /run/pact-node/download || [ $? = 1 ]; } && hand_over_network
result=$?

for folder in $KERNEL_MOUNTS; do umount "$system$folder" 2>/dev/null || umount -l "$system$folder"; done
exit "$result"
