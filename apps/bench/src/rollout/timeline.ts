import { SimulatedTimers } from '@pact-journal/fleet/internal/testing';

/** The time of the simulated machines, in whole seconds. The member uses the same timers. */
export class SimulatedTime {
  readonly timers = new SimulatedTimers();

  get now(): number {
    return Math.floor(this.timers.now() / 1000);
  }

  /** Work never runs within the current second. */
  /** Returns a simulated time in seconds since 1970. */
  dateOf(seconds: number): number {
    return Math.round((this.timers.wallMs() - this.timers.now()) / 1000 + seconds);
  }

  after(seconds: number, work: () => void): void {
    const dueMs = (this.now + Math.max(1, Math.ceil(seconds))) * 1000;
    this.timers.setTimer(dueMs - this.timers.now(), work);
  }
}
