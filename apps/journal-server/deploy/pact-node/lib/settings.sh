# Reads /etc/pact/node.conf and the kernel parameters pact.members and pact.caches.

read_settings() {
  MEMBERS='' CACHES='' CA=$root/etc/pact/server-ca.pem FALLBACK_SECONDS=60
  [ -z "$config" ] || [ -r "$config" ] || fail 2 "cannot read $config"
  config=${config:-$root/etc/pact/node.conf}
  if [ -r "$config" ]; then
    # An editor on Windows ends lines with CR, and can add a byte order mark
    sed 's/\r$//; 1s/^\xef\xbb\xbf//' "$config" >"$work/settings"
    sh -e "$work/settings" 2>/dev/null </dev/null ||
      fail 2 "$config: expected lines such as MEMBERS=\"10.0.0.1 10.0.0.2\", with quotes and no space around ="
    # shellcheck source=/dev/null
    . "$work/settings"
  fi
  case $FALLBACK_SECONDS in '' | *[!0-9]*) fail 2 "$config: FALLBACK_SECONDS must be a number, such as 60" ;; esac
  urls=$(list_of members "$MEMBERS" | while read -r member; do url_of "$member"; done | shuf)
  caches=$(list_of caches "$CACHES" | sed '/^$/d; s,/$,,' | shuf)
  ! printf %s "$caches" | grep -Evq '^https?://.' || fail 2 "$config: CACHES and pact.caches must have addresses such as http://10.0.0.9:9481"
}

# Prints one element per line. Arguments: the name of a kernel parameter, and the setting that it overrides
list_of() {
  given=$(grep -os "\(^\| \)pact\.$1=[^ ]*" "$root/proc/cmdline" | sed 's/[^=]*=//' | tail -n 1)
  printf '%s\n' "${given:-$2}" | tr -s ', \t' '\n'
}

# Completes a name or an address with the protocol and the client port
url_of() {
  case $1 in
    '') ;;
    http://* | https://*) printf '%s\n' "${1%/}" ;;
    \[*\]) printf 'https://%s:9443\n' "$1" ;;
    \[*\]:*) printf 'https://%s\n' "$1" ;;
    *:*:*) printf 'https://[%s]:9443\n' "$1" ;;
    *:*) printf 'https://%s\n' "$1" ;;
    *) printf 'https://%s:9443\n' "$1" ;;
  esac
}

require_members() {
  [ -n "$urls" ] || fail 2 "no member is known: set MEMBERS=\"10.0.0.1 10.0.0.2\" in $config"
  [ -r "$CA" ] || fail 2 "cannot read $CA: copy server-ca.pem of the journal there"
}
