/** Acts as the test account, which has the rights of an ordinary user. */
import { SlurmError, type CommandLine, type SlurmClient } from '../client.ts';
import { cancelJobs } from '../jobs.ts';

/** The plugin priority/basic counts down from almost 2^32, so only the highest value is enough. */
const HIGHEST_PRIORITY = '4294967293';

export const TEST_JOB = 'pact-test';
export const TEST_JOB_MINUTES = 4;

export class TestAccount {
  readonly slurm: SlurmClient;
  readonly #group: string;
  readonly #submitted = new Set<string>();

  private constructor(slurm: SlurmClient, group: string) {
    this.slurm = slurm;
    this.#group = group;
  }

  /** Runs `work`, and then cancels its jobs, even after an abort. */
  static async use<Result>(
    slurm: SlurmClient,
    work: (account: TestAccount) => Promise<Result>,
  ): Promise<Result> {
    const account = new TestAccount(slurm, (await slurm.ask(['id', '-g', slurm.settings.account])).trim());
    try {
      return await work(account);
    } finally {
      await cancelJobs(slurm.detached, [...account.#submitted]);
    }
  }

  /** If the prolog fails for a job that cannot be requeued, slurmd can drain its node again and again, even after the undo. */
  get sbatch(): CommandLine {
    const options = [
      '--output=/dev/null',
      '--requeue',
      `--job-name=${TEST_JOB}`,
      '--chdir=/',
      `--time=${String(TEST_JOB_MINUTES)}`,
    ];
    return ['sbatch', '--parsable', ...options, ...this.slurm.settings.jobOptions];
  }

  /** Returns the command line that runs a command as this user. */
  command(words: CommandLine): CommandLine {
    const { location, settings } = this.slurm;
    const variables = Object.entries(location).map(([name, value]) => `${name}=${value}`);
    const identity = [`--reuid=${settings.account}`, `--regid=${this.#group}`, '--init-groups'];
    // This replaces the option of setpriv that resets the environment, which RHEL 8 lacks. `location` always has a PATH.
    const withLoginVariables = [
      'entry=$(getent passwd -- "$0") || { echo "the account $0 is unknown" >&2; exit 1; }',
      'name=${entry%%:*} shell=${entry##*:} entry=${entry%:*}',
      'exec env -i --chdir=/ USER="$name" LOGNAME="$name" HOME="${entry##*:}" SHELL="${shell:-/bin/sh}" "$@"',
    ].join(';');
    return ['sh', '-c', withLoginVariables, settings.account, ...variables, 'setpriv', ...identity, ...words];
  }

  ask(words: CommandLine): Promise<string> {
    return this.slurm.ask(this.command(words));
  }

  /** Returns the ID of a new batch job. */
  async submit(script: string, options: readonly string[]): Promise<string> {
    const output = await this.ask([...this.sbatch, ...options, `--wrap=${script}`]);
    const id = /^\d+/mu.exec(output)?.[0];
    if (id === undefined) throw new SlurmError(`sbatch has printed no job ID: ${output}`);
    this.#submitted.add(id);
    return id;
  }

  /** Lets a job outlast `use`. */
  keep(id: string): void {
    this.#submitted.delete(id);
  }

  /** Submits a job at the head of the queue. Behind a waiting job, it would start only with the next backfill. */
  async submitFirst(script: string, options: readonly string[]): Promise<string> {
    const id = await this.submit(script, options);
    await this.slurm.run(['scontrol', 'update', `JobId=${id}`, `Priority=${HIGHEST_PRIORITY}`]);
    return id;
  }
}
