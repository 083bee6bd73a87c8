# shellcheck shell=bash
# Reads the table of suites, and selects from it. Sourced by .ci/run.

suites=()
# The table by SUITE.FIELD, and the reason for each suite that does not run.
declare -A table=() left_out=()

suite() {
  local pair
  suites+=("$1")
  for pair in "${@:2}"; do table[$1.${pair%%=*}]=${pair#*=}; done
}
shared_inputs() { inputs_of_all=$1 inputs_of_system=$2; }
. .ci/suites.sh

is_selected() { [ -z "${left_out[$1]-}" ]; }

# selected [PREFIX] prints the names of the selected suites.
selected() {
  local name
  for name in "${suites[@]}"; do
    if [[ $name == "${1-}"* ]] && is_selected "$name"; then echo "$name"; fi
  done
}

# wanted FIELD [PREFIX] prints the words in this field of the selected suites, one per line.
wanted() {
  local name
  for name in $(selected "${2-}"); do echo "${table[$name.$1]-}"; done | tr ' ' '\n' | sed '/^$/d' | sort -u
}

uses() { grep -qx "$1" <<<"$(wanted uses)"; }

# select_only REASON SUITE... leaves out the other suites for this reason.
select_only() {
  local name
  for name in "${suites[@]}"; do left_out[$name]=$1; done
  for name in "${@:2}"; do
    [ -n "${table[$name.run]-}" ] || { echo "unknown suite $name: use one of ${suites[*]}" >&2 && return 1; }
    left_out[$name]=
    left_out[${table[$name.after]-$name}]=
  done
}

# matches FILE PATHS
matches() {
  local path paths
  read -ra paths <<<"$2"
  for path in "${paths[@]}"; do [[ $1 == $path* ]] && return; done
  return 1
}

# Reads the names of files, and prints the suites that depend on them.
suites_for_files() {
  local file name found
  while read -r file; do
    [ -n "$file" ] || continue
    found=
    for name in "${suites[@]}"; do
      if matches "$file" "$inputs_of_all ${table[$name.tests]-} ${table[$name.inputs]-}"; then found+=" $name"; fi
    done
    if [[ $found != *' system-'* && $file != *.test.ts && $file != *.md ]] && matches "$file" "$inputs_of_system"; then
      found+=" $(selected system-)"
    fi
    tr ' ' '\n' <<<"${found# }"
  done | sort -u
}

# select_changed BASE selects by the files that differ from the common ancestor with BASE, committed or not.
select_changed() {
  local ancestor files names
  ancestor=$(git merge-base --end-of-options "$1" HEAD) || return
  files=$(git -c core.quotePath=off diff --name-only --no-renames "$ancestor" &&
    git -c core.quotePath=off ls-files --others --exclude-standard) || return
  mapfile -t names < <(suites_for_files <<<"$files")
  select_only "none of its inputs has changed since $1" "${names[@]}"
}
