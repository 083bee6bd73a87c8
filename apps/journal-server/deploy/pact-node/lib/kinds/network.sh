# Interfaces. Their files are items of their own. A change could cut the node off, so it needs a reboot.
#
# Arguments: the name, the MAC address or -, the MTU or -, the addresses or -, required or optional, a digest of the files

# SELinux denies and logs each descriptor that ip inherits
run_ip() { ip "$@" 6>&- 7<&- 8<&- 9>&- </dev/null; }

interface_same() {
  [ -z "$offline" ] || { note_in_effect && because later; } || return
  is_live && has ip || return 0
  { is_in_effect && { [ -z "$booting" ] || has_line "$line" "$run/in-effect"; }; } || because 'needs reboot' || return
  device=$1
  [ "$2" = - ] || device=$(run_ip -o link | sed -n "/ $2 /Is/^[0-9]*: \([^:@]*\).*/\1/p" | head -n 1)
  if ! present=$(run_ip -o link show dev "$device" 2>/dev/null); then
    [ "$5" = optional ] || because 'the node has no such interface' || return
  else
    for address in $4; do
      # An IPv6 address has several spellings
      [ "$address" = - ] || run_ip -o address show dev "$device" to "${address%/*}" | grep -Fq "/${address#*/} " ||
        because "lacks the address $address" || return
    done
    case $3:$present in -:* | *" mtu $3 "*) ;; *) because 'has another MTU' || return ;; esac
  fi
  note_in_effect
}

interface_put() {
  [ -z "$offline" ] || because later || return
  if [ -n "$booting" ] && has_systemd; then
    note_in_effect
    ! systemctl --quiet is-active systemd-networkd || networkctl reload
    if systemctl --quiet is-active NetworkManager; then
      nmcli connection reload
      [ "$4:$5" = -:optional ] || nmcli --wait 10 connection up "pact-$1" >/dev/null 2>&1
    fi
    for _ in 1 2 3 4 5 6 7 8 9 10; do if interface_same "$@"; then break; else sleep 0.5; fi; done
  fi
  interface_same "$@" && return
  [ "$reason" = 'needs reboot' ] || pending=yes
  return 1
}

interface_save() { :; }

interface_restore() {
  is_live && has_line "$line" "$run/in-effect" || return 0
  because 'needs reboot'
}
