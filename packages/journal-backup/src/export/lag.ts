/** Measures how far the export is behind, in entries and in time. */

/** Interval between samples, in milliseconds. It is the precision of the lag. */
const SAMPLE_MS = 50;
/** Beyond this number, every second sample is removed, so a long failure needs no more memory. */
const SAMPLES_MAX = 8_192;

export class LagClock {
  readonly #ageMs: (index: number) => number;
  /** Each sample contains the time at which the applied index became larger than in the sample before. Ascending. */
  #samples: { readonly index: number; readonly atMs: number }[] = [];
  #exported = 0;
  #applied = 0;
  #inherited = 0;

  /** `ageMs` returns the age of the first command from an index, or 0 if unknown. */
  constructor(ageMs: (index: number) => number) {
    this.#ageMs = ageMs;
  }

  /**
   * Call it when this member starts to export. The applied entries can be much older, because another leader has
   * acknowledged them.
   */
  began(): void {
    this.#inherited = this.#applied;
  }

  /** Records that entries up to `index` are applied at `nowMs`, which is monotonic. */
  applied(index: number, nowMs: number): void {
    if (index <= this.#applied) return;
    this.#applied = index;
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.atMs < SAMPLE_MS) return;
    this.#samples.push({ index, atMs: nowMs });
    if (this.#samples.length > SAMPLES_MAX)
      this.#samples = this.#samples.filter((_sample, at) => at % 2 === 0);
  }

  /** Records that entries up to `index` can be restored. */
  exported(index: number): void {
    this.#exported = index;
    // A sample covers the entries up to the next one.
    while ((this.#samples[1]?.index ?? Infinity) <= index + 1) this.#samples.shift();
    if (index >= this.#applied) this.#samples = [];
  }

  get entries(): number {
    return Math.max(0, this.#applied - this.#exported);
  }

  /** Returns the age of the oldest entry that is not exported, or 0 if there is none. */
  seconds(nowMs: number): number {
    if (this.entries === 0) return 0;
    const here = nowMs - (this.#samples[0]?.atMs ?? nowMs);
    const elsewhere = this.#exported < this.#inherited ? this.#ageMs(this.#exported + 1) : 0;
    return Math.max(0, here, elsewhere) / 1_000;
  }
}
