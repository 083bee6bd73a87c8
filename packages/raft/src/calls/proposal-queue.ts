import { isRaftError, OverloadedError, RaftError } from '@pact-journal/raft-core';
import type { Committed, Entry } from '@pact-journal/raft-core';
import { defaultLimits } from '@pact-journal/raft-grpc';
import { doubled } from '@pact-journal/utilities/internal/timing';
import { encodeProposal } from '../proposal-filter.ts';
import type { ProposalNumber } from '../proposal-filter.ts';
import { hasEnded, InterruptedError } from './failures.ts';
import { TIMEOUT_MS, waitUntil, watchWait } from './waiting.ts';
import type { WaitingOptions } from './waiting.ts';

/** How proposals reach the leader. */
export interface ProposalRoute {
  /**
   * Resolves when the leader has committed all of them. It must accept none after one that it refuses. Fails with
   * `invalidArgument` if it refuses one for good.
   */
  readonly deliver: (batch: readonly Uint8Array[]) => Promise<void>;
  /** Returns why a call can take so long. */
  readonly explain: () => string;
  /** Describes a local state machine that hangs. Proposals then wait for it, and not for a majority. */
  readonly stall?: () => string | undefined;
  /** Returns true if the state contains a proposal whose result is not known here. */
  readonly hasApplied: (proposal: ProposalNumber) => boolean;
}

export interface QueueOptions extends WaitingOptions {
  readonly timeoutMs?: number;
  /** Passes all waiting proposals, and ignores the limits. For the few that keep locks alive. */
  readonly isUrgent?: boolean;
}

/** Lets a proposal, which must be JSON, share an entry with its neighbours. The result of that entry is an array. */
export interface Sharing {
  /** An entry has each subject once. */
  readonly subject: string;
  /** Returns the command for a list of commands with commas between them. */
  readonly join: (list: string) => string;
}

/** The content of one entry. It never changes, so its number protects all its proposals against repeats. */
interface Parcel<Result> {
  readonly number: number;
  readonly data: Uint8Array | string;
  /** A proposal that has ended leaves a hole. */
  readonly proposals: (Pending<Result> | undefined)[];
  open: number;
}

interface Pending<Result> {
  readonly data: Uint8Array | string;
  readonly sharing: Sharing | undefined;
  /** Undefined before the first delivery. */
  parcel: Parcel<Result> | undefined;
  /** Its place in the parcel. */
  at: number;
  /** The next proposal that waits. */
  next: Pending<Result> | undefined;
  previous: Pending<Result> | undefined;
  readonly sizeBytes: number;
  readonly timeoutMs: number;
  readonly deadline: number;
  readonly resolve: (committed: Committed<Result>) => void;
  readonly reject: (error: unknown) => void;
  unwatch: (() => void) | undefined;
}

const MIB = 1024 * 1024;
/** Memory per proposal besides its data. */
const OVERHEAD_BYTES = 512;
/** So much is on its way at most. More would only delay heartbeats and urgent proposals. */
const WINDOW = { count: 2048, bytes: 2 * MIB };
const BATCH_BYTES = MIB;
/** No shared entry is larger. A character has up to three bytes. */
export const SHARED_BYTES_MAX = 64 * 1024;
const SHARED_LENGTH_MAX = SHARED_BYTES_MAX / 4;
const RETRY_MIN_MS = 50;
const RETRY_MAX_MS = 500;
/** Timeouts are checked together, at most this often. */
const EXPIRY_INTERVAL_MS = 20;

/**
 * The proposals of one process, on a leader, a follower or a client. They wait in their order, and leave in batches. A
 * proposal is repeated until this process has applied it, and `ProposalFilter` passes it to the state machine once.
 *
 * One batch is on its way at a time. It has consecutive numbers, and declares all lower ones as answered. So proposals
 * apply in their order, however batches are delayed, repeated or cut short.
 */
