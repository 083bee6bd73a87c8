import { setTimeout as delay } from 'node:timers/promises';
import type {
  CommandEnvelope,
  CommandResult,
  EntrySeq,
  JournalCommand,
  Timestamp,
} from '@pact-journal/journal-state';
import { exceedsSmallLimits } from '@pact-journal/journal-state/internal/commands';
import { isNotLeaderError, isRaftError } from '@pact-journal/raft-core';
import { Sleepers } from '@pact-journal/utilities/internal/timing';
import type { MemberLog, SpanRecorder } from '../observers.ts';
import { validationError } from '../rpc/grpc-status.ts';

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
  readonly log?: MemberLog;
  readonly tracing?: SpanRecorder | undefined;
}

type Outcome = ReturnType<Proposer['propose']>;

/** Refuses a command before it is proposed. The stages run in this order, and the checks of a stage in the order of their list. */
export interface CommitCheck {
  /** Throws. The commands of `submitOwn` skip this stage. */
  readonly ofCallers?: (command: JournalCommand) => void;
  /** Returns undefined, or a promise that can reject. Later commands can overtake this one meanwhile. */
  readonly first?: (command: JournalCommand) => Promise<void> | undefined;
  /** Like `first`, but later commands wait for the result. */
  readonly inOrder?: (command: JournalCommand) => Promise<void> | undefined;
  /** Calls `propose`, or rejects. Only this stage sees the commands of `propose` and `proposeWithNext` too. */
  readonly last?: (propose: () => Outcome, envelope: CommandEnvelope, encoded: Uint8Array) => Outcome;
}

/** Writes commands through Raft. Only the leader can do this. Other members throw `NotLeaderError` of raft-core. */
export class JournalWriter {
  readonly #proposer: Proposer;
  readonly #encode: (envelope: CommandEnvelope) => Uint8Array;
  readonly #now: () => Timestamp;
  readonly #told: ProposalObserver;
  readonly #checks: { readonly [Stage in keyof CommitCheck]-?: readonly NonNullable<CommitCheck[Stage]>[] };
  #proposedMs = -Infinity;
  /** Resolves when the large command that is being prepared is proposed or refused. */
  #steps: Promise<void> | undefined;
  /** A deferred command sleeps until the next proposal. */
  readonly #deferred = new Sleepers();

  constructor(
    proposer: Proposer,
    encode: (envelope: CommandEnvelope) => Uint8Array,
    now: () => Timestamp,
    told: ProposalObserver = {},
    checks: readonly CommitCheck[] = [],
  ) {
    this.#proposer = proposer;
    this.#encode = encode;
    this.#now = now;
    this.#told = told;
    this.#checks = {
      ofCallers: checks.flatMap(({ ofCallers }) => ofCallers ?? []),
      first: checks.flatMap(({ first }) => first ?? []),
      inOrder: checks.flatMap(({ inOrder }) => inOrder ?? []),
      last: checks.flatMap(({ last }) => last ?? []),
    };
  }

  /** Like `submit`, but returns a refusal of the state machine as the result. */
  propose(command: JournalCommand, requestId: string | undefined, caller?: string): Outcome {
    return this.#proposed(command, requestId, this.#put(command, requestId, caller));
  }

  #proposed(command: JournalCommand, requestId: string | undefined, outcome: Outcome): Outcome {
    this.#proposedMs = performance.now();
    this.#deferred.wake();
    if (requestId !== undefined && this.#isTold()) this.#tell(command.type, requestId, outcome);
    return outcome;
  }

  /**
   * Like `propose`, but waits up to `ms` for another proposal. Both then share one message and one write on every
   * member. Two deferred commands do not wait for a third one.
   */
  async proposeWithNext(command: JournalCommand, ms: number): Outcome {
    if (this.#deferred.size > 0) this.#deferred.wake();
    else if (performance.now() - this.#proposedMs < ms) await this.#deferred.sleep(ms);
    return this.#put(command, undefined);
  }

  #put(command: JournalCommand, requestId: string | undefined, caller?: string): Outcome {
    const envelope = this.#envelopeOf(command, requestId, caller);
    return this.#proposeIfValid(envelope, this.#encode(envelope));
  }

  /** Like `#put`, with time for heartbeats between the steps. For 250,000 nodes, they take a second together. */
  async #putInSteps(
    check: Promise<void> | undefined,
    command: JournalCommand,
    requestId: string | undefined,
    caller?: string,
  ): Outcome {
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

  #proposeIfValid(envelope: CommandEnvelope, encoded: Uint8Array, at = 0): Outcome {
    const check = this.#checks.last[at];
    if (check === undefined) return this.#proposer.propose(encoded);
    return check(() => this.#proposeIfValid(envelope, encoded, at + 1), envelope, encoded);
  }

  #isTold(): boolean {
    const { log, tracing } = this.#told;
    return tracing !== undefined || log?.isLevelEnabled('debug') === true;
  }

  #tell(command: string, requestId: string, outcome: Outcome): void {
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
    ofCallers = this.#checks.ofCallers,
  ): Promise<WriteReceipt> {
    for (const check of ofCallers) check(command);
    for (const check of this.#checks.first) {
      const doubt = check(command);
      if (doubt !== undefined) await doubt;
    }
    // The commands of a stream keep their order.
    while (this.#steps !== undefined) await this.#steps;
    let check: Promise<void> | undefined;
    for (const next of this.#checks.inOrder) check = check?.then(() => next(command)) ?? next(command);
    const outcome = await (check === undefined && exceedsSmallLimits(command) === undefined
      ? this.propose(command, requestId, caller)
      : this.#proposed(command, requestId, this.#putInSteps(check, command, requestId, caller)));
    return receiptOf(outcome);
  }

  /** Like `submit`, for a command that follows from stored entries. They can have what callers must no longer send. */
  submitOwn(command: JournalCommand, requestId?: string, caller?: string): Promise<WriteReceipt> {
    return this.submit(command, requestId, caller, []);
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

/** Throws `RpcError` for a refusal. */
export function receiptOf({ index, term, result }: Awaited<Outcome>): WriteReceipt {
  if (result.type === 'ValidationError') throw validationError(result);
  const { sequence, pending } = result.type === 'EntryAppended' ? result : { sequence: undefined };
  return { sequence, pendingApproval: pending === true, index, term };
}

function codeOf(error: unknown): string {
  return isRaftError(error) ? error.code : 'other';
}
