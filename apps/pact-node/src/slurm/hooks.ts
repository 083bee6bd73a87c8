/** Slurm's hooks. Each gets the same arguments and variables as a site's program, and returns the lines that one would print. */
import { setMaxListeners } from 'node:events';
import type { SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import type { ObserverOrder, ReservationOrder } from '@pact-journal/journal-state/internal/rollouts';
import { messageOf, say } from '../messages.ts';
import type { HookName, HookOptions } from '../system/hook-names.ts';
import type { Host } from '../system/host.ts';
import type { ProgramResult } from '../system/programs.ts';
import { attempt, SlurmClient, SlurmError } from './client.ts';
import { drain, jobEnds, repairAfterUndo, resume } from './drain.ts';
import { guardJobs } from './guard/guard.ts';
import { checkHealth, recordHealth, watchHealth } from './health.ts';
import { listNodes } from './nodes.ts';
import { nodesOf } from './observe/names.ts';
import { observeSample } from './observe/observe.ts';
import { judgeRevert, reviewJobs } from './observe/review.ts';
import { listRoom, roomLines } from './observe/room.ts';
import { listOutages } from './outages.ts';
import { isUnreserved, reserve } from './reservation.ts';

type SlurmHook = (
  slurm: SlurmClient,
  variables: NodeJS.ProcessEnv,
  args: readonly string[],
  options: HookOptions,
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
  observe: (slurm, { PACT_PHASE, PACT_STATE = slurm.host.run }, nodes, { onWait, order }) =>
    observeSample(slurm, { nodes, isBefore: PACT_PHASE !== 'after', folder: PACT_STATE, order, onWait }),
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

  /** Reserves exactly the order's compute nodes. Returns Slurm's error. */
  async reserve(order: ReservationOrder): Promise<string | undefined> {
    const slurm = this.#slurm;
    if (!slurm.host.isLive) return 'the observer is only a directory';
    const work = async (): Promise<void> => {
      const all = order.nodes.length === 0 ? [] : await listNodes(slurm);
      const nodes = order.nodes.flatMap((nodeId) => nodesOf(order, nodeId, all));
      await reserve(
        slurm,
        order.rollout,
        nodes.map(({ name }) => name),
      );
    };
    const failure = await attempt(work());
    return failure instanceof SlurmError ? failure.message : undefined;
  }

  /** Returns the result lines for the phase `reserve`, or Slurm's error. */
  async room(order: ObserverOrder): Promise<readonly string[] | string> {
    const all = await attempt(listRoom(this.#slurm));
    return all instanceof SlurmError ? all.message : roomLines(order, all);
  }

  /** Returns the result lines for the phase `revert`. `failures`: why reserved canaries have not passed the test. */
  async review(order: ObserverOrder, failures: ReadonlyMap<string, string>): Promise<readonly string[]> {
    const [slurm, { changed, reserves, rollout }] = [this.#slurm, order];
    if (!slurm.host.isLive || changed === undefined) return [];
    const verdict = await Promise.all(
      (reserves ? order.nodes : []).map((canary) => judgeRevert(slurm, order, canary, failures.get(canary))),
    );
    const log = (text: string): void => say(`rollout-${String(rollout)}: ${text}`);
    const jobs = await attempt(
      slurm.retry(slurm.settings.stepSeconds, () => reviewJobs(slurm, changed, log)),
    );
    return jobs instanceof SlurmError
      ? [
          ...verdict,
          `unknown failed-jobs * users' jobs are not checked: ${jobs.message.replaceAll(/\s+/gu, ' ')}`,
        ]
      : [...verdict, ...jobs];
  }

  /** On a canary, returns true if its reservation has ended, or is about to. Returns undefined if the controller does not respond. */
  async isUnreserved(rollout: number): Promise<boolean | undefined> {
    const result = this.#slurm.host.isLive && (await attempt(isUnreserved(this.#slurm, rollout)));
    return result instanceof SlurmError ? undefined : result;
  }

  /** Never rejects. */
  async run(name: HookName, args: readonly string[], options: HookOptions): Promise<ProgramResult> {
    const { host, settings } = this.#slurm;
    // A node in a directory must not use the Slurm of the machine that has the directory.
    if (!host.isLive)
      return printed(name === 'observe' ? ['unknown hook * the observer is only a directory'] : []);
    // The guard has a time limit for each trial instead, and a proof for each step.
    const { timeoutMs: given = name === 'restart' ? Infinity : 60_000 } = options;
    const timeoutMs = options.order?.reserves ? Infinity : given;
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
          options,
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
