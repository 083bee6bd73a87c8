# Finds the token of the administrator. It is never stored on the node.

find_token() {
  token=${PACT_TOKEN-}
  [ -z "$token_file" ] || token=$(cat -- "$token_file") || fail 2 "cannot read $token_file"
  token=$(printf %s "$token" | tr -d ' \r\n')
  [ -n "$token" ] || log_in
}

# Prints a text or a number in the JSON of a file. Arguments: the name and the file
json_field() {
  tr -d '\r\n' <"$2" | sed -n "s/.*\"$1\" *: *\(\"\([^\"]*\)\"\|\([0-9]*\)\).*/\2\3/p" | sed 's|\\/|/|g; s/\\u0026/\&/g'
}

# Arguments: the address and options of curl. Tokens must not cross a network without TLS
ask_provider() {
  case $1 in
    https://* | http://127.0.0.1[:/]* | http://localhost[:/]*) ;;
    *) fail 3 "cannot log in with a code at ${1:-this provider}: pass --token-file FILE" ;;
  esac
  curl --silent --show-error --max-time 30 --output "$work/provider" "$@" ||
    fail 3 'this node cannot reach the login provider: pass --token-file FILE'
}

# The device flow of OAuth, RFC 8628
log_in() {
  request "$work/facts" /auth/discovery || fail 3 "$reason"
  provider=$(json_field issuer "$work/facts") client=$(json_field client_id "$work/facts")
  [ -n "$provider" ] || fail 2 'the journal has no login provider: pass --token-file FILE'
  scopes=$(sed -n 's/.*"scopes":\[\([^]]*\)\].*/\1/p' "$work/facts" | tr -d '"' | tr , ' ')
  ask_provider "${provider%/}/.well-known/openid-configuration"
  token_url=$(json_field token_endpoint "$work/provider")
  # Some providers need `audience`, and others `resource`, which must be an address
  audience=$(json_field audience "$work/facts")
  case $audience in *:*) set -- --data-urlencode "resource=$audience" ;; *) set -- ;; esac
  ask_provider "$(json_field device_authorization_endpoint "$work/provider")" --data-urlencode "client_id=$client" \
    --data-urlencode "scope=$scopes" --data-urlencode "audience=$audience" "$@"
  json_field device_code "$work/provider" | tr -d '\n' >"$work/code"
  [ -s "$work/code" ] || fail 3 "the provider refuses the login: $(json_field error "$work/provider")"
  interval=$(json_field interval "$work/provider") page=$(json_field verification_uri_complete "$work/provider")
  say "to log in, open this address, and confirm the code $(json_field user_code "$work/provider"):"
  printf '%s\n' "${page:-$(json_field verification_uri "$work/provider")}" >&2
  while [ -z "$token" ]; do
    interruptible sleep "${interval:=5}"
    ask_provider "$token_url" --data-urlencode "client_id=$client" --data-urlencode "device_code@$work/code" \
      --data-urlencode grant_type=urn:ietf:params:oauth:grant-type:device_code
    token=$(json_field access_token "$work/provider")
    case $token:$(json_field error "$work/provider") in
      ?*:* | :authorization_pending) ;;
      :slow_down) interval=$((interval + 5)) ;;
      *) fail 3 "the login has failed: $(json_field error "$work/provider")" ;;
    esac
  done
}
