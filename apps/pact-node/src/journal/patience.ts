/** Repeats requests. All times are monotonic, because the clock can jump during a boot. */
import { doubled } from '@pact-journal/utilities/internal/timing';
import { say } from '../messages.ts';
import type { NodeClock } from '../system/clock.ts';
import { JournalError, PAUSE_SECONDS_MAX } from './members.ts';

/** Random pauses that grow to 15 s on average. */
export class Pauses {
  #attempt = 1;
  #printed = '';

  /** Prints why the node waits, and returns the seconds until the next attempt. */
  after(reason: string): number {
    const [gist, seconds] = [reason.replace(/\d/gu, ''), doubled(this.#attempt, 1, PAUSE_SECONDS_MAX)];
    if (gist !== this.#printed || seconds === PAUSE_SECONDS_MAX) say(`waiting for the journal: ${reason}`);
    this.#printed = gist;
    this.#attempt += 1;
    return 1 + Math.random() * (2 * seconds - 1);
  }

  shorten(): void {
    this.#attempt = 1;
  }
}

/** Repeats an attempt that throws JournalError. After the seconds, throws the last one. */
export async function patiently<T>(clock: NodeClock, seconds: number, attempt: () => Promise<T>): Promise<T> {
  const [deadline, pauses] = [clock.uptime() + seconds, new Pauses()];
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const left = deadline - clock.uptime();
      if (!(error instanceof JournalError) || left <= 0) throw error;
      await clock.sleep(Math.min(pauses.after(error.message), Math.ceil(left)));
    }
  }
}
