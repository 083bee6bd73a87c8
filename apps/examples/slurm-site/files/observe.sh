#!/bin/bash
# The hook of an observer. As an ordinary user, it runs a job on each of the given nodes, logs in and copies a file.
# It also compares Slurm's nodes and jobs with those before the wave. Each line of output is RESULT CHECK NODE REASON.

ACCOUNT=pact-test
KEY=/etc/ssh/pact-test.key
# Add what your site demands of each job, such as --account or --qos.
JOB_OPTIONS=(--job-name=pact-test --chdir=/ --output=/dev/null --time=4 --no-requeue)
# How long the test job waits for a free CPU, and how long each other step can take, including a prolog or an epilog.
QUEUE_SECONDS=15 STEP_SECONDS=30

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
list_jobs() { limited squeue --all --noheader --states=all --format='%A %T %r %u %N'; }
line_of() { awk -v name="$1" '$1 == name' "$PACT_STATE/nodes.${2:-$PACT_PHASE}" 2>/dev/null; }

# Filters the nodes that Slurm itself has taken out of service. A drain by an administrator or a rollout has another reason.
rejected() {
  grep -E '^[^ ]+ (inval|[^ ]*\* )|^([^ ]+ ){5}(Low |gres/|(Prolog|Epilog) error|(Core|Mem)Spec|SlurmdSpoolDir|batch job|Kill task|Duplicate jobid|Not responding)' |
    grep -v ' pact-rollout *$' | cut -d ' ' -f 1,2,6-
}

is_accepted() {
  [ -n "$(line_of "$1")" ] || { echo "no partition has $1" && return 1; }
  [ -z "$(line_of "$1" | rejected | tee >(cat >&2))" ]
}

# Hardware fails at any time, so one node and a further 0.5% can be lost outside the sample.
keeps_nodes() {
  local new
  new=$(rejected <"$PACT_STATE/nodes.after" | awk 'FILENAME != "-" { old[$1]; next } !($1 in old)' <(rejected <"$PACT_STATE/nodes.before") - |
    awk 'FILENAME != "-" { if ($2 !~ /^unknown/) up[$1]; next } $1 in up' "$PACT_STATE/nodes.before" -)
  [ "$(grep -c . <<<"$new")" -le $((1 + $(wc -l <"$PACT_STATE/nodes.before") / 200)) ] ||
    { echo "Slurm has drained or lost $(grep -c . <<<"$new") nodes: $(head -n 4 <<<"$new" | paste -sd ,)" && false; }
}

