# Takes over a system on which an archive of the journal was unpacked. The archive has kept no former state, but it has
# listed its files.

read_archives() {
  sed -n '/^\//p' "$root"/etc/pact/generated* 2>/dev/null >"$work/generated"
  sed -n 's/^secret - //p' "$root"/etc/pact/actions* 2>/dev/null >"$work/secrets"
  : >"$work/delivered"
  [ -s "$work/generated" ] || return 0
  # The applier writes the same list, but only of files that have a record
  sed -n 's/^{"path":"\([^"\\]*\)","sha256":"\([0-9a-f]*\)","kind":"files".*/\2 \1/p' "$root"/etc/pact/delivered* \
    2>/dev/null >"$work/delivered"
}

# Gives each file of an archive that is no longer declared a record, so that it ends like other items
adopt_archives() {
  { cat "$work/generated" "$work/secrets" && cut -d ' ' -f 2- "$work/delivered"; } | while IFS= read -r path; do
    ! grep -Fq -e "$SEPARATOR$path$SEPARATOR" -e "$SEPARATOR${path##*/}${SEPARATOR}masked" "$work/items" || continue
    each=file-$(printf %s "$path" | sha256sum | cut -c -24)
    [ ! -d "$state/items/$each" ] || continue
    case $path in
      /etc/pact/* | */pact-absent.service | */pact-owners*.service | /etc/sysctl.d/??-pact.conf | */00-pact.preset) name='' ;;
      /etc/systemd/network/??-pact-* | /etc/NetworkManager/*/pact-*) name=${path#*pact-} && name="network ${name%.*}" ;;
      *) name="files $path" ;;
    esac
    printf '%s\n' "$each${SEPARATOR}file$SEPARATOR$name${SEPARATOR}system/units$SEPARATOR$path"
  done >"$work/adopted"
  for_each_item "$work/adopted" adopt_item
}

adopt_item() {
  is_reachable "$1" || { differs "$reason" && return; }
  [ ! -f "$root$1" ] || [ -r "$root$1" ] || { differs 'failed: permission denied' && return; }
  is_generated "$1" || is_delivered "$1" || is_secret_of_archive "$1" || return 0
  if only_looks; then differs 'no longer declared'; else keep_record "$@"; fi
}

is_secret_of_archive() { has_line "$1" "$work/secrets" && [ -f "$root$1" ]; }

is_generated() {
  has_line "$1" "$work/generated" &&
    { [ -L "$root$1" ] || head -n 1 "$root$1" 2>/dev/null | grep -q '^# From the configuration journal\.'; }
}

# Returns 0 if the file is as an archive has brought it
is_delivered() {
  [ -s "$work/delivered" ] && [ -f "$root$1" ] && has_line "$(sha256sum <"$root$1" | cut -c -64) $1" "$work/delivered"
}

# A file in a folder such as sudoers.d is an addition, unless a package has it. Any other file can have replaced one
is_addition() {
  case ${1%/*} in *.d) ;; *) return 1 ;; esac
  ! dpkg-query ${root:+"--admindir=$root/var/lib/dpkg"} --search "$1" >/dev/null 2>&1 &&
    ! rpm ${root:+"--root=$root"} --query --file "$1" >/dev/null 2>&1
}
