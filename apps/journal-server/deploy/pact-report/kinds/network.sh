# Interfaces. Their files are items of their own. A change could cut the node off, so they are only compared.
#
# Arguments: the name, the MAC address or -, the MTU or -, the addresses or -, required or optional, a digest of the files

# SELinux denies and logs each descriptor that ip inherits
run_ip() { ip "$@" 6>&- 7<&- 8<&- 9>&- </dev/null; }

interface_same() {
  is_live && has ip || return 0
  is_in_effect || because 'needs reboot' || return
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
