# Sends requests to the members. Each node has its own random order of them, so the nodes spread evenly.

# Sends a request to one member after the other, until one accepts it. Arguments: the file for the response, the path,
# and options of curl. Sets $status, and $reason after a failure. A refusal says more than a member that is off
request() {
  response=$1 route=$2 refusal='' refused=000
  shift 2
  while read -r url <&8; do
    trust=''
    # 60: the certificate of the member is not valid
    send_to_url "$@" || { [ $? = 60 ] && verify_in_future "$url" && send_to_url "$@"; } || status=000
    case $status in
      2?? | 304) prefer "$url" && return 0 ;;
      000) reason="$url: $(head -n 1 "$work/errors")" ;;
      *) refusal="$url: $(head -c 1000 "$response" | head -n 1)" refused=$status ;;
    esac
    # All members would give the same answer
    case $status in 400 | 403 | 409) break ;; esac
  done 8<<END
$urls
END
  status=$refused
  because "${refusal:-$reason}"
}

# The time to connect includes the wait in a busy member's queue, so it grows with the pause of patiently
send_to_url() {
  : >"$response"
  # shellcheck disable=SC2086
  status=$(curl --silent --show-error --globoff --noproxy '*' --connect-timeout $((1 + 2 * ${pause:-1})) \
    --speed-time 60 --speed-limit 1 --cacert "$CA" $trust --output "$response" --write-out '%{http_code}' "$@" "$url$route" 2>"$work/errors")
}

# Like request, with the certificate of this node
request_as_node() {
  ensure_identity || return
  request "$@" --cert "$cert" --key "$key" && return
  [ "$status" = 401 ] && replace_identity && request "$@" --cert "$cert" --key "$key"
}

prefer() { urls=$(printf '%s\n' "$1" && printf '%s\n' "$urls" | grep -Fxv -e "$1") || :; }

# Makes the preferred member the last one
avoid_first() { urls=$(printf '%s\n' "$urls" | sed 1d && printf '%s\n' "$urls" | head -n 1); }

# Repeats a command until it succeeds, and says why it waits. The pauses are random, and grow to 15 s on average.
# Arguments: the seconds after which it gives up or "forever", and the command
patiently() {
  patience=$1 pause=1 told='' began=$(seconds_since_boot)
  shift
  until "$@"; do
    [ "$patience" = forever ] || [ $(($(seconds_since_boot) - began)) -lt "$patience" ] || return 1
    # curl names the time that it has tried
    gist=$(printf %s "$reason" | tr -d 0-9)
    if [ "$gist" != "$told" ] || [ "$pause" = 15 ]; then say "waiting for the journal: $reason"; fi
    told=$gist
    interruptible sleep $((1 + $(random_below $((2 * pause)))))
    pause=$((pause < 8 ? 2 * pause : 15))
  done
}

# The clock can jump during a boot
seconds_since_boot() { sed 's/\..*//' /proc/uptime; }
