#!/bin/bash
# The hook of an observer. As an ordinary user, it runs a job on each of the given nodes, logs in and copies a file.
# It also compares Slurm's nodes and jobs with those before the wave. Each line of output is RESULT CHECK NODE REASON.

ACCOUNT=pact-test
KEY=/etc/ssh/pact-test.key
# Add what your site demands of each job, such as --account or --qos.
JOB_OPTIONS=(--job-name=pact-test --chdir=/ --time=4)
# If the prolog fails for a job that cannot be requeued, slurmd can drain its node again and again, even after the undo.
BATCH_OPTIONS=(--parsable --output=/dev/null --requeue "${JOB_OPTIONS[@]}")
# How long the test job waits for a free CPU, and how long each other step can take, including a prolog or an epilog.
QUEUE_SECONDS=15 STEP_SECONDS=30
# By default, the scheduler looks at each job within a minute.
SCHEDULER_SECONDS=130

report() { printf '%s %s %s %s\n' "$1" "$2" "$3" "$(printf %s "${4-}" | tr -s '\r\n' ' ' | tail -c 280)"; }

# A node in a folder, as with dev-node or --root, must not use the cluster of the machine that has the folder.
if [ "${0%/*}" != /etc/pact/hooks ]; then
  report unknown hook '*' 'the observer is only a directory'
  exit
fi

limited() {
  timeout --foreground --kill-after=2 $STEP_SECONDS "$@" </dev/null
  local status=$?
  case $status in 124 | 137) echo "no response within $STEP_SECONDS s" >&2 ;; esac
  return $status
}
as_user() { limited setpriv --reuid=$ACCOUNT --regid="$group" --init-groups --reset-env env PATH="$PATH" "$@"; }

# Runs a command as the check $1 of the node $2.
check() {
  local output
  if output=$("${@:3}" 2>&1); then report works "$1" "$2"; else report broken "$1" "$2" "$output" && false; fi
}

# ---- Slurm's view ----

# Prints "NAME STATE PARTITION ADDRESS PORT REASON" per node, with the default partition if the node is in it.
list_nodes() {
  limited sinfo --all --noheader --Node --Format='NodeList: ,StateLong: ,Partition: ,NodeAddr: ,Port: ,Reason: ' |
    awk '!($1 in line) || $3 ~ /\*$/ { line[$1] = $0 } END { for (name in line) print line[name] }' | sort
}
list_jobs() { limited squeue --all --noheader --states=all --Format='JobID: ,State: ,RestartCnt: ,UserName: ,Reason: ,NodeList: '; }
can_preempt() { ! grep -qE '^PreemptMode += OFF' <<<"$config"; }
line_of() { awk -v name="$1" '$1 == name' "$PACT_STATE/nodes.${2:-$PACT_PHASE}" 2>/dev/null; }

# Filters the nodes that are out of service, except for a rollout.
drained() { grep -E '^[^ ]+ (drain|down|fail|inval|[^ ]*\* )' | grep -v ' pact-rollout *$' | cut -d ' ' -f 1,2,6-; }

# Filters the nodes that Slurm itself or NHC has taken out of service. An administrator's drain has another reason.
rejected() {
  grep -E '^[^ ]+ (inval|[^ ]*\* |(drain|down)[^ ]* ([^ ]+ ){3}none *$)|^([^ ]+ ){5}(NHC|Node unexpectedly|Low |gres/|(Prolog|Epilog) error|(Core|Mem)Spec|SlurmdSpoolDir|batch job|Kill task|Duplicate jobid|Not responding)' |
    grep -v ' pact-rollout *$' | cut -d ' ' -f 1,2,6-
}

# Prints the nodes that the filter $1 finds now, but did not find before the wave.
newly() {
  [ "$PACT_PHASE" = after ] && [ -e "$PACT_STATE/nodes.before" ] || return 0
  "$1" <"$PACT_STATE/nodes.after" | awk 'FILENAME != "-" { old[$1]; next } !($1 in old)' <(drained <"$PACT_STATE/nodes.before") - |
    awk 'FILENAME != "-" { if ($2 !~ /^unknown/) up[$1]; next } $1 in up' "$PACT_STATE/nodes.before" -
}

