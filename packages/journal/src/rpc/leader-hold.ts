/** Repeats writes during an election, because some clients do not repeat a failed call. */
import { randomUUID } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import { OUTCOME_KEY, REQUEST_ID_KEY } from '@pact-journal/journal-proto';
import type { IncomingCall } from '@pact-journal/rpc-server';
import { Sleepers } from '@pact-journal/utilities/internal/timing';
import { statusOf } from './grpc-status.ts';
import { wasForwarded } from './leader-client.ts';

/** An election is faster than this if enough members run. In milliseconds. */
const HOLD_MS_MAX = 10_000;
/** The client gets the reason this long before its deadline. In milliseconds. */
const ANSWER_MS = 500;
/** A member can still believe in a lost leader, or the new leader does not accept connections yet. In milliseconds. */
const REPEAT_MS = 250;
/** After a planned change of the leader, the old one still answers its last calls. In milliseconds. */
export const OLD_LEADER_MS = 1_000;
/** Most elections end within this time. In milliseconds. */
const ELECTION_MS = 2_000;
/** Size of all held requests. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;
/** Assumed memory of a held call besides its request. */
const CALL_BYTES = 4 * 1024;

export interface LeaderHoldOptions {
  /** The member's Raft node. */
  readonly node: {
    on(event: 'leaderChange', listener: (change: { readonly leaderId: number }) => void): unknown;
    status(): { readonly leaderId: number };
  };
  /** Returns true if this member is the leader. */
  readonly leads: () => boolean;
  readonly isStopping: () => boolean;
}

/** One attempt to make a write that can be repeated. */
export interface Attempt {
  /** All attempts have the same one, so the journal makes the change only once. */
  readonly requestId: string;
  /** Aborts when there is a new leader, because the old one possibly hangs. */
  readonly signal: AbortSignal;
}

export interface HeldWrite<Response> {
  readonly call: Pick<IncomingCall, 'deadlineMs' | 'header' | 'onCancel'>;
  readonly requestBytes: number;
  /** True if the write considers the request ID. */
  readonly isRepeatable: boolean;
  readonly answer: (attempt?: Attempt) => Promise<Response>;
}

export class LeaderHold {
  readonly #options: LeaderHoldOptions;
  /** A new leader wakes them. */
  readonly #waiting = new Sleepers();
  readonly #attempts = new Set<AbortController>();
  #heldBytes = 0;
  /** The last change of the leader. The id is 0 if the leader was lost. */
  #change: { readonly leaderId: number; readonly atMs: number };

  constructor(options: LeaderHoldOptions) {
    this.#options = options;
    this.#change = { leaderId: options.node.status().leaderId, atMs: -Infinity };
    options.node.on('leaderChange', ({ leaderId }) => {
      this.#change = { leaderId, atMs: performance.now() };
      if (leaderId === 0) return;
      this.#waiting.wake();
      const earlier = [...this.#attempts];
      if (earlier.length === 0) return;
      setTimeout(() => {
        for (const attempt of earlier) attempt.abort();
      }, OLD_LEADER_MS).unref();
    });
  }

  /** The time of performance.now until which an old leader still answers its last calls. */
  get handoverEndsMs(): number {
    return this.#change.atMs + OLD_LEADER_MS;
  }

  /**
   * Resolves when a write that was unavailable is worth repeating: with the next leader, or after a short time. It resolves at once
   * if that leader has just come, and if this member has lacked one for so long that the client should try another member.
   */
  async nextLeader(): Promise<void> {
    const sinceMs = performance.now() - this.#change.atMs;
    if (this.#change.leaderId === 0 ? sinceMs < ELECTION_MS : sinceMs > REPEAT_MS)
      await this.#waiting.sleep(REPEAT_MS);
  }

  /** Makes the write of a client. A client that sends a request ID repeats the call itself, on any member. */
  async write<Response>({
    answer,
    call,
    isRepeatable,
    requestBytes,
  }: HeldWrite<Response>): Promise<Response> {
    if (wasForwarded(call)) return answer();
    if (call.header(REQUEST_ID_KEY) !== undefined)
      return answer().catch(async (error: unknown) => {
        if (isUnavailable(error) && performance.now() < call.deadlineMs - ANSWER_MS) await this.nextLeader();
        throw error;
      });
    let requestId: string | undefined;
    let isCancelled = false;
    call.onCancel(() => {
      isCancelled = true;
    });
    const attempt = async (): Promise<Response> => {
      // The leader knows the outcome of its own proposals.
      if (isRepeatable && !this.#options.leads()) requestId ??= randomUUID();
      if (requestId === undefined) return answer();
      const controller = new AbortController();
      this.#attempts.add(controller);
      try {
        return await answer({ requestId, signal: controller.signal });
      } finally {
        this.#attempts.delete(controller);
      }
    };
    const mayRepeat = (error: unknown): boolean =>
      !isCancelled && (requestId === undefined ? lacksLeader(error) : isUnavailable(error));
    return this.repeat(attempt, requestBytes, call.deadlineMs, mayRepeat);
  }

  /**
   * Repeats a write until there is a leader, by default only if it is certain that nothing was proposed. `deadlineMs` is a
   * time of performance.now.
   */
  async repeat<Result>(
    write: () => Promise<Result>,
    requestBytes: number,
    deadlineMs = Infinity,
    mayRepeat: (error: unknown) => boolean = lacksLeader,
  ): Promise<Result> {
    let known = this.#change;
    try {
      return await write();
    } catch (error) {
      const size = requestBytes + CALL_BYTES;
      if (!mayRepeat(error) || this.#heldBytes + size > HELD_BYTES_MAX) throw error;
      this.#heldBytes += size;
      const untilMs = Math.min(performance.now() + HOLD_MS_MAX, deadlineMs - ANSWER_MS);
      try {
        for (let last: unknown = error; ;) {
          const leftMs = untilMs - performance.now();
          if (leftMs <= 0 || this.#options.isStopping()) throw last;
          // A leader that has come during the attempt would wake nobody.
          if (known === this.#change || this.#change.leaderId === 0)
            await this.#waiting.sleep(Math.min(REPEAT_MS, leftMs));
          known = this.#change;
          try {
            return await write();
          } catch (next) {
            if (!mayRepeat(next)) throw next;
            last = next;
          }
        }
      } finally {
        this.#heldBytes -= size;
      }
    }
  }
}

const isUnavailable = (error: unknown): boolean => statusOf(error)?.code === status.UNAVAILABLE;

/** Returns true if the error ends with the next leader, and the journal has not changed. */
const lacksLeader = (error: unknown): boolean =>
  isUnavailable(error) && statusOf(error)?.trailers[OUTCOME_KEY] !== 'unknown';
