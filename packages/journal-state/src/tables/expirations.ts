import { LargeMap } from '../past/large.ts';

interface Due {
  readonly sequence: number;
  /** Milliseconds since 1970. */
  readonly dueMs: number;
}

const isBefore = (a: Due, b: Due): boolean =>
  a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.sequence < b.sequence);

/** Entries with a TTL that has not ended. A binary heap with the earliest end at the top. */
export class ExpirationQueue {
  readonly #pending = new LargeMap<number, Due>();
  /** Can still contain removed entries. They are dropped when they reach the top. */
  readonly #heap: Due[] = [];

  get size(): number {
    return this.#pending.size;
  }

  /** Adds an entry whose TTL ends at `dueMs`, in milliseconds since 1970. */
  add(sequence: number, dueMs: number): void {
    const due = { sequence, dueMs };
    this.#pending.set(sequence, due);
    let at = this.#heap.length;
    for (let parent = (at - 1) >> 1; at > 0; parent = (at - 1) >> 1) {
      const above = this.#heap[parent];
      if (above === undefined || isBefore(above, due)) break;
      this.#heap[at] = above;
      at = parent;
    }
    this.#heap[at] = due;
  }

  /** Returns when the TTL of the entry ends, or undefined if it has none or it has ended. */
  dueMs(sequence: number): number | undefined {
    return this.#pending.get(sequence)?.dueMs;
  }

  /** Removes an entry whose TTL has ended. */
  remove(sequence: number): void {
    this.#pending.delete(sequence);
    for (let top = this.#heap[0]; top !== undefined && !this.#pending.has(top.sequence); top = this.#heap[0])
      this.#pop();
  }

  /** When the next TTL ends, in milliseconds since 1970. */
  get nextDueMs(): number | undefined {
    return this.#heap[0]?.dueMs;
  }

  /**
   * Returns the entries whose TTL has ended by `nowMs`, sorted by time, then by sequence. The cost depends only on the
   * number of results.
   */
  dueAt(nowMs: number): readonly number[] {
    const found: Due[] = [];
    const visit = [0];
    for (let at = visit.pop(); at !== undefined; at = visit.pop()) {
      const due = this.#heap[at];
      if (due === undefined || due.dueMs > nowMs) continue;
      if (this.#pending.has(due.sequence)) found.push(due);
      visit.push(2 * at + 1, 2 * at + 2);
    }
    return found.sort((a, b) => (isBefore(a, b) ? -1 : 1)).map((due) => due.sequence);
  }

  /** Moves the ends of the entries from `first` on back by `byMs`. @internal */
  moveBack(first: number, byMs: number): void {
    const all = [...this.#pending.values()];
    this.#heap.length = 0;
    for (const { sequence, dueMs } of all)
      this.add(sequence, sequence < first ? dueMs : Math.max(0, dueMs - byMs));
  }

  capturePresent(): Iterable<Due> {
    return [...this.#pending.values()];
  }

  restorePresent({ sequence, dueMs }: Due): void {
    this.add(sequence, dueMs);
  }

  #pop(): void {
    const last = this.#heap.pop();
    if (last === undefined || this.#heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = this.#heap[2 * at + 1];
      const right = this.#heap[2 * at + 2];
      const least = left !== undefined && right !== undefined && isBefore(right, left) ? right : left;
      if (least === undefined || isBefore(last, least)) break;
      this.#heap[at] = least;
      at = least === left ? 2 * at + 1 : 2 * at + 2;
    }
    this.#heap[at] = last;
  }
}
