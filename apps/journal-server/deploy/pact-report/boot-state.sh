# $run/in-effect lists the mounts and interfaces as they were declared when they came up.

# If the initramfs has not written the list, the system has started with the files of the last run
find_boot_state() {
  first_run=''
  [ ! -e "$run/in-effect" ] || return 0
  first_run=yes
  [ "$task" != look ] || return 0
  cat "$state"/items/mount-*/line "$state"/items/interface-*/line 2>/dev/null >"$run/in-effect"
}

# The first run on a system accepts what it finds
is_in_effect() { has_line "$line" "$run/in-effect" || { [ -n "$first_run" ] && { [ "$task" = look ] || [ ! -d "$record" ]; }; }; }

note_in_effect() {
  [ "$task" = look ] || has_line "$line" "$run/in-effect" || {
    grep -v "^$id$SEPARATOR" "$run/in-effect" >"$run/in-effect.new"
    printf '%s\n' "$line" >>"$run/in-effect.new" && mv -f "$run/in-effect.new" "$run/in-effect"
  }
}
