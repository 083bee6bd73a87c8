/** A simulated machine and its scheduler. It shares no code with the product, and records what users would notice. */
import type { SimulatedTime } from './timeline.ts';
import type { Jobs, Outage, Draw } from './workload.ts';

export const BOOT_SECONDS = 600;
const BUSY_SHARE = 0.9;

/** `change`: the machine has got other values. `drain` and `resume` are reported just before they take effect. */
export type MachineEvent = 'drain' | 'change' | 'reboot' | 'break' | 'boot' | 'resume';

export interface MachineEvents {
  readonly onUp: () => void;
  readonly onDown: () => void;
  /** A job has started or ended. */
  readonly onJob: () => void;
}

export class Machine {
  isUp = false;
  /** Its hardware has failed, or it has crashed. */
  isBroken = false;
  boots = 0;
  bootedAt = 0;
  /** The scheduler starts no job on it. That outlasts a reboot. */
  isDrained = false;
  /** An observer keeps users' jobs off it. */
  isReserved = false;
  drains = 0;
  /** The jobs that a reboot or a change has ended. */
  lostJobs = 0;
  /** When it first broke. */
  brokeAt = Infinity;
  /** Since when it has been drained and without a job. */
  unusedSince = Infinity;
  /** The time in which it has had no job because of a reservation, and not of a drain. */
  reservedIdleSeconds = 0;
  job: { readonly ends: number; readonly limit: number } | undefined;
  readonly #time: SimulatedTime;
  readonly #jobs: Jobs;
  readonly #random: Draw;
  readonly #events: MachineEvents;
  /** Counts the changes of plan, so that an outdated timer does nothing. */
  #plan = 0;
  /** The time up to which `reservedIdleSeconds` is counted. */
  #countedAt = 0;

  constructor(time: SimulatedTime, jobs: Jobs, random: Draw, events: MachineEvents) {
    this.#time = time;
    this.#jobs = jobs;
    this.#random = random;
    this.#events = events;
  }

  /** The machine begins at a random point of a job, or of an idle period. */
  start(outages: readonly Outage[]): void {
    for (const { from, to } of outages) {
      if (from <= 0) this.break();
      else this.#time.after(from, () => this.break());
      if (to < Infinity) this.#time.after(to, () => this.repair());
    }
    if (!this.isBroken) this.#comeUp(this.#jobs.running(this.#random) * this.#random());
  }

  break(): void {
    this.isBroken = true;
    this.brokeAt = Math.min(this.brokeAt, this.#time.now);
    this.#goDown();
  }

  repair(): void {
    if (this.isBroken) this.#later(BOOT_SECONDS, () => this.#comeUp());
  }

  reboot(): void {
    this.lostJobs += Number(this.job !== undefined);
    this.#goDown();
    this.#later(BOOT_SECONDS, () => this.#comeUp());
  }

  /** Replaces something that a running job needs, such as a driver. */
  disturb(): void {
    this.lostJobs += Number(this.job !== undefined);
  }

  drain(): void {
    if (this.isDrained) return;
    this.#countIdle();
    this.isDrained = true;
    this.drains += 1;
    if (this.job === undefined) this.unusedSince = this.#time.now;
  }

  resume(): void {
    if (!this.isDrained) return;
    this.#countIdle();
    this.isDrained = false;
    this.unusedSince = Infinity;
    if (this.job === undefined) this.#later(1, () => this.#schedule());
  }

  reserve(): void {
    this.#countIdle();
    this.isReserved = true;
  }

  release(): void {
    this.#countIdle();
    this.isReserved = false;
    if (this.isUp && this.job === undefined) this.#later(1, () => this.#schedule());
  }

  /** Call this before the state changes. */
  #countIdle(): void {
    const { now } = this.#time;
    if (this.isReserved && this.isUp && !this.isDrained && this.job === undefined)
      this.reservedIdleSeconds += now - this.#countedAt;
    this.#countedAt = now;
  }

  #later(seconds: number, work: () => void): void {
    const plan = (this.#plan += 1);
    this.#time.after(seconds, () => {
      if (plan === this.#plan) work();
    });
  }

  #goDown(): void {
    this.#countIdle();
    this.#plan += 1;
    this.job = undefined;
    this.isUp = false;
    this.#events.onDown();
  }

  #comeUp(firstSeconds?: number): void {
    this.#countIdle();
    Object.assign(this, { isUp: true, isBroken: false, boots: this.boots + 1, bootedAt: this.#time.now });
    this.#schedule(firstSeconds);
    this.#events.onUp();
  }

  /** The next job usually starts at once. Otherwise the machine stays idle for as long as a job would take. */
  #schedule(seconds = this.#jobs.next(this.#random)): void {
    const { now } = this.#time;
    this.#countIdle();
    const getsJob =
      !this.isDrained && !this.isReserved && this.#random() < (this.#jobs.busyShare ?? BUSY_SHARE);
    // Users ask for more time than their jobs need.
    this.job = getsJob
      ? { ends: now + seconds, limit: Math.ceil(now + seconds * (1 + 3 * this.#random())) }
      : undefined;
    if (this.isDrained) this.unusedSince = Math.min(this.unusedSince, now);
    else if (!this.isReserved) this.#later(seconds, () => this.#schedule());
    this.#events.onJob();
  }
}