# A job is lost if Slurm has ended or held it although its nodes are fine, or has forgotten it sooner than it forgets a finished one.
keeps_jobs() {
  local min_age age lost='' job state hosts
  min_age=$(limited scontrol show config | awk '$1 == "MinJobAge" { print $3 }')
  age=$(($(date +%s) - $(stat -c %Y "$PACT_STATE/jobs.before")))
  while read -r job state hosts; do
    [ "$state" != forgotten ] || [ "${min_age:-1}" = 0 ] || [ $age -lt "${min_age:-0}" ] || continue
    [ -z "$hosts" ] || ! grep -qxFf <(rejected <"$PACT_STATE/nodes.after" | cut -d ' ' -f 1) <(scontrol show hostnames "$hosts") || continue
    lost="$lost $job ($state)"
  done < <(awk -v own=$ACCOUNT '
    FILENAME == ARGV[1] { now[$1] = $2; why[$1] = $3; next }
    $4 == own || $2 !~ /^(RUNNING|PENDING|SUSPENDED)$/ { next }
    !($1 in now) { print $1, "forgotten"; next }
    now[$1] == "NODE_FAIL" || (now[$1] != "PENDING" && why[$1] == "PartitionDown") { print $1, now[$1], ($2 == "PENDING" ? "" : $NF) }
  ' "$PACT_STATE/jobs.after" "$PACT_STATE/jobs.before" | sort -k 2,2 | head -n 200)
  [ -z "$lost" ] || { echo "Slurm has lost jobs:${lost:0:200}" && false; }
}

# ---- The test job ----

can_submit() {
  local id
  id=$(as_user sbatch --parsable --hold "${JOB_OPTIONS[@]}" --wrap=true) && as_user scancel "${id%%;*}"
}

job_state() { limited squeue --noheader --states=all --jobs="$job" --format='%T %r' 2>&1; }

# Sets $job to a running job on the node $1, or else $result and $reason. The job runs a step, and then waits for SIGURG.
start_job() {
  local state partition deadline transient='None|Priority'
  read -r _ state partition _ <<<"$(line_of "$1")"
  result=unknown reason="the node is ${state:-not in a partition}"
  [[ $state =~ $usable ]] || return
  [ "$state" != idle ] || transient+='|Resources'
  # shellcheck disable=SC2016
  reason=$(as_user sbatch --parsable "${JOB_OPTIONS[@]}" --nodelist="$1" --partition="${partition%\*}" \
    --wrap='trap go=1 URG; srun --overlap true || exit; until [ "$go" ]; do sleep 0.2 || exit; done' 2>&1) || { result=broken && return 1; }
  job=$(grep -oE '^[0-9]+' <<<"$reason")
  echo "$job" >>"$PACT_STATE/submitted"
  # Behind a waiting job, it would start only with the next backfill. It needs its CPU for a few seconds.
  limited scontrol update JobId="$job" Priority=2000000000 2>/dev/null
  deadline=$((SECONDS + QUEUE_SECONDS))
  while state=$(job_state) && [[ $state =~ ^PENDING\ ($transient) ]] && [ $SECONDS -lt $deadline ]; do sleep 0.3; done
  case $state in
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

# A job is COMPLETING until its epilog has ended. If the epilog fails, the job still completes, but Slurm drains the node.
end_job() {
  local state deadline=$((SECONDS + STEP_SECONDS))
  while state=$(job_state) && [[ $state =~ ^(RUNNING|COMPLETING) ]] && [ $SECONDS -lt $deadline ]; do
    [[ $state != RUNNING* ]] || limited scancel --quiet --batch --signal=URG "$job" 2>/dev/null
    sleep 0.3
  done
  [[ $state = COMPLETED* ]] || { echo "job $job on $1 is $state" && return 1; }
  state=$(limited sinfo --all --noheader --Node --nodes="$1" --format='%N %T - - - %E' | rejected | head -n 1)
  [ -z "$state" ] || { echo "after job $job: $state" && false; }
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
without_noise() { tr -d '\r' | grep -vE '^(Warning: Permanently added|Could not (chdir|create dir)|\*\* |Connection to .* closed\.$)' || :; }
copy_from() { as_user scp "${SSH_OPTIONS[@]}" "$1:/etc/passwd" "$scratch/$1" 2>&1 | without_noise && [ -s "$scratch/$1" ]; }

log_in() {
  local output each found
  output=$(as_user ssh -tt "${SSH_OPTIONS[@]}" "$1" "exec \"\$SHELL\" -lc '$SESSION'" 2>&1 | without_noise)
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
  for each in tmp home; do
    found=$(sed -n "s/^pact-test:$each=//p" <<<"$output")
    if [ "$found" = ok ]; then
      report works $each "$1" && touch "$PACT_STATE/$each.$1"
    # The account needs no home, because root cannot create one on a file server with root_squash.
    elif [ $each = tmp ] || [ -e "$PACT_STATE/home.$1" ]; then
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
    log_in "$node" &
  fi
  [ -z "$has_slurm" ] || [ -z "$(line_of "$node" before; line_of "$node")" ] || check scheduler "$node" is_accepted "$node"
done
if [ -z "$has_slurm" ]; then
  report unknown job '*' 'the controller does not respond'
  wait
  exit 0
fi

# With preemption, a test job could displace a job on a node that is partly in use.
usable='^idle$'
if limited scontrol show config | grep -E '^PreemptMode += OFF' >/dev/null; then usable='^(idle|mixed)$'; fi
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
if [ "$PACT_PHASE" = before ]; then
  report works nodes '*' && report works queue '*'
elif [ -e "$PACT_STATE/jobs.before" ]; then
  check nodes '*' keeps_nodes
  check queue '*' keeps_jobs
else
  for each in nodes queue; do report unknown $each '*' "the observer lacks Slurm's state from before the change"; done
fi
wait
