/** Tells lasting conditions from passing ones, such as a lost member from one that restarts. */
export class Durations<Key> {
  #sinceMs = new Map<Key, number>();

  /** Records which conditions hold now. Returns those that have held at every call for `minimumMs`, each with its start. */
  lasting(present: readonly Key[], nowMs: number, minimumMs: number): ReadonlyMap<Key, number> {
    this.#sinceMs = new Map(present.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]));
    return new Map([...this.#sinceMs].filter(([, sinceMs]) => nowMs - sinceMs >= minimumMs));
  }
}
