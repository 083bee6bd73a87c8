# The bundle is the whole configuration of this node: a header, the manifest, and the contents of files.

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
