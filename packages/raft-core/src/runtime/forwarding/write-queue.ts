/** The callers of `propose` with `forward`. Their commands wait here, in the order of the calls, until their outcome is known. */
import { describeTimeout, OverloadedError, RaftError, type Explain } from '../errors.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import { aborted, PROPOSAL_OVERHEAD_BYTES, unknown } from '../requests/proposal-tracker.ts';
import type { Committed } from '../requests/proposal-tracker.ts';
import type { Verdicts } from './batch-outcomes.ts';

export interface QueuedWrite<Result> {
  readonly data: Uint8Array;
  readonly proposedAt: number;
  readonly resolve: (outcome: Committed<Result>) => void;
  readonly reject: (error: RaftError) => void;
  /** True while a leader may have it. */
  isSent: boolean;
  unlisten: (() => void) | undefined;
}

type Limits = Pick<
  ResolvedNodeOptions<never>,
  'clock' | 'messageMaxBytes' | 'pendingProposalsMaxBytes' | 'proposalTimeoutMs'
>;

/** Counted for each command in a batch, so that small ones do not exceed a transport's limit on entries. */
const FRAMING_BYTES = 64;

export class WriteQueue<Result> implements Verdicts<QueuedWrite<Result>, Result> {
  readonly #limits: Limits;
  /** The oldest one is first. A write keeps its place when it must be sent again. */
  readonly #writes = new Set<QueuedWrite<Result>>();
  #unsentCount = 0;
  #bytes = 0;
  #hasLostSent = false;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#writes.size;
  }

  get hasUnsent(): boolean {
    return this.#unsentCount > 0;
  }

  add(data: Uint8Array, signal: AbortSignal | undefined): Promise<Committed<Result>> {
    const { clock, pendingProposalsMaxBytes: maxBytes } = this.#limits;
    if (this.#bytes > 0 && this.#bytes + data.length + PROPOSAL_OVERHEAD_BYTES > maxBytes)
      return Promise.reject(new OverloadedError('proposing', this.#bytes, maxBytes, 'bytes'));
    if (signal?.aborted === true) return Promise.reject(aborted(signal));
    return new Promise((resolve, reject) => {
      const write: QueuedWrite<Result> = {
        data,
        proposedAt: clock.now(),
        resolve,
        reject,
        isSent: false,
        unlisten: undefined,
      };
      this.#writes.add(write);
      this.#unsentCount += 1;
      this.#bytes += data.length + PROPOSAL_OVERHEAD_BYTES;
      if (signal === undefined) return;
      const onAbort = (): void =>
        this.fail(write, write.isSent ? unknown('the caller gave up on it', signal.reason) : aborted(signal));
      signal.addEventListener('abort', onAbort, { once: true });
      write.unlisten = () => signal.removeEventListener('abort', onAbort);
    });
  }

  /** Returns the oldest unsent writes that fit into one message, and counts them as sent. */
  takeBatch(): readonly QueuedWrite<Result>[] {
    const batch: QueuedWrite<Result>[] = [];
    let bytes = 0;
    for (const write of this.#writes) {
      if (write.isSent) continue;
      bytes += write.data.length + FRAMING_BYTES;
      if (batch.length > 0 && bytes > this.#limits.messageMaxBytes) break;
      write.isSent = true;
      batch.push(write);
    }
    this.#unsentCount -= batch.length;
    return batch;
  }

  committed(write: QueuedWrite<Result>, outcome: Committed<Result>): void {
    if (this.#remove(write)) write.resolve(outcome);
  }

  returned(write: QueuedWrite<Result>): void {
    if (!this.#writes.has(write)) return;
    write.isSent = false;
    this.#unsentCount += 1;
  }

  unknown(write: QueuedWrite<Result>, why: string): void {
    this.fail(write, unknown(why));
  }

  fail(write: QueuedWrite<Result>, error: RaftError): void {
    if (!this.#remove(write)) return;
    this.#hasLostSent ||= write.isSent;
    write.reject(error);
  }

  has(write: QueuedWrite<Result>): boolean {
    return this.#writes.has(write);
  }

  /** Returns true if a sent write has failed since the last call. */
  takeLosses(): boolean {
    const hasLost = this.#hasLostSent;
    this.#hasLostSent = false;
    return hasLost;
  }

  failUnsent(error: RaftError): void {
    for (const write of this.#writes) if (!write.isSent) this.fail(write, error);
  }

  /** Fails all writes. The unsent ones get `error` itself. */
  failAll(error: RaftError, why: string): void {
    for (const write of this.#writes) this.fail(write, write.isSent ? unknown(why, error) : error);
  }

  expire(explain: Explain): void {
    const { clock, proposalTimeoutMs: timeoutMs } = this.#limits;
    const [oldest] = this.#writes;
    if (timeoutMs > 0 && oldest !== undefined && oldest.proposedAt <= clock.now() - timeoutMs)
      this.abandon(timeoutMs, describeTimeout(timeoutMs, explain));
  }

  /** Fails what was proposed at least `ageMs` ago. */
  abandon(ageMs: number, why: string): void {
    const deadline = this.#limits.clock.now() - ageMs;
    for (const write of this.#writes) {
      if (write.proposedAt > deadline) break;
      this.fail(
        write,
        write.isSent
          ? unknown(why)
          : new RaftError('notCommitted', `proposing: ${why}; no leader has accepted it`),
      );
    }
  }

  #remove(write: QueuedWrite<Result>): boolean {
    if (!this.#writes.delete(write)) return false;
    if (!write.isSent) this.#unsentCount -= 1;
    this.#bytes -= write.data.length + PROPOSAL_OVERHEAD_BYTES;
    write.unlisten?.();
    return true;
  }
}