compare_node() {
  local state
  if [ -z "$(line_of "$1")" ]; then
    [ -z "$(line_of "$1" before)" ] || report broken scheduler "$1" "no partition has $1"
  elif state=$(line_of "$1" | rejected); then
    report broken scheduler "$1" "$state"
  elif state=$(newly drained | awk -v name="$1" '$1 == name'); [ -n "$state" ]; then
    report unknown scheduler "$1" "a person or a script has drained it since the change: $state"
  else
    report works scheduler "$1"
  fi
}

# Hardware fails at any time, so one node and a further 0.5% can be lost outside the sample.
compare_nodes() {
  local new limit=$((1 + $(wc -l <"$PACT_STATE/nodes.before") / 200))
  summary() { echo "$(grep -c . <<<"$new") nodes: $(head -n 4 <<<"$new" | paste -sd ,)"; }
  if new=$(newly rejected); [ "$(grep -c . <<<"$new")" -gt $limit ]; then
    report broken nodes '*' "Slurm has drained or lost $(summary)"
  elif new=$(newly drained); [ "$(grep -c . <<<"$new")" -gt $limit ]; then
    report unknown nodes '*' "a person or a script has drained $(summary)"
  else
    report works nodes '*'
  fi
}

# A job is lost if Slurm has ended it although its nodes are fine, or has forgotten it sooner than it forgets a finished one.
# Users also requeue jobs, so that counts only on the given nodes or for most jobs at once, and never with preemption.
keeps_jobs() {
  local min_age age lost='' job state hosts
  min_age=$(awk '$1 == "MinJobAge" { print $3 }' <<<"$config")
  age=$(($(date +%s) - $(stat -c %Y "$PACT_STATE/jobs.before")))
  ran_on() { [ -n "$hosts" ] && grep -qxFf - <(scontrol show hostnames "$hosts"); }
  while read -r job state hosts; do
    [ "$state" != forgotten ] || [ "${min_age:-1}" = 0 ] || [ $age -lt "${min_age:-0}" ] || continue
    [[ $state != *requeued ]] || ! can_preempt || continue
    [ "$state" != requeued ] || ran_on < <(printf '%s\n' "$@") || continue
    ! ran_on < <(rejected <"$PACT_STATE/nodes.after" | cut -d ' ' -f 1) || continue
    lost="$lost $job (${state#mass-})"
  done < <(awk -v own=$ACCOUNT '
    FILENAME == ARGV[1] { now[$1] = $2; restarts[$1] = $3; why[$1] = $5; next }
    $4 == own || $2 !~ /^(RUNNING|PENDING|SUSPENDED)$/ { next }
    $2 == "RUNNING" { running++ }
    !($1 in now) { print $1, "forgotten"; next }
    now[$1] == "NODE_FAIL" || (now[$1] != "PENDING" && why[$1] == "PartitionDown") { print $1, now[$1], ($2 == "PENDING" ? "" : $NF) }
    $2 == "RUNNING" && (now[$1] == "PENDING" || restarts[$1] > $3) { again[$1] = $NF; count++ }
    END { for (id in again) print id, (count > 2 && 2 * count > running ? "mass-requeued" : "requeued"), again[id] }
  ' "$PACT_STATE/jobs.after" "$PACT_STATE/jobs.before" | sort -k 2,2 | head -n 200)
  [ -z "$lost" ] || { echo "Slurm has lost jobs:${lost:0:200}" && false; }
}

# ---- The test job ----

can_submit() {
  local id
  id=$(as_user sbatch --hold "${BATCH_OPTIONS[@]}" --wrap=true) && as_user scancel "${id%%;*}"
}

job_state() { limited squeue --noheader --states=all --jobs="$job" --format='%T %r' 2>&1; }

# Behind a waiting job, $job would start only with the next backfill. It needs its CPU for a few seconds.
# The plugin priority/basic counts down from almost 2^32, so only the highest value is enough.
put_first() {
  echo "$job" >>"$PACT_STATE/submitted"
  limited scontrol update JobId="$job" Priority=4294967293 2>/dev/null
}

# Sets $job to a running job on the node $1, or else $result and $reason. The job runs a step, and then waits for SIGURG.
start_job() {
  local state partition deadline transient='None|Priority'
  read -r _ state partition _ <<<"$(line_of "$1")"
  result=unknown reason="the node is ${state:-not in a partition}"
  [[ $state =~ $usable ]] || return
  [ "$state" != idle ] || transient+='|Resources'
  # shellcheck disable=SC2016
  reason=$(as_user sbatch "${BATCH_OPTIONS[@]}" --nodelist="$1" --partition="${partition%\*}" \
    --wrap='trap go=1 URG; srun --overlap true || exit; until [ "$go" ]; do sleep 0.2 || exit; done' 2>&1) || { result=broken && return 1; }
  job=$(grep -oE '^[0-9]+' <<<"$reason")
  put_first
  deadline=$((SECONDS + QUEUE_SECONDS))
  while state=$(job_state) && [[ $state =~ ^PENDING\ ($transient) ]] && [ $SECONDS -lt $deadline ]; do sleep 0.3; done
  deadline=$((SECONDS + SCHEDULER_SECONDS))
  while [ "$state" = 'PENDING None' ] && [ -e "$PACT_STATE/scheduled.before" ] && [ "$PACT_PHASE" = after ]; do
    sleep 2
    if [ $SECONDS -lt $deadline ]; then state=$(job_state); else state='PENDING Unscheduled'; fi
  done
  [[ $state = PENDING* ]] || touch "$PACT_STATE/scheduled.$PACT_PHASE"
  case $state in
    PENDING\ Unscheduled) result=broken reason="the scheduler ignores job $job" ;;
    PENDING\ Partition* | PENDING\ *[hH]eld* | PENDING\ Invalid* | PENDING\ Bad*) result=broken reason="job $job cannot start: $state" ;;
    PENDING*) reason="the test job found no free CPU: $state" ;;
    # This step waits for the prolog, and connects back like an interactive job.
    *) reason=$(as_user srun --jobid="$job" --overlap --chdir=/ true 2>&1) && return
      result=broken reason="$reason; job $job on $1 is $(job_state)" ;;
  esac
  limited scancel --quiet "$job"
  job=
  return 1
}

