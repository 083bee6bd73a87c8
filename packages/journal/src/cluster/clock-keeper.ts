/**
 * On the leader, keeps deadlines in real time while the time of the journal is ahead of the clocks.
 *
 * Either an earlier clock was ahead, or the present ones are behind. Both leave the same history, so only a person can tell. The
 * journal continues from its own time, and the keeper records the difference, so that the next leader can count the time in which no
 * member ran. The difference ends when the clocks are set, or with `resetTime`.
 */
import {
  msToTimestamp,
  SYSTEM_IDENTITY,
  timestampToMs,
  TTL_SECONDS_MAX,
  type EntrySeq,
  type Identity,
} from '@pact-journal/journal-state';
import { RULES_FOR_CLOCK_STEPS } from '@pact-journal/journal-state/internal/commands';
import type { JournalMember } from '../member/member.ts';
import { notPossible } from '../rpc/errors.ts';
import { SKEW_MS_MAX } from './journal-clock.ts';

const CHECK_INTERVAL_MS = 1_000;
const TTL_MS_MAX = TTL_SECONDS_MAX * 1_000;

/** These clocks have the new time already, and their journals do not have it yet. */
const settingBack = new WeakSet<Host['clock']>();

type Host = Pick<JournalMember, 'checkLevel' | 'clock' | 'featureLevel' | 'journal' | 'log' | 'writer'>;

const newestMs = ({ journal }: Pick<Host, 'journal'>): number => timestampToMs(journal().clock) ?? 0;

/** Lets the clock continue from the time of the journal. Call it when this member becomes the leader. */
export function continueClock(host: Pick<Host, 'clock' | 'journal'>): void {
  const { clock, journal } = host;
  const journalMs = newestMs(host);
  const agreedMs = clock.agreed();
  const isStillAhead = clock.isDecided && agreedMs < journalMs;
  const passedMs = isStillAhead ? agreedMs + journal().times.aheadMs - journalMs : 0;
  // The clocks can also have changed meanwhile. The longest TTL ends every deadline, so a longer leap could only do harm.
  clock.continueFrom(journalMs, Math.min(Math.max(passedMs, 0), TTL_MS_MAX));
}

export class ClockKeeper {
  readonly #host: Host;
  #timer: NodeJS.Timeout | undefined;
  #isBusy = false;
  /** False until this leader has compared the journal with the clocks. From then on, it has seen each of their changes. */
  #hasWatched = false;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Call it when this member becomes the leader. Idempotent. */
  start(): void {
    this.#timer ??= setInterval(() => void this.check(), CHECK_INTERVAL_MS).unref();
    void this.check();
  }

  /** Call it when this member is no longer the leader. Idempotent. */
  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#hasWatched = false;
  }

  /** Compares the journal with the clocks once. Never rejects. */
  async check(): Promise<void> {
    const { clock, featureLevel, log } = this.#host;
    if (this.#isBusy || settingBack.has(clock) || !clock.isDecided || featureLevel() < RULES_FOR_CLOCK_STEPS)
      return;
    this.#isBusy = true;
    try {
      await this.#compare();
      this.#hasWatched = this.#timer !== undefined;
    } catch (error) {
      log.debug({ err: error }, "cannot record the difference of the journal's time yet");
    } finally {
      this.#isBusy = false;
    }
  }

  async #compare(): Promise<unknown> {
    const { clock, journal, writer } = this.#host;
    const { times } = journal();
    const recordedMs = times.aheadMs;
    const aheadMs = clock.aheadOfClocksMs();
    if (Math.abs(aheadMs - recordedMs) <= SKEW_MS_MAX) return undefined;
    // The clocks have passed the journal during a stop, either by running or because they were set. Only in the first case do
    // the deadlines since the record contain the difference. They move back, so that none ends late. A stop of more than the
    // longest TTL is far less likely than a clock that was set.
    if (!this.#hasWatched && aheadMs === 0 && recordedMs <= TTL_MS_MAX)
      return setBack(this.#host, SYSTEM_IDENTITY, recordedMs, times.aheadSince);
    return writer.submitOwn({ type: 'NoteClock', ahead_ms: aheadMs, author: SYSTEM_IDENTITY });
  }
}

/** The outcome of `resetTime`. `sequence` is undefined if the time was right. */
export interface TimeReset {
  readonly sequence: EntrySeq | undefined;
  readonly byMs: number;
}

/** On the leader: sets the time of the journal back to the time of the clocks, because a person has confirmed them. */
export async function resetTime(host: Host, author: Identity): Promise<TimeReset> {
  const { clock } = host;
  await host.checkLevel({ type: 'SetClockBack', author, by_ms: 1 });
  if (!clock.isDecided)
    throw notPossible('the clocks of the members differ: correct them first, and restart these members');
  const { journalAheadMs, jumpMs } = clock.trouble();
  if (jumpMs !== 0)
    throw notPossible('the clock of the leader has jumped: restart that member first, if its time is right');
  if (journalAheadMs === 0) return { sequence: undefined, byMs: 0 };
  const first = host.journal().times.jumpOver(msToTimestamp(clock.agreed()));
  return { sequence: await setBack(host, author, journalAheadMs, first), byMs: journalAheadMs };
}

async function setBack(
  host: Host,
  author: Identity,
  byMs: number,
  first: EntrySeq | undefined,
): Promise<EntrySeq | undefined> {
  const { clock, log, writer } = host;
  const aheadMs = clock.now() - clock.agreed();
  // The commands that follow in the log must have the new time already, or they would move the journal ahead again.
  clock.stopContinuing();
  settingBack.add(clock);
  const command = { type: 'SetClockBack', author, by_ms: byMs } as const;
  try {
    const { sequence } = await writer.submitOwn(first === undefined ? command : { ...command, first });
    log.warn({ sequence, by_ms: byMs }, "set the journal's time back to the time of the clocks");
    clock.wasSetBack();
    return sequence;
  } catch (error) {
    if (newestMs(host) > clock.agreed()) clock.continueFrom(clock.agreed() + aheadMs);
    throw error;
  } finally {
    settingBack.delete(clock);
  }
}
