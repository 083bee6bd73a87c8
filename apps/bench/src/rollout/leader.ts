/** Collects the facts that a leader would have, and runs its real decisions. */
import type { JournalCommand, JournalState } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import {
  decideRollout,
  hasRecorded,
  nextSighting,
  wayBackSteps,
  type ActiveRollout,
  type RolloutFacts,
  type RolloutVerdict,
  type Sighting,
} from '@pact-journal/journal-state/internal/rollouts';
import type { Agent, WaitRequest, World } from './agent.ts';
import type { Offer } from './bundles.ts';
import { OBSERVER, SimulatedObserver } from './observer.ts';
import { clockMs } from './timeline.ts';

export type AffectedNodes = Pick<RolloutFacts, 'affected' | 'kinds' | 'trials'>;

export interface Led extends Pick<World, 'skipsRounds' | 'time'> {
  readonly journal: JournalState;
  readonly byName: ReadonlyMap<string, Agent>;
  /** The nodes that have an emergency. */
  readonly frozen: ReadonlySet<string>;
  affectedBy(rollout: ActiveRollout): AffectedNodes;
  bundleOf(name: string): Offer;
  step(command: JournalCommand): void;
}

/** The leader looks this often, as in a large site. Without news, a look can only find a timeout, so the simulation takes fewer. */
const [ROUND_SECONDS, QUIET_SECONDS] = [2, 30];
/** With `skipsRounds`, it looks only this often while no short timeout is running. */
const CALM_SECONDS = 600;
/** With `skipsRounds`, it looks this often at a catch-up whose last nodes have been off for at least as long. */
const DORMANT_SECONDS = 3_600;
const STEPS_PER_ROUND = 4;
const POLICY = { observers: [OBSERVER] };

/** Unlike the elapsed time, this does not include other programs. */
function cpuMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1000;
}

export class SimulatedLeader {
  readonly work = { decisions: 0, ms: 0 };
  readonly verdicts = new Map<number, RolloutVerdict>();
  readonly #cluster: Led;
  readonly #observer: SimulatedObserver | undefined;
  readonly #requests = new Map<Agent, WaitRequest>();
  readonly #sightings = new Map<string, Sighting & { seenMs: number }>();
  /** The rollouts whose last decision was to wait, and that have had no news since. */
  readonly #waiting = new Set<ActiveRollout>();
  #since = 0;
  #alertUntil = 0;
  #hasNews = false;

  constructor(cluster: Led, isObserved: boolean) {
    this.#cluster = cluster;
    this.#observer = isObserved ? new SimulatedObserver() : undefined;
  }

  get isDue(): boolean {
    return this.#cluster.time.now % (this.#hasNews ? ROUND_SECONDS : this.#quietSeconds) === 0;
  }

