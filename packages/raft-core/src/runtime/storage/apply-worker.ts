import type { Entry, LogIndex, Message, Term } from '../../core/types.ts';
import { describeError, RaftError } from '../errors.ts';
import type { AsyncStateMachine } from '../interfaces.ts';
import { entriesSizeBytes } from '../peers/message-size.ts';
import { toRaftError } from '../refusal.ts';
import { isPromise, type TakenSnapshot } from './machine-snapshot.ts';
import type { Recovered } from './recovery.ts';

const isCommand = (entry: Entry | undefined): boolean => entry?.type === 'normal' && entry.data.length > 0;

function failed(batch: readonly Entry[], problem: string, cause?: unknown): RaftError {
  const first = batch[0]?.index ?? 0;
  const what = batch.length === 1 ? `entry ${first}` : `${batch.length} entries from ${first} on`;
  return new RaftError('stateMachineFailed', `applying ${what}: ${problem}`, cause);
}

/** Returns a request like `model` for other entries. */
function requestFor(entries: readonly Entry[], model: ApplyRequest): ApplyRequest {
  return { entries, responses: model.responses.map((response) => ({ ...response, entries })) };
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
  /** Called with the responses for the entries that were applied since the last call. */
  onDone(responses: readonly Message[]): void;
  /** Called when a promise of the state machine has settled, so that `run` can continue. */
  onResumed(): void;
  onFailure(error: RaftError): void;
}

/**
 * Executes `MsgStorageApply` requests: passes committed entries to the state machine, in order. It applies a limited
 * number per turn, so that a long backlog does not delay heartbeats. A batch ends at a membership change.
 *
 * It pauses while a promise of `apply` or `snapshot` is pending. The entries that arrive meanwhile become one batch.
 *
 * The core reads the log after the last entry that it knows as applied, but snapshots and compaction follow
 * `appliedIndex`. So the core must get a `report` before it steps anything else, also in the middle of a request.
 */
export class ApplyWorker<Result> {
  readonly #stateMachine: AsyncStateMachine<Result>;
  readonly #hooks: ApplyWorkerHooks<Result>;
  #queue: ApplyRequest[] = [];
  /** Entries of the first request that are already applied. */
  #progress = 0;
  /** Entries of the first request that the core knows as applied. */
  #reported = 0;
  #queuedBytes = 0;
  #appliedIndex: LogIndex;
  #appliedTerm: Term;
  /** The state machine contains the entries up to this one from its own storage. */
  #indexOnDisk: number;
  readonly #whenIdle: { resolve(): void; reject(error: RaftError): void }[] = [];
  #isPaused = false;
  readonly #whenResumed: (() => void)[] = [];
  #halted: RaftError | undefined;
  /** After a rejection of `apply`, the state machine can be in the middle of an entry. */
  #failure: RaftError | undefined;

