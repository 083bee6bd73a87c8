# The certificate of this node: /etc/pact/node.pem and node.key.

# Certificates of the journal last three days
RENEW_BEFORE_SECONDS=172800
RENEW_RETRY_SECONDS=600

next_renewal=0

# Sets $cert and $key to a certificate that members should accept, or fails with $reason
ensure_identity() { with_identity_lock find_identity; }

# Gets another certificate, because the members have refused the present one
replace_identity() { with_identity_lock enroll_unless_replaced; }

# Runs a function while no other process changes the certificate. $cert and $key are copies, so they always match
with_identity_lock() {
  identity=$root/etc/pact/node cert=$work/node.pem key=$work/node.key
  { (umask 022 && mkdir -p "${state%/*}" "${run%/*}") && mkdir -p "$state" "$run" && true >>"$run/identity-lock"; } 2>/dev/null ||
    because "cannot write to $state and $run" || return
  { flock 6 && install_identity && "$1" && try cp "$identity.pem" "$identity.key" "$work"; } 6>>"$run/identity-lock"
}

# The clock can be wrong, so only a member decides that a certificate has expired
find_identity() {
  has_identity || { enroll; return; }
  ! openssl x509 -in "$identity.pem" -noout -checkend "$RENEW_BEFORE_SECONDS" >/dev/null 2>&1 || return 0
  [ "$(seconds_since_boot)" -ge "$next_renewal" ] || return 0
  next_renewal=$(($(seconds_since_boot) + RENEW_RETRY_SECONDS))
  ask_for_certificate renew --cert "$identity.pem" --key "$identity.key" || [ "$status" = 401 ] ||
    say "cannot renew the certificate: $reason"
}

# An image that was copied from a node has the certificate of that node
has_identity() {
  own_key=$(openssl pkey -in "$identity.key" -pubout 2>/dev/null </dev/null) &&
    [ "$own_key" = "$(openssl x509 -in "$identity.pem" -noout -pubkey 2>/dev/null)" ] || return
  sed -n 's/^issued to //p' "$identity.pem" >"$work/issued-to"
  [ ! -s "$work/issued-to" ] || [ -z "$(mac_addresses)" ] || mac_addresses | grep -Fxq -f "$work/issued-to"
}

enroll_unless_replaced() {
  { has_identity && [ "$(sha256sum <"$identity.pem")" != "$(sha256sum <"$cert")" ]; } || enroll
}

# Arguments: enroll or renew, and options of curl. A request without a response is repeated with the same key
ask_for_certificate() {
  purpose=$1 status=000
  shift
  if [ ! -s "$state/next.key" ]; then
    rm -f "$work/next.csr"
    try openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$state/next.tmp" &&
      store_durably "$state/next.key" || return
  fi
  # The challenge for a TPM depends on the bytes of the request
  openssl req -in "$work/next.csr" -noout -pubkey 2>/dev/null >"$work/requested"
  [ "$(cat "$work/requested")" = "$(openssl pkey -in "$state/next.key" -pubout 2>/dev/null)" ] && [ -s "$work/requested" ] ||
    try openssl req -new -sha256 -key "$state/next.key" -subj /CN=node -out "$work/next.csr" ||
    { rm -f "$state/next.key" && return 1; }
  request "$work/issued" "/boot/$purpose" --data-binary "@$work/next.csr" "$@" || return
  try openssl x509 -in "$work/issued" -noout || return
  { cat "$work/issued" && mac_addresses | sed 's/^/issued to /'; } >"$state/next.tmp" || because "cannot write to $state" || return
  store_durably "$state/next.pem" && install_identity
}

store_durably() { try sync "$state/next.tmp" && try mv -f "$state/next.tmp" "$1" && try sync "$state"; }

# next.pem decides that the pair is replaced, so this also finishes the work of a killed process
install_identity() {
  [ -e "$state/next.pem" ] || return 0
  touched "$identity.pem" "$identity.key"
  [ ! -e "$state/next.key" ] || try mv -f "$state/next.key" "$identity.key" || return
  try mv -f "$state/next.pem" "$identity.pem" && try sync "${identity%/*}" "$state"
}
