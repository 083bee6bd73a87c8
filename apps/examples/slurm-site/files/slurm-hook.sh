#!/bin/sh
# The hooks of a rollout for Slurm. pact-node calls this script as jobs, idle, health, resume, recover and undone.
set -e
# A node in a folder, as with dev-node or --root, must not drain the machine that has the folder.
[ "${0%/*}" = /etc/pact/hooks ] || exit 0

# The checks that have succeeded before the change, one per line. Only these can fail it.
# Two lines only note a fact: "drained" for this rollout, and slurmd "was-dead" before that.
CHECKS=/run/pact-slurm-checks
# The warning about the other checks, which pact-node adds to this node's result.
UNCHECKED=/run/pact-slurm-unchecked
# The nodes that were in service before the change: all of them on a controller, and otherwise this machine's nodes.
IN_SERVICE=/run/pact-slurm-nodes
# Slurm drains a node for these reasons if its configuration is wrong.
CONFIG_REASONS='Low |gres/|(Prolog|Epilog) error|(CoreSpec|MemSpec) differ|SlurmdSpoolDir|batch job complete failure'
PATIENCE_SECONDS=20
# The hook must end within a minute.
CONTACT_SECONDS=45
# A directory server can hang. What takes longer than this before a change counts as broken.
LOOKUP_SECONDS=10
skipped='' cause=''

print_unchecked() { [ ! -e "$UNCHECKED" ] || cat "$UNCHECKED"; }
fail() { echo "$*" >&2 && exit 1; }
runs_slurmd() { pgrep -x slurmd >/dev/null; }
is_compute_node() { runs_slurmd || systemctl --quiet is-enabled slurmd 2>/dev/null; }

# Ends the hook if Slurm does not answer.
node_matches() {
  state=$(scontrol --all --oneliner show node "$1") || fail "cannot ask Slurm for $1: $state"
  echo "$state" | grep -qE "$2"
}
is_drained_for_rollout() { node_matches "$1" ' Reason=pact-rollout( \[|$)'; }

# Prints Slurm's names of this machine. A name is in "slurmd -N NAME", or it belongs to the NodeHostName.
own_nodes() {
  host=$(uname -n)
  # The list of all nodes is long, so the usual name comes first.
  known=$(scontrol --all --oneliner show node "${host%%.*}") || [ -n "$known" ] || fail 'cannot ask Slurm for its nodes'
  echo "$known" | grep -qF " NodeHostName=${host%%.*} " ||
    known=$(scontrol --all --oneliner show nodes) || fail "cannot ask Slurm for its nodes: $known"
  found=$(pgrep -ax slurmd | sed -n 's/.* -[A-Za-z]*N *\([^ ]*\).*/\1/p')
  for name in "${host%%.*}" "$host" $(timeout -s KILL $LOOKUP_SECONDS getent hosts "$host") localhost; do
    [ -n "$found" ] || found=$(echo "$known" | grep -F " NodeHostName=$name " | sed 's/^NodeName=\([^ ]*\).*/\1/')
  done
  if [ -z "$found" ] && runs_slurmd; then fail "slurmd runs, but Slurm has no node for $host"; fi
  echo "$found"
}

# Prints "NAME STATE REASON" for each node of IN_SERVICE.
present_states() {
  [ -s "$IN_SERVICE" ] || return 0
  if [ "$(wc -l <"$IN_SERVICE")" = 1 ]; then set -- --nodes="$(cat "$IN_SERVICE")"; fi
  states=$(timeout -s KILL $LOOKUP_SECONDS sinfo --all --noheader --Node --format='%N %T %E' "$@") || return
  echo "$states" | awk 'NR == FNR { listed[$1]; next } $1 in listed && !seen[$1]++' "$IN_SERVICE" -
}

# Daemons that have just restarted need a moment.
patiently() {
  : "${deadline:=$(($(date +%s) + PATIENCE_SECONDS))}"
  until problem=$("$@" 2>&1); do
    [ "$(date +%s)" -lt "$deadline" ] || fail "$problem"
    sleep 1
  done
}

as_user() { timeout -s KILL $LOOKUP_SECONDS setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }
has_setting() { scontrol show config | grep -qE "^$1 += $2"; }