export class ProposalQueue<Result> {
  readonly #route: ProposalRoute;
  readonly #sender: string;
  readonly #maxBytes: number;
  /** The waiting proposals are a linked list, because any of them can be aborted. */
  #first: Pending<Result> | undefined;
  #last: Pending<Result> | undefined;
  readonly #urgent = new Set<Pending<Result>>();
  /** The proposals that are on their way, by number, the oldest first. */
  readonly #sent = new Map<number, Parcel<Result>>();
  #bytes = 0;
  #sentCount = 0;
  #sentBytes = 0;
  #lastNumber = 0;
  /** The last number of the batch that is on its way. */
  #deliveredUpTo = 0;
  /** Proposals up to this number leave one by one. */
  #singlyUpTo = 0;
  /** Counts the deliveries. Only the failure of the last one matters. */
  #round = 0;
  #isScheduled = false;
  #retry: NodeJS.Timeout | undefined;
  #retries = 0;
  #expiry: NodeJS.Timeout | undefined;
  #expiresAt = Infinity;
  #end: RaftError | undefined;
  #onProgress: (() => void) | undefined;

  /** `sender` is a random name of this process. */
  constructor(route: ProposalRoute, sender: string, maxBytes: number) {
    this.#route = route;
    this.#sender = sender;
    this.#maxBytes = maxBytes;
  }

