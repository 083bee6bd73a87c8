# The bundle is the whole configuration of this node: a header, the manifest, and the contents of files.

# Downloads the bundle to a file, unless the stored one is current
fetch_bundle() {
  request_as_node "$1" "/boot/${node_path:-self}/bundle" \
    --header "if-none-match: \"$(stored_header tag)\"" --header "pact-applied: $(stored_header sequence)" || return
  [ "$status" != 304 ] || cp "$state/bundle" "$1"
  gzip -t <"$1" 2>/dev/null || because 'the download is damaged'
}

stored_header() { tar -xzOf "$state/bundle" header 2>/dev/null | sed -n "s/^$1 //p"; }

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
}

# Keeps a bundle as the last good configuration
store_bundle() {
  [ ! -e "$state/bundle" ] || [ "$(sha256sum <"$1")" != "$(sha256sum <"$state/bundle")" ] || return 0
  { cp "$1" "$state/bundle.new" && sync "$state/bundle.new" && mv -f "$state/bundle.new" "$state/bundle"; } ||
    say "cannot store the configuration in $state"
}
