/** Lets rollouts continue, on the leader only. The journal has their state, so the next leader continues where this one ends. */
import { entrySeq, msToTimestamp, type JournalCommand, type JournalState } from '@pact-journal/journal-state';
import {
  decisionSteps,
  decodedReports,
  rollbackTargetIn,
  rolloutName,
  wayBackSteps,
  type ActiveRollout,
  type RolloutFacts,
  type RolloutVerdict,
  type RoundFacts,
} from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';
import { runWithPauses, type MemberLog } from '@pact-journal/journal/internal/member';
import { usesSlurm } from '../delivery/slurm-support.ts';
import { affectedBy, type Affected, type AffectedOptions } from './affected.ts';
import type { FailureOutputs } from './failure-outputs.ts';
import { hasOwedReboots } from './owed-reboots.ts';
import { permittedStep } from './permitted-step.ts';
import { RoundSchedule, type RoundScheduleOptions } from './round-schedule.ts';
import { named, Sightings, type SightingsOptions } from './sightings.ts';
import type { SlurmReports } from './slurm/reports.ts';
import { reviewWait, withReview } from './slurm/review.ts';

export interface RolloutDriverOptions
  extends RoundScheduleOptions, Omit<SightingsOptions, 'clock' | 'news'>, AffectedOptions {
  readonly outputs: Pick<FailureOutputs, 'submit'>;
  readonly slurm: Pick<SlurmReports, 'isOutOfService'>;
  readonly hasSilentMembers: () => boolean;
  readonly log: MemberLog;
}

/** What this leader has learned about a rollout. */
interface Watched
  extends
    Affected,
    Pick<RolloutFacts, 'acceptedLosses' | 'blocker' | 'isReplaced' | 'isRollback' | 'watchedSinceMs'> {
  /** The number of entries that this knowledge covers. */
  entryCount: number;
  /** It is not computed again before this time of `timers.now`, unless the rollout is about to be committed. */
  readonly keptUntilMs: number;
  verdict?: RolloutVerdict | undefined;
}

/** What one leadership knows. */
interface Memory {
  readonly watched: WeakMap<ActiveRollout, Watched>;
  readonly reviewWaits: WeakMap<ActiveRollout, string | undefined>;
  readonly sightings: Sightings;
  readonly schedule: RoundSchedule;
  readonly ended: AbortController;
  /** When a member was last down, as a time of `timers.now`. */
  memberLostMs: number;
  /** Since when this leader has seen all nodes without a break. */
  sinceMs?: number | undefined;
  /** When the resting catch-ups are due, as a time of `timers.now`. */
  restingUntilMs: number;
}

/** The facts of one round. */
type Seen = Omit<RolloutFacts, 'affected' | 'watchedSinceMs'> &
  Required<Pick<RolloutFacts, 'isGone' | 'knownAbout'> & RoundFacts>;

/** Work that nothing urgent depends on gets one part in this many of the leader's time. */
const BACKGROUND_FACTOR = 20;
/** One round can set nodes aside, record those that have passed, start a wave, and invite the next nodes. */
const STEPS_PER_ROUND = 4;
/** A request names at most this many nodes, and otherwise asks for all. */
const NAMED_MAX = 500;

function hasCommitSince(state: JournalState, sequence: number): boolean {
  for (const { rollout } of state.entries({
    from_sequence: entrySeq(sequence),
    entry_types: ['Commit', 'Rollback', 'PolicyUpdate'],
  }))
    if (rollout === undefined || ['complete', 'undo', 'replace', 'settle'].includes(rollout.step))
      return true;
  return false;
}

/** Returns the nodes that resting catch-ups wait for, with their observers, or undefined if a request cannot name them all. */
function lateNodes(
  { review }: JournalState,
  resting: readonly ActiveRollout[],
): ReadonlySet<string> | undefined {
  const late = resting.flatMap(({ reached, waiting }) => [...reached.keys(), ...(waiting?.keys() ?? [])]);
  const nodes = new Set([...late, ...late.flatMap((nodeId) => review.policyOfNode(nodeId)?.observers ?? [])]);
  return nodes.size <= NAMED_MAX ? nodes : undefined;
}

export class RolloutDriver {
  readonly #options: RolloutDriverOptions;
  #memory: Memory | undefined;

  constructor(options: RolloutDriverOptions) {
    this.#options = options;
  }