# Lets a second job end next to the test job on the node $1, whose epilog must not end the user's other jobs.
# On a node that has no CPU for it, it does not start.
run_neighbor() {
  local job partition deadline=$((SECONDS + STEP_SECONDS))
  read -r _ _ partition _ <<<"$(line_of "$1")"
  job=$(as_user sbatch "${BATCH_OPTIONS[@]}" --nodelist="$1" --partition="${partition%\*}" --wrap=true 2>/dev/null | grep -oE '^[0-9]+') || return
  put_first
  while [[ $(job_state) =~ ^(PENDING\ (None|Priority)|RUNNING|COMPLETING) ]] && [ $SECONDS -lt $deadline ]; do sleep 0.3; done
  limited scancel --quiet "$job" 2>/dev/null
}

# A job is COMPLETING until its epilog has ended. If the epilog fails, the job still completes, but Slurm drains the node.
# An epilog can also drain it with its own reason.
end_job() {
  local state deadline=$((SECONDS + STEP_SECONDS))
  while state=$(job_state) && [[ $state =~ ^(RUNNING|COMPLETING) ]] && [ $SECONDS -lt $deadline ]; do
    [[ $state != RUNNING* ]] || limited scancel --quiet --batch --signal=URG "$job" 2>/dev/null
    sleep 0.3
  done
  [[ $state = COMPLETED* ]] || { echo "job $job on $1 is $state" && return 1; }
  state=$(limited sinfo --all --noheader --Node --nodes="$1" --format='%N %T - - - %E' | drained | head -n 1)
  [ -z "$state" ] || { echo "after job $job: $state (if a script of yours has drained it, resume it after the undo)" && false; }
}

