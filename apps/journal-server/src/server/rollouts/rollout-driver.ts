/** Lets rollouts continue, on the leader only. The journal has their state, so the next leader continues where this one ends. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import {
  decisionSteps,
  rolloutName,
  wayBackSteps,
  type ActiveRollout,
  type RolloutTrials,
  type RolloutVerdict,
  type Sighting,
} from '@pact-journal/journal-state/internal/rollouts';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import type { Logger } from '../lifecycle/log.ts';
import type { FailureOutputs } from '../secrets/failure-outputs.ts';
import { updateSightings, type SightingsOptions } from './sightings.ts';
import type { WaveFiles } from '../boots/wave-files.ts';

export interface RolloutDriverOptions extends SightingsOptions {
  readonly journal: () => JournalState;
  readonly files: Pick<WaveFiles, 'affectedBy'>;
  readonly outputs: Pick<FailureOutputs, 'submit'>;
  /** The time of the journal. Nothing is decided while it is in doubt. */
  readonly clock: { now(): number; readonly isDecided: boolean };
  readonly log: Logger;
}

/** What this leader has learned about a rollout. */
interface Watched {
  readonly affected: readonly string[];
  readonly trials: RolloutTrials;
  readonly installsPackages: boolean;
  readonly watchedSinceMs: number;
  verdict?: RolloutVerdict;
}

/** What one leadership knows. */
interface Memory {
  readonly watched: WeakMap<ActiveRollout, Watched>;
  readonly sightings: Map<string, Sighting>;
  timer?: NodeJS.Timeout;
}

const REST_MS_MIN = 500;
/** A large site takes longer, and must leave the leader time for everything else. */
const REST_MS_MAX = 2_000;

export class RolloutDriver {
  readonly #options: RolloutDriverOptions;
  #memory: Memory | undefined;

  constructor(options: RolloutDriverOptions) {
    this.#options = options;
  }

  /** Call it when this member becomes the leader. Idempotent. */
  start(): void {
    if (this.#memory !== undefined) return;
    this.#memory = { watched: new WeakMap(), sightings: new Map() };
    void this.#run(this.#memory);
  }

  /** Call it when this member is no longer the leader. Idempotent. */
  stop(): void {
    clearTimeout(this.#memory?.timer);
    this.#memory = undefined;
  }

  /** Returns undefined until this leader has looked at the rollout. */
  verdictOf(rollout: ActiveRollout): RolloutVerdict | undefined {
    return this.#memory?.watched.get(rollout)?.verdict;
  }

  async #run(memory: Memory): Promise<void> {
    const startedMs = performance.now();
    await this.#round(memory).catch((error: unknown) => {
      this.#options.log.warn({ err: error }, 'cannot look at the nodes of a rollout; trying again');
    });
    const restMs = Math.min(Math.max(REST_MS_MIN, performance.now() - startedMs), REST_MS_MAX);
    if (memory === this.#memory) memory.timer = setTimeout(() => void this.#run(memory), restMs).unref();
  }

  async #round(memory: Memory): Promise<void> {
    const { clock, files, journal } = this.#options;
    const { sightings, watched } = memory;
    const { active, returning } = journal().rollouts;
    if (active.length + returning.length === 0 || !clock.isDecided) return sightings.clear();
    for (const rollout of active)
      if (!watched.has(rollout))
        watched.set(rollout, { ...(await files.affectedBy(rollout)), watchedSinceMs: clock.now() });
    const withBoots = [...active, ...returning].some(
      (rollout) => rollout.plan.reboot !== undefined || watched.get(rollout)?.installsPackages === true,
    );
    const subscribers = await updateSightings(sightings, this.#options, () => clock.now(), { withBoots });
    const state = journal();
    const isInEmergency = (nodeId: string): boolean => state.nodeState(nodeId) === 'Emergency';
    const facts = { nowMs: clock.now(), sightings, subscribers, isInEmergency };
    for (const rollout of state.rollouts.active) {
      const known = watched.get(rollout);
      if (known === undefined || memory !== this.#memory) continue;
      known.verdict = await runWithPauses(decisionSteps(rollout, { ...facts, ...known }));
      await this.#submit(memory, known.verdict.command);
    }
    const isGone = (nodeId: string): boolean =>
      state.nodeState(nodeId) === undefined || state.registry.get(nodeId)?.state === 'Revoked';
    for (const rollout of returning)
      await this.#submit(memory, await runWithPauses(wayBackSteps(rollout, { ...facts, isGone })));
  }

  async #submit(memory: Memory, command: JournalCommand | undefined): Promise<void> {
    const { log, outputs } = this.#options;
    if (command?.type !== 'StepRollout' || memory !== this.#memory) return;
    const fields = { rollout: rolloutName(command.rollout.id), step: command.rollout.step };
    await outputs.submit(command).then(
      ({ sequence }) => {
        if (fields.step === 'undo') log.warn({ ...fields, sequence }, 'a rollout has failed and was undone');
        else log.info({ ...fields, sequence }, 'a rollout continues');
      },
      (error: unknown) => {
        log.warn({ ...fields, err: error }, 'a rollout cannot continue yet; trying again');
      },
    );
  }
}