  /** Call it when this member becomes the leader. Idempotent. */
  start(): void {
    if (this.#memory !== undefined) return;
    this.#memory = {
      watched: new WeakMap(),
      reviewWaits: new WeakMap(),
      sightings: new Sightings(this.#options),
      schedule: new RoundSchedule(this.#options),
      ended: new AbortController(),
      memberLostMs: -Infinity,
      restingUntilMs: 0,
    };
    // The earlier leader may have failed just now.
    this.#noteLostMember(this.#memory);
    void this.#run(this.#memory);
  }

  /** Call it when this member is no longer the leader. Idempotent. */
  stop(): void {
    this.#memory?.ended.abort();
    this.#memory = undefined;
  }

  /** Returns undefined until this leader has looked at the rollout. */
  verdictOf(rollout: ActiveRollout): RolloutVerdict | undefined {
    return this.#memory?.watched.get(rollout)?.verdict;
  }

  /** Returns Slurm's reason while the observer waits to test the revert of this rollout. */
  reviewWaitOf(rollout: ActiveRollout): string | undefined {
    return this.#memory?.reviewWaits.get(rollout);
  }

  /** Returns when the last job on these waiting nodes ends, or undefined if none of them has reported a job. */
  jobsEndOf(nodeIds: readonly string[]): string | undefined {
    let latest = 0;
    for (const nodeId of nodeIds) {
      const { state, endsAt = Infinity } = this.#memory?.sightings.known.get(nodeId)?.turn ?? {};
      if (state === 'busy') latest = Math.max(latest, endsAt);
    }
    if (latest === 0) return undefined;
    return latest === Infinity ? 'unknown' : msToTimestamp(latest * 1000);
  }

  /** The members of a new cluster start one after the other, but have no nodes to forget. */
  #noteLostMember(memory: Memory): void {
    if (this.#options.journal().entryCount > 0) memory.memberLostMs = this.#options.timers.now();
  }

  async #run(memory: Memory): Promise<void> {
    const { ended, schedule } = memory;
    while (!ended.signal.aborted) {
      if (this.#options.hasSilentMembers()) this.#noteLostMember(memory);
      if (await schedule.begin())
        await this.#round(memory).catch((error: unknown) => {
          schedule.repeat();
          this.#options.log.warn({ err: error }, 'cannot look at the nodes of a rollout; trying again');
        });
      await schedule.rest(ended.signal);
    }
  }

