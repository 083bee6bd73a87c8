# Sends requests to the members.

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

# The time to connect includes the wait in a busy member's queue, so it grows with the pause between attempts
send_to_url() {
  : >"$response"
  # shellcheck disable=SC2086
  status=$(curl --silent --show-error --globoff --noproxy '*' --connect-timeout $((1 + 2 * ${pause:-1})) \
    --speed-time 60 --speed-limit 1 --cacert "$CA" $trust --output "$response" --write-out '%{http_code}' "$@" "$url$route" 2>"$work/errors")
}

prefer() { urls=$(printf '%s\n' "$1" && printf '%s\n' "$urls" | grep -Fxv -e "$1") || :; }
