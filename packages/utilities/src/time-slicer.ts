/** Long work gets this many milliseconds at a time. With its last step, no stall reaches 20 ms. */
const SLICE_MS = 5;

/** Divides long work into slices of the event loop, so that other work runs in between. */
export class TimeSlicer {
  readonly #sliceMs: number;
  #endMs: number;

  constructor(sliceMs: number = SLICE_MS) {
    this.#sliceMs = sliceMs;
    this.#endMs = performance.now() + sliceMs;
  }

  /** Whether {@link pause} would wait. Tight loops save an await by asking. */
  get isUsedUp(): boolean {
    return performance.now() >= this.#endMs;
  }

  /** Lets other work run if the slice is used up. */
  async pause(): Promise<void> {
    if (!this.isUsedUp) return;
    await new Promise((resolve) => setImmediate(resolve));
    this.restart();
  }

  /** Begins a new slice, after a pause that the caller has made. */
  restart(): void {
    this.#endMs = performance.now() + this.#sliceMs;
  }
}
