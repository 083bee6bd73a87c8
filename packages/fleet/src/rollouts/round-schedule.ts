/**
 * Decides when the leader looks at its rollouts. It considers a round twice a second, but runs one only after news on any member, or
 * at a deadline of the last round. So it decides the same as if it ran them all. A single member also sleeps through the others.
 */
import type { News } from '../contacts/news.ts';
import { otherMembers, type OtherMembersOptions } from '../requests/other-members.ts';
import { sleep, type Timers } from '../timers.ts';
import { otherRevisions } from './sightings.ts';

export interface RoundScheduleOptions extends OtherMembersOptions {
  /** The time of the journal. Nothing is decided while it is in doubt. */
  readonly clock: { now(): number; readonly isDecided: boolean };
  readonly news: Pick<News, 'listen' | 'revision'>;
  readonly timers: Timers;
}

const REST_MS_MIN = 500;
/** A large site takes longer, and must leave the leader time for everything else. */
const REST_MS_MAX = 2_000;
/** The time of the journal can jump, for example after the machine has slept. */
const SLEEP_MS_MAX = 60_000;
/** A change that causes no news must not hold up a rollout for good. */
const UNWATCHED_MS_MAX = 600_000;

export class RoundSchedule {
  /** Until this time of the journal, no member had news for the last round. */
  quietMs = -Infinity;
  readonly #options: RoundScheduleOptions;
  /** A time of the journal. */
  #deadlineMs = -Infinity;
  #ownRevision = '';
  /** Undefined unless the last round has looked at the nodes. */
  #otherRevisions: readonly string[] | undefined;
  #begunMs = 0;

  constructor(options: RoundScheduleOptions) {
    this.#options = options;
  }

  /** Asks for a round at this time of the journal. */
  readonly addDeadline = (atMs: number): void => {
    if (atMs < this.#deadlineMs) this.#deadlineMs = atMs;
  };

  /** Asks for the next possible round, because this one has left something undone. */
  repeat(): void {
    this.addDeadline(-Infinity);
  }

  /** Asks for a round when another member has news. One without a revision is down, and can have news at any time. */
  watch(revisions: readonly string[]): void {
    this.#otherRevisions = revisions;
    this.addDeadline(this.#options.clock.now() + UNWATCHED_MS_MAX);
    if (revisions.includes('')) this.repeat();
  }

  /** Returns true if a round must run now. That round then adds its own deadlines. Call `rest` afterwards in either case. */
  async begin(): Promise<boolean> {
    const { clock, news, timers } = this.#options;
    this.#begunMs = timers.now();
    const nowMs = clock.now();
    if (!this.#isDueHere() && !(await this.#haveOthersNews())) {
      this.quietMs = nowMs;
      return false;
    }
    this.#deadlineMs = Infinity;
    this.#ownRevision = news.revision;
    this.#otherRevisions = undefined;
    return true;
  }

  /** Resolves when the next round can be due, or at once when the signal aborts. */
  async rest(signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#options;
    await sleep(timers, Math.min(Math.max(REST_MS_MIN, timers.now() - this.#begunMs), REST_MS_MAX), signal);
    if (signal.aborted || this.#isDueHere() || otherMembers(this.#options).length > 0) return;
    const restedMs = timers.now();
    await this.#sleepUntilDue(signal);
    const sinceSkippedMs = (timers.now() - restedMs) % REST_MS_MIN;
    this.quietMs = clock.now() - (sinceSkippedMs || REST_MS_MIN);
    // The rest of this half second lets one round see the news of many nodes.
    await sleep(timers, REST_MS_MIN - sinceSkippedMs, signal);
  }

  #isDueHere(): boolean {
    const { clock, news } = this.#options;
    return news.revision !== this.#ownRevision || clock.now() >= this.#deadlineMs || !clock.isDecided;
  }

  async #haveOthersNews(): Promise<boolean> {
    const known = this.#otherRevisions;
    return known !== undefined && (await otherRevisions(this.#options)).join() !== known.join();
  }

  /** Resolves with news, or just before the deadline. */
  #sleepUntilDue(signal: AbortSignal): Promise<void> {
    const { clock, news, timers } = this.#options;
    return new Promise((resolve) => {
      const wake = (): void => {
        cancelTimer();
        stopListening();
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const cancelTimer = timers.setTimer(Math.min(this.#deadlineMs - clock.now(), SLEEP_MS_MAX) - 1, wake);
      const stopListening = news.listen(wake);
      signal.addEventListener('abort', wake);
    });
  }
}