  constructor(
    stateMachine: AsyncStateMachine<Result>,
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

  /** True if `run` has something to do. */
  get canRun(): boolean {
    return this.#queue.length > 0 && !this.#isPaused && this.#halted === undefined;
  }

  enqueue(request: ApplyRequest): void {
    this.#queue.push(request);
    this.#queuedBytes += entriesSizeBytes(request.entries);
  }

  /** Applies up to `maxEntries` entries and returns the unused rest of that number. Throws `stateMachineFailed`. */
  run(maxEntries: number): number {
    let room = maxEntries;
    for (let request = this.#queue[0]; request !== undefined && this.canRun; request = this.#queue[0]) {
      const from = this.#progress;
      if (from === request.entries.length) {
        this.report();
        this.#queue.shift();
        this.#progress = 0;
        this.#reported = 0;
      } else if (room > 0) {
        room -= this.#applyNext(request.entries, from, Math.min(request.entries.length, from + room));
      } else break;
    }
    if (this.#queue.length === 0) while (this.#whenIdle.length > 0) this.#whenIdle.pop()?.resolve();
    return room;
  }

  /** Calls `onDone` for the entries that were applied since the last report, if there are any. */
  report(): void {
    const request = this.#queue[0];
    if (request === undefined || this.#reported === this.#progress) return;
    const isWhole = this.#progress - this.#reported === request.entries.length;
    const part = isWhole
      ? request
      : requestFor(request.entries.slice(this.#reported, this.#progress), request);
    this.#reported = this.#progress;
    this.#queuedBytes -= entriesSizeBytes(part.entries);
    this.#hooks.onDone(part.responses);
  }

  /** Resolves when the queue is empty. Rejects if the node stops first. */
  untilIdle(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#queue.length === 0) resolve();
      else if (this.#halted !== undefined) reject(this.#halted);
      else this.#whenIdle.push({ resolve, reject });
    });
  }

  /** Starts no further batch. */
  halt(error: RaftError): void {
    this.#halted = error;
    for (const waiting of this.#whenIdle.splice(0)) waiting.reject(error);
  }

  /** Starts `work` when no promise of the state machine is pending: at once, or before the next batch. */
  async betweenBatches<Value>(work: () => Promise<Value>): Promise<Value> {
    if (this.#failure !== undefined) throw this.#failure;
    if (!this.#isPaused) return await work();
    return await new Promise((resolve) => this.#whenResumed.push(() => resolve(this.betweenBatches(work))));
  }

  /** Takes a snapshot of the state machine. Call it from `betweenBatches` or `onEmpty`. */
  snapshot(): TakenSnapshot {
    const taken = this.#stateMachine.snapshot();
    if (!isPromise(taken)) return taken;
    // A query builder would run again for each call of `then`.
    const promise = Promise.resolve(taken);
    this.#isPaused = true;
    promise.then(this.#resume, this.#resume);
    return promise;
  }

  /** Sets the position after a snapshot has replaced the state machine. */
  restored(index: LogIndex, term: Term): void {
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#indexOnDisk = 0;
  }

  /** Begins one batch of commands, or applies one other entry. Returns the number of entries. */
  #applyNext(entries: readonly Entry[], from: number, limit: number): number {
    const first = entries[from];
    if (first !== undefined && !isCommand(first)) {
      if (first.type === 'normal') this.#hooks.onEmpty(first);
      else this.#hooks.onConfChange(first);
      this.#advance([first]);
      return 1;
    }
    const end = this.isReplaying ? Math.min(limit, from + this.#indexOnDisk - this.#appliedIndex) : limit;
    let to = from + 1;
    while (to < end && isCommand(entries[to])) to++;
    const batch = to - from === entries.length ? entries : entries.slice(from, to);
    if (this.isReplaying) {
      this.#stateMachine.skipEntries?.(batch);
      this.#advance(batch);
    } else this.#apply(batch);
    return batch.length;
  }

  #apply(batch: readonly Entry[]): void {
    let results: unknown;
    try {
      results = this.#stateMachine.apply(batch);
    } catch (error) {
      throw failed(batch, describeError(error), error);
    }
    if (Array.isArray(results) || !isPromise(results)) this.#finish(batch, results);
    else void this.#finishLater(batch, results);
  }

  async #finishLater(batch: readonly Entry[], promise: PromiseLike<unknown>): Promise<void> {
    this.#isPaused = true;
    let hasResolved = false;
    try {
      const results = await promise;
      hasResolved = true;
      this.#finish(batch, results);
    } catch (error) {
      this.#failure = hasResolved ? toRaftError(error) : failed(batch, describeError(error), error);
      this.#hooks.onFailure(this.#failure);
    }
    this.#resume();
  }

  #finish(batch: readonly Entry[], results: unknown): void {
    if (!Array.isArray(results) || results.length !== batch.length) {
      const found = Array.isArray(results) ? `${results.length} results` : String(results);
      throw failed(batch, `apply returned ${found}; it must return an array with one result per entry`);
    }
    this.#advance(batch);
    this.#hooks.onResults(batch, results as readonly Result[]);
  }

  readonly #resume = (): void => {
    this.#isPaused = false;
    const [first, second] = this.#queue;
    if (first !== undefined && second !== undefined) {
      // A busy node merges again and again, so the reported entries must leave the request.
      const merged = this.#queue.flatMap(({ entries }) => entries).slice(this.#reported);
      this.#queue = [requestFor(merged, first)];
      this.#progress -= this.#reported;
      this.#reported = 0;
    }
    for (const work of this.#whenResumed.splice(0)) work();
    this.#hooks.onResumed();
  };

  #advance(batch: readonly Entry[]): void {
    const [first, last] = [batch[0], batch[batch.length - 1]];
    if (first === undefined || last === undefined) return;
    if (first.index !== this.#appliedIndex + 1) {
      throw new Error(`applying entry ${first.index}: ${this.#appliedIndex + 1} was due`);
    }
    this.#progress += batch.length;
    this.#appliedIndex = last.index;
    this.#appliedTerm = last.term;
    this.#hooks.onApplied(first.index, last.index, entriesSizeBytes(batch));
  }
}