# ---- Logins ----

# The test sends no secret, and a diskless node can have a new host key after each boot.
SSH_OPTIONS=(-i "$KEY" -o BatchMode=yes -o IdentitiesOnly=yes -o ControlPath=none -o ConnectTimeout=20
  -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null)
# A session must survive a failed command, whatever options the profile has set.
# shellcheck disable=SC2016
SESSION='false; echo "pact-test:login=$(id -un)"
for place in "tmp=${TMPDIR:-/tmp}" "home=$HOME"; do
  echo "pact-test:${place%%=*}=$(exec 2>&1; f=$(mktemp -p "${place#*=}" 2>&1) && echo x >"$f" && rm "$f" && echo ok || echo "$f")"
done'
# A login node's profile can give sbatch wrong defaults.
SUBMISSION="; echo pact-test:sbatch=\$(exec 2>&1; id=\$(sbatch --hold ${BATCH_OPTIONS[*]} --wrap=true) && scancel \"\${id%%;*}\" && echo ok)"
without_noise() { tr -d '\r' | grep -vE '^(Warning: Permanently added|Could not (chdir|create dir)|\*\* |Connection to .* closed\.$)' || :; }
copy_from() { as_user scp "${SSH_OPTIONS[@]}" "$1:/etc/passwd" "$scratch/$1" 2>&1 | without_noise && [ -s "$scratch/$1" ]; }

# $2 has further commands for the session.
log_in() {
  local output each found
  output=$(as_user ssh -tt "${SSH_OPTIONS[@]}" "$1" "exec \"\$SHELL\" -lc '$SESSION$2'" 2>&1 | without_noise)
  if [[ $output != *pact-test:login=$ACCOUNT* ]]; then
    # With pam_slurm_adopt, a refusal without a job proves nothing, unless the last login needed no job.
    if [ -z "$job" ] && [ -n "$(line_of "$1")" ] && [ ! -e "$PACT_STATE/open.$1" ] && [[ $output =~ pam_slurm|Connection\ closed ]]; then
      for each in login tmp copy; do report unknown $each "$1" 'the node refuses a user without a job'; done
    else
      report broken login "$1" "${output:-the session ends early, without a message}"
    fi
    return
  fi
  report works login "$1"
  [ -n "$job" ] || touch "$PACT_STATE/open.$1"
  for each in tmp home sbatch; do
    found=$(sed -n "s/^pact-test:$each=//p" <<<"$output")
    if [[ $found =~ (^| )ok$ ]]; then
      report works $each "$1" && touch "$PACT_STATE/$each.$1"
    # The account needs no home, because root cannot create one on a file server with root_squash. Not every node has sbatch.
    elif [ $each = tmp ] || [ -e "$PACT_STATE/$each.$1" ]; then
      report broken $each "$1" "$found"
    fi
  done
  check copy "$1" copy_from "$1"
}

# Users start interactive jobs on every login node, and not only on this observer.
start_step_from() {
  local output
  output=$(as_user ssh "${SSH_OPTIONS[@]}" "$1" "exec \"\$SHELL\" -lc 'srun --jobid=$job --overlap --chdir=/ true'" 2>&1 | without_noise)
  case $? in
    0) report works srun "$1" && touch "$PACT_STATE/srun.$1" ;;
    *) [ ! -e "$PACT_STATE/srun.$1" ] || report broken srun "$1" "$output" ;;
  esac
}

# ---- All checks ----