  async #round(memory: Memory): Promise<void> {
    const { clock, journal, timers } = this.#options;
    const { schedule, sightings } = memory;
    const { active, catchingUp, returning } = journal().rollouts;
    const open = [...catchingUp, ...active];
    const startedMs = timers.now();
    // Some node is nearly always broken, so a catch-up that waits only for such nodes must cost little.
    const isResting = returning.length === 0 && open.every((each) => each.isResting);
    if (isResting || !clock.isDecided) memory.sinceMs = undefined;
    if (!clock.isDecided) schedule.repeat();
    if (open.length + returning.length === 0 || !clock.isDecided) return sightings.keepOnly(new Set());
    if (isResting && startedMs < memory.restingUntilMs) return schedule.repeat();
    for (const rollout of open) await this.#learn(memory, rollout);
    const only = isResting ? lateNodes(journal(), open) : undefined;
    if (only !== undefined) sightings.keepOnly(only);
    const facts = await this.#look(memory, [...open, ...returning], only);
    if (only === undefined)
      memory.restingUntilMs = isResting ? startedMs + BACKGROUND_FACTOR * (timers.now() - startedMs) : 0;
    for (const rollout of open) await this.#advance(memory, rollout, facts);
    const watchedSinceMs = isResting ? facts.nowMs : (memory.sinceMs ??= facts.nowMs);
    for (const rollout of returning.filter(({ isPaused }) => !isPaused)) {
      const { rollouts } = journal();
      const current = {
        ...facts,
        ...rollouts.facts,
        isReplaced: rollouts.isReplaced(rollout),
        watchedSinceMs,
      };
      memory.reviewWaits.set(rollout, reviewWait(rollout, current));
      const wayBack = await runWithPauses(wayBackSteps(rollout, current));
      await this.#submit(memory, withReview(rollout, current, wayBack));
    }
  }

  /** Asks all members about all nodes, or `only` about these. */
  async #look(
    memory: Memory,
    rollouts: readonly ActiveRollout[],
    only: ReadonlySet<string> | undefined,
  ): Promise<Seen> {
    const { journal, slurm } = this.#options;
    const { schedule, sightings, watched } = memory;
    const withBoots = rollouts.some(
      (rollout) => rollout.plan.reboot !== undefined || watched.get(rollout)?.canBreakJobs === true,
    );
    const request = { withBoots, only: only && named([...only]) };
    const { hasMovedNodes, haveAllAnswered, revisions, ...heard } = await sightings.update(
      request,
      schedule.quietMs,
    );
    if (!haveAllAnswered) this.#noteLostMember(memory);
    schedule.watch(revisions);
    if (hasMovedNodes) schedule.repeat();
    const state = journal();
    return {
      ...heard,
      sightings: sightings.known,
      reportOf: decodedReports(sightings.known),
      onDeadline: schedule.addDeadline,
      policyOf: (nodeId) => journal().review.policyOfNode(nodeId),
      isInEmergency: (nodeId) => state.nodeState(nodeId) === 'Emergency',
      isGone: (nodeId) =>
        state.nodeState(nodeId) === undefined || state.registry.get(nodeId)?.state === 'Revoked',
      isOutOfService: (nodeId) => slurm.isOutOfService(nodeId),
      mayReserve: (observer) => usesSlurm(state, observer),
      computeNodesOf: (observer) => this.#options.slurmNames.computeNodesOf(observer),
      runsSlurmd: (nodeId) => this.#options.slurmNames.hasReportedNames(nodeId),
      reasonOf: (sequence) => {
        const step = journal().entry(entrySeq(sequence))?.rollout;
        return step?.step === 'start' ? undefined : step?.reason;
      },
      knownAbout: (rollout) => watched.get(rollout),
    };
  }

  /** Other commits can change which nodes a rollout affects. Returns true if the knowledge was computed again. */
  async #learn({ schedule, watched }: Memory, rollout: ActiveRollout, isUrgent = false): Promise<boolean> {
    const { clock, journal } = this.#options;
    const [known, state, startedMs] = [watched.get(rollout), journal(), this.#options.timers.now()];
    const { entryCount, rollouts } = state;
    const blocker =
      known === undefined || known.blocker !== undefined ? rollouts.blockerOf(rollout) : undefined;
    if (known !== undefined && known.blocker === blocker) {
      if (startedMs < known.keptUntilMs && !isUrgent) {
        if (known.entryCount < entryCount) schedule.repeat();
        return false;
      }
      if (!hasCommitSince(state, known.entryCount)) {
        known.entryCount = entryCount;
        return false;
      }
    }
    const affected = await affectedBy(this.#options, rollout);
    const start = state.entry(rollout.id);
    watched.set(rollout, {
      ...affected,
      acceptedLosses: acceptedLossesIn(start?.message),
      blocker,
      entryCount,
      isReplaced:
        rollout.end !== undefined && rollouts.isReplaced(rollout) && !hasOwedReboots(state, rollout),
      isRollback: (rollout.change.undoes ?? rollbackTargetIn(start?.policy_ref)) !== undefined,
      keptUntilMs: startedMs + BACKGROUND_FACTOR * (this.#options.timers.now() - startedMs),
      verdict: known?.verdict,
      watchedSinceMs: known !== undefined && known.blocker === undefined ? known.watchedSinceMs : clock.now(),
    });
    return true;
  }

  async #advance(memory: Memory, rollout: ActiveRollout, seen: Seen): Promise<void> {
    const memberLostAgoMs = this.#options.timers.now() - memory.memberLostMs;
    let isCurrent = false;
    for (let left = rollout.plan.rolling ? STEPS_PER_ROUND : 1; left > 0; left -= 1) {
      const [known, { rollouts }] = [memory.watched.get(rollout), this.#options.journal()];
      if (known === undefined || memory !== this.#memory || !rollouts.facts.open.includes(rollout)) return;
      const facts: RolloutFacts = { ...seen, ...known, ...rollouts.facts, memberLostAgoMs };
      known.verdict = await runWithPauses(decisionSteps(rollout, facts));
      const command = permittedStep(this.#options.journal(), rollout, known.verdict.command);
      const completes = command?.type === 'StepRollout' && command.rollout.step === 'complete';
      if (completes && !isCurrent && (isCurrent = await this.#learn(memory, rollout, true))) continue;
      if (!(await this.#submit(memory, command))) return;
    }
    // The last decision can have been dropped to look again.
    memory.schedule.repeat();
  }

  /** Returns true if the step is committed. */
  async #submit(memory: Memory, command: JournalCommand | undefined): Promise<boolean> {
    const { log, outputs } = this.#options;
    if (command?.type !== 'StepRollout' || memory !== this.#memory) return false;
    const fields = { rollout: rolloutName(command.rollout.id), step: command.rollout.step };
    return outputs.submit(command).then(
      ({ sequence }) => {
        if (fields.step === 'undo')
          log.warn({ ...fields, sequence }, 'a rollout has failed and was reverted');
        else if (fields.step === 'pause')
          log.warn(
            { ...fields, sequence },
            command.rollout.unknown
              ? 'a rollout was paused, because a check is unknown'
              : 'a committed rollout has failed and was stopped',
          );
        else log.info({ ...fields, sequence }, 'a rollout continues');
        return true;
      },
      (error: unknown) => {
        memory.schedule.repeat();
        log.warn({ ...fields, err: error }, 'a rollout cannot continue yet; trying again');
        return false;
      },
    );
  }
}
