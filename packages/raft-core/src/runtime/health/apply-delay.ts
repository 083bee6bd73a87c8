/** Measures how long the oldest committed entry has waited for the state machine. */
export class ApplyDelay {
  /** The commit indexes that are not applied yet, each with the time at which it was first seen. The oldest comes first. */
  readonly #waiting: { readonly index: number; readonly sinceMs: number }[] = [];
  #delayMs = 0;

  /** As of the last `update`. */
  get ms(): number {
    return this.#delayMs;
  }

  update(commitIndex: number, appliedIndex: number, nowMs: number): void {
    const waiting = this.#waiting;
    while (waiting[0] !== undefined && waiting[0].index <= appliedIndex) waiting.shift();
    const newest = waiting.at(-1);
    // A state machine can hang for days, so the records get rarer as they get more.
    const isDue = newest === undefined || nowMs - newest.sinceMs >= waiting.length ** 2;
    if (isDue && commitIndex > (newest?.index ?? appliedIndex))
      waiting.push({ index: commitIndex, sinceMs: nowMs });
    this.#delayMs = nowMs - (waiting[0]?.sinceMs ?? nowMs);
  }
}
