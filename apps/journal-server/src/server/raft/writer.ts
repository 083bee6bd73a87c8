import { setTimeout as delay } from 'node:timers/promises';
import {
  exceedsSmallLimits,
  type CommandEnvelope,
  type CommandResult,
  type EntrySeq,
  type JournalCommand,
  type Timestamp,
} from '@pact-journal/journal-state';
import { isNotLeaderError, isRaftError } from '@pact-journal/raft-core';
import type { Logger } from '../lifecycle/log.ts';
import { validationError } from '../rpc/grpc-status.ts';
import type { Tracing } from '../traces/tracing.ts';

/** A committed and applied command. */
export interface WriteReceipt {
  /** Sequence of the entry. Undefined for commands without an entry. */
  readonly sequence: EntrySeq | undefined;
  /** True if a second person must approve the entry. */
  readonly pendingApproval: boolean;
  /** Position in the Raft log. */
  readonly index: number;
  readonly term: number;
}

/** The parts of a Raft node that the writer uses. */
export interface Proposer {
  propose(
    data: Uint8Array,
  ): Promise<{ readonly index: number; readonly term: number; readonly result: CommandResult }>;
}

const PAUSE_MS = 20;

/** Receives proposals with a request id: the log at level debug, and tracing. */
export interface ProposalObserver {
  readonly log?: Logger;
  readonly tracing?: Tracing | undefined;
}

/** Returns the refusal if it is certain. Then the command is not proposed. */
export type Precheck = (
  envelope: CommandEnvelope,
  encoded: Uint8Array,
) => Extract<CommandResult, { readonly type: 'ValidationError' }> | undefined;

/** Writes commands through Raft. Only the leader can do this. Other members throw `NotLeaderError` of raft-core. */
export class JournalWriter {
  readonly #proposer: Proposer;
  readonly #encode: (envelope: CommandEnvelope) => Uint8Array;
  readonly #now: () => Timestamp;
  readonly #told: ProposalObserver;
  readonly #precheck: Precheck;
  /** Checks each command of `submit` before it is proposed. Returns undefined, or a promise that rejects with the reason. */
  checkFirst: (command: JournalCommand) => Promise<void> | undefined = () => undefined;
  /** Like `checkFirst`, but later commands wait for the result. It can also throw. */
  checkInOrder: (command: JournalCommand) => Promise<void> | undefined = () => undefined;
  /** Returns a promise if a command of `submit` must wait for a higher feature level. */
  awaitLevel: (command: JournalCommand) => Promise<void> | undefined = () => undefined;
  /** Calls `propose`, or rejects if a valid command must not be proposed now. */
  guard: <Outcome>(envelope: CommandEnvelope, propose: () => Promise<Outcome>) => Promise<Outcome> = (
    _,
    propose,
  ) => propose();
  #proposedMs = -Infinity;
  /** Resolves when the large command that is being prepared is proposed or refused. */
  #steps: Promise<void> | undefined;
  /** Proposes the deferred commands together with the next proposal. */
  #flushDeferred: (() => void) | undefined;

  constructor(
    proposer: Proposer,
    encode: (envelope: CommandEnvelope) => Uint8Array,
    now: () => Timestamp,
    told: ProposalObserver = {},
    precheck: Precheck = () => undefined,
  ) {
    this.#proposer = proposer;
    this.#encode = encode;
    this.#now = now;
    this.#told = told;
    this.#precheck = precheck;
  }

  /** Like `submit`, but returns a refusal of the state machine as the result. */
  propose(
    command: JournalCommand,
    requestId: string | undefined,
    caller?: string,
  ): ReturnType<Proposer['propose']> {
    return this.#proposed(command, requestId, this.#put(command, requestId, caller));
  }

