# The bundle is the whole configuration of this node: a header, the node's own items, and the parts that other nodes have too.

# Writes the complete bundle to a file. A member sends only what is neither in the stored bundle nor in a cache
fetch_bundle() {
  known=$work/known
  rm -rf "$known" && mkdir -p "$known/parts" || because "cannot write to $work" || return
  tar -xzmf "$(stored_bundle)" --no-same-owner -C "$known" parts 2>/dev/null
  download_bundle "$1" "${caches:+yes}" && {
    complete_bundle "$1" "${caches-}" || {
      [ -n "${caches-}" ] && say "asking a member instead of a cache: $reason" &&
        download_bundle "$1" '' && complete_bundle "$1" ''
    }
  }
  set -- $?
  rm -rf "$known" "$work/fresh"
  return "$1"
}

# Arguments: the file, and yes if the member should leave out the public parts
download_bundle() {
  stored_tag=''
  ! has_stored_bundle || stored_tag=$(stored_header tag)
  request_as_node "$1" "/boot/${node_path:-self}/bundle" \
    --header "if-none-match: \"$stored_tag\"" --header "pact-applied: $(stored_header sequence)" \
    --header "pact-parts: $(known_parts)" --header "pact-cache: $2"
}

# Prints the hashes of the intact parts in one line that fits into a header. HTTP/2 drops a value that ends with a space
known_parts() {
  (cd "$known/parts" && sha256sum -- * 2>/dev/null) | sed -n 's/^\([0-9a-f]*\)  \1$/\1/p' | head -n 64 |
    tr '\n' ' ' | sed 's/ $//'
}

# Adds the parts that the member has left out. Arguments: the file, and the addresses of caches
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
  # If the caches fail, the member need not send these parts again
  ln -f "$fresh"/parts/* "$known/parts" 2>/dev/null
  while read -r cache; do [ -z "$cache" ] || [ -z "$(missing_parts)" ] || ask_cache; done <<END
$2
END
  [ -z "$(missing_parts)" ] && try pack_fresh "$1"
}

pack_fresh() (cd "$fresh" && tar -czf "$1" -- *)

missing_parts() { parts_of "$fresh" | while read -r hash size _; do [ -e "$fresh/parts/$hash" ] || echo "$hash $size"; done; }

# Gets the missing parts from $cache, on one connection. A cache is not trusted: a part counts only with the right hash
ask_cache() {
  missing_parts >"$work/missing"
  set --
  largest=0
  while read -r hash size; do
    set -- "$@" --output "$known/$hash.gz" "$cache/parts/$hash"
    [ "$size" -le "$largest" ] || largest=$size
  done <"$work/missing"
  # The limit is twice the size, so that a wrong answer cannot fill the memory
  (trap '' XFSZ && ulimit -f $((largest / 256 + 8)) &&
    exec curl --silent --show-error --fail --fail-early --globoff --noproxy '*' --connect-timeout 3 \
      --speed-time 30 --speed-limit 1000 --header "pact-node: $(sed -n 's/^node //p' "$fresh/header")" \
      --header "pact-applied: $(sed -n 's/^sequence //p' "$fresh/header")" "$@") 2>"$work/errors" </dev/null
  reason="$cache: $(head -n 1 "$work/errors")"
  while read -r hash size; do
    [ -e "$known/$hash.gz" ] || continue
    gzip -dc <"$known/$hash.gz" 2>/dev/null | head -c "$size" >"$known/parts/$hash"
    rm -f "$known/$hash.gz"
    if [ "$(sha256sum <"$known/parts/$hash")" = "$hash  -" ]; then
      ln "$known/parts/$hash" "$fresh/parts"
    else
      rm -f "$known/parts/$hash"
      [ -s "$work/errors" ] || reason="$cache: the part $hash has wrong content"
    fi
  done <"$work/missing"
}

# Prints the path of the newest bundle. It is in memory if the disk was full or read-only
stored_bundle() { if [ -e "$run/bundle" ]; then echo "$run/bundle"; else echo "$state/bundle"; fi; }

stored_header() { tar -xzOf "$(stored_bundle)" header 2>/dev/null | sed -n "s/^$1 //p"; }

is_intact() { gzip -t 2>/dev/null <"$1"; }

# The header of a damaged bundle can still be readable
has_stored_bundle() { is_intact "$(stored_bundle)" && [ -n "$(stored_header tag)" ]; }

# Unpacks a bundle, and sets the variables of its header
open_bundle() {
  bundle=$work/bundle
  rm -rf "$bundle" && mkdir -p "$bundle/manifest" || return
  try tar -xzmf "$1" --no-same-owner -C "$bundle" || fail 3 "cannot unpack $1: $reason"
  format='' node='' sequence='' stamp='' mode='' partial='' rollout='' healthy_seconds=''
  while read -r field value; do
    case $field in
      format) format=$value ;;
      node) node=$value ;;
      sequence) sequence=$value ;;
      stamp) stamp=$value ;;
      mode) mode=$value ;;
      partial) partial=$value ;;
      rollout) rollout=${value% *} healthy_seconds=${value#* } ;;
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
