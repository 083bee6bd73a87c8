#!/bin/sh
# Runs pact-node in the root file system. Arguments: its mount point, and the netroot of dracut or an empty text.

system=$1 netroot=$2
PROGRAM=/usr/lib/pact-node/pact-node
KERNEL_MOUNTS='/proc /sys /dev /run'
DHCP_RETRY_SECONDS=10

say() { printf 'pact-node: %s\n' "$1" >&2; }

in_system() { PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$system" "$@"; }

copy_resolver() { cat /etc/resolv.conf >/tmp/pact-resolv.conf 2>/dev/null; }

# The file of the image is often a link into /run, whose target does not exist yet
lend_resolver() {
  resolver=$system$(in_system realpath -m /etc/resolv.conf) was_missing=''
  [ -e "$resolver" ] || { mkdir -p "${resolver%/*}" && true >"$resolver" && was_missing=yes; }
  copy_resolver
  mount --bind /tmp/pact-resolv.conf "$resolver"
}

return_resolver() {
  umount "$resolver"
  [ -z "$was_missing" ] || rm -f "$resolver"
}

has() { command -v "$1" >/dev/null; }

# Succeeds if one of the units runs
runs() { has systemctl && systemctl --quiet is-active "$@" 2>/dev/null; }

# NetworkManager asks only once in an initramfs, but after a power cut, the switch or the DHCP server can start later
ask_for_address() {
  if runs nm-initrd.service NetworkManager-initrd.service; then
    has nmcli || { say 'cannot ask DHCP again: the initramfs has no nmcli' && return; }
    for device in /sys/class/net/*; do
      case $(nmcli -g GENERAL.STATE device show "${device##*/}" 2>/dev/null) in
        30\ *) nmcli --wait 0 device connect "${device##*/}" >/dev/null ;;
      esac
    done
  elif runs systemd-networkd.service wickedd.service cm-initrd.service; then
    : # These services keep their own DHCP clients
  elif has NetworkManager; then
    # It is no service in dracut 049, even with systemd
    interruptibly NetworkManager --configure-and-quit=initrd --no-daemon || say "NetworkManager has failed with status $?"
  else
    say 'cannot ask DHCP again: build the initramfs with the module network-manager or systemd-networkd'
  fi
}

interruptibly() {
  "$@" >/dev/null 2>&1 &
  wait $!
}

keep_asking_for_address() {
  # A NetworkManager that stayed behind would configure the interfaces of the booted system
  trap 'kill $! 2>/dev/null; wait; exit' TERM
  while :; do
    if [ -z "$(ip -o address show scope global)" ]; then
      say 'waiting for the network: no interface has an address'
      ask_for_address
    fi
    copy_resolver
    interruptibly sleep "$DHCP_RETRY_SECONDS"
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
  # Other services, such as wicked, cannot read the declared interfaces
  ! runs wickedd.service cm-initrd.service || { say 'declared interfaces need NetworkManager or systemd-networkd' && return; }
  # The sockets would start networkd again
  for unit in 'systemd-networkd*.socket' systemd-networkd.service nm-initrd.service NetworkManager-initrd.service; do
    ! runs "$unit" || systemctl stop "$unit"
  done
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
