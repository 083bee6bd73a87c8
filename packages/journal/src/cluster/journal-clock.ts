/**
 * The clock of the journal. This member puts its time into commands, and uses it to check what has expired.
 *
 * The system clock can be wrong and can jump, but the time of the journal must not. The clock therefore starts at the
 * system time and then counts with the monotonic clock. It follows small corrections and ignores jumps. If most members
 * have a different time, it uses theirs. If clocks differ and no majority agrees, it uses the earliest of them. It is
 * not behind the newest time in the journal while this member leads: see `clock-keeper.ts`. It follows one kind of jump: when
 * the system clock is set for the first time after the machine has started.
 */
import { uptime } from 'node:os';
import { msToTimestamp } from '@pact-journal/journal-state';
import type { Timestamp } from '@pact-journal/journal-state';

/** Follows corrections up to this size, in milliseconds. NTP makes such corrections. */
const FOLLOWED_MS = 10_000;
/** Maximum difference between members, in milliseconds. Beyond it, their clocks disagree. */
export const SKEW_MS_MAX = 30_000;
/** The uptime has a resolution of one second, so shorter sleeps are ignored. */
const SLEEP_MS_MIN = 5_000;

export interface TimeSources {
  /** Returns the system time in milliseconds since 1970. It can be wrong, and can jump. */
  wallMs(): number;
  /** Returns monotonic milliseconds from any start. They include the time that the machine slept. */
  elapsedMs(): number;
}

/** Problems with the clocks, in milliseconds. 0 means no problem. */
export interface ClockTrouble {
  /** How far the system clock has jumped ahead of this clock. Negative if it is behind. */
  readonly jumpMs: number;
  /** How far this clock is ahead of most other members. */
  readonly skewMs: number;
  /** How far this clock is ahead of another member, while no majority decides which of the two is right. */
  readonly undecidedMs: number;
  /** How far the newest time in the journal is ahead of this clock. */
  readonly journalAheadMs: number;
}

/** The result of comparing the clocks of the voters. */
interface Verdict {
  /** Is added to the counted time. */
  readonly correctionMs: number;
  readonly undecidedMs: number;
}

const AGREED: Verdict = { correctionMs: 0, undecidedMs: 0 };

export class JournalClock {
  readonly #sources: TimeSources;
  /** The counted time is the elapsed time plus this value. */
  #baseMs: number;
  /** How far each peer is ahead of this member. */
  readonly #peers = new Map<number, number>();
  /** If it is undefined, every known clock counts. */
  #voters: { readonly ids: ReadonlySet<number>; readonly self: number } | undefined;
  #verdict: Verdict = AGREED;
  /** On the leader: the time of the journal when it took over. Is added to the elapsed time. */
  #leaderBaseMs = -Infinity;
  #onSetBack: (() => void) | undefined;
  /** The newest known time in the journal. If the counted time is older, it is wrong. */
  #newestMs = 0;
  /** Continues from the newest time in the journal at normal speed. Is added to the elapsed time. */
  #continuedBaseMs = -Infinity;
  /** The last result. Many commands share a millisecond. */
  #told: { readonly ms: number; readonly text: Timestamp } = { ms: 0, text: msToTimestamp(0) };

  constructor(sources: TimeSources = systemTime()) {
    this.#sources = sources;
    this.#baseMs = sources.wallMs() - sources.elapsedMs();
  }

  /** False while clocks differ and no majority decides which one is right. No TTL must end then. */
  get isDecided(): boolean {
    return this.#verdict.undecidedMs === 0;
  }