# A change that disables slurmd needs no slurmd afterward.
check() {
  case $1 in
    controller) scontrol --all --oneliner show partitions | grep -v ' MaxTime=00:00:00 ' | grep -q ' TotalNodes=[1-9]' ||
      fail 'the Slurm controller does not answer, or has no partition with nodes' ;;
    users) as_user scontrol show partitions >/dev/null || fail 'only root can use Slurm' ;;
    slurmd) ! is_compute_node || scontrol show slurmd >/dev/null || fail 'slurmd does not answer' ;;
    node=*) ! is_compute_node || ! sinfo --all --noheader --nodes="${1#*=}" --format=%T | grep -E 'inval|\*' ||
      fail "the Slurm controller rejects ${1#*=}, or cannot reach it" ;;
    accepted) ! present_states | grep -m 5 '^[^ ]* inval' || fail 'the Slurm controller rejects these nodes' ;;
    # The controller can refuse this user, or lack a free node.
    once:submit) answer=$(as_user srun --chdir=/ --test-only true 2>&1) ||
      echo "$answer" | grep '^allocation failure' | grep -qv 'default partition' || fail "users cannot submit jobs: $answer" ;;
    once:switch=*) ! is_compute_node || ! has_setting TopologyPlugin topology/tree ||
      scontrol show topology "${1#*=}" 2>&1 | grep -q Nodes= || fail "no switch has ${1#*=}" ;;
    # A drained node runs only a task without an allocation. That would run a prolog, but no epilog.
    once:task=*) ! is_compute_node || has_setting 'Prolog(\[0\])?' / ||
      answer=$(timeout -s KILL $LOOKUP_SECONDS srun --chdir=/ --no-allocate --nodelist="${1#*=}" true 2>&1) || fail "${1#*=} cannot start a task: $answer" ;;
  esac </dev/null
}

# Prints when each job on this machine ends at the latest.
list_jobs() {
  is_compute_node || exit 0
  nodes=$(own_nodes)
  for node in $nodes; do
    jobs=$(SLURM_TIME_FORMAT=%s squeue --all --noheader --nodelist="$node" --format='%e %j')
    # An observer's test job ends within seconds. The hook idle still waits for it.
    echo "$jobs" | awk 'NF && $2 != "pact-test" { print $1 }'
  done
}

await_steps() {
  while steps=$(pgrep -f '^slurmstepd: \[[0-9]' || [ $? = 1 ]) || exit; [ -n "$steps" ]; do sleep 2; done
}

