# Stands in for what the documented procedures change outside the journal: root, systemd, clocks, disks, other machines.
# Every bash of a test site reads this first. $SITE has a folder for each machine, by its address, and $ROOT is one of them.
set -e

sudo() {
  if [ "$1" = -u ]; then shift 2; fi
  "$@"
}

# All machines have only the user of the test.
chown() { :; }

pact-journal() {
  if [ "$1 ${2-}" = "certs install" ]; then
    set -- "$@" --config "${ROOT:?}/etc/pact/journal.toml" --data-dir "$ROOT/var/lib/pact/journal" --group "$(id -g)"
  fi
  PACT_ENDPOINT="${PACT_ENDPOINT-${ROOT:+unix:$ROOT/var/lib/pact/journal/local/socket}}" PATH="$STAND_INS:$PATH" \
    "$NODE" --conditions=@pact-journal/source "$MAIN" "$@"
}

# Paths of the installed journal are below the machine's folder.
ssh() {
  local root="$SITE/${1#root@}"
  mkdir -p "$root/etc/pact" "$root/var/lib/pact"
  ROOT="$root" bash -c "$(printf %s "${*:2}" | sed -E "s#/(etc/pact|etc/systemd|var/lib/pact)#$root&#g")"
}

scp() {
  local target="${*: -1}"
  target="${target#root@}"
  cp "${@:1:$#-1}" "$SITE/${target/:/}"
}

# A process that ended may stay as a zombie.
runs() { grep --quiet '^State:[[:space:]]*[^XZ]' "/proc/$(cat "$ROOT/pid")/status"; } 2>/dev/null

systemctl() {
  case "$*" in
    "stop pact-journal" | "restart pact-journal")
      # It may end between both commands.
      if runs; then kill "$(cat "$ROOT/pid")" 2>/dev/null || :; fi
      while runs; do sleep 0.05; done
      ;;
  esac
  case "$*" in
    "stop pact-journal" | "enable pact-journal" | daemon-reload) ;;
    "start pact-journal" | "restart pact-journal" | "enable --now pact-journal") serve ;;
    *) echo "systemctl $*: not known here" >&2 && return 1 ;;
  esac
}

# As the unit does: starting ends when the server says that it is ready.
serve() {
  rm -f "$ROOT/ready"
  (
    set -a
    if [ -f "$ROOT/etc/pact/journal.env" ]; then . "$ROOT/etc/pact/journal.env"; fi
    if [ -f "$ROOT/clock" ]; then
      LD_PRELOAD="$CLOCK_LIBRARY" FAKETIME_TIMESTAMP_FILE="$ROOT/clock" FAKETIME_DONT_FAKE_MONOTONIC=1
    fi
    unset PACT_ENDPOINT PACT_TOKEN PACT_CA
    NOTIFY_SOCKET=none PATH="$STAND_INS:$PATH"
    exec "$NODE" --conditions=@pact-journal/source --import "$STAND_INS/disk.mjs" "$MAIN" serve \
      --config "$ROOT/etc/pact/journal.toml" >>"$ROOT/log" 2>&1
  ) &
  echo $! >"$ROOT/pid"
  until [ -f "$ROOT/ready" ]; do
    if ! runs; then tail "$ROOT/log" >&2 && return 1; fi
    sleep 0.05
  done
}

# Another program's log, see disk.mjs.
journalctl() { rm -f "$ROOT/large.log"; }
df() { :; }

timedatectl() {
  if [ "$*" = "set-ntp true" ]; then rm "$ROOT/clock"; else echo 'System clock synchronized: yes'; fi
}
