# Gets a certificate for the hardware of this machine.

# A borrowed address also ends if this program is killed
BORROW_SECONDS=60

enroll() {
  macs=$(mac_addresses | paste -sd ' ')
  [ -n "$macs" ] || because "cannot enroll: $root/sys/class/net has no network interface" || return
  set -- --header "mac-address: $macs" --header "board-serial: $(board_serial)"
  # A privileged port shows the member that no user of this node is asking
  ! is_root || set -- "$@" --local-port 665-1023
  if has_tpm; then
    if open_tpm_key; then set -- "$@" --header "tpm-key: $tpm_key"; else say "$reason"; fi
  fi
  # A copy of this disk can have the key of an unfinished renewal. A repetition keeps its key, because a response can be lost
  [ -n "${has_own_key:-}" ] || rm -f "$state/next.key"
  has_own_key=yes
  send_enrollment "$@" || case $reason in
    *': WRONG_ADDRESS: '*) enroll_from_declared_address "$@" ;;
    *': NODE_NOT_ENROLLED: '*) because "$reason: this machine has the MAC addresses $macs" ;;
    *) false ;;
  esac || return
  say "enrolled as $(openssl x509 -in "$identity.pem" -noout -subject | sed 's|.*/||; s/@.*//')"
}

send_enrollment() {
  ask_for_certificate enroll "$@" && return
  case $reason in *': TPM_CHALLENGE: '*) ;; *) return 1 ;; esac
  sign_with_tpm "${reason##* }" && ask_for_certificate enroll "$@" --header "tpm-signature: $tpm_signature"
}

# Prints those of real devices first. The ports of a bond have lent their own addresses
mac_addresses() {
  for net in "$root"/sys/class/net/*/device "$root"/sys/class/net/*/address; do
    cat "${net%/*}/bonding_slave/perm_hwaddr" "${net%/*}/address" 2>/dev/null
  done | grep -E '^(..:){5}' | grep -v '^[0:]*$' | cat -n | sort -uk 2 | sort -n | cut -f 2 | head -n 64
}

# HTTP/2 forbids spaces around a value
board_serial() { tr -cd ' -~' 2>/dev/null <"$root/sys/class/dmi/id/board_serial" | sed 's/^ *//; s/ *$//'; }

# DHCP can offer another address than the declared one, and the network is configured only after the enrollment
enroll_from_declared_address() {
  [ -z "$root" ] && has ip || return
  wrong_address=$reason declared=${reason##*declared address }
  link=$(run_ip -o address show to "${reason##* }" | sed -n '1s/^[0-9]*: \([^ ]*\).*/\1/p')
  for network in ${declared%%,*}; do
    if [ "$network" = or ]; then
      continue
    elif [ -n "$(run_ip -o address show to "${network%/*}")" ]; then
      send_enrollment "$@" --interface "${network%/*}" && return
    elif [ -z "$link" ]; then
      continue
    elif is_address_taken "${network%/*}"; then
      reason="$wrong_address, and another machine has ${network%/*}"
    else
      send_with_borrowed_address "$@" && return
    fi
  done
  return 1
}

# A switch delivers no answer from a clone with the same MAC address, so the probe has another one if the link allows it
is_address_taken() {
  probe=pact-probe
  run_ip link delete "$probe" 2>/dev/null
  run_ip link add "$probe" link "$link" up type macvlan 2>/dev/null || probe=$link
  run_ip neighbour flush to "$1" dev "$probe"
  run_ip route add "$1" dev "$probe" metric 7 2>/dev/null
  case $1 in *:*) probed=[$1] ;; *) probed=$1 ;; esac
  # This makes the kernel ask for the owner of the address
  curl --silent --globoff --noproxy '*' --max-time 3.5 --output /dev/null "http://$probed:9/"
  neighbour=$(run_ip neighbour show to "$1" dev "$probe")
  run_ip route delete "$1" dev "$probe" metric 7 2>/dev/null
  [ "$probe" = "$link" ] || run_ip link delete "$probe"
  case $neighbour in *lladdr*) ;; *) return 1 ;; esac
}

send_with_borrowed_address() {
  case $network in *:*) unchecked=nodad ;; *) unchecked='' ;; esac
  try run_ip address add "$network" dev "$link" valid_lft "$BORROW_SECONDS" preferred_lft "$BORROW_SECONDS" ${unchecked:+"$unchecked"} || return
  send_enrollment "$@" --interface "${network%/*}"
  set -- $?
  run_ip address del "$network" dev "$link" 2>/dev/null
  # The next request then corrects the neighbors, which have learned the MAC address of the probe
  run_ip neighbour flush dev "$link"
  return "$1"
}
