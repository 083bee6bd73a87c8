# Sysctls, the hostname and the kernel command line.

# Prints the path and the value of each sysctl that a pattern such as net/ipv4/conf/*/rp_filter matches
read_sysctls() (
  IFS=''
  for setting in "$root"/proc/sys/$1; do
    [ -f "$setting" ] || continue
    # Some sysctls can only be written
    value=$(cat "$setting" 2>/dev/null) || value=$2
    printf '%s%s%s\n' "${setting#"$root"/proc/sys/}" "$SEPARATOR" "$(printf %s "$value" | tr -s '\t\n' '  ')"
  done
)

# Arguments: pattern and value. The kernel prints many values in another form, so the record has what it printed
sysctl_same() {
  present=$(read_sysctls "$@")
  [ -n "$present" ] || because 'the kernel has no such setting' || return
  [ "$2$NEWLINE$present" != "$(cat "$record/printed" 2>/dev/null)" ] || return 0
  while IFS=$SEPARATOR read -r _ value; do
    # If a setting has several numbers, a shorter value changes only the first ones
    case "$value " in "$2 "*) ;; *) because "is $value" || return ;; esac
  done <<END
$present
END
}

sysctl_put() {
  [ -s "$record/former" ] || sysctl_save "$@"
  [ -s "$record/former" ] || because 'failed: the kernel has no such setting' || return
  read_sysctls "$@" | cut -d "$SEPARATOR" -f 1 >"$work/sysctls"
  while IFS= read -r setting; do write_sysctl "$setting" "$2" || return; done <"$work/sysctls"
  printf '%s\n%s\n' "$2" "$(read_sysctls "$@")" >"$record/printed"
}

write_sysctl() {
  { printf '%s\n' "$2" >"$root/proc/sys/$1"; } 2>/dev/null || because "failed: the kernel refuses the value $2"
}

sysctl_save() {
  read_sysctls "$@" >"$record/former"
  ! has_line "/proc/sys/$1" "$state/committed" || ! sysctl_same "$@" || true >"$run/unknown-$id"
}

sysctl_restore() {
  # It was set by hand before its commit, so only a boot or another manual change brings the former value back
  if [ -e "$run/unknown-$id" ]; then
    ! sysctl_same "$@" || because 'needs reboot' || return
    rm -f "$run/unknown-$id"
    return
  fi
  ! has_line "/proc/sys/$1" "$state/committed" || ! has_line "$1$SEPARATOR$2" "$record/former" || return 0
  while IFS=$SEPARATOR read -r setting value; do
    case $(read_sysctls "$setting" "$value") in '' | "$setting$SEPARATOR$value") continue ;; esac
    write_sysctl "$setting" "$value" || because 'needs reboot' || return
  done <"$record/former"
  # The initramfs has seen the default of the kernel, before the files of the image took effect
  [ -e "$record/early" ] && has_systemd || return 0
  cut -d "$SEPARATOR" -f 1 "$record/former" >>"$state/sysctls-of-image"
}

hostname_restore() { name=''; }

# Argument: the parameters
cmdline_same() {
  ! is_live || case " $(cat /proc/cmdline) " in *" $1 "*) ;; *) because 'needs reboot' ;; esac
}

cmdline_restore() { ! is_live || ! cmdline_same "$1" || because 'needs reboot'; }
