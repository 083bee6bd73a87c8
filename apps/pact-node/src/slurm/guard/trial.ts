/** Lets Slurm itself decide which jobs survive: a second slurmctld loads a copy of the saved state, without a network and the site's programs. */
import { makeOpenFolder, removeIfEmpty } from '../../system/files.ts';
import { linesOf, SlurmError, type SlurmClient } from '../client.ts';
import { isAlive, jobsIn, SQUEUE, type SlurmJob } from '../jobs.ts';
import type { SlurmConfig } from './config.ts';
import { nameServices } from './names.ts';

export interface TrialJobs {
  readonly kept: readonly SlurmJob[];
  /** The jobs that the start itself has ended. */
  readonly dropped: readonly SlurmJob[];
  /** The partitions that have jobs, but whose nodes cannot run a new job with the default options. */
  readonly refusing: readonly string[];
}

/** The settings that reach outside the trial. */
const OUTSIDE = [
  String.raw`Slurmctld(?:Host|Addr|PidFile|LogFile|Primary\w+)|Control(?:Machine|Addr)|Backup\w+|StateSaveLocation`,
  String.raw`SlurmSchedLog\w+|\w+Slurmctld|Resv(?:Pro|Epi)log|(?:Suspend|Resume|ResumeFail|Reboot)Program|MailProg`,
  String.raw`JobComp\w+|JobSubmitPlugins|CliFilterPlugins|PlugStackConfig|BurstBufferType|AuthInfo|AuthAlt\w+|AccountingStorage\w*Host`,
].join('|');

/** The settings that need slurmdbd, or the controller's copy of its data. With them, Slurm can hold a job, but drops none. */
const ACCOUNTING = String.raw`Accounting\w+|(?:Allow|Deny)?QOS|Priority(?:Type|WeightTRES)|TRESBillingWeights|Preempt(?:Type|Mode)`;
/** The controller has no copy yet if the change turns accounting on, or adds a TRES. */
const NEEDS_SLURMDBD = /initial connection to slurmdbd|must be up at slurmctld start|Problem adding tres/u;

const without = (names: string, text: string): string =>
  text.replaceAll(new RegExp(String.raw`(?<=^|\s)(?:${names})[ \t]*=[ \t]*(?:"[^"\n]*"|\S*)`, 'giu'), '');

const isolated = (text: string, hostname: string): string =>
  `${without(OUTSIDE, text).replaceAll(/\bDisableIPv4\b/giu, 'EnableIPv6')}
SlurmctldHost=${hostname.replace(/\..*/u, '')}(127.0.0.1)
StateSaveLocation=/run/state
SlurmctldPidFile=/run/state/pid
SlurmctldLogFile=/run/state/log
MailProg=/bin/true
SuspendProgram=/bin/true
ResumeProgram=/bin/true
AuthInfo=socket=/run/munge/socket
`;

const NAMESPACES = ['--mount', '--net', '--ipc', '--pid', '--fork', '--kill-child', '--mount-proc'];

/** Begins each line of the output that names a partition instead of a job. */
const REFUSING = 'refusing ';

/**
 * Runs in those namespaces, and can write only to an empty directory, which becomes its /run. It starts a controller with the
 * configuration from its input, and repeats the command in its last arguments until that succeeds. It then submits a job to each
 * partition that is in use.
 */
