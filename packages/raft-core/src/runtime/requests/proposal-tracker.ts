import type { Entry, LogIndex, Term } from '../../core/types.ts';
import { describeTimeout, OverloadedError, RaftError, type Explain } from '../errors.ts';
import type { Clock } from '../interfaces.ts';
import { undecided } from '../refusal.ts';

/** The result of a committed and applied proposal. */
export interface Committed<Result> {
  /** Index of the entry. */
  readonly index: LogIndex;
  /** Term of the entry. */
  readonly term: Term;
  /** The result of `StateMachine.apply`. */
  readonly result: Result;
}

export interface PendingProposal<Result> {
  readonly data: Uint8Array;
  readonly proposedAt: number;
  readonly resolve: (outcome: Committed<Result>) => void;
  readonly reject: (error: RaftError) => void;
  term: Term;
  /** 0 before the proposal is in the log, -1 when it is done. */
  index: number;
  unlisten: (() => void) | undefined;
}

const DONE = -1;

/** Memory per pending proposal besides its data. It makes the limit in bytes effective for small proposals too. */
export const PROPOSAL_OVERHEAD_BYTES = 512;

/**
 * Proposals of this size are sent at once, so that followers can start to write them. Smaller batches would cost more
 * overhead than they save.
 */
const MANY_BYTES = 96 * 1024;

/**
 * Tracks the proposals of this node until their outcome is known. The entry that is applied at the proposal's index
 * decides: if it has the same term, the proposal was committed; otherwise it never will be. This also holds after a
 * change of leader, so losing the leadership alone decides nothing.
 */
export class ProposalTracker<Result> {
  readonly #clock: Clock;
  readonly #maxBytes: number;
  readonly #timeoutMs: number;
  readonly #onApplied: ((durationMs: number) => void) | undefined;
  #waiting: PendingProposal<Result>[] = [];
  #waitingBytes = 0;
  /** By index. The indexes in a term ascend, so the oldest proposals come first. */
  readonly #inLog = new Map<number, PendingProposal<Result>>();
  #pendingBytes = 0;

  constructor(
    clock: Clock,
    limits: { readonly maxBytes: number; readonly timeoutMs: number },
    onApplied?: (durationMs: number) => void,
  ) {
    this.#clock = clock;
    this.#maxBytes = limits.maxBytes;
    this.#timeoutMs = limits.timeoutMs;
    this.#onApplied = onApplied;
  }

  /** Bytes of all pending proposals, with {@link PROPOSAL_OVERHEAD_BYTES} for each. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  get pendingCount(): number {
    return this.#waiting.length + this.#inLog.size;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** True if the queued proposals should be sent now. */
  get shouldSendNow(): boolean {
    return this.#waitingBytes >= MANY_BYTES;
  }