# Runs a job on the node $1, and reports it for all further arguments.
test_compute_node() {
  local job='' result reason address port each
  start_job "$1"
  for each in "${@:2}"; do
    if [ -n "$job" ] && [ "$each" != "$1" ] && [ "$each" != "${HOSTNAME%%.*}" ]; then start_step_from "$each" & fi
  done
  if [ "$1" = "$2" ]; then
    read -r _ _ _ address port _ <<<"$(line_of "$1")"
    # shellcheck disable=SC2016
    check slurmd "$1" limited bash -c ': <"/dev/tcp/$0/$1"' "$address" "$port" &
    if [ -n "$job" ]; then run_neighbor "$1" & fi
    log_in "$1"
  fi
  wait
  if [ -n "$job" ]; then reason=$(end_job "$1" 2>&1) && result=works || result=broken; fi
  for each in "${@:2}"; do report "$result" job "$each" "$reason"; done
}

clean_up() {
  [ ! -s "$PACT_STATE/submitted" ] || xargs scancel --quiet <"$PACT_STATE/submitted" 2>/dev/null
  rm -rf "$scratch" "$PACT_STATE/submitted"
}

# Saves Slurm's nodes and jobs. A controller that has just restarted needs a moment to hear from the sample.
look() {
  local deadline=$((SECONDS + QUEUE_SECONDS)) node
  list_nodes >"$PACT_STATE/nodes.$PACT_PHASE" || return
  for node; do
    while [[ $(line_of "$node" | cut -d ' ' -f 2) =~ ^unknown|^completing|\*$ ]] && [ $SECONDS -lt $deadline ]; do
      sleep 1
      list_nodes >"$PACT_STATE/nodes.$PACT_PHASE" || return
    done
  done
  list_jobs >"$PACT_STATE/jobs.$PACT_PHASE"
}

set -o pipefail
cd / && group=$(id -g $ACCOUNT) && scratch=$(mktemp -d /run/pact-test.XXXXXX) && chown $ACCOUNT "$scratch" || exit
trap clean_up EXIT
job='' compute=() others=()
check controller '*' look "$@" && has_slurm=yes || has_slurm=
for node; do
  if [[ ! $node =~ ^[[:alnum:]][[:alnum:]._-]*$ ]]; then
    report unknown login "$node" 'its name is not a host name'
  elif [ -n "$(line_of "$node")" ]; then
    compute+=("$node")
  else
    others+=("$node")
    log_in "$node" "${has_slurm:+$SUBMISSION}" &
  fi
done
if [ -z "$has_slurm" ]; then
  report unknown job '*' 'the controller does not respond'
  wait
  exit 0
fi

# With preemption, a test job could displace a job on a node that is partly in use.
usable='^idle$'
config=$(limited scontrol show config)
can_preempt || usable='^(idle|mixed)$'
# A controller or a login node is tested with a job on a free compute node, if possible the same one as before.
free=$(awk -v usable="$usable" '$2 ~ usable { print ($3 !~ /\*$/), $2, $1 }' "$PACT_STATE/nodes.$PACT_PHASE" | sort | cut -d ' ' -f 3)
proxy=$(grep -xFf "$PACT_STATE/proxy" <<<"$free" 2>/dev/null || head -n 1 <<<"$free")
echo "$proxy" >"$PACT_STATE/proxy"
for node in "${compute[@]}"; do
  if [ "$node" = "$proxy" ]; then
    test_compute_node "$node" "$node" "${others[@]}" &
    others=()
  else
    test_compute_node "$node" "$node" &
  fi
done
if [ -z "$proxy" ]; then
  for node in "${others[@]}"; do report unknown job "$node" 'no compute node has a free CPU'; done
elif [ ${#others[@]} -gt 0 ]; then
  test_compute_node "$proxy" "${others[@]}" &
fi
check submit '*' can_submit
wait
# The test jobs can have drained nodes.
check controller '*' look || exit 0
for node; do compare_node "$node"; done
if [ "$PACT_PHASE" = before ]; then
  report works nodes '*' && report works queue '*'
elif [ -e "$PACT_STATE/jobs.before" ]; then
  compare_nodes
  check queue '*' keeps_jobs "$@"
else
  for each in nodes queue; do report unknown $each '*' "the observer lacks Slurm's state from before the change"; done
fi
