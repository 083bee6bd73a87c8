# The command watch. Between commits, only curl runs, and it sleeps.

# Without a commit, the node is compared with its configuration about this often
CHECK_SECONDS=3600

command_watch() {
  require_members
  retry=4 printed=''
  while :; do
    patiently forever fetch_bundle "$work/download"
    wait_until_idle "$work/download" || continue
    apply_bundle "$work/download" follow
    if [ "$mode $(sha256sum <"$work/differences")" != "$printed" ]; then
      # systemd reads <4> as a warning
      print_differences | if [ "$mode" = warn ]; then sed 's/^/<4>/'; else cat; fi
      printed="$mode $(sha256sum <"$work/differences")"
    fi
    send_report || { say "cannot report: $reason" && pending=yes; }
    check_wave
    if [ -n "$rollout" ]; then
      wait_for_change "$rest"
    elif [ -n "$pending" ] && [ "$retry" -lt "$CHECK_SECONDS" ]; then
      wait_for_change "$retry" && retry=2
      retry=$((2 * retry))
    else
      wait_for_change $((CHECK_SECONDS - $(random_below 600))) && retry=4
    fi
  done
}

# Returns 0 when the configuration has changed, and 1 after the given seconds or if the node needs another certificate
wait_for_change() {
  deadline=$(($(seconds_since_boot) + $1))
  patiently "$1" ask_for_changes && [ "$status" = 412 ]
}

# A member answers 204 if nothing happens for 45 s, and curl then asks again on the same connection. Any other answer
# ends curl. Fails if the next member should be asked
ask_for_changes() {
  url=$(printf '%s\n' "$urls" | head -n 1) left=$((deadline - $(seconds_since_boot))) status=''
  [ "$left" -gt 0 ] || return 0
  trust=''
  [ -z "${told_clock-}" ] || verify_in_future "$url"
  # shellcheck disable=SC2086
  interruptible timeout "$left" curl --silent --show-error --fail --fail-early --noproxy '*' --connect-timeout 3 \
    --max-time 55 --cacert "$CA" $trust --cert "$cert" --key "$key" --write-out '%{http_code}\n' \
    --header "if-match: \"$stamp\"" --header "pact-applied: $sequence" \
    --header "pact-problems: $(newest_problems)" --header "pact-rollout: $check" \
    "$(printf %s "$url" | sed 's/[][{}]/\\&/g')/boot/self/changes?[1-100]" >"$work/statuses" 2>"$work/errors"
  [ $? != 124 ] || return 0
  status=$(tail -n 1 "$work/statuses")
  case $status in 401 | 412) return 0 ;; esac
  # After a long wait, only this member has failed, and the node moves at once
  [ $((deadline - $(seconds_since_boot))) -gt $((left - 5)) ] || pause=1
  avoid_first
  because "$url: $(head -n 1 "$work/errors")"
}

# Prints them in one line of ASCII, with | between them
newest_problems() { sort -srn "$work/problems" | head -n 6 | tr -c ' -{\n' '?' | cut -c -200 | paste -sd '|'; }
