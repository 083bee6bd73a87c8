# shellcheck shell=bash
# Runs steps, and counts their results. Sourced by .ci/run.

results=$(mktemp -d)
touch "$results"/{counts,failures,skipped,times}

# Runs a step and keeps its closing `N passed, N failed`; a step that ends badly has failed whatever it counted.
step() {
  local title=$1 started=$SECONDS log code counted
  shift
  log=$(mktemp -p "$results")
  printf '\n=== %s\n' "$title"
  "$@" 2>&1 | tee "$log"
  code=${PIPESTATUS[0]}
  counted=$(sed 's/\x1b\[[0-9;]*m//g' "$log" | grep -E '^[0-9]+ passed, [0-9]+ failed$' | tail -n 1)
  grep -E '^(failed: |FAIL )' "$log" >>"$results/failures"
  local p=0 f=0
  if [ -n "$counted" ]; then
    read -r p f < <(sed -E 's/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/' <<<"$counted")
  elif [ "$code" = 0 ]; then
    p=1
  fi
  if [ "$code" != 0 ] && [ "$f" = 0 ]; then
    f=1
    echo "failed: $title" >>"$results/failures"
  fi
  echo "$p $f" >>"$results/counts"
  printf '%5s s  %s\n' $((SECONDS - started)) "$title" >>"$results/times"
  printf '=== %s: %s passed, %s failed (exit %s, %s s)\n' "$title" "$p" "$f" "$code" $((SECONDS - started))
}

# Runs two functions at the same time, because installations mostly wait. Prints the output of the first one at the end.
side_by_side() {
  local log first
  log=$(mktemp -p "$results")
  "$1" >"$log" 2>&1 &
  first=$!
  "$2"
  wait "$first"
  cat "$log"
}

# skip SUITE REASON
skip() { echo "skipped suite $1: $2" >>"$results/skipped"; }

# Ends with `N passed, N failed`, and fails unless all steps have passed.
summarize() {
  local passed failed
  echo
  cat "$results"/{times,skipped,failures}
  read -r passed failed < <(awk '{ passed += $1; failed += $2 } END { print passed + 0, failed + 0 }' "$results/counts")
  rm -r "$results"
  printf '%s passed, %s failed\n' "$passed" "$failed"
  [ "$failed" = 0 ] && [ "$passed" -gt 0 ]
}
