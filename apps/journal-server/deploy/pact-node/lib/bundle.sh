# The bundle is the whole configuration of this node: a header, the node's own items, and the parts that other nodes have too.

# Downloads the bundle to a file, unless the stored one is current
fetch_bundle() {
  request_as_node "$1" "/boot/${node_path:-self}/bundle" \
    --header "if-none-match: \"$(stored_header tag)\"" --header "pact-applied: $(stored_header sequence)" || return
  [ "$status" != 304 ] || cp "$(stored_bundle)" "$1"
  gzip -t <"$1" 2>/dev/null || because 'the download is damaged'
}

# Prints the path of the newest bundle. It is in memory if the disk was full or read-only
stored_bundle() { if [ -e "$run/bundle" ]; then echo "$run/bundle"; else echo "$state/bundle"; fi; }

stored_header() { tar -xzOf "$(stored_bundle)" header 2>/dev/null | sed -n "s/^$1 //p"; }

has_stored_bundle() { [ -n "$(stored_header tag)" ]; }

# Unpacks a bundle, and sets the variables of its header
open_bundle() {
  bundle=$work/bundle
  rm -rf "$bundle" && mkdir -p "$bundle/manifest" || return
  try tar -xzmf "$1" --no-same-owner -C "$bundle" || fail 3 "cannot unpack $1: $reason"
  format='' node='' sequence='' stamp='' mode='' partial=''
  while read -r field value; do
    case $field in
      format) format=$value ;;
      node) node=$value ;;
      sequence) sequence=$value ;;
      stamp) stamp=$value ;;
      mode) mode=$value ;;
      partial) partial=$value ;;
    esac
  done <"$bundle/header"
  [ "$format" = 1 ] || fail 3 "$1 is not a configuration that this version of $program can read"
  unpack_parts || fail 3 "cannot unpack $1: $reason"
}

# Prints the lines "HASH SIZE ACCESS" for the parts of an unpacked bundle
parts_of() { sed -n 's/^part \([0-9a-f]\{64\} [0-9]* [a-z]*\)$/\1/p' "$1/header"; }

# Completes $bundle/content, and merges the lists of all parts in $bundle/manifest
unpack_parts() {
  for hash in $(parts_of "$bundle" | cut -c -64); do
    [ -e "$bundle/parts/$hash" ] || because "it lacks the part $hash" || return
    try tar -xmf "$bundle/parts/$hash" --no-same-owner -C "$bundle" || return
  done
  rm -rf "$bundle/parts"
  cat "$bundle"/joins/* 2>/dev/null | while read -r hash pieces; do
    # shellcheck disable=SC2086
    (cd "$bundle/content" && cat $pieces >"$hash") || exit
  done || because 'cannot join the pieces of a file' || return
  for list in "$bundle"/lists/*; do
    merged=${list##*/}
    merged=$bundle/manifest/${merged%.*}
    [ ! -e "$list" ] || [ -e "$merged" ] || cat "${list%.*}".* >"$merged" || because 'cannot merge its lists' || return
  done
}

# Keeps a bundle as the last good configuration
store_bundle() {
  if { [ -e "$state/bundle" ] && [ "$(sha256sum <"$1")" = "$(sha256sum <"$state/bundle")" ]; } ||
    { cp "$1" "$state/bundle.new" && sync "$state/bundle.new" && mv -f "$state/bundle.new" "$state/bundle"; }; then
    rm -f "$run/bundle"
  else
    say "cannot store the configuration in $state"
    cp "$1" "$run/bundle"
  fi
}
