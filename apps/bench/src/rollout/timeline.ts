const EPOCH_MS = Date.UTC(2026, 0, 1);

/** Returns the journal's time at a simulated second, in ms since 1970. */
export const clockMs = (seconds: number): number => EPOCH_MS + seconds * 1000;

/** Simulated time, in whole seconds. */
export class SimulatedTime {
  now = 0;
  readonly #due = new Map<number, (() => void)[]>();

  /** Work never runs within the current second. */
  after(seconds: number, work: () => void): void {
    const time = this.now + Math.max(1, Math.ceil(seconds));
    const list = this.#due.get(time);
    if (list === undefined) this.#due.set(time, [work]);
    else list.push(work);
  }

  advance(): void {
    this.now += 1;
    const list = this.#due.get(this.now);
    if (list === undefined) return;
    this.#due.delete(this.now);
    for (const work of list) work();
  }
}