  /** Resolves when the command is committed and applied in this process. Keeps `data`. */
  propose(
    data: Uint8Array | string,
    options: QueueOptions = {},
    sharing?: Sharing,
  ): Promise<Committed<Result>> {
    return new Promise((resolve, reject) => {
      const { timeoutMs = TIMEOUT_MS, isUrgent = false } = options;
      const sizeBytes = data.length + OVERHEAD_BYTES;
      options.signal?.throwIfAborted();
      if (this.#end !== undefined) throw this.#end;
      if (!isUrgent && this.#bytes > 0 && this.#bytes + sizeBytes > this.#maxBytes)
        throw new OverloadedError('proposing', this.#bytes, this.#maxBytes, 'bytes');
      const pending: Pending<Result> = {
        data,
        sharing,
        parcel: undefined,
        at: 0,
        next: undefined,
        previous: undefined,
        sizeBytes,
        timeoutMs,
        deadline: performance.now() + timeoutMs,
        resolve,
        reject,
        unwatch: undefined,
      };
      pending.unwatch = watchWait(options, this.#why, (reason) => this.#fail(pending, reason));
      this.#bytes += sizeBytes;
      if (isUrgent) this.#urgent.add(pending);
      else this.#append(pending);
      this.#expireAt(pending.deadline);
      this.#schedule();
    });
  }

  /** Called when the state machine has applied a proposal. */
  applied({ sender, number }: ProposalNumber, { index, term }: Entry, result: Result): void {
    const proposals = sender === this.#sender ? this.#sent.get(number)?.proposals : undefined;
    if (proposals === undefined) return;
    this.#retries = 0;
    const results = (proposals.length === 1 ? [result] : result) as readonly Result[];
    for (const pending of proposals) {
      if (pending === undefined) continue;
      this.#remove(pending);
      pending.resolve({ index, term, result: results[pending.at] as Result });
    }
  }

  /** Called when this process has received its state as a snapshot, which contains no results. */
  restored(): void {
    const what = 'the proposal was applied, but this process received the state without its result';
    for (const [number, parcel] of this.#sent)
      if (this.#route.hasApplied({ sender: this.#sender, number, answered: 0 }))
        this.#failAll(parcel, new RaftError('outcomeUnknown', `proposing: ${what}; read the state`));
  }

  /** Repeats all proposals that are on their way. Call it when the leader or the way to it has changed. */
  repeat(): void {
    clearTimeout(this.#retry);
    this.#retry = undefined;
    this.#round += 1;
    this.#deliveredUpTo = 0;
    this.#schedule();
  }

  /** Resolves when no proposal is left, if none has ended for `patienceMs`, or after an abort or the usual timeout. */
  async emptied(patienceMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#bytes === 0) return;
    const deadline = performance.now() + TIMEOUT_MS;
    await waitUntil<void>({ signal }, this.#why, (resolve) => {
      const timer = setTimeout(resolve, patienceMs);
      this.#onProgress = () =>
        this.#bytes === 0 || performance.now() > deadline ? resolve() : timer.refresh();
      return () => {
        clearTimeout(timer);
        this.#onProgress = undefined;
      };
    }).catch(() => undefined);
  }

  /** Fails all proposals, now and later. */
  close(error: RaftError): void {
    this.#end ??= error;
    clearTimeout(this.#retry);
    clearTimeout(this.#expiry);
    const interrupted = new InterruptedError(error);
    for (const pending of this.#all())
      this.#fail(pending, pending.parcel === undefined ? error : interrupted);
  }

  readonly #why = (): string => {
    const queued = this.#first === undefined ? '' : `; ${this.#bytes} bytes of proposals are queued`;
    return (
      this.#route.stall?.() ?? `waiting for a majority to store a proposal: ${this.#route.explain()}${queued}`
    );
  };

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      const [oldest = Infinity] = this.#sent.keys();
      if (this.#retry !== undefined || oldest <= this.#deliveredUpTo) return;
      this.#takeWaiting();
      void this.#deliver();
    });
  }

  /** Gives numbers to as many proposals as fit into the window. */
  #takeWaiting(): void {
    const take = (first: Pending<Result>): void => {
      const proposals = withNeighbours(first);
      const list = proposals.length === 1 ? undefined : proposals.map(({ data }) => data as string).join();
      const data = (list && first.sharing?.join(list)) ?? first.data;
      const parcel = { number: (this.#lastNumber += 1), data, proposals, open: proposals.length };
      this.#sent.set(parcel.number, parcel);
      this.#sentCount += proposals.length;
      proposals.forEach((pending, at) => {
        this.#unlink(pending);
        pending.parcel = parcel;
        pending.at = at;
        this.#sentBytes += pending.sizeBytes;
      });
    };
    this.#urgent.forEach(take);
    while (this.#first !== undefined && this.#sentCount < WINDOW.count && this.#sentBytes < WINDOW.bytes)
      take(this.#first);
  }

  /** Ends before the gap that an aborted proposal has left, because an earlier batch can still contain it. */
  #encodeBatch(first: number): readonly Uint8Array[] {
    const batch: Uint8Array[] = [];
    let bytes = 0;
    for (const { number, data } of this.#sent.values()) {
      if (number !== first + batch.length) break;
      const entry = encodeProposal({ sender: this.#sender, number, answered: first - 1 }, data);
      bytes += entry.length;
      if (batch.length > 0 && (bytes > BATCH_BYTES || number <= this.#singlyUpTo)) break;
      batch.push(entry);
    }
    return batch;
  }

  /** The results arrive with the log. */
  async #deliver(): Promise<void> {
    const [first] = this.#sent.values();
    if (first === undefined) return;
    const batch = this.#encodeBatch(first.number);
    const sizeBytes = batch[0]?.length ?? 0;
    if (sizeBytes > defaultLimits.maxEntryBytes) return this.#failAll(first, tooLarge(sizeBytes));
    const round = (this.#round += 1);
    this.#deliveredUpTo = first.number + batch.length - 1;
    try {
      await this.#route.deliver(batch);
    } catch (error) {
      if (hasEnded(error)) return this.close(error);
      if (round !== this.#round) return;
      if (!isRaftError(error, 'invalidArgument')) return this.#retryLater();
      // One of them is refused, or the leader is of a version that takes no batches.
      if (batch.length > 1) this.#singlyUpTo = this.#deliveredUpTo;
      else this.#failAll(first, error);
      this.repeat();
    }
  }

  #retryLater(): void {
    if (this.#retry !== undefined || this.#end !== undefined) return;
    this.#retries += 1;
    this.#retry = setTimeout(() => this.repeat(), doubled(this.#retries, RETRY_MIN_MS, RETRY_MAX_MS));
  }

  #expireAt(deadline: number): void {
    if (deadline >= this.#expiresAt) return;
    this.#expiresAt = deadline;
    clearTimeout(this.#expiry);
    const delayMs = Math.max(deadline - performance.now(), EXPIRY_INTERVAL_MS);
    this.#expiry = setTimeout(() => this.#expire(), delayMs).unref();
  }

  #expire(): void {
    const now = performance.now();
    const errors = new Map<number, RaftError>();
    let next = Infinity;
    for (const pending of this.#all()) {
      const { deadline, timeoutMs } = pending;
      if (deadline > now) {
        next = Math.min(next, deadline);
        continue;
      }
      const error = errors.get(timeoutMs) ?? timedOut(timeoutMs, this.#route.explain());
      errors.set(timeoutMs, error);
      this.#fail(pending, error);
    }
    this.#expiresAt = Infinity;
    this.#expireAt(next);
  }

  #all(): readonly Pending<Result>[] {
    const sent = [...this.#sent.values()].flatMap(({ proposals }) => proposals);
    const all = [...sent.filter((pending) => pending !== undefined), ...this.#urgent];
    for (let pending = this.#first; pending !== undefined; pending = pending.next) all.push(pending);
    return all;
  }

  #failAll({ proposals }: Parcel<Result>, error: unknown): void {
    for (const pending of proposals) if (pending !== undefined) this.#fail(pending, error);
  }

  #fail(pending: Pending<Result>, error: unknown): void {
    this.#remove(pending);
    pending.reject(error);
  }

  #remove(pending: Pending<Result>): void {
    pending.unwatch?.();
    this.#bytes -= pending.sizeBytes;
    const { parcel } = pending;
    if (parcel === undefined) this.#unlink(pending);
    else {
      parcel.proposals[pending.at] = undefined;
      if ((parcel.open -= 1) === 0) this.#sent.delete(parcel.number);
      this.#sentCount -= 1;
      this.#sentBytes -= pending.sizeBytes;
    }
    if (this.#bytes > 0) this.#schedule();
    this.#onProgress?.();
  }

  #append(pending: Pending<Result>): void {
    pending.previous = this.#last;
    if (this.#last === undefined) this.#first = pending;
    else this.#last.next = pending;
    this.#last = pending;
  }

  #unlink(pending: Pending<Result>): void {
    if (this.#urgent.delete(pending)) return;
    const { previous, next } = pending;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    pending.previous = pending.next = undefined;
  }
}

/** Returns a waiting proposal, and the next ones that can share its entry. */
function withNeighbours<Result>(first: Pending<Result>): Pending<Result>[] {
  const proposals = [first];
  if (first.sharing === undefined || first.next === undefined) return proposals;
  const subjects = new Set([first.sharing.subject]);
  let { length } = first.data;
  for (let next: Pending<Result> | undefined = first.next; next?.sharing !== undefined; next = next.next) {
    length += next.data.length + 1;
    if (length > SHARED_LENGTH_MAX || subjects.add(next.sharing.subject).size === proposals.length) break;
    proposals.push(next);
  }
  return proposals;
}

function timedOut(timeoutMs: number, why: string): RaftError {
  return new RaftError('outcomeUnknown', `proposing: no result after ${timeoutMs} ms; ${why}`);
}

function tooLarge(sizeBytes: number): RaftError {
  const limit = `the limit of ${defaultLimits.maxEntryBytes} bytes`;
  return new RaftError(
    'invalidArgument',
    `proposing: an entry of ${sizeBytes} bytes is larger than ${limit}`,
  );
}
