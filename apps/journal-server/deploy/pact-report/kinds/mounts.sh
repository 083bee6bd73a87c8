# Mounts and swap. Their unit files are items of their own. Programs can use a mount, so a changed one needs a reboot.
#
# Arguments: the mount point or the swap device, the same as the kernel prints it, the unit that starts it or -, a pattern
# for the type, the source or -, ro or rw, and a digest of the unit files

# Lists the mount points that the journal or the fstab declares, and that are not mounted
find_unmounted() {
  grep "^mount-" "$work/items" | cut -d "$SEPARATOR" -f 5-7 | grep -v '\.swap$' >"$work/mounts"
  sed -n "s|^[[:space:]]*[^#[:space:]][^[:space:]]*[[:space:]]\{1,\}\(/[^[:space:]\\]*[^/[:space:]\\]\)/*[[:space:]].*|\1$SEPARATOR\1|p" \
    "$root/etc/fstab" 2>/dev/null >>"$work/mounts"
  cut -d "$SEPARATOR" -f 1 "$work/mounts" >"$work/mount-points"
  while IFS=$SEPARATOR read -r point printed _; do
    [ ! -e "$root/proc/self/mounts" ] || [ -n "$(mount_at "$point" "$printed")" ] || printf '%s\n' "$point"
  done <"$work/mounts" >"$work/unmounted"
}

# Succeeds if a path is a link, or is below one
has_link() {
  [ -n "$1" ] && { has_link "${1%/*}" || [ -L "$1" ]; }
}

# Prints the source, the type and the options of the uppermost mount. On some systems, /home is a link
mount_at() {
  [ "$1" != "$2" ] || [ -n "$root" ] || ! has_link "$1" || set -- "$1" "$(readlink -m "$1")"
  while read -r source point filesystem options _; do
    [ "$point" != "$2" ] || printf '%s %s %s\n' "$source" "$filesystem" "$options"
  done <"$root/proc/self/mounts" | tail -n 1
}

is_mounted() {
  case $3 in
    *.swap | *.service) ! has_systemd || systemctl --quiet is-active -- "$3" ;;
    *) [ -n "$(mount_at "$@")" ] ;;
  esac
}

mount_same() {
  [ -e "$root/proc/self/mounts" ] || return 0
  if ! is_mounted "$@"; then
    # Only an administrator mounts what has the option noauto
    [ "$3" = - ] || because 'not mounted'
    return
  fi
  is_in_effect || because 'needs reboot' || return
  case $3 in *.mount) is_declared_mount "$@" || return ;; esac
  note_in_effect
}

is_declared_mount() {
  read -r source filesystem options <<END
$(mount_at "$@")
END
  # shellcheck disable=SC2254
  case $filesystem in $4) ;; *) because "has the type $filesystem" || return ;; esac
  [ "$5" = - ] || [ "${5%/}" = "${source%/}" ] || because "has the source $source" || return
  [ "$6" = "${options%%,*}" ] || because "is mounted ${options%%,*}"
}

# A file server that is off must not delay other commits, so this waits only for a moment
mount_put() {
  has_systemd || because 'not mounted' || return
  ! is_mounted "$@" || because 'needs reboot' || return
  # A generator makes the unit for the real path, and the link can have changed since it ran
  ! has_link "$1" || try systemctl daemon-reload || return
  was=$(unit_property "$3" ActiveState)
  try systemctl start --no-block -- "$3" && note_in_effect || return
  [ "$was" != inactive ] || for _ in 1 2 3 4 5 6 7 8 9 10; do
    is_mounted "$@" || sleep 0.2
  done
  is_mounted "$@" && return
  if systemctl --quiet is-failed -- "$3" || [ "$was" = failed ]; then because 'failed: cannot mount it'; else because 'not mounted yet'; fi
}

mount_save() {
  [ ! -e "$root/proc/self/mounts" ] || ! is_mounted "$@" || true >"$record/was-mounted"
}

# A mount that is in use stays. So does one that the image has too
mount_restore() {
  has_systemd && is_mounted "$@" || return 0
  [ ! -e "$record/was-mounted" ] || return 0
  if has_line "$1" "$work/mount-points"; then
    ! has_line "$line" "$run/in-effect" || because 'needs reboot'
    return
  fi
  case $3 in
    *.mount) timeout 10 umount -- "$1" ;;
    *.automount) { [ "$(mount_at "$@" | cut -d ' ' -f 2)" = autofs ] || timeout 10 umount -- "$1"; } && systemctl stop -- "$3" ;;
    -) ;;
    *) ! has_line "$line" "$run/in-effect" ;;
  esac 2>/dev/null || because 'needs reboot'
}
