/** Slurm's hooks. Each gets the same arguments and variables as a site's program, and returns the lines that one would print. */
import { setMaxListeners } from 'node:events';
import type { SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { messageOf } from '../messages.ts';
import type { HookName } from '../system/hook-names.ts';
import type { Host } from '../system/host.ts';
import type { ProgramOptions, ProgramResult } from '../system/programs.ts';
import { attempt, SlurmClient, SlurmError } from './client.ts';
import { drain, jobEnds, repairAfterUndo, resume } from './drain.ts';
import { guardJobs } from './guard/guard.ts';
import { checkHealth, recordHealth, watchHealth } from './health.ts';
import { observeSample } from './observe/observe.ts';
import { TestAccount } from './observe/account.ts';
import { awaitRoom, type RoomRequest } from './observe/room.ts';
import { listOutages } from './outages.ts';

type SlurmHook = (
  slurm: SlurmClient,
  variables: NodeJS.ProcessEnv,
  args: readonly string[],
) => Promise<readonly string[]>;

const silently =
  (work: (slurm: SlurmClient) => Promise<void>): SlurmHook =>
  (slurm) =>
    work(slurm).then(() => []);

const HOOKS: Readonly<Record<HookName, SlurmHook>> = {
  jobs: jobEnds,
  async idle(slurm, { PACT_PHASE }) {
    await drain(slurm);
    // A strict rollout has no phases, and does not call `health` before the change.
    if (PACT_PHASE === undefined) await recordHealth(slurm);
    return [];
  },
  async health(slurm, { PACT_PHASE }) {
    if (PACT_PHASE !== 'before') return PACT_PHASE === 'watch' ? watchHealth(slurm) : checkHealth(slurm);
    await recordHealth(slurm);
    return [];
  },
  resume: silently(resume),
  recover: silently(resume),
  undone: (slurm, { PACT_UNDO_REMAINS = '' }) =>
    repairAfterUndo(slurm, PACT_UNDO_REMAINS !== '').then(() => []),
  restart: (slurm, { PACT_ACCEPTED_LOSSES = '', PACT_RESTARTING_UNITS = '' }, [subject = '']) =>
    guardJobs(slurm, {
      subject,
      acceptedLosses: PACT_ACCEPTED_LOSSES.split(' '),
      restartingUnits: PACT_RESTARTING_UNITS.split(' '),
    }),
  observe: (slurm, { PACT_AWAITS_JOB, PACT_PHASE, PACT_SPARED = '', PACT_STATE = slurm.host.run }, nodes) =>
    observeSample(slurm, {
      nodes,
      isBefore: PACT_PHASE !== 'after',
      awaitsJob: PACT_AWAITS_JOB === '1',
      folder: PACT_STATE,
      spared: PACT_SPARED.split(' '),
    }),
};

const printed = (lines: readonly string[]): ProgramResult => {
  const stdout = lines.map((line) => `${line}\n`).join('');
  return { status: 0, stdout, output: stdout };
};

export class SlurmHooks {
  readonly #slurm: SlurmClient;

  /** `settings` is the text of the node's file. */
  constructor(host: Host, settings: string) {
    this.#slurm = new SlurmClient(host, parseSlurmSettings(settings));
  }

  /** Returns undefined if the controller does not respond. */
  async outages(): Promise<SlurmReport | undefined> {
    const report = await attempt(listOutages(this.#slurm));
    return report instanceof SlurmError ? undefined : report;
  }

  /** Waits without a time limit until a test job can run. Returns the candidate that has room, unless any of them will do. */
  async awaitRoom(
    request: RoomRequest,
    signal: AbortSignal,
  ): Promise<{ readonly node?: string | undefined; readonly failure?: string }> {
    const { host, settings } = this.#slurm;
    if (!host.isLive) return {};
    const slurm = new SlurmClient(host, settings, signal);
    const node = await attempt(TestAccount.use(slurm, (account) => awaitRoom(account, request)));
    return node instanceof SlurmError
      ? { failure: node.message }
      : { node: request.candidates.find((each) => each === node) };
  }

  /** Never rejects. */
  async run(name: HookName, args: readonly string[], options: ProgramOptions): Promise<ProgramResult> {
    const { host, settings } = this.#slurm;
    // A node in a directory must not use the Slurm of the machine that has the directory.
    if (!host.isLive)
      return printed(name === 'observe' ? ['unknown hook * the observer is only a directory'] : []);
    // The guard has a time limit for each trial instead.
    const { timeoutMs = name === 'restart' ? Infinity : 60_000 } = options;
    const limit = new AbortController();
    const stop =
      timeoutMs === Infinity ? undefined : host.clock.every(timeoutMs / 1_000, () => limit.abort());
    const signal = AbortSignal.any([limit.signal, ...(options.signal ? [options.signal] : [])]);
    setMaxListeners(0, signal);
    try {
      return printed(
        await HOOKS[name](
          new SlurmClient(host, settings, signal),
          { ...options.env, ...options.variables },
          args,
        ),
      );
    } catch (error) {
      return signal.aborted
        ? { status: 124, stdout: '', output: 'Slurm did not respond in time' }
        : { status: 1, stdout: '', output: messageOf(error) };
    } finally {
      stop?.();
    }
  }
}
