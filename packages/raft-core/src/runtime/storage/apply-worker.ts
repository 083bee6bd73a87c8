import type { Entry, LogIndex, Message, Term } from '../../core/types.ts';
import { describeError, RaftError } from '../errors.ts';
import type { StateMachine } from '../interfaces.ts';
import { entriesSizeBytes } from '../peers/message-size.ts';
import type { Recovered } from './recovery.ts';

function hasLength(results: unknown, length: number): boolean {
  return Array.isArray(results) && results.length === length;
}

function describe(results: unknown): string {
  if (Array.isArray(results)) return `${results.length} results`;
  return results instanceof Promise ? 'a promise' : String(results);
}

export interface ApplyRequest {
  readonly entries: readonly Entry[];
  readonly responses: readonly Message[];
}

/** Called in the order of the entries. */
export interface ApplyWorkerHooks<Result> {
  /** `results` has one item per entry. */
  onResults(entries: readonly Entry[], results: readonly Result[]): void;
  /** Called for an empty entry: a new leader's first one, or one that replaced an invalid membership change. */
  onEmpty(entry: Entry): void;
  /** Called for a committed membership change, which must be applied to the core before this returns. */
  onConfChange(entry: Entry): void;
  /** Everything in `[from, to]` is applied. */
  onApplied(from: LogIndex, to: LogIndex, bytes: number): void;
  onDone(responses: readonly Message[]): void;
}

/**
 * Executes `MsgStorageApply` requests: passes committed entries to the state machine, in order. It applies a limited
 * number per turn, so that a long backlog does not delay heartbeats. A batch ends at a membership change.
 */
export class ApplyWorker<Result> {
  readonly #stateMachine: StateMachine<Result>;
  readonly #hooks: ApplyWorkerHooks<Result>;
  readonly #queue: ApplyRequest[] = [];
  /** Entries of the first request that are already applied. */
  #progress = 0;
  #queuedBytes = 0;
  #appliedIndex: LogIndex;
  #appliedTerm: Term;
  /** The state machine contains the entries up to this one from its own storage. */
  #indexOnDisk: number;
  #whenIdle: (() => void)[] = [];

  constructor(
    stateMachine: StateMachine<Result>,
    { applied, indexOnDisk }: Pick<Recovered, 'applied' | 'indexOnDisk'>,
    hooks: ApplyWorkerHooks<Result>,
  ) {
    this.#stateMachine = stateMachine;
    this.#appliedIndex = applied.index;
    this.#appliedTerm = applied.term;
    this.#indexOnDisk = indexOnDisk;
    this.#hooks = hooks;
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  get appliedTerm(): Term {
    return this.#appliedTerm;
  }

  /** True while the state machine contains entries after `appliedIndex`. A snapshot would then get a wrong index. */
  get isReplaying(): boolean {
    return this.#appliedIndex < this.#indexOnDisk;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get idle(): boolean {
    return this.#queue.length === 0;
  }

  enqueue(request: ApplyRequest): void {
    this.#queue.push(request);
    this.#queuedBytes += entriesSizeBytes(request.entries);
  }

  /** Applies up to `maxEntries` entries and returns the unused rest of that number. Throws `stateMachineFailed`. */
  run(maxEntries: number): number {
    let room = maxEntries;
    for (let request = this.#queue[0]; request !== undefined && room > 0; request = this.#queue[0]) {
      const { entries } = request;
      const from = this.#progress;
      const to = Math.min(entries.length, from + room);
      this.#applyRange(entries, from, to);
      room -= to - from;
      if (to < entries.length) {
        this.#progress = to;
        break;
      }
      this.#queue.shift();
      this.#progress = 0;
      this.#queuedBytes -= entriesSizeBytes(entries);
      this.#hooks.onDone(request.responses);
    }
    if (this.#queue.length === 0 && this.#whenIdle.length > 0) {
      const waiting = this.#whenIdle;
      this.#whenIdle = [];
      for (const resolve of waiting) resolve();
    }
    return room;
  }

  /** Resolves when the queue is empty. Never resolves if the node fails first. */
  untilIdle(): Promise<void> {
    if (this.idle) return Promise.resolve();
    return new Promise((resolve) => {
      this.#whenIdle.push(resolve);
    });
  }

  /** Sets the position after a snapshot has replaced the state machine. */
  restored(index: LogIndex, term: Term): void {
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#indexOnDisk = 0;
  }

  #applyRange(entries: readonly Entry[], from: number, to: number): void {
    let start = from;
    for (let at = from; at < to; at++) {
      const entry = entries[at];
      if (entry === undefined || (entry.type === 'normal' && entry.data.length > 0)) continue;
      this.#applyNormal(entries, start, at);
      if (entry.type === 'normal') this.#hooks.onEmpty(entry);
      else this.#hooks.onConfChange(entry);
      this.#advance([entry]);
      start = at + 1;
    }
    this.#applyNormal(entries, start, to);
  }

  #applyNormal(entries: readonly Entry[], start: number, to: number): void {
    const from = this.isReplaying ? this.#skip(entries, start, to) : start;
    if (from >= to) return;
    const batch = from === 0 && to === entries.length ? entries : entries.slice(from, to);
    const results = this.#callStateMachine(batch);
    this.#advance(batch);
    this.#hooks.onResults(batch, results);
  }

  /** Passes over the entries that the state machine already contains. Returns the position of the next one. */
  #skip(entries: readonly Entry[], from: number, to: number): number {
    const skipped = entries.slice(from, Math.min(to, from + this.#indexOnDisk - this.#appliedIndex));
    this.#stateMachine.skipEntries?.(skipped);
    this.#advance(skipped);
    return from + skipped.length;
  }

  #callStateMachine(batch: readonly Entry[]): readonly Result[] {
    const first = batch[0]?.index ?? 0;
    const doing =
      batch.length === 1 ? `applying entry ${first}` : `applying ${batch.length} entries from ${first} on`;
    let results: readonly Result[];
    try {
      results = this.#stateMachine.apply(batch);
    } catch (error) {
      throw new RaftError('stateMachineFailed', `${doing}: ${describeError(error)}`, error);
    }
    if (!hasLength(results, batch.length)) {
      throw new RaftError(
        'stateMachineFailed',
        `${doing}: apply returned ${describe(results)}; it must return an array with one result per entry, and must not be async`,
      );
    }
    return results;
  }

  #advance(batch: readonly Entry[]): void {
    const [first, last] = [batch[0], batch[batch.length - 1]];
    if (first === undefined || last === undefined) return;
    if (first.index !== this.#appliedIndex + 1) {
      throw new Error(`applying entry ${first.index}: ${this.#appliedIndex + 1} was due`);
    }
    this.#appliedIndex = last.index;
    this.#appliedTerm = last.term;
    this.#hooks.onApplied(first.index, last.index, entriesSizeBytes(batch));
  }
}