  /** Returns the error for a proposal that would exceed the limit. */
  overloadBy(data: Uint8Array): OverloadedError | undefined {
    const bytes = this.#pendingBytes;
    if (bytes === 0 || bytes + data.length + PROPOSAL_OVERHEAD_BYTES <= this.#maxBytes) return undefined;
    return new OverloadedError('proposing', bytes, this.#maxBytes, 'bytes');
  }

  /** Queues a proposal. Rejects with `overloaded` at the limit. */
  submit(data: Uint8Array, signal: AbortSignal | undefined): Promise<Committed<Result>> {
    const overload = this.overloadBy(data);
    if (overload !== undefined) return Promise.reject(overload);
    if (signal?.aborted === true) return Promise.reject(aborted(signal));
    this.#pendingBytes += data.length + PROPOSAL_OVERHEAD_BYTES;
    return new Promise((resolve, reject) => {
      const proposal: PendingProposal<Result> = {
        data,
        proposedAt: this.#clock.now(),
        resolve,
        reject,
        term: 0 as Term,
        index: 0,
        unlisten: undefined,
      };
      this.#waiting.push(proposal);
      this.#waitingBytes += data.length;
      if (signal !== undefined) this.#listen(proposal, signal);
    });
  }

  /** Removes and returns the queued proposals. */
  takeWaiting(): readonly PendingProposal<Result>[] {
    const batch = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    return batch.some((proposal) => proposal.index === DONE)
      ? batch.filter((proposal) => proposal.index !== DONE)
      : batch;
  }

  /** Records that the batch is in the log from `firstIndex` on. */
  appended(batch: readonly PendingProposal<Result>[], firstIndex: number, term: Term): void {
    let index = firstIndex;
    for (const proposal of batch) {
      proposal.index = index;
      proposal.term = term;
      const former = this.#inLog.get(index);
      // The local log has dropped the older entry, but another node may still have it.
      if (former !== undefined) this.#fail(former, unknown('another entry took its place in the local log'));
      this.#inLog.set(index, proposal);
      index++;
    }
  }

  refused(batch: readonly PendingProposal<Result>[], error: RaftError): void {
    for (const proposal of batch) this.#fail(proposal, error);
  }

  applied(entries: readonly Entry[], results: readonly Result[]): void {
    if (this.#inLog.size === 0) return;
    for (let at = 0; at < entries.length; at++) {
      const entry = entries[at];
      if (entry === undefined) continue;
      const proposal = this.#inLog.get(entry.index);
      if (proposal === undefined) continue;
      if (proposal.term !== entry.term) {
        this.#fail(proposal, neverCommitted(proposal, entry));
        continue;
      }
      this.#finish(proposal);
      this.#onApplied?.(this.#clock.now() - proposal.proposedAt);
      // The apply worker has checked that there is one result per entry.
      proposal.resolve({ index: entry.index, term: entry.term, result: results[at] as Result });
    }
  }

  /** Handles an applied entry that is no proposal. A proposal at the same index is not committed. */
  appliedOther(entry: Entry): void {
    const proposal = this.#inLog.get(entry.index);
    if (proposal !== undefined) this.#fail(proposal, neverCommitted(proposal, entry));
  }

  /** Handles a snapshot that replaced the log up to `index`. */
  coveredBySnapshot(index: LogIndex): void {
    for (const proposal of [...this.#inLog.values()]) {
      if (proposal.index <= index)
        this.#fail(proposal, unknown('a snapshot of the leader covers its place in the log'));
    }
  }

  /** Handles the removal of this node. The outcome of entries after `commitIndex` stays unknown. */
  removedFromGroup(commitIndex: LogIndex): void {
    for (const proposal of [...this.#inLog.values()]) {
      if (proposal.index > commitIndex)
        this.#fail(proposal, unknown('this node was removed from the group before it was decided'));
    }
  }

  /** Fails the proposals that have exceeded the timeout. */
  expire(explain: Explain): void {
    const [oldest] = this.#inLog.values();
    if (
      this.#timeoutMs > 0 &&
      oldest !== undefined &&
      oldest.proposedAt <= this.#clock.now() - this.#timeoutMs
    )
      this.abandon(this.#timeoutMs, describeTimeout(this.#timeoutMs, explain));
  }

  /** Fails what was proposed at least `ageMs` ago and is in the log. */
  abandon(ageMs: number, why: string): void {
    const deadline = this.#clock.now() - ageMs;
    for (const proposal of this.#inLog.values()) {
      if (proposal.proposedAt > deadline) break;
      this.#fail(proposal, unknown(why));
    }
  }

  /** Fails all proposals. Those that are not in the log fail with `error` itself. */
  failAll(error: RaftError): void {
    this.refused(this.takeWaiting(), error);
    for (const proposal of [...this.#inLog.values()]) {
      this.#fail(proposal, unknown(undecided(error), error));
    }
  }

  #listen(proposal: PendingProposal<Result>, signal: AbortSignal): void {
    const onAbort = (): void => {
      this.#fail(
        proposal,
        proposal.index > 0 ? unknown('the caller gave up on it', signal.reason) : aborted(signal),
      );
    };
    signal.addEventListener('abort', onAbort, { once: true });
    proposal.unlisten = () => signal.removeEventListener('abort', onAbort);
  }

  #fail(proposal: PendingProposal<Result>, error: RaftError): void {
    if (proposal.index === DONE) return;
    this.#finish(proposal);
    proposal.reject(error);
  }

  #finish(proposal: PendingProposal<Result>): void {
    if (proposal.index > 0 && this.#inLog.get(proposal.index) === proposal)
      this.#inLog.delete(proposal.index);
    proposal.index = DONE;
    this.#pendingBytes -= proposal.data.length + PROPOSAL_OVERHEAD_BYTES;
    proposal.unlisten?.();
  }
}

function neverCommitted<Result>(proposal: PendingProposal<Result>, entry: Entry): RaftError {
  return new RaftError(
    'notCommitted',
    `proposing: entry ${entry.index} of term ${entry.term} was committed in place of this one of term ${proposal.term}; propose it again`,
  );
}

export function unknown(why: string, cause?: unknown): RaftError {
  return new RaftError('outcomeUnknown', `proposing: ${why}; it is unknown whether it was committed`, cause);
}

export function aborted(signal: AbortSignal): RaftError {
  return new RaftError(
    'notCommitted',
    'proposing: the caller gave up before it was in the log',
    signal.reason,
  );
}