  /** Returns milliseconds since 1970. */
  now(): number {
    const agreedMs = this.agreed();
    const elapsedMs = this.#sources.elapsedMs();
    const continuedMs = this.isDecided ? -Infinity : this.#continuedBaseMs + elapsedMs;
    return Math.round(Math.max(agreedMs, continuedMs, this.#leaderBaseMs + elapsedMs));
  }

  /** Returns the time of the members' clocks, in milliseconds since 1970, even if the journal is ahead of it. */
  agreed(): number {
    return Math.round(this.counted() + this.#verdict.correctionMs);
  }

  /**
   * Returns how far `now` is ahead of the time with which the next leader will start, or 0 if they agree. An only voter
   * will start with its system clock, so a jump that it ignores counts too.
   */
  aheadOfClocksMs(): number {
    const isAlone = (this.#voters?.ids.size ?? 1 + this.#peers.size) === 1;
    const aheadMs = Math.round(this.now() - (isAlone ? this.#sources.wallMs() : this.agreed()));
    return aheadMs > SKEW_MS_MAX ? aheadMs : 0;
  }

  /** Returns monotonic milliseconds from any start, for durations. */
  elapsedMs(): number {
    return this.#sources.elapsedMs();
  }

  /** Returns the same time as text. */
  timestamp(): Timestamp {
    const ms = this.now();
    if (ms !== this.#told.ms) this.#told = { ms, text: msToTimestamp(ms) };
    return this.#told.text;
  }

  /** Returns the time that this member counts without the others. It sends this time to its peers. */
  counted(): number {
    const elapsedMs = this.#sources.elapsedMs();
    const wallMs = this.#sources.wallMs();
    const countedMs = this.#baseMs + elapsedMs;
    if (Math.abs(wallMs - countedMs) <= FOLLOWED_MS) this.#baseMs = wallMs - elapsedMs;
    else if (countedMs + SKEW_MS_MAX < this.#newestMs && wallMs >= this.#newestMs) {
      this.#baseMs = wallMs - elapsedMs;
      for (const [peer, ms] of this.#peers) this.#peers.set(peer, ms - (wallMs - countedMs));
      this.#verdict = this.#compare();
    }
    return this.#baseMs + elapsedMs;
  }

  /** Call it on every member with the newest time in the journal. */
  journalHas(newestMs: number): void {
    // The journal has set its time back.
    if (newestMs < this.#newestMs) this.#continuedBaseMs = -Infinity;
    this.#newestMs = newestMs;
    this.#continuedBaseMs = Math.max(this.#continuedBaseMs, newestMs - this.#sources.elapsedMs());
  }

  /** Call it with the time that a peer has sent. */
  peerSaid(peer: number, ms: number): void {
    this.#peers.set(peer, ms - this.counted());
    this.#verdict = this.#compare();
  }

  /** Call it with the ids of all voters when they change. The clocks of other members do not count. */
  votersAre(voters: readonly number[], self: number): void {
    if (voters.length === 0) return;
    this.#voters = { ids: new Set(voters), self };
    this.#verdict = this.#compare();
  }

  /** Call it with the newest time in the journal, and the time that has passed since, before this member adds entries. */
  continueFrom(journalMs: number, passedMs = 0): void {
    this.#leaderBaseMs = journalMs + passedMs - this.#sources.elapsedMs();
    this.journalHas(journalMs);
  }

  /** Returns to the time of the clocks. Call it when this member stops leading, or sets the time of the journal back. */
  stopContinuing(): void {
    this.#leaderBaseMs = -Infinity;
  }

  /** Sets the function that `wasSetBack` calls. */
  onSetBack(listener: (() => void) | undefined): void {
    this.#onSetBack = listener;
  }

  /** Call it when the journal has set its time back. Earlier results of `now` are then in the future. */
  wasSetBack(): void {
    this.#onSetBack?.();
  }

  trouble(): ClockTrouble {
    const counted = this.counted();
    const jumpMs = this.#sources.wallMs() - counted;
    const { correctionMs, undecidedMs } = this.#verdict;
    const aheadMs = this.isDecided ? this.now() - counted - correctionMs : 0;
    return {
      jumpMs: Math.abs(jumpMs) > FOLLOWED_MS ? Math.round(jumpMs) : 0,
      skewMs: this.isDecided ? Math.round(0 - correctionMs) : 0,
      undecidedMs,
      journalAheadMs: aheadMs > SKEW_MS_MAX ? Math.round(aheadMs) : 0,
    };
  }

  /**
   * Compares the clocks of the voters. The median is correct if a majority agrees on it. While no majority agrees, the
   * earliest clock is used, because a jump ahead could never be undone.
   */
  #compare(): Verdict {
    const { ids, self } = this.#voters ?? { ids: new Set([0, ...this.#peers.keys()]), self: 0 };
    const known = [...this.#peers].flatMap(([peer, ms]) => (ids.has(peer) ? [ms] : []));
    if (ids.has(self)) known.push(0);
    known.sort((a, b) => a - b);
    const [low = 0, high = 0] = [known[(known.length - 1) >> 1], known[known.length >> 1]];
    // With an even number of clocks, use the middle value that is closer to this clock.
    const median = Math.abs(low) < Math.abs(high) ? low : high;
    const agreeing = known.filter((ms) => Math.abs(ms - median) <= SKEW_MS_MAX).length;
    if (agreeing > ids.size / 2)
      return { correctionMs: Math.abs(median) > SKEW_MS_MAX ? median : 0, undecidedMs: 0 };
    const farthest = known.reduce((a, b) => (Math.abs(a) < Math.abs(b) ? b : a), 0);
    if (Math.abs(farthest) <= SKEW_MS_MAX) return AGREED;
    return { correctionMs: Math.min(0, ...known), undecidedMs: Math.round(-farthest) };
  }
}

/** How long an uptime is reused, in milliseconds, because reading it needs a file access. */
const UPTIME_READ_MS = 250;

/** Creates the system clock. The monotonic clock of Node stops while the machine sleeps, but the uptime continues. */
export function systemTime(
  uptimeMs = (): number => uptime() * 1_000,
  monotonicMs = (): number => performance.now(),
  wallMs = (): number => Date.now(),
): TimeSources {
  const start = uptimeMs() - monotonicMs();
  const read = { atMs: monotonicMs(), wallMs: wallMs(), sleptMs: 0 };
  const elapsedMs = (): number => {
    const nowMs = monotonicMs();
    const passedMs = nowMs - read.atMs;
    // After a sleep, the system time has advanced more than the monotonic clock.
    const departedMs = Math.abs(wallMs() - read.wallMs - passedMs);
    if (passedMs > UPTIME_READ_MS || departedMs > UPTIME_READ_MS) {
      read.sleptMs = Math.max(read.sleptMs, uptimeMs() - nowMs - start);
      read.atMs = nowMs;
      read.wallMs = wallMs();
    }
    return nowMs + (read.sleptMs > SLEEP_MS_MIN ? read.sleptMs : 0);
  };
  return { wallMs, elapsedMs };
}
