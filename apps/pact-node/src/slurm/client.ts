/** Runs the programs of one call of a hook, with the site's settings. */
import type { SlurmSettings } from '@pact-journal/journal-state/internal/items';
import { exists } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { failureOf, type ProgramOptions, type ProgramResult } from '../system/programs.ts';

export type CommandLine = readonly [program: string, ...args: string[]];

/** A program has failed, or Slurm's state does not allow the hook to succeed. */
export class SlurmError extends Error {}

/** The variables of an administrator's shell could hide jobs, or select another cluster. */
const CLIENT_VARIABLE = /^(?:SLURM|SBATCH|SCANCEL|SCONTROL|SINFO|SQUEUE|SRUN)_/u;

/** Returns the result of `work`, or its `SlurmError`. An abort or a defect still rejects. */
export const attempt = <Result>(work: Promise<Result>): Promise<Result | SlurmError> =>
  work.catch((error: unknown) => {
    if (error instanceof SlurmError) return error;
    throw error;
  });

export const succeeds = async (work: Promise<unknown>): Promise<boolean> =>
  !((await attempt(work)) instanceof SlurmError);

export const linesOf = (text: string): readonly string[] => text.match(/\S.*/gu) ?? [];

export class SlurmClient {
  readonly host: Host;
  readonly settings: SlurmSettings;
  /** The variables with which a program finds this Slurm. */
  readonly location: Readonly<Record<string, string>>;
  readonly #signal: AbortSignal | undefined;

  constructor(host: Host, settings: SlurmSettings, signal?: AbortSignal) {
    const { config, prefix } = settings;
    this.host = host;
    this.settings = settings;
    this.#signal = signal;
    this.location = {
      PATH: `${prefix === undefined ? '' : `${prefix}/bin:${prefix}/sbin:`}${process.env['PATH'] ?? ''}`,
      ...(config !== undefined && { SLURM_CONF: config }),
    };
  }

  /** The path of slurm.conf. A configless node has no such file. */
  get configPath(): string {
    const { config, prefix } = this.settings;
    const built = `${prefix ?? '/usr/local'}/etc/slurm.conf`;
    return config ?? (exists(this.host.root + built) ? built : '/etc/slurm/slurm.conf');
  }

  /** A client that still works after an abort, to clean up. */
  get detached(): SlurmClient {
    return new SlurmClient(this.host, this.settings);
  }

  /** Rejects only after an abort. */
  async run([program, ...args]: CommandLine, options: ProgramOptions = {}): Promise<ProgramResult> {
    const signal = this.#signal;
    signal?.throwIfAborted();
    const inherited = Object.entries(process.env).filter(([name]) => !CLIENT_VARIABLE.test(name));
    const own = { LC_ALL: 'C', SLURM_TIME_FORMAT: '%s', ...this.location, ...options.variables };
    const result = await this.host.programs.run(program, args, {
      timeoutMs: 1_000 * this.settings.stepSeconds,
      ...options,
      ...(signal && { signal }),
      env: { ...Object.fromEntries(inherited), ...own },
    });
    signal?.throwIfAborted();
    return result;
  }

  /** Returns the standard output, or throws a `SlurmError`. */
  async ask(command: CommandLine, options?: ProgramOptions): Promise<string> {
    const result = await this.run(command, options);
    if (result.status !== 0) throw new SlurmError(failureOf(result));
    return result.stdout;
  }

  async sleep(seconds: number): Promise<void> {
    await this.host.clock.sleep(seconds, this.#signal);
    this.#signal?.throwIfAborted();
  }

  /** Repeats `read` with growing pauses until `isDone` accepts its result or the time is over. Returns the last result. */
  async poll<Result>(
    seconds: number,
    read: () => Promise<Result>,
    isDone: (result: Result) => boolean,
  ): Promise<Result> {
    const { clock } = this.host;
    const start = clock.uptime();
    for (;;) {
      const result = await read();
      const elapsed = clock.uptime() - start;
      if (isDone(result) || elapsed >= seconds) return result;
      await this.sleep(Math.min(20, 0.3 + elapsed / 10));
    }
  }

  /** Repeats `work` until it succeeds. Throws its last error when the time is over. */
  async retry<Result>(seconds: number, work: () => Promise<Result>): Promise<Result> {
    const last = await this.poll(
      seconds,
      () => attempt(work()),
      (result) => !(result instanceof SlurmError),
    );
    if (last instanceof SlurmError) throw last;
    return last;
  }
}
