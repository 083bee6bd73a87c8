import { systemClock } from '@pact-journal/raft-core';
import type { ProposalQueue, Sharing } from '../calls/proposal-queue.ts';
import type { SharedReads } from '../calls/shared-reads.ts';
import { callSafely, describeFailure } from '../calls/waiting.ts';
import { checkMs, refuse } from '../checks.ts';
import { CoordinationMachine } from './coordination-machine.ts';
import type { Group } from './group.ts';
import { leaseContext } from './held-lock.ts';
import { PATIENCE } from './session-expiry.ts';
import { SessionKeeper } from './session-keeper.ts';
import { SETS } from './state/commands.ts';
import type { Answer, Command } from './state/commands.ts';

/** Options of every process that uses locks, leaders, maps and jobs. */
export interface SharingOptions {
  /**
   * The lease of this process, in milliseconds. If it crashes, hangs or is cut off, others get its locks after at most this
   * time. It keeps them through an interruption of up to three quarters of it. Default 10,000.
   */
  readonly sessionMs?: number | undefined;
  /** Called when a listener or a job fails. `cause` is what it threw. Default: `onWarning`, or for jobs node-cron's log. */
  readonly onError?: ((error: Error) => void) | undefined;
}

/** How a member or a client reaches the group. */
export interface GroupConnection {
  readonly queue: ProposalQueue<Answer>;
  readonly reads: SharedReads<number>;
  readonly explain: () => string;
  readonly warn: (message: string) => void;
}

type Listener = Parameters<Group['onChange']>[0];

/** Shorter sessions would end before they are renewed. */
const SESSION_MIN_MS = 100;
/** A burst of writes must not delay these, or all locks would be lost. */
const URGENT: ReadonlySet<Command['type']> = new Set<Command['type']>([
  'open',
  'renew',
  'end',
  'claim',
  'raise',
]);

/** The state of one process, and then its view of the group. Members and clients differ only in their connection. */
export class GroupBuilder {
  readonly machine: CoordinationMachine;
  /** How long this process trusts its session. The others wait a little longer. */
  readonly ttlMs: number;
  readonly #listeners = new Set<Listener>();
  readonly #onError: SharingOptions['onError'];

  constructor({ sessionMs = 10_000, onError }: SharingOptions) {
    this.ttlMs = checkMs('sessionMs', sessionMs, SESSION_MIN_MS) / PATIENCE;
    if (onError !== undefined && typeof onError !== 'function') refuse('onError', 'it must be a function');
    this.#onError = onError;
    const emit: Listener = (change) => this.#listeners.forEach((listener) => listener(change));
    this.machine = new CoordinationMachine(emit, () => emit({ type: 'restored' }));
  }

  /** `owner` names the data directory or the client. A new session ends all earlier ones of its owner. */
  build(
    { queue, reads, explain, warn }: GroupConnection,
    owner: string,
    isLeader: () => boolean,
  ): { readonly group: Group; readonly sessions: SessionKeeper } {
    const group: Group = {
      state: this.machine.state,
      clock: {
        now: () => systemClock.now(),
        setTimer: (delayMs, callback) => {
          const timer = leaseContext.outside(() => setTimeout(callback, delayMs)).unref();
          return () => clearTimeout(timer);
        },
      },
      propose: (command, options) => {
        const data = JSON.stringify(command.type === 'release' ? { ...command, isOrdered: true } : command);
        const how = URGENT.has(command.type) ? { isUrgent: true } : options;
        return leaseContext
          .outside(() => queue.propose(data, how, sharingOf(command, this.machine.state.level)))
          .then(outcomeOf);
      },
      catchUp: (options) => leaseContext.outside(() => reads.catchUp(options)),
      isLeader,
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      explain,
      warn,
      report: (what, cause, { isLogged = false } = {}) => {
        const onError = this.#onError;
        const error = new Error(`${what} failed: ${describeFailure(cause)}`, { cause });
        const failed = (other: unknown): void =>
          warn(`${error.message}; so did onError: ${describeFailure(other)}`);
        if (onError !== undefined) callSafely(() => leaseContext.outside(() => onError(error)), failed);
        else if (!isLogged)
          warn(`${what} failed: ${(cause instanceof Error && cause.stack) || describeFailure(cause)}`);
      },
    };
    const newName = (): string => globalThis.crypto.randomUUID();
    return { group, sessions: new SessionKeeper(group, { directory: owner, ttlMs: this.ttlMs, newName }) };
  }
}

const joinSets = (list: string): string => `${SETS}${list}]}`;

/** Versions and `watch` see only whole entries, so one entry must not change a key twice. `maxBytes` can change any key. */
function sharingOf(command: Command, level: number): Sharing | undefined {
  if (command.type !== 'set' || command.maxBytes !== undefined || level < 3) return undefined;
  return { subject: command.key, join: joinSets };
}

function outcomeOf({ result, index }: { result: Answer; index: number }): { answer: Answer; index: number } {
  return { answer: result, index };
}
