# The certificate of this node.

# Sets $cert and $key to a certificate that members should accept, or fails with $reason
ensure_identity() {
  cert=$root/etc/pact/node.pem key=$root/etc/pact/node.key
  [ -r "$cert" ] || because "this node has no certificate in $cert"
}

# Gets another certificate, because the members have refused the present one
replace_identity() { false; }
