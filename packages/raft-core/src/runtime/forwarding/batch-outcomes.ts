/**
 * Finds out from the applied log what has become of the batches that this member has handed to a leader.
 *
 * An entry with the batch's term at a command's position is that command. Terms ascend in the log, so once an entry of a later term is
 * applied, no further command of the batch can commit. Only then is it safe to send the rest again.
 *
 * A leader can crash before it has named the position. If no entry of its term had the bytes of the first command, none of the batch is
 * committed. Otherwise that entry could also be another member's equal command, and the outcome stays unknown.
 */
import type { Entry, LogIndex, Term } from '../../core/types.ts';
import type { Committed } from '../requests/proposal-tracker.ts';

export interface Verdicts<Write, Result> {
  /** Returns true if a caller still waits for the command. */
  has(write: Write): boolean;
  committed(write: Write, outcome: Committed<Result>): void;
  /** The command is certainly not committed, and never will be. */
  returned(write: Write): void;
  unknown(write: Write, why: string): void;
}

/** A batch whose position is not known yet. Its entries can be applied before the leader's answer arrives. */
interface Unplaced<Write, Result> {
  readonly writes: readonly Write[];
  /** The results of all entries of its term since it has left. */
  readonly results: Map<number, Result>;
  /** The entries up to this index have passed without a record in `results`. */
  blindUpTo: number;
  couldBeCommitted: boolean;
}

/** Bounds the memory while a leader does not answer. */
const RESULTS_MAX = 65_536;
const COVERED = 'this member has received the state without the result';

export class BatchOutcomes<Write extends { readonly data: Uint8Array }, Result> {
  readonly #verdicts: Verdicts<Write, Result>;
  /** The term of all open batches. */
  #term = 0 as Term;
  #isTermOver = false;
  readonly #placed = new Map<number, Write>();
  #unplaced: Unplaced<Write, Result> | undefined;

  constructor(verdicts: Verdicts<Write, Result>) {
    this.#verdicts = verdicts;
  }

  get isEmpty(): boolean {
    return this.#unplaced === undefined && this.#placed.size === 0;
  }

  get awaitsPosition(): boolean {
    return this.#unplaced !== undefined;
  }

  /** True if only the former leader could still decide the last batch. */
  get isInDoubt(): boolean {
    return this.#isTermOver && this.#unplaced !== undefined;
  }

  /** Returns true if the next batch can leave. The batches of an earlier term must be decided first, which keeps the commands in order. */
  allows(term: Term): boolean {
    return this.#unplaced === undefined && (this.#placed.size === 0 || term === this.#term);
  }

  sent(writes: readonly Write[], term: Term): void {
    this.#term = term;
    this.#isTermOver = false;
    this.#unplaced = { writes, results: new Map(), blindUpTo: 0, couldBeCommitted: false };
  }

  /** The last batch is in the leader's log from `firstIndex` on. */
  place(firstIndex: LogIndex): void {
    const batch = this.#takeUnplaced();
    batch?.writes.forEach((write, at) => {
      const index = (firstIndex + at) as LogIndex;
      if (batch.results.has(index))
        this.#verdicts.committed(write, {
          index,
          term: this.#term,
          result: batch.results.get(index) as Result,
        });
      else if (index <= batch.blindUpTo) this.#verdicts.unknown(write, COVERED);
      else if (this.#isTermOver) this.#verdicts.returned(write);
      else if (this.#verdicts.has(write)) this.#placed.set(index, write);
    });
  }

  /** The last batch is not in the log. */
  refuse(): void {
    for (const write of this.#takeUnplaced()?.writes ?? []) this.#verdicts.returned(write);
  }

  /** The last batch will get no answer. */
  abandon(why: string): void {
    for (const write of this.#takeUnplaced()?.writes ?? []) this.#verdicts.unknown(write, why);
  }

  /** Frees the commands whose callers no longer wait. Their entries can stay unapplied for long. */
  prune(): void {
    for (const [index, write] of this.#placed) if (!this.#verdicts.has(write)) this.#placed.delete(index);
  }

  applied({ index, term, data }: Entry, result: Result): void {
    if (term !== this.#term) return this.passed(term);
    const write = this.#placed.get(index);
    if (write !== undefined) {
      this.#placed.delete(index);
      return this.#verdicts.committed(write, { index, term, result });
    }
    const batch = this.#unplaced;
    if (batch === undefined) return;
    batch.couldBeCommitted ||= areEqual(data, batch.writes[0]?.data);
    if (batch.results.size < RESULTS_MAX) batch.results.set(index, result);
    else batch.blindUpTo = index;
  }

  /** The state machine has reached an entry of this term. */
  passed(term: Term): void {
    if (term <= this.#term || this.#isTermOver) return;
    this.#isTermOver = true;
    for (const write of this.#placed.values()) this.#verdicts.returned(write);
    this.#placed.clear();
    if (this.#unplaced?.couldBeCommitted === false) this.refuse();
  }

  coveredBySnapshot(upTo: LogIndex, term: Term): void {
    if (term < this.#term || this.#isTermOver) return;
    for (const [index, write] of this.#placed) {
      if (index > upTo) break;
      this.#placed.delete(index);
      this.#verdicts.unknown(write, COVERED);
    }
    if (this.#unplaced !== undefined)
      Object.assign(this.#unplaced, { blindUpTo: upTo, couldBeCommitted: true });
    this.passed(term);
  }

  #takeUnplaced(): Unplaced<Write, Result> | undefined {
    const batch = this.#unplaced;
    this.#unplaced = undefined;
    return batch;
  }
}

function areEqual(one: Uint8Array, other: Uint8Array | undefined): boolean {
  return one.length === other?.length && one.every((byte, at) => byte === other[at]);
}
