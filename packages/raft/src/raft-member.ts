import { RaftError } from '@pact-journal/raft-core';
import type { Committed, LogIndex, RaftNode } from '@pact-journal/raft-core';
import { checkWait, TIMEOUT_MS, WAIT_OPTIONS, waitFor } from './calls/waiting.ts';
import type { WaitingOptions } from './calls/waiting.ts';
import { checkMs, checkText, refuse } from './checks.ts';
import type { MemberHealth } from './health/member-health.ts';

/** The parts of a {@link RaftMember}. */
export interface RaftMemberParts<Result> {
  readonly node: RaftNode<Result | undefined>;
  readonly propose: (
    data: Uint8Array,
    timeoutMs: number,
    options?: WaitingOptions,
  ) => Promise<Committed<Result>>;
  /** Returns why a call can take so long. */
  readonly explain: () => string;
  /** Ends everything besides the node. */
  readonly close: () => void;
  /** See {@link RaftMember.backup}. */
  readonly backup?: (file: string, options: WaitingOptions) => Promise<void>;
  /** @internal */
  readonly health: () => Promise<MemberHealth>;
  /** @internal */
  readonly version: () => number;
  /** @internal */
  readonly catchUp: (options: WaitingOptions) => Promise<LogIndex>;
  /** Removes this member from the group. Gives up if the signal aborts. @internal */
  readonly leave: (signal: AbortSignal | undefined) => Promise<void>;
  /** Finishes the proposals, and stops the node. @internal */
  readonly stop: (signal: AbortSignal | undefined) => Promise<void>;
}

/** A running member of a group. {@link startRaft} creates it. */
export class RaftMember<Result> {
  /** The underlying node: its events, its status, and changes of the members. */
  readonly node: RaftNode<Result | undefined>;
  readonly #parts: RaftMemberParts<Result>;
  #stopped: Promise<void> | undefined;

  constructor(parts: RaftMemberParts<Result>) {
    this.node = parts.node;
    this.#parts = parts;
  }

  /** The version of the state machine that is in effect on this member. Check it before you propose a new kind of command. */
  get machineVersion(): number {
    return this.#parts.version();
  }

  /**
   * Replicates a command. Resolves when a majority has stored it and this member has applied it. Works on every member,
   * also while the leader changes: the state machine gets the command once.
   *
   * Fails with `outcomeUnknown` if there is no result after `timeoutMs` (default 30,000). The command may then still be
   * applied, as it may after an abort. Fails at once with `overloaded` above `maxQueuedBytes`.
   */
  async propose(
    command: Uint8Array | string,
    options: WaitingOptions & { readonly timeoutMs?: number } = {},
  ): Promise<Committed<Result>> {
    checkWait('propose', options, { ...WAIT_OPTIONS, timeoutMs: true });
    const data = typeof command === 'string' ? new TextEncoder().encode(command) : command;
    // Accepts arrays of another realm too, for example in Jest.
    if (Object.prototype.toString.call(data) !== '[object Uint8Array]') {
      const advice = 'it must be a string or a Uint8Array; encode it, for example with JSON.stringify';
      throw new RaftError('invalidArgument', `proposing a command: ${advice}`);
    }
    const timeoutMs = checkMs('timeoutMs', options.timeoutMs ?? TIMEOUT_MS);
    // The caller may reuse its buffer.
    return await this.#parts.propose(data === command ? new Uint8Array(data) : data, timeoutMs, options);
  }

  /**
   * Resolves when the state machine of this member contains everything that was acknowledged before the call, on any
   * member. Returns the index of the last entry that it certainly contains. Fails with `readTimeout` if there is no
   * majority for half a minute.
   */
  async catchUp(options: WaitingOptions = {}): Promise<LogIndex> {
    checkWait('catchUp', options, WAIT_OPTIONS);
    return await this.#parts.catchUp(options);
  }

  /**
   * Reports whether this member can serve, how many more failures its group tolerates, and what is wrong. It asks the leader,
   * resolves within 0.8 seconds, and never rejects. So a readiness probe can call it.
   */
  async health(): Promise<MemberHealth> {
    return await this.#parts.health();
  }

  /**
   * Writes the state to a file, with everything that was acknowledged before the call. The group keeps working. The file is
   * durable when this resolves, and replaces an earlier one in one step. A new group starts from it with `restoreFrom`.
   * Fails like `catchUp` without a majority, and with `storageFailed` if the file cannot be written.
   */
  async backup(file: string, options: WaitingOptions = {}): Promise<void> {
    checkWait('backup', options, WAIT_OPTIONS);
    const { backup = () => refuse('file', 'only a member of startRaft has backups') } = this.#parts;
    await backup(checkText('file', file), options);
  }

  /**
   * Stops this member, after its proposals, unless the signal aborts. A leader first transfers its leadership. The member
   * stays in the group. Only a replica that is no founder leaves it first, for which it waits up to 15 seconds.
   */
  async stop(options: WaitingOptions = {}): Promise<void> {
    const { close, stop, explain } = this.#parts;
    close();
    this.#stopped ??= stop(options.signal);
    await waitFor(
      this.#stopped,
      { onWait: options.onWait },
      () => `waiting for the last proposals: ${explain()}`,
    );
  }

  /** Calls `stop`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /**
   * Removes this member from the group, so that the majority no longer counts it, and stops it. Needs a majority. It also
   * stops if it fails. A member that starts again joins again.
   */
  async leave(options: WaitingOptions = {}): Promise<void> {
    checkWait('leave', options, WAIT_OPTIONS);
    const { leave, explain } = this.#parts;
    try {
      await waitFor(leave(options.signal), options, () => `waiting to leave the group: ${explain()}`);
    } finally {
      await this.stop(options);
    }
  }
}