  #proposed(
    command: JournalCommand,
    requestId: string | undefined,
    outcome: ReturnType<Proposer['propose']>,
  ): ReturnType<Proposer['propose']> {
    this.#proposedMs = performance.now();
    this.#flushDeferred?.();
    if (requestId !== undefined && this.#isTold()) this.#tell(command.type, requestId, outcome);
    return outcome;
  }

  /**
   * Like `propose`, but waits up to `ms` for another proposal. Both then share one message and one write on every
   * member. Two deferred commands do not wait for a third one.
   */
  async proposeWithNext(command: JournalCommand, ms: number): ReturnType<Proposer['propose']> {
    if (this.#flushDeferred !== undefined) this.#flushDeferred();
    else if (performance.now() - this.#proposedMs < ms) await this.#nextProposal(ms);
    return this.#put(command, undefined);
  }

  #put(
    command: JournalCommand,
    requestId: string | undefined,
    caller?: string,
  ): ReturnType<Proposer['propose']> {
    const envelope = this.#envelopeOf(command, requestId, caller);
    return this.#proposeIfValid(envelope, this.#encode(envelope));
  }

  /** Like `#put`, with time for heartbeats between the steps. For 250,000 nodes, they take a second together. */
  async #putInSteps(
    check: Promise<void> | undefined,
    command: JournalCommand,
    requestId: string | undefined,
    caller?: string,
  ): ReturnType<Proposer['propose']> {
    let end = (): void => undefined;
    this.#steps = new Promise((resolve) => (end = resolve));
    try {
      await (check ?? delay(PAUSE_MS));
      const envelope = this.#envelopeOf(command, requestId, caller);
      const encoded = this.#encode(envelope);
      await delay(PAUSE_MS);
      // Later commands wait for the proposal, not for its result.
      return this.#proposeIfValid(envelope, encoded);
    } finally {
      this.#steps = undefined;
      end();
    }
  }

  #envelopeOf(command: JournalCommand, requestId: string | undefined, caller?: string): CommandEnvelope {
    const time = this.#now();
    if (requestId === undefined) return { command, time };
    return caller === undefined
      ? { command, request_id: requestId, time }
      : { caller, command, request_id: requestId, time };
  }

  #proposeIfValid(envelope: CommandEnvelope, encoded: Uint8Array): ReturnType<Proposer['propose']> {
    const refusal = this.#precheck(envelope, encoded);
    if (refusal !== undefined) return Promise.reject(validationError(refusal));
    return this.guard(envelope, () => this.#proposer.propose(encoded));
  }

  /** Resolves with the next proposal, or after `ms`. */
  #nextProposal(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#flushDeferred = undefined;
        resolve();
      };
      const timer = setTimeout(end, ms);
      this.#flushDeferred = end;
    });
  }

  #isTold(): boolean {
    const { log, tracing } = this.#told;
    return tracing !== undefined || log?.isLevelEnabled('debug') === true;
  }

  #tell(command: string, requestId: string, outcome: ReturnType<Proposer['propose']>): void {
    const { log, tracing } = this.#told;
    const startedMs = performance.now();
    const what = { request_id: requestId, command };
    outcome.then(
      ({ index, term }) => {
        const durationMs = performance.now() - startedMs;
        log?.debug({ ...what, index, term, duration_ms: durationMs }, 'committed');
        tracing?.ended('propose', durationMs, requestId, { command, index, term });
      },
      (error: unknown) => {
        // The member forwards the command to the leader, which logs it.
        if (isNotLeaderError(error)) return;
        const durationMs = performance.now() - startedMs;
        log?.debug({ ...what, err: error, duration_ms: durationMs }, 'not committed');
        tracing?.ended('propose', durationMs, requestId, { command, 'error.type': codeOf(error) });
      },
    );
  }

  /**
   * Resolves when a majority has stored the command and this member has applied it. Throws `RpcError` if the state
   * machine refuses it, and the errors of raft-core if it was not committed or the result is unknown.
   *
   * A request id belongs to the author of the command, or to `caller` if the command has no author.
   */
  async submit(
    command: JournalCommand,
    requestId: string | undefined,
    caller?: string,
  ): Promise<WriteReceipt> {
    const rise = this.awaitLevel(command);
    if (rise !== undefined) await rise;
    const doubt = this.checkFirst(command);
    if (doubt !== undefined) await doubt;
    // The commands of a stream keep their order.
    while (this.#steps !== undefined) await this.#steps;
    const check = this.checkInOrder(command);
    const { index, term, result } = await (check === undefined && exceedsSmallLimits(command) === undefined
      ? this.propose(command, requestId, caller)
      : this.#proposed(command, requestId, this.#putInSteps(check, command, requestId, caller)));
    if (result.type === 'ValidationError') throw validationError(result);
    const { sequence, pending } = result.type === 'EntryAppended' ? result : { sequence: undefined };
    return { sequence, pendingApproval: pending === true, index, term };
  }

  /** Like `submit`, for a command that appends an entry. */
  async append(
    command: Extract<JournalCommand, { type: 'AppendEntry' | 'SetPolicy' | 'DecideApproval' }>,
    requestId: string | undefined,
  ): Promise<WriteReceipt & { readonly sequence: EntrySeq }> {
    const receipt = await this.submit(command, requestId);
    if (receipt.sequence === undefined) throw new Error(`assertion failed: ${command.type} appends an entry`);
    return { ...receipt, sequence: receipt.sequence };
  }
}

function codeOf(error: unknown): string {
  return isRaftError(error) ? error.code : 'other';
}