const SANDBOX = String.raw`
work=$1 etc=$2 state=$3 user=$4 seconds=$5
shift 5
umask 022
targets=$(findmnt --raw --noheadings --types noautofs --output TARGET) || exit
set -f
for each in $targets; do
  printf -v target %b "$each"
  mount --no-mtab --no-canonicalize --internal-only -o remount,bind,ro "$target" 2>/dev/null || refused+=" $each"
done
# A mount that another one hides cannot be changed. Its path then leads to the other one, or to a device.
for each in $refused; do
  printf -v target %b "$each"
  if [[ -w $target && (-d $target || -f $target) ]]; then echo "cannot make $target read-only" >&2; exit 1; fi
done
set +f
mount --no-mtab -t tmpfs -o mode=755 trial "$work" && cd "$work" || exit
# The resolver returns no IPv4 address unless the machine has one besides 127.0.0.1.
ip link set lo up && ip address add 127.0.0.2/8 dev lo || exit
"$TRIAL_NODE" --jitless --eval "$TRIAL_DNS_SERVER" >dns 2>&1 &
replace() { [ ! -e "/etc/$1" ] || { printf '%s\n' "$2" >"$1" && mount --no-mtab --bind "$1" "/etc/$1"; }; }
replace resolv.conf 'nameserver 127.0.0.1' && replace hosts '127.0.0.1 localhost' && replace nsswitch.conf "$TRIAL_NSSWITCH" &&
  replace passwd "$TRIAL_PASSWD$(cat /etc/passwd)" && replace group "$TRIAL_GROUP$(cat /etc/group)" || exit
until [ -n "$(ss -Hlu)" ]; do
  if ! kill -0 $! 2>/dev/null; then cat dns >&2; exit 1; fi
  sleep 0.02
done
mkdir etc munge && install -d -o "$user" state slurmctld && chmod 700 state || exit
# Slurm needs the directory of each job, but not its script. A file can vanish for a moment while the controller replaces it.
setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups sh -c '[ -d "$0" ] || exit 0; cd "$0" && for _ in 1 2 3; do
  find . -maxdepth 1 -xtype f ! -name "trigger_state*" ! -name "*.new" -exec cp -f --preserve=mode -t "$1" {} + &&
  find . -maxdepth 2 -type d -path "./hash.*" | (cd "$1" && xargs -r mkdir -p) && break; done' "$state" "$work/state" || exit
# The accounts can come from a directory server.
for service in nscd nslcd samba systemd/userdb; do
  [ ! -d /run/$service ] || { mkdir -p $service && mount --no-mtab --bind /run/$service $service; } || exit
done
# The trial's own /run would hide the files of a candidate.
case $etc in /run/*) cp -a "$etc"/* etc ;; *) ln -s "$etc"/* etc ;; esac &&
  chown -h "$user" etc/* && rm -f etc/slurm.conf etc/plugstack.conf && cat >etc/slurm.conf && mount --no-mtab --rbind "$work" /run && cd /run || exit
export SLURM_CONF=/run/etc/slurm.conf TMPDIR=/run
# The machine's own munged can be down.
if command -v munged >/dev/null; then
  head -c 128 /dev/urandom | install -m 600 /dev/stdin munge/key &&
    munged --force --socket=/run/munge/socket --key-file=/run/munge/key --pid-file=/run/munge/pid \
      --log-file=/run/munge/log --seed-file=/run/munge/seed --group-update-time=-1 >&2 || exit
fi
# Some versions load their plugins only under this name.
slurmctld -D >output 2>&1 &
until [ -n "$(ss -Hlt)" ] && "$@" >jobs; do
  if ! kill -0 $! 2>/dev/null; then grep -E 'error:|fatal:' output >&2 || tail -n 1 output >&2; exit 1; fi
  if grep 'initial connection to slurmdbd' output >&2; then exit 1; fi
  if [ $SECONDS -ge "$seconds" ]; then echo "no response within $seconds seconds" >&2; exit 1; fi
  sleep 0.1
done
cat jobs
# Slurm checks the topology only for a real job, so neither a held job nor a dry run would do. No node can receive it.
squeue --all --local --noheader --format=%P | tr , '\n' | sort -u | {
  while read -r partition; do
    timeout 10 sbatch --partition="$partition" --chdir=/ --output=/dev/null --wrap=true 2>&1 </dev/null |
      grep -E -q 'Requested (node|topology) configuration is not available' && echo "${REFUSING}$partition" &
  done
  wait
}`;

export const missingError = (path: string): SlurmError => new SlurmError(`Slurm could not read ${path}`);

/** Returns the jobs after a start with this configuration. Throws a `SlurmError` if the trial has no result. */
export async function runTrial(slurm: SlurmClient, config: SlurmConfig): Promise<TrialJobs> {
  const { host, settings } = slurm;
  if (config.missing !== undefined) throw missingError(config.missing);
  const variables = await nameServices(slurm, config.user);
  const work = `${host.root}/run/pact-slurm-trial.${String(process.pid)}`;
  const args = [work, config.folder, config.stateFolder, config.user, String(settings.trialSeconds)];
  const began = Math.floor(host.clock.nowMs() / 1_000);
  makeOpenFolder(work);
  const { status, stdout, output } = await slurm
    .run(
      [
        'unshare',
        ...NAMESPACES,
        'bash',
        '--norc',
        '-c',
        SANDBOX,
        'trial',
        ...args,
        ...SQUEUE,
        '--states=all',
      ],
      {
        input: isolated(config.text, host.kernel.hostname()),
        variables,
        timeoutMs: 1_000 * (settings.trialSeconds + 20),
      },
    )
    .finally(() => removeIfEmpty(work));
  const plain = status !== 0 && NEEDS_SLURMDBD.test(output) ? without(ACCOUNTING, config.text) : config.text;
  if (plain !== config.text) return runTrial(slurm, { ...config, text: plain });
  if (status !== 0)
    throw new SlurmError(
      `a trial controller has failed with status ${String(status)}: ${linesOf(output).slice(-2).join(' ')}`,
    );
  const lines = linesOf(stdout);
  const jobs = jobsIn(lines.filter((line) => !line.startsWith(REFUSING)).join('\n'));
  return {
    refusing: lines.flatMap((line) => (line.startsWith(REFUSING) ? line.slice(REFUSING.length) : [])).sort(),
    kept: jobs.filter(isAlive),
    dropped: jobs.filter(
      ({ state, endsAt = 0 }) => ['NODE_FAIL', 'FAILED', 'COMPLETING'].includes(state) && endsAt >= began,
    ),
  };
}
