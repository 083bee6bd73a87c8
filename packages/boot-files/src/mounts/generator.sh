# shellcheck shell=sh
# A generator for systemd, which runs at each boot and reload. `pnpm generate` copies it to gen/mount-generator.ts, without comments.
#
# A member writes the mount units without seeing the node. This script adds what systemd-fstab-generator decides on the node.
# Above all, systemd refuses a mount point behind a link, and a boot that requires such a unit ends in emergency mode. So if /scratch
# leads to /var/scratch, scratch.mount is skipped, and only requires its copy var-scratch.mount. Dependencies on either name work.

## MOUNT_GENERATOR
units=/etc/systemd/system
# The early directory, whose units win over the image's fstab.
out=$2
PATH=$PATH:/usr/bin:/bin
export LC_ALL=C
NL='
'

# A look into an automount would wait for systemd, which waits for this script. A file server can hang.
mounted=$NL opaque=$NL has_devices=yes
while read -r source point type options _; do
  mounted=$mounted$point$NL
  case $point:$type:$source in
    /sys:*) case $options in ro*) has_devices= ;; *) has_devices=yes ;; esac ;;
    *:autofs:* | *:fuse* | *://*) opaque=$opaque$point$NL ;;
    *:tmpfs:* | *:devtmpfs:* | *:overlay:* | *:zfs:* | "$point:$type:"/*) ;;
    *) opaque=$opaque$point$NL ;;
  esac
done </proc/self/mounts

has_line() { case $1 in *"$NL$2$NL"*) ;; *) return 1 ;; esac; }
# In a unit, % begins a specifier.
literal() { printf '%s\n' "$1" | sed 's/%/%%/g'; }

# Sets `real` to a path without its links. A target need not exist. Fails for a loop, and for a link that a user could change.
resolve() {
  real='' rest=$1/ hops=0 is_opaque=''
  while [ -n "$rest" ]; do
    part=${rest%%/*} rest=${rest#*/}
    case $part in '' | .) continue ;; ..) real=${real%/*} && continue ;; esac
    if [ -n "$is_opaque" ] || has_line "$mounted" "$real/$part" || [ ! -L "$real/$part" ]; then
      real=$real/$part
      ! has_line "$opaque" "$real" || is_opaque=yes
      continue
    fi
    hops=$((hops + 1))
    [ "$hops" -le 32 ] || return
    for owner in $(stat -c %u -- "$real/" "$real/$part" || echo unknown); do
      [ "$owner" = 0 ] || [ "$owner" = "$(id -u)" ] || return
    done
    target=$(readlink -- "$real/$part") || return
    case $target in /*) real= ;; esac
    rest=$target/$rest
  done
}

# Sets `stem` to the name of the units for `real`. Fails if systemd would not load them, which also stops a boot.
name_real() {
  case $real in
    '' | *[[:cntrl:]]* | *[\\\ ]) return 1 ;;
    /proc | /proc/* | /sys | /sys/* | /dev | /dev/shm | /dev/pts | /dev/console | /run | /run/lock | /run/host | /run/host/*) return 1 ;;
  esac
  stem=$(systemd-escape --path -- "$real") && [ "${#stem}" -le 230 ]
}

# Adds lines to the section [Unit] of a unit.
amend() {
  amended=$out/$1.d
  shift
  mkdir -p "$amended"
  printf '%s\n' '[Unit]' "$@" >>"$amended/pact-mounts.conf"
}

# Skips a unit if its path has a link when it starts. The link can be newer than this run, or on a disk that is not mounted yet.
skip_links() {
  conditions='' above=$2
  while [ -n "$above" ]; do
    conditions="${conditions}ConditionPathIsSymbolicLink=!$above$NL"
    above=${above%/*}
  done
  amend "$1" "$conditions"
}

# Replaces a mount unit with one that does nothing.
disable() { printf '[Unit]\nDefaultDependencies=no\nConditionPathExists=!/\n[Mount]\nWhat=none\n' >"$out/$1"; }

# Copies a unit, and omits the lines with a setting.
copy_without() { grep -v "^$2=" "$units/$1"; }

# Gives the units of a mount point to the path `real`.
redirect() {
  for suffix in mount automount; do
    from=$1.$suffix to=$stem.$suffix
    [ -f "$units/$from" ] || continue
    amend "$from" "Requires=$to" "After=$to"
    [ ! -e "$out/$to" ] || continue
    # The last section of both units has the mount point.
    { copy_without "$from" Where && printf 'Where=%s\n' "$(literal "$real")"; } >"$out/$to"
    skip_links "$to" "$(literal "$real")"
    amend "$to" "PartOf=$from"
  done
  for format in "$units/$1.mount.requires"/systemd-makefs@*; do
    [ ! -L "$format" ] || amend "$stem.mount" "Requires=${format##*/}" "After=${format##*/}"
  done
  grow=systemd-growfs@$1.service
  [ -f "$units/$grow" ] || return 0
  { copy_without "$grow" ExecStart && echo "ExecStart=$programs/systemd-growfs %f"; } >"$out/systemd-growfs@$stem.service"
  amend "$stem.mount" "Wants=systemd-growfs@$stem.service"
}

