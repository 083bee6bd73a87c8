# SELinux labels.

has_selinux() { [ -z "$root" ] && grep -Eqs '^SELINUX=(enforcing|permissive)' /etc/selinux/config; }

# Notes paths that have changed
touched() { printf '%s\n' "$@" >>"$state/unlabeled"; }

# Gives a temporary file the label of the path that it is about to get. Arguments: the file and the path
label_as() {
  is_live && [ -e /sys/fs/selinux/enforce ] || return 0
  label=$(matchpathcon -n -m "$([ -L "$1" ] && echo lnk_file || echo file)" "$2" 2>/dev/null) || return 0
  chcon -h "$label" "$1" 2>/dev/null || :
}

has_right_label() { ! is_live || [ ! -e /sys/fs/selinux/enforce ] || [ -z "$(restorecon -nv "$1" 2>/dev/null)" ]; }

# Labels all that has changed. setfiles also works before the policy is loaded
label_touched() {
  if has_selinux && has setfiles; then
    policy=$(sed -n 's/^SELINUXTYPE=//p' /etc/selinux/config)
    { printf '%s\n' "$state" && sort -u "$state/unlabeled" 2>/dev/null; } | while IFS= read -r each; do
      ! exists "$each" || printf '%s\n' "$each"
    done >"$work/unlabeled"
    try setfiles -F -f "$work/unlabeled" "/etc/selinux/$policy/contexts/files/file_contexts" || say "setfiles $reason"
  fi
  rm -f "$state/unlabeled"
}
