/** Starts and stops the tasks that only the leader has. */
import type { StateChanges } from '@pact-journal/journal-state';
import type { OverlayRebuilder } from '@pact-journal/overlay-builder';
import type { LokiShipper } from '../../loki/index.ts';
import type { Presence } from '../enrollment/presence.ts';
import type { Expirer } from '../entries/expirer.ts';
import type { Archiver } from '../audit/archiver.ts';
import type { LevelRaiser } from '../levels/level-raiser.ts';
import type { RolloutDriver } from '../rollouts/rollout-driver.ts';
import type { Logger } from '../lifecycle/log.ts';

export interface LeaderJobsOptions {
  readonly rebuilder: OverlayRebuilder;
  readonly expirer: Expirer;
  readonly raiser: LevelRaiser;
  readonly presence: Presence;
  readonly rollouts: RolloutDriver;
  /** Returns the reason why this member must not be the leader, or undefined. */
  readonly refusal: () => string | undefined;
  /** Missing if Loki is not configured. */
  readonly loki?: LokiShipper;
  /** Missing if archiving is off. */
  readonly archiver?: Archiver;
  /** Stores the configured addresses of the members in the cluster. */
  readonly persistAddresses: () => Promise<void>;
  /** Resolves when this member has applied all entries of earlier leaders. Rejects if it is no longer the leader. */
  readonly caughtUp: () => Promise<unknown>;
  readonly log: Logger;
}

export class LeaderJobs {
  readonly #options: LeaderJobsOptions;
  /** Counts leaderships, so that a task that starts late does not continue after its leadership. */
  #leadership = 0;
  #leading = false;

  constructor(options: LeaderJobsOptions) {
    this.#options = options;
  }

  begin(): void {
    this.#leading = true;
    void this.#begin(++this.#leadership);
  }

  end(): void {
    this.#leading = false;
    this.#options.raiser.stop();
    this.#options.rebuilder.stop();
    this.#options.expirer.stop();
    this.#options.presence.stop();
    this.#options.rollouts.stop();
    this.#options.loki?.stop();
    this.#options.archiver?.stop();
  }

  /** Resolves when the leader has tried to raise the feature level. */
  raiseLevel(): Promise<void> {
    return this.#options.raiser.raise();
  }

  /** Call it with the changes of every applied command. */
  changed(changes: readonly StateChanges[]): void {
    const { rebuilder } = this.#options;
    for (const { staleOverlays } of changes) {
      if (staleOverlays === 'all') rebuilder.notify('Global');
      else for (const VCluster of staleOverlays) rebuilder.notify({ VCluster });
    }
  }

  async #begin(leadership: number): Promise<void> {
    const { rebuilder, expirer, presence, loki, caughtUp, refusal, persistAddresses, log } = this.#options;
    try {
      await caughtUp();
      if (!this.#leading || leadership !== this.#leadership || refusal() !== undefined) return;
      this.#options.raiser.start();
      rebuilder.start();
      expirer.start();
      presence.start();
      this.#options.rollouts.start();
      loki?.start();
      this.#options.archiver?.start();
      await persistAddresses();
    } catch (error) {
      log.debug({ err: error }, 'leadership ended before its tasks started');
    }
  }
}
