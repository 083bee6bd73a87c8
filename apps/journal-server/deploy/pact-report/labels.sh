# SELinux labels. matchpathcon and chcon also work before the policy is loaded, and unlike setfiles, they do not recurse.

has_selinux() { is_live && [ -e /sys/fs/selinux/enforce ] && has matchpathcon; }

# Notes paths that have changed. A slash at the end includes the contents of a directory
touched() { printf '%s\n' "$@" >>"$state/unlabeled"; }

# Gives a temporary file the label of the path that it is about to get. Arguments: the file and the path
label_as() {
  has_selinux || return 0
  label=$(matchpathcon -n -m "$([ -L "$1" ] && echo lnk_file || echo file)" "$2" 2>/dev/null) || return 0
  chcon -h "$label" "$1" 2>/dev/null || :
}

# Checks all declared paths at once, because matchpathcon takes long to start. After a timeout, each item checks its own label
verify_labels() {
  verified=''
  has_selinux || return 0
  verified=$NEWLINE$(cut -d "$SEPARATOR" -f 5 "$work/items" | grep '^/' |
    xargs -r -d '\n' timeout -s KILL "$ANSWER_SECONDS" matchpathcon -V 2>/dev/null)$NEWLINE
}

# A file system such as NFS has one label for all files
has_right_label() {
  case ${verified-} in '' | *"$NEWLINE$1 verified.$NEWLINE"*) return 0 ;; esac
  ! matchpathcon -V "$1" >/dev/null 2>&1 || return 0
  [ "$(matchpathcon -n "$1" 2>/dev/null)" != '<<none>>' ] || return 0
  findmnt --noheadings --output OPTIONS --target "$1" | grep -qw seclabel || return 0
  because 'has another SELinux label'
}

# Labels all that has changed. A file that is created before the policy is loaded has no label at all
label_touched() {
  if has_selinux; then
    sort -u "$state/unlabeled" 2>/dev/null | while IFS= read -r each; do
      [ ! -s "$work/hanging" ] || resolve_folder "${each%/*}" || continue
      [ ! -s "$work/hanging" ] || answers "$real/${each##*/}" || continue
      case $each in */) find "${each%/}" ;; *) ! exists "$each" || printf '%s\n' "$each" ;; esac
    done | xargs -r -d '\n' matchpathcon | while IFS= read -r each; do
      label=${each##*"$TAB"}
      [ "$label" = '<<none>>' ] || try chcon -h "$label" "${each%"$TAB"*}"
    done
  fi
  [ -s "$work/hanging" ] || rm -f "$state/unlabeled"
}

TAB=$(printf '\t')
