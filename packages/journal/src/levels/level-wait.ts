/** Holds calls while the feature level is about to rise without an operator, as in the first seconds of a cluster. */
import { setTimeout } from 'node:timers/promises';
import { RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import { missingFeature } from '@pact-journal/journal-state/internal/commands';
import type { MemberLog } from '../observers.ts';
import type { MemberLevel } from './feature-levels.ts';

/** Clients end an attempt after 10 seconds. */
const WAIT_MS_MAX = 8_000;
/** Until this long after the first election, a member without a connection is probably just connecting. */
const CONNECT_MS = 8_000;
const INTERVAL_MS = 20;

export interface LevelWaitOptions {
  /** Returns the level at which this member writes. */
  readonly current: () => number;
  readonly members: () => readonly MemberLevel[];
  readonly log: Pick<MemberLog, 'debug'>;
}

export class LevelWait {
  readonly #options: LevelWaitOptions;
  #connectUntilMs = Infinity;
  #waiting: Promise<void> | undefined;

  constructor(options: LevelWaitOptions) {
    this.#options = options;
  }

  /** Call it when this member learns of a leader. */
  foundLeader(): void {
    this.#connectUntilMs = Math.min(this.#connectUntilMs, performance.now() + CONNECT_MS);
  }

  /**
   * If the command needs a higher level, resolves when the level has risen, or has not risen in time. Other commands wait only
   * behind such a one, to keep their order. Returns undefined if no rise is expected.
   */
  before(command: JournalCommand): Promise<void> | undefined {
    if (missingFeature(command, this.#options.current(), 'writer') !== undefined && this.#isRising())
      this.#waiting ??= this.#wait();
    return this.#waiting;
  }

  async #wait(): Promise<void> {
    this.#options.log.debug({}, 'a call waits for a higher feature level');
    const untilMs = performance.now() + WAIT_MS_MAX;
    do await setTimeout(INTERVAL_MS);
    while (performance.now() < untilMs && this.#isRising());
    this.#waiting = undefined;
  }

  #isRising(): boolean {
    const { current, members } = this.#options;
    const present = current();
    if (present === RULES_NEWEST) return false;
    const mayConnect = performance.now() < this.#connectUntilMs;
    return members().every(
      ({ level = RULES_NEWEST, holds, isConnected }) =>
        level > present && !holds && (isConnected || mayConnect),
    );
  }
}
