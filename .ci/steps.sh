# shellcheck shell=bash
# Runs the tasks of tasks.sh for .ci/run and .ci/long, measures them, and prints the summary.

# Installs the workspace, and puts its Node and its tools first in the PATH.
enter_workspace() {
  node -r ./scripts/require-node.cjs --input-type=module --eval \
    "import { ensureInstalled } from './scripts/lib/workspace.mjs'; await ensureInstalled({ nativeZstd: false });"
  # The pristine machines get this host's Node, as a new user would have it. A package script has the pinned one on its PATH.
  local host_path pinned
  host_path=$(tr : '\n' <<<"$PATH" | grep -v /node_modules/ | paste -sd : -)
  PACT_CI_HOST_NODE=$(PATH=$host_path:$PATH node -p process.execPath)
  PACT_CI_HOST_NPM=$(readlink -f "$(command -v npm)")
  # The `node` in node_modules/.bin is a shell script, which would not pass a signal on to a server.
  pinned=$(node_modules/.bin/node -p process.execPath)
  export PACT_CI_HOST_NODE PACT_CI_HOST_NPM PATH=${pinned%/*}:$PWD/node_modules/.bin:$PATH
  export NODE_COMPILE_CACHE=$PWD/node_modules/.cache/compiled TURBO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1
  # The settings of the package manager that has started this script must not reach those that the tasks test.
  unset "${!npm_@}" "${!pnpm_@}" "${!PNPM_@}" INIT_CWD NODE_PATH
}

# Starts a run. Its files are in $PACT_CI_DIRECTORY until this shell exits.
begin() {
  if ((EUID != 0)); then
    echo 'error: this starts containers, so it needs root: run it with sudo' >&2
    exit 2
  fi
  enter_workspace
  PACT_CI_DIRECTORY=$(mktemp -d -t pact-ci-XXXXXX)
  export PACT_CI_DIRECTORY
  # The unprivileged user of a machine must reach its home directory.
  chmod 755 "$PACT_CI_DIRECTORY"
  touch "$PACT_CI_DIRECTORY"/{times,counts,failures}
  mapfile -t cgroups < <(cgroups_of_run)
  trap finish EXIT
  trap 'stop_tasks; exit 143' TERM HUP
}

# Unlike Ctrl-C, a time limit can signal only this shell.
stop_tasks() {
  ((${#cgroups[@]} > 0)) || return 0
  local pids
  mapfile -t pids < <(find "${cgroups[0]}" -name cgroup.procs -exec cat {} + 2>/dev/null)
  kill "${pids[@]}" 2>/dev/null || true
}

# Prints this run's cgroup in each hierarchy that matters. Each task gets a cgroup below it, which counts the CPU time
# of killed containers too, and keeps the systemd of one task away from the processes of another.
cgroups_of_run() {
  local controllers path mounts mount
  while IFS=: read -r _ controllers path; do
    case $controllers in
      '') mounts=(. unified) ;;
      name=systemd | cpu | cpu,cpuacct) mounts=("${controllers#name=}") ;;
      *) continue ;;
    esac
    for mount in "${mounts[@]}"; do
      if [ -w "/sys/fs/cgroup/$mount$path/cgroup.procs" ]; then
        echo "/sys/fs/cgroup/$mount$path/${PACT_CI_DIRECTORY##*/}"
      fi
    done
  done </proc/self/cgroup
}

# Prints the CPU time of all processes that have run in the cgroup $1 of this run, or `?` without cgroup v2.
cpu_seconds() {
  { cat "${cgroups[@]/%//$1/cpu.stat}" </dev/null 2>/dev/null || true; } |
    awk '$1 == "usage_usec" { seconds = int($2 / 1e6 + 0.5) } END { print seconds == "" ? "?" : seconds }'
}

# print_time STARTED CGROUP LABEL
print_time() {
  printf '%7d s %7s s  %s\n' $((SECONDS - $1)) "$(cpu_seconds "$2")" "$3"
}

# task STEP NAME: runs the function NAME of tasks.sh, and begins each line of its output with that name.
task() {
  local step=$1 name=$2 log=$PACT_CI_DIRECTORY/$2.log started=$SECONDS status=0
  (
    for group in "${cgroups[@]}"; do
      mkdir -p "$group/$step/$name"
      echo 0 >"$group/$step/$name/cgroup.procs"
    done
    # A background job inherits an ignored SIGINT, but Ctrl-C must reach it, and some tests send that signal.
    exec env --default-signal=INT,QUIT bash -euo pipefail -c ". .ci/tasks.sh; needs $name"
  ) 2>&1 | sed -u 's/\x1b\[[0-9;]*m//g' | tee "$log" | sed -u "s/^/$name: /" || status=$?
  print_time "$started" "$step/$name" "  $name" | tee -a "$PACT_CI_DIRECTORY/$step.times"
  count "$name" "$log" "$status"
}

# count NAME LOG STATUS: records the result of a task, and fails if the task has failed.
#
# The counts are those of its last line `N passed, N failed`, or else the task is one test. A skipped test has failed, because
# CI installs every program that a test needs.
count() {
  local name=$1 log=$2 status=$3 passed failed skipped
  read -r passed _ failed _ < <(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$log" | tail -n 1) ||
    { passed=$((status == 0)) failed=0; }
  skipped=$(grep -cE '^skipped: \S+\.ts: ' "$log" || true)
  failed=$((failed + skipped))
  grep -E '^(failed: |FAIL |skipped: \S+\.ts: |not run: )' "$log" | sed "s/^/$name: /" >>"$PACT_CI_DIRECTORY/failures" || true
  if ((failed == 0 && (status != 0 || passed == 0))); then
    failed=1
    echo "failed: $name: $(tail -n 1 "$log")" >>"$PACT_CI_DIRECTORY/failures"
  fi
  echo "$passed $failed" >>"$PACT_CI_DIRECTORY/counts"
  ((failed == 0))
}

# step NAME SEQUENCE...: runs the sequences side by side, each up to its first failed task. Fails if a task has failed.
step() {
  local step=$1 started=$SECONDS sequence name jobs=() job status=0
  shift
  echo "=== $step"
  for sequence; do
    (for name in $sequence; do task "$step" "$name" || exit; done) &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || status=1; done
  print_time "$started" "$step" "$step" | tee -a "$PACT_CI_DIRECTORY/times"
  cat "$PACT_CI_DIRECTORY/$step.times" >>"$PACT_CI_DIRECTORY/times"
  return $status
}

# Prints the summary, and removes the files and cgroups of the run.
finish() {
  local status=$? group summary
  # After Ctrl-C, the tasks first clean up.
  wait
  summary=$(
    printf '\n     wall       CPU\n'
    cat "$PACT_CI_DIRECTORY/times"
    print_time 0 . 'the whole run'
    cat "$PACT_CI_DIRECTORY/failures"
    # A run that has ended early has failed, even if no task has.
    awk -v status=$status '{ passed += $1; failed += $2 }
      END { printf "%d passed, %d failed\n", passed, failed == 0 && status != 0 ? 1 : failed }' "$PACT_CI_DIRECTORY/counts"
  )
  for group in "${cgroups[@]}"; do find "$group" -type d -delete 2>/dev/null || true; done
  rm -rf --one-file-system "$PACT_CI_DIRECTORY"
  echo "$summary"
}
