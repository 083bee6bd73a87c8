/** A machine for the restart guard. Its job 101 survives a trial only if the configuration has its partition and its saved state. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ProgramOptions } from '../../src/system/programs.ts';
import { Cluster, OK, SQUEUE_LINE } from './cluster.ts';
import type { Printed } from './replay.ts';

export const CONFIG = '/etc/slurm/slurm.conf';
export const LONG = 'PartitionName=long\n';
export const JOB = '101|RUNNING|0|alice|NONE|n1|None|\n';
export const NO: Printed = [1, ''];
export const DROPS =
  'the controller would drop 1 of its jobs (101): keep their partitions and nodes until they end, cancel them, or pass --accept-loss unit:slurmctld.service';

const CANDIDATE = '/etc/slurm/new';
const TRIAL = /^unshare --mount --net --ipc --pid --fork --kill-child --mount-proc bash --norc -c \n/u;

export const cannotTell = (daemon: string, cause: string): string =>
  `1 cannot tell whether ${daemon}.service would keep its jobs: ${cause}. Correct that, or pass --accept-loss unit:${daemon}.service`;

interface Trial extends ProgramOptions {
  readonly input: string;
  /** Its own directory, the directories of the configuration and the state, SlurmUser, and the time limit. */
  readonly args: readonly string[];
}

export class GuardedMachine extends Cluster {
  constructor(files: Readonly<Record<string, string>> = {}) {
    super(['n1'], { [CONFIG]: LONG, '/var/spool/job_state': '', '/run/lock': '', ...files });
    this.addJob('n1');
    this.on(TRIAL, () => {
      const { args: [work = '', , state = ''] = [], input = '' } = this.trials.at(-1) ?? {};
      if (!existsSync(work) || this.calls.at(-1)?.endsWith(` ${SQUEUE_LINE} --states=all`) !== true)
        return NO;
      return input.includes(LONG) && existsSync(`${this.host.root}${state}/job_state`) ? [0, JOB] : OK;
    });
  }

  get trials(): readonly Trial[] {
    return this.runs.flatMap(({ options, words }) => {
      const start = words.indexOf('trial') + 1;
      return words[0] === 'unshare'
        ? { ...options, input: options.input ?? '', args: words.slice(start, start + 5) }
        : [];
    });
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(this.host.root + path), { recursive: true });
    writeFileSync(this.host.root + path, text);
  }

  /** Its unit stays enabled. */
  stopController(): this {
    return this.on(/^pgrep -ax slurmctld$/u, NO)
      .on(/^systemctl --quiet is-active slurmctld$/u, [3, ''])
      .on(/^systemctl --quiet is-enabled slurmctld$/u, OK);
  }

  /** Asks the guard about a new slurm.conf. */
  propose(text: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    this.write(CANDIDATE, text);
    return this.hook('restart', variables, CANDIDATE);
  }
}
