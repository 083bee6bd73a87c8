# Tells the journal which configuration this node has, and what differs. It sends names, never contents.

print_version() { sed -n 's/^[0-9][0-9]*$/version &/p' "$root/etc/pact/version" 2>/dev/null; }

post_report() { request_as_node "$work/answer" "/boot/${node_path:-self}/report" --header "pact-compared: $stamp" --data-binary "@$1"; }

send_report() {
  [ ! -e "$run/fallback" ] || { post_report "$run/fallback" && rm -f "$run/fallback"; } || return
  {
    print_version
    # The journal accepts 100 differences with 16 KiB
    cut -d "$SEPARATOR" -f 1 "$work/differences" | sort -u | head -n 100 | {
      size=0
      while IFS= read -r line && size=$((size + ${#line})) && [ "$size" -le 16384 ]; do printf '%s\n' "$line"; done
    }
  } >"$work/report"
  post_report "$work/report"
}
