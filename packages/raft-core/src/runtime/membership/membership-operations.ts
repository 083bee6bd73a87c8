import type { ConfState, Entry, LogIndex, Term } from '../../core/types.ts';
import type { ProposalPosition } from '../../core/rawnode.ts';
import { describeTimeout, RaftError, type Explain } from '../errors.ts';
import { pending } from './membership-rules.ts';
import { undecided } from '../refusal.ts';

interface Operation {
  readonly position: ProposalPosition;
  readonly startedAt: number;
  readonly resolve: () => void;
  readonly reject: (error: RaftError) => void;
  /** True in the joint configuration, which must end before the operation is complete. */
  joint: boolean;
}

/** Tracks the membership change of this node from its proposal to the final configuration. Only one may be pending. */
export class MembershipOperations {
  #operation: Operation | undefined;

  get pending(): boolean {
    return this.#operation !== undefined;
  }

  /** Calls `propose` to append the change to the log. Resolves when the final configuration is applied. */
  start(now: number, propose: () => ProposalPosition): Promise<void> {
    if (this.#operation !== undefined) return Promise.reject(pending('another change is under way'));
    return new Promise((resolve, reject) => {
      this.#operation = { position: propose(), startedAt: now, resolve, reject, joint: false };
    });
  }

  /** Handles an applied membership change. `confState` is undefined if the change was invalid. */
  changeApplied(entry: Entry, confState: ConfState | undefined): void {
    const operation = this.#operation;
    if (operation === undefined) return;
    if (operation.joint) {
      if (confState?.votersOutgoing.length === 0) this.#finish();
      return;
    }
    if (entry.index !== operation.position.index) return;
    if (entry.term !== operation.position.term)
      this.#finish(notCommitted(entry.index, operation.position.term));
    else if (confState === undefined) {
      this.#finish(
        new RaftError(
          'membershipInvalid',
          'changing the membership: the change does not fit the configuration it met',
        ),
      );
    } else if (confState.votersOutgoing.length > 0) operation.joint = true;
    else this.#finish();
  }

  /** Handles applied entries that are no membership changes. */
  othersApplied(entries: readonly Entry[]): void {
    const operation = this.#operation;
    const first = entries[0];
    if (operation === undefined || operation.joint || first === undefined) return;
    const { index, term } = operation.position;
    const entry = entries[index - first.index];
    if (entry === undefined) return;
    // The core appends an empty entry instead of a change that must wait.
    if (entry.term === term)
      this.#finish(pending('an earlier change, or the first entry of this leader, is not applied yet'));
    else this.#finish(notCommitted(index, term));
  }

  /** Handles a snapshot that replaced the log up to `index`. */
  coveredBySnapshot(index: LogIndex): void {
    if (this.#operation !== undefined && this.#operation.position.index <= index) {
      this.#finish(unknown('a snapshot of the leader covers its place in the log'));
    }
  }

  expire(now: number, timeoutMs: number, explain: Explain): void {
    if (timeoutMs === 0 || this.#operation === undefined || now - this.#operation.startedAt < timeoutMs)
      return;
    this.#finish(unknown(describeTimeout(timeoutMs, explain)));
  }

  fail(error: RaftError): void {
    if (this.#operation !== undefined) this.#finish(unknown(undecided(error), error));
  }

  #finish(error?: RaftError): void {
    const operation = this.#operation;
    this.#operation = undefined;
    if (error === undefined) operation?.resolve();
    else operation?.reject(error);
  }
}

function notCommitted(index: LogIndex, term: Term): RaftError {
  return new RaftError(
    'notCommitted',
    `changing the membership: another entry was committed at index ${index}, not the one of term ${term}; try again`,
  );
}

function unknown(why: string, cause?: unknown): RaftError {
  return new RaftError(
    'outcomeUnknown',
    `changing the membership: ${why}; look at the members to see whether it happened`,
    cause,
  );
}
