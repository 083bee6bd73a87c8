# shellcheck shell=bash
# Runs functions with a low priority beside the others. Sourced by .ci/run.
#
# in_background FUNCTION   starts it
# await_background         waits for all of them, and prints their output

background_jobs=()
background_logs=()

# With cgroup v1, Linux can schedule each session as a group, and each container is a session. A niceness then has no
# effect between them, but a cgroup has.
background_cgroup=/sys/fs/cgroup/cpu$(sed -nE 's/^[0-9]+:cpu(,cpuacct)?://p' /proc/self/cgroup)/pact-journal-ci.$$

in_background() {
  local log
  log=$(mktemp)
  (
    renice -n 10 -p "$BASHPID" >/dev/null
    # This share equals the niceness: enough that no download times out.
    [ ! -w "${background_cgroup%/*}/cpu.shares" ] || { mkdir -p "$background_cgroup" &&
      echo 110 >"$background_cgroup/cpu.shares" && echo "$BASHPID" >"$background_cgroup/cgroup.procs"; }
    "$1"
  ) >"$log" 2>&1 &
  background_jobs+=($!)
  background_logs+=("$log")
}

await_background() {
  # Other steps now wait for these, so they get their normal share.
  [ ! -d "$background_cgroup" ] || echo 1024 >"$background_cgroup/cpu.shares"
  wait "${background_jobs[@]}"
  cat "${background_logs[@]}"
  rm "${background_logs[@]}"
  [ ! -d "$background_cgroup" ] || rmdir "$background_cgroup"
}