# No device ever appears in a container, so the boot would wait in vain.
ignore_device() {
  disable "$1.mount"
  [ ! -f "$units/$1.automount" ] || amend "$1.automount" 'ConditionPathExists=!/'
  for format in "$units/$1.mount.requires"/systemd-makefs@*; do
    [ ! -L "$format" ] || { mkdir -p "$out/$1.mount.requires" && ln -s /dev/null "$out/$1.mount.requires/${format##*/}"; }
  done
}

# x-systemd.requires= can name a mount point of the image's fstab, whose unit has the name of the real path.
forward() {
  [ ! -e "$units/$1" ] && [ ! -e "$out/$1" ] || return 0
  path=$(systemd-escape --unescape --path -- "${1%.mount}") && resolve "$path" && [ "$real" != "$path" ] && name_real || return 0
  disable "$1"
  amend "$1" "Requires=$stem.mount" "After=$stem.mount"
}

is_from_journal() { [ -f "$1" ] && read -r mark <"$1" && [ "$mark" = '<mark>' ]; }

# Some systems have these programs only below /usr.
programs=/lib/systemd
if [ ! -x $programs/systemd-makefs ]; then
  programs=/usr/lib/systemd
  for file in "$units"/systemd-makefs@*.service "$units"/systemd-mkswap@*.service "$units"/systemd-growfs@*.service; do
    ! is_from_journal "$file" || sed 's#^ExecStart=/lib/#ExecStart=/usr/lib/#' "$file" >"$out/${file##*/}"
  done
fi

for file in "$units"/*.mount; do
  is_from_journal "$file" || continue
  name=${file##*/} what='' where='' is_bind=''
  name=${name%.mount}
  while IFS= read -r line; do
    case $line in
      What=*) what=${line#*=} ;;
      Where=*) where=${line#*=} ;;
      Type=bind | Type=rbind | Type=none) is_bind=yes ;;
      Options=*) case ,${line#*=}, in *,bind,* | *,rbind,*) is_bind=yes ;; esac ;;
      Requires=*.mount) forward "${line#*=}" ;;
    esac
  done <"$file"
  case $has_devices$is_bind:$what in :/dev/*) ignore_device "$name" && continue ;; esac
  skip_links "$name.mount" "$where"
  [ ! -f "$units/$name.automount" ] || skip_links "$name.automount" "$where"
  case $where in *%*) where=$(printf '%s\n' "$where" | sed 's/%%/%/g') ;; esac
  if resolve "$where" && [ "$real" = "$where" ]; then
    continue
  # A unit or a mask for the real path stays as it is.
  elif resolve "$where" && name_real && [ ! -e "$units/$stem.mount" ]; then
    redirect "$name"
  else
    echo "pact-mounts: skipping $where, because it is behind a link that a user controls, or whose target cannot get this mount" >&2
  fi
done
exit 0
