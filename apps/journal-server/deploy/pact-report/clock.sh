# Verifies a member although the clock is in the past, as on a board without a battery. The clock is not changed.

# Verifies the certificate of a member as of its first valid second, and sets $trust to options with which curl
# accepts only its key. Fails unless that time is in the future. Argument: the URL
verify_in_future() {
  peer=${1#https://}
  peer=${peer%%/*}
  case $peer in *\] | "${peer%:*}") peer=$peer:443 ;; esac
  peer_name=$(printf %s "${peer%:*}" | tr -d '][')
  case $peer_name in *:*) peer_kind=ip ;; *[!0-9.]*) peer_kind=hostname ;; *) peer_kind=ip ;; esac
  timeout 10 openssl s_client -connect "$peer" -alpn h2 -showcerts </dev/null >"$work/chain" 2>/dev/null
  openssl x509 -in "$work/chain" -out "$work/member.pem" 2>/dev/null || return
  valid_from=$(date -d "$(openssl x509 -in "$work/member.pem" -noout -startdate | cut -d = -f 2)" +%s) &&
    [ "$valid_from" -gt "$(date +%s)" ] &&
    openssl verify -attime "$valid_from" -purpose sslserver "-verify_$peer_kind" "$peer_name" -trusted "$CA" \
      -untrusted "$work/chain" "$work/member.pem" >/dev/null 2>&1 || return
  trust="--insecure --pinnedpubkey sha256//$(openssl x509 -in "$work/member.pem" -noout -pubkey | openssl pkey -pubin -outform der |
    openssl dgst -sha256 -binary | base64)"
  [ -n "${told_clock-}" ] || say "the clock is in the past: $(date -u '+%F %T') UTC"
  told_clock=yes
}