idle() {
  nodes=
  # Without slurmd, no job can arrive. So a rollout can repair such a node even if Slurm does not answer.
  if is_compute_node; then nodes=$(own_nodes) || ! runs_slurmd || exit; fi
  for node in $nodes; do
    # A node that is drained or down already keeps its reason.
    if node_matches "$node" ' State=[^ ]*(DRAIN|DOWN)'; then continue; fi
    scontrol update NodeName="$node" State=DRAIN Reason=pact-rollout
    runs_slurmd || set -- was-dead
  done
  # Thousands of nodes can wait at once, so they ask the controller only when no step is left, and then less and less often.
  await_steps
  pause=1
  # Jobs can take days, so an outage of the controller only prolongs the wait.
  for node in $nodes; do
    until jobs=$(squeue --all --noheader --nodelist="$node") && [ -z "$jobs" ]; do
      sleep $pause
      [ $pause -ge 20 ] || pause=$((pause + 1))
    done
  done
  # A job can outlive its slurmd.
  await_steps
  # With a phase, pact-node calls health right before the change. Another change can be in its check now.
  if [ -z "$PACT_PHASE" ]; then record "$@"; elif [ $# = 1 ]; then echo "$1" >>"$CHECKS"; fi
}

# Records what works on $nodes before a change. The arguments are further lines for CHECKS.
record() {
  set -- controller users once:submit "$@"
  for node in $nodes; do
    if is_drained_for_rollout "$node"; then set -- "$@" drained; fi
    # The controller notices a dead slurmd only later.
    if runs_slurmd; then set -- "$@" "node=$node" "once:switch=$node" "once:task=$node"; fi
  done
  if runs_slurmd; then set -- "$@" slurmd; fi
  if pgrep -x slurmctld >/dev/null; then
    set -- "$@" accepted
    nodes=$(sinfo --all --noheader --Node --format=%N) || :
  fi
  echo "$nodes" | sed '/^$/d' >"$IN_SERVICE"
  working=$(present_states | awk '$2 !~ /^inval/ && ($3 == "none" || $3 == "pact-rollout") { print $1 }')
  echo "$working" | sed '/^$/d' >"$IN_SERVICE"
  for each; do
    if problem=$(check "$each" 2>&1); then
      echo "$each"
    else
      each=${each#once:}
      skipped=$skipped,${each%%=*} cause=${cause:-$(echo "$problem" | tail -n 1)}
    fi
  done >"$CHECKS"
  if [ -n "$skipped" ]; then
    echo "slurm:${skipped#,} is not checked: before the change: ${cause:-Slurm did not name this node}"
  fi >"$UNCHECKED"
}

before() {
  # This stays if the hook ends early or times out.
  echo 'slurm is not checked: it did not answer before the change' >"$UNCHECKED"
  nodes=
  # If Slurm does not answer, the change can be its repair.
  if is_compute_node; then nodes=$(own_nodes) || skipped=node; fi
  if ! runs_slurmd && grep -qsx was-dead "$CHECKS"; then record was-dead; else record; fi
}

# The node has passed. An outage of the controller, or the broken hardware of another node, must not fail it now.
watch() {
  if is_compute_node; then patiently check accepted; fi
  print_unchecked
}

health() {
  # After a reboot, only the controller knows that this node was in service.
  if [ ! -e "$CHECKS" ]; then
    is_compute_node || exit 0
    # A node that cannot ask the controller could never resume.
    nodes=$(own_nodes) || echo controller >"$CHECKS"
    for node in $nodes; do
      if is_drained_for_rollout "$node"; then printf 'drained\ncontroller\nnode=%s\n' "$node"; fi
    done >>"$CHECKS"
  fi
  if grep -qx drained "$CHECKS" && [ ! -x /etc/pact/hooks/resume ]; then fail 'without the hook resume, this node would stay drained'; fi
  LOOKUP_SECONDS=$PATIENCE_SECONDS
  while read -r each; do patiently check "$each"; done <"$CHECKS"
  sed -i /^once:/d "$CHECKS"
  print_unchecked
}

resume() {
  # A later wave can reboot the controller, which must not fail this node.
  was_dead=$(grep -sx was-dead "$CHECKS") || :
  printf %s "$was_dead" >"$CHECKS"
  is_compute_node || exit 0
  nodes=$(own_nodes)
  for node in $nodes; do
    is_drained_for_rollout "$node" || continue
    runs_slurmd || [ -n "$was_dead" ] || fail "$node stays drained until slurmd runs"
    scontrol update NodeName="$node" State=RESUME
  done
}

# Fails, and prints the nodes, as long as Slurm keeps some drained because of their configuration.
resume_rejected() {
  all=$(present_states) || fail 'cannot ask Slurm which nodes the change has drained'
  rejected=$(echo "$all" | grep -E "^[^ ]+ (inval|[^ ]+ ($CONFIG_REASONS))") || return 0
  echo "$rejected" | cut -d ' ' -f 1 | xargs -n 1000 | tr ' ' , | xargs -I NAMES scontrol update NodeName=NAMES State=RESUME
  fail "Slurm has drained these nodes since the change: $(echo "$rejected" | head -n 5)"
}

# If slurmd was down when a job began or ended, its node gets no jobs until the controller repeats its message.
await_contact() {
  is_compute_node || return 0
  while [ "$(date +%s)" -lt "$1" ] && present_states | grep -qE '^[^ ]+ (completing|[^ ]*\*)'; do sleep 2; done
}

# A controller with a wrong slurm.conf also drains the nodes that never got that file.
undone() {
  ends=$(($(date +%s) + CONTACT_SECONDS))
  patiently resume_rejected
  await_contact $ends
  rm -f "$IN_SERVICE"
}

case ${0##*/}:$PACT_PHASE in
  jobs:*) list_jobs ;;
  idle:*) idle ;;
  health:before) before ;;
  health:watch) watch ;;
  health:*) health ;;
  resume:* | recover:*) resume ;;
  undone:*) undone ;;
esac
