/** Adds to the example's Slurm what a production site has: included files, scripts, partitions and preemption. */
import assert from 'node:assert/strict';
import { DOMAIN } from './nodes.ts';

export const SLURM_CONF = 'files/slurm.liquid';
export const PARTITIONS = 'files/partitions.liquid';
export const PROLOG = 'files/prolog.sh';
export const TASK_PROLOG = 'files/task-prolog.sh';
export const EPILOG = 'files/epilog.sh';
const NODE_LINES = 'files/nodes.liquid';
const TOPOLOGY = 'files/topology.liquid';
/** The files of the site that only Slurm reads. */
export const SLURM_FILES = [SLURM_CONF, NODE_LINES, PARTITIONS, TOPOLOGY, PROLOG, TASK_PROLOG, EPILOG];

export const SLURMD_TIMEOUT_SECONDS = 30;
/** Slurm appends a line to this file on the controller whenever a job ends or is requeued. */
export const JOB_RECORD = '/var/log/slurm/jobcomp.log';
/** Each task runs this program, which comes from a package. */
export const JOB_SETUP = '/usr/libexec/site/job-setup';

const SETTINGS = `SlurmdTimeout=${SLURMD_TIMEOUT_SECONDS}
Prolog=/etc/slurm/prolog.sh
TaskProlog=/etc/slurm/task-prolog.sh
Epilog=/etc/slurm/epilog.sh
PrologFlags=contain
PreemptType=preempt/partition_prio
PreemptMode=REQUEUE
JobCompType=jobcomp/filetxt
JobCompLoc=${JOB_RECORD}
# A container shares its memory and has no cgroups for jobs, and this machine can have fewer CPUs.
SelectTypeParameters=CR_Core
ProctrackType=proctrack/linuxproc
SlurmdParameters=config_overrides
Include /etc/slurm/nodes.conf
Include /etc/slurm/partitions.conf
`;

/** Slurm lists the owner's partition first. Jobs in `owner` and `cpu` preempt those in `spare`. */
const OWNER = 'PartitionName=owner Nodes=cpu[001-002] AllowGroups=physics PriorityTier=3 PreemptMode=OFF\n';
const SPARE = 'PartitionName=spare Nodes=ALL PriorityTier=1 MaxTime=1-00:00:00\n';

const withShortNames = (template: string): string =>
  template.replaceAll(/\| hostlist|\{\{ n\.name/gu, `$& | remove: ".${DOMAIN}"`);

/** Returns the files that replace or join the example's files. */
export function slurmFiles(example: Readonly<Record<string, string>>): Record<string, string> {
  const parts = withShortNames(example[SLURM_CONF] ?? '').split(
    /^(?=\{% assign models|\{% if groups\.cpu %\}Partition)/mu,
  );
  assert.equal(parts.length, 3, `cannot find the nodes and the partitions in ${SLURM_CONF}`);
  const [settings = '', nodes = '', partitions = ''] = parts;
  return {
    [SLURM_CONF]: settings + SETTINGS,
    [NODE_LINES]: nodes,
    [PARTITIONS]: OWNER + partitions.replace('Default=YES', '$& PriorityTier=2 PreemptMode=OFF') + SPARE,
    [TOPOLOGY]: withShortNames(example[TOPOLOGY] ?? ''),
    [PROLOG]:
      '#!/bin/sh\nset -eu\ninstall -d -m 700 -o "$SLURM_JOB_UID" "/var/tmp/job-$SLURM_JOB_ID"\nlogger -t prolog "$SLURM_JOB_ID"\n',
    [TASK_PROLOG]: `#!/bin/sh\nset -eu\n${JOB_SETUP}\necho "export SCRATCH=/var/tmp/job-$SLURM_JOB_ID"\n`,
    [EPILOG]: '#!/bin/sh\nset -eu\nrm -rf "/var/tmp/job-$SLURM_JOB_ID"\nlogger -t epilog "$SLURM_JOB_ID"\n',
  };
}