  get #quietSeconds(): number {
    const { skipsRounds, time } = this.#cluster;
    return skipsRounds && time.now > this.#alertUntil ? CALM_SECONDS : QUIET_SECONDS;
  }

  /** Announces news. A timeout can follow from it within `timeoutSeconds`. */
  wake(timeoutSeconds = 0): void {
    this.#hasNews = true;
    this.#waiting.clear();
    this.#alertUntil = Math.max(this.#alertUntil, this.#cluster.time.now + timeoutSeconds);
  }

  /** A new leader learns only the requests that are open. */
  restart(): void {
    this.#sightings.clear();
    this.#since = this.#cluster.time.now;
    for (const [agent, progress] of this.#requests)
      if (agent.seenUntil >= this.#since) this.hear(agent, progress);
  }

  hear(agent: Agent, progress: WaitRequest): void {
    const [{ name, machine }, { skipsRounds, time }, { check, turn }] = [agent, this.#cluster, progress];
    const earlier = this.#sightings.get(name);
    const request = { seenMs: clockMs(time.now), check, turn, boot: String(machine.boots) };
    const isRecorded = (id: number): boolean => hasRecorded(this.#cluster.journal.rollouts.dutyOf(name), id);
    // A real leader has seen the previous request until now. That matters, because the wait for a job extends the node's timeout.
    const previous =
      earlier?.drainingMs !== undefined && earlier.boot === request.boot
        ? nextSighting(earlier, { ...earlier, seenMs: request.seenMs }, isRecorded)
        : earlier;
    this.#sightings.set(name, nextSighting(previous, request, isRecorded));
    this.#requests.set(agent, progress);
    const hasOtherState = earlier?.check?.state !== check?.state || earlier?.turn?.state !== turn?.state;
    if (skipsRounds ? this.#isNews(name, earlier, request) : hasOtherState) this.wake();
  }

  /** Any difference is news, except the progress of a check that the leader has ordered and is waiting for. */
  #isNews(name: string, earlier: Sighting | undefined, { boot, check, turn }: Sighting): boolean {
    const ordered = this.#cluster.bundleOf(name).duty.check;
    if (
      check?.state === 'checking' &&
      turn === undefined &&
      ordered?.phase === 'try' &&
      !ordered.place.wasOff
    )
      return false;
    return (
      earlier?.boot !== boot ||
      earlier?.check?.state !== check?.state ||
      earlier?.check?.rollout !== check?.rollout ||
      earlier?.check?.output !== check?.output ||
      earlier?.turn?.state !== turn?.state ||
      earlier?.turn?.entry !== turn?.entry
    );
  }

  round(): void {
    const {
      journal: { rollouts },
      skipsRounds,
      time,
    } = this.#cluster;
    this.#hasNews = false;
    if (!skipsRounds || time.now % this.#quietSeconds === 0) this.#waiting.clear();
    this.#observe();
    const due =
      skipsRounds && time.now % DORMANT_SECONDS !== 0
        ? this.#open.filter((each) => !this.#isDormant(each))
        : this.#open;
    if ([...due, ...rollouts.returning].every((each) => this.#waiting.has(each))) return;
    this.#updateContacts();
    for (const rollout of due)
      for (let left = STEPS_PER_ROUND; left > 0 && !this.#waiting.has(rollout); left -= 1)
        if (this.#open.includes(rollout)) this.#submit(rollout, this.#decide(rollout));
    for (const rollout of rollouts.returning)
      if (!this.#waiting.has(rollout))
        this.#submit(rollout, toEnd(wayBackSteps(rollout, this.#factsFor(rollout, false))));
  }

  get #open(): readonly ActiveRollout[] {
    const { active, catchingUp } = this.#cluster.journal.rollouts;
    return [...catchingUp, ...active];
  }

  #isDormant({ isResting, reached, waiting }: ActiveRollout): boolean {
    const { byName, time } = this.#cluster;
    const isLongOff = (name: string): boolean =>
      time.now - (byName.get(name)?.seenUntil ?? 0) > DORMANT_SECONDS;
    return isResting === true && [...reached.keys(), ...(waiting?.keys() ?? [])].every(isLongOff);
  }

  #submit(rollout: ActiveRollout, command: JournalCommand | undefined): void {
    if (command === undefined) this.#waiting.add(rollout);
    else this.#cluster.step(command);
  }

  #decide(rollout: ActiveRollout): JournalCommand | undefined {
    const isTimed = !this.#cluster.skipsRounds;
    const startedMs = isTimed ? cpuMs() : 0;
    const verdict = decideRollout(rollout, this.#factsFor(rollout, true));
    this.work.decisions += 1;
    if (isTimed) this.work.ms += cpuMs() - startedMs;
    this.verdicts.set(rollout.id, verdict);
    return verdict.command;
  }

  /** `isForward` is false for the way back of an undone rollout. */
  #factsFor(
    rollout: ActiveRollout,
    isForward: boolean,
  ): RolloutFacts & Required<Pick<RolloutFacts, 'isGone'>> {
    const [cluster, sightings] = [this.#cluster, this.#sightings];
    const { rollouts } = cluster.journal;
    return {
      nowMs: clockMs(cluster.time.now),
      watchedSinceMs: clockMs(this.#since),
      sightings,
      followers: cluster.byName,
      ...rollouts.facts,
      isInEmergency: (name) => cluster.frozen.size > 0 && cluster.frozen.has(name),
      isGone: () => false,
      blocker: isForward ? rollouts.blockerOf(rollout) : undefined,
      isReplaced: rollouts.isReplaced(rollout),
      knownAbout: (other) => cluster.affectedBy(other),
      ...(isForward ? cluster.affectedBy(rollout) : { affected: [] }),
      ...(this.#observer && { observations: this.#observer.reports, policyOf: () => POLICY }),
    };
  }

  #updateContacts(): void {
    const { byName, time } = this.#cluster;
    for (const { name, seenUntil } of byName.values()) {
      const sighting = this.#sightings.get(name);
      if (sighting !== undefined) sighting.seenMs = clockMs(Math.min(time.now, seenUntil));
    }
  }

  #observe(): void {
    if (this.#observer === undefined) return;
    const [{ byName, journal, time }, { size }] = [this.#cluster, this.#observer.reports];
    this.#sightings.set(OBSERVER, { seenMs: clockMs(time.now), canObserve: true });
    const isUp = (name: string): boolean => (byName.get(name)?.seenUntil ?? 0) >= time.now;
    const freeAt = (name: string): number => byName.get(name)?.machine.job?.ends ?? time.now;
    this.#hasNews = this.#observer.work(
      journal.rollouts.dutyOf(OBSERVER).observe ?? [],
      time.now,
      isUp,
      freeAt,
    );
    if (this.#observer.reports.size > size) this.wake();
  }
}
