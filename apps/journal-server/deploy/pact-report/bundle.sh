# The bundle is the whole configuration of this node: a header, the node's own items, and the parts that other nodes have too.

# Writes the complete bundle to a file. A member sends only what the stored bundle lacks
fetch_bundle() {
  known=$work/known
  rm -rf "$known" && mkdir -p "$known/parts" || because "cannot write to $work" || return
  tar -xzmf "$(stored_bundle)" --no-same-owner -C "$known" parts 2>/dev/null
  download_bundle "$1" && complete_bundle "$1"
  set -- $?
  rm -rf "$known" "$work/fresh"
  return "$1"
}

download_bundle() {
  stored_tag=''
  ! has_stored_bundle || stored_tag=$(stored_header tag)
  request_as_node "$1" "/boot/${node_path:-self}/bundle" \
    --header "if-none-match: \"$stored_tag\"" --header "pact-applied: $(stored_header sequence)" \
    --header "pact-parts: $(known_parts)"
}

# Prints the hashes of the intact parts in one line that fits into a header. HTTP/2 drops a value that ends with a space
known_parts() {
  (cd "$known/parts" && sha256sum -- * 2>/dev/null) | sed -n 's/^\([0-9a-f]*\)  \1$/\1/p' | head -n 64 |
    tr '\n' ' ' | sed 's/ $//'
}

# Adds the parts that the member has left out. Argument: the file
complete_bundle() {
  [ "$status" != 304 ] || cp "$(stored_bundle)" "$1"
  is_intact "$1" || because 'the download is damaged' || return
  [ "$status" != 304 ] || return 0
  fresh=$work/fresh
  rm -rf "$fresh" && mkdir -p "$fresh/parts" && try tar -xzmf "$1" --no-same-owner -C "$fresh" || return
  [ -n "$(missing_parts)" ] || return 0
  reason='the member has left out a part'
  for hash in $(known_parts); do
    [ -e "$fresh/parts/$hash" ] || ! grep -q "^part $hash " "$fresh/header" || ln "$known/parts/$hash" "$fresh/parts"
  done
  [ -z "$(missing_parts)" ] && try pack_fresh "$1"
}

pack_fresh() (cd "$fresh" && tar -czf "$1" -- *)

missing_parts() { parts_of "$fresh" | while read -r hash size _; do [ -e "$fresh/parts/$hash" ] || echo "$hash $size"; done; }

stored_header() { tar -xzOf "$(stored_bundle)" header 2>/dev/null | sed -n "s/^$1 //p"; }

is_intact() { gzip -t 2>/dev/null <"$1"; }

# The header of a damaged bundle can still be readable
has_stored_bundle() { is_intact "$(stored_bundle)" && [ -n "$(stored_header tag)" ]; }

# Unpacks a bundle, and sets the variables of its header
open_bundle() {
  bundle=$work/bundle
  rm -rf "$bundle" && mkdir -p "$bundle/manifest" || return
  try tar -xzmf "$1" --no-same-owner -C "$bundle" || fail 3 "cannot unpack $1: $reason"
  format='' node='' sequence='' mode='' partial='' stamp=''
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
