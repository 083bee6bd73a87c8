/** Runs the commands that follow changed paths. An image keeps them for its first boot. */
import { textOf } from '@pact-journal/boot-files/internal/protocol';
import { commandOfJob, runCommand, type CommandFailure } from '../jobs/commands.ts';
import { say } from '../messages.ts';
import type { Scene } from '../scene.ts';
import { isCommand, type Job } from '../state/records.ts';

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
      const text = JSON.stringify(command);
      if (command !== undefined && !failures.has(text)) failures.set(text, await runCommand(host, command));
      const { status, reason } = failures.get(text) ?? {};
      const failure = reason && textOf(reason);
      // A command that has never worked, or whose program has gone too, does not fail the undo.
      const isGivenUp =
        !isNamed && (job.hasFailedBefore === true || (job.origin.undoes !== undefined && status === 127));
      if (failure !== undefined && isGivenUp) say(`${job.name ?? ''}: ${failure}`);
      if (failure === undefined || isGivenUp) state.jobs.delete(key);
      else state.jobs.set(key, { ...job, failure });
    }
    return due.length > 0;
  }
}
