/** Runs the commands that follow changed paths. An image keeps them for its first boot. */
import { textOf } from '@pact-journal/boot-files/internal/protocol';
import {
  awaitedUnits,
  commandOfJob,
  runCommand,
  type CommandFailure,
  type TimedCommand,
} from '../jobs/commands.ts';
import { failedWith, say } from '../messages.ts';
import type { Scene } from '../scene.ts';
import { isCommand, type Job } from '../state/records.ts';
import {
  hasJob,
  isRunning,
  isSkipped,
  isStarting,
  mayBeInactive,
  showUnits,
  type UnitFacts,
} from '../units/systemd.ts';

const RETRY_SECONDS = 1;
/** No program ends with it. */
const NO_UNIT = -1;

/** It runs, has done its work, or starts on demand. */
const isReady = (unit: UnitFacts): boolean =>
  !hasJob(unit) && (isRunning(unit) || (mayBeInactive(unit) && !isSkipped(unit)));

/** A unit can be active before it answers, so the command is repeated until its time limit. */
async function runAfter(
  scene: Scene,
  units: readonly string[],
  command: TimedCommand,
): Promise<CommandFailure | undefined> {
  const { host } = scene;
  if (units.length === 0 || !host.hasSystemd) return runCommand(scene, command);
  for (const end = host.clock.uptime() + command[0]; ; await host.clock.sleep(RETRY_SECONDS)) {
    const lookup = await showUnits(host, units);
    const off = units.find((unit) => !isReady(lookup(unit)));
    const failure =
      off === undefined
        ? await runCommand(scene, command)
        : { status: NO_UNIT, reason: failedWith(`the command waits for ${off}, which does not run`) };
    const isHopeless = off !== undefined && !isStarting(lookup(off));
    if (failure === undefined || isHopeless || host.clock.uptime() >= end) return failure;
  }
}

export class CommandJobs {
  readonly #scene: Scene;
  /** The keys of the jobs that this run has tried. */
  readonly #tried = new Set<string>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Equal commands run once. A job that fails stays for the next run. Returns true if a job was due. */
  async run(isDue: (job: Job) => boolean): Promise<boolean> {
    const { host, bundle, state } = this.#scene;
    const due = [...state.jobs].filter(
      ([key, job]) => host.isLive && isCommand(job) && !this.#tried.has(key) && isDue(job),
    );
    const failures = new Map<string, CommandFailure | undefined>();
    // A declared command can need a new library or folder.
    for (const [key, job] of due.sort(
      ([, a], [, b]) => Number(a.verb === 'run') - Number(b.verb === 'run'),
    )) {
      this.#tried.add(key);
      const isNamed = bundle.items.some(
        ({ id, jobs }) => id === job.itemId && jobs.includes(`${job.verb}/${job.target}`),
      );
      // No commit can repair a command that is no longer declared, so the node drops it at the next one.
      const isDropped = !isNamed && job.failure !== undefined && job.origin.since < bundle.header.sequence;
      const command = isDropped ? undefined : commandOfJob(host, job.verb, job.target);
      const text = JSON.stringify([command, awaitedUnits(job)]);
      if (command !== undefined && !failures.has(text))
        failures.set(text, await runAfter(this.#scene, awaitedUnits(job), command));
      const { status, reason } = failures.get(text) ?? {};
      const failure = reason && textOf(reason);
      // A command that has never worked, or whose program or unit has gone too, does not fail the undo.
      const isGivenUp =
        !isNamed &&
        (job.hasFailedBefore === true ||
          status === NO_UNIT ||
          (job.origin.undoes !== undefined && status === 127));
      if (failure !== undefined && isGivenUp) say(`${job.name ?? ''}: ${failure}`);
      if (failure === undefined || isGivenUp) state.jobs.delete(key);
      else state.jobs.set(key, { ...job, failure });
    }
    return due.length > 0;
  }
}
