import type { Clock } from '@pact-journal/raft-core';
import type { WaitingOptions } from '../calls/waiting.ts';
import type { Answer, StateChange, Command } from './state/commands.ts';
import type { CoordinationState } from './state/coordination-state.ts';

/** What the locks, jobs and maps of a process need from its member of the group. The simulator replaces it. */
export interface Group {
  /** The state of this member. It may be older than the state of the leader. */
  readonly state: CoordinationState;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  /**
   * Resolves when the command is committed and applied on this member. Fails if that took too long; it can still happen
   * later, at most once.
   */
  propose(
    command: Command,
    options?: WaitingOptions,
  ): Promise<{ readonly answer: Answer; readonly index: number }>;
  /** Resolves with an index when `state` contains everything that was acknowledged before, and all entries up to it. */
  catchUp(options?: WaitingOptions): Promise<number>;
  isLeader(): boolean;
  /**
   * Calls the listener after each change of `state`, or with `restored` when all of it was replaced. The listener runs
   * inside `apply`, so it must not call the program.
   */
  onChange(listener: (change: StateChange | { readonly type: 'restored' }) => void): () => void;
  /** Returns why a call can take so long. @internal */
  readonly explain: () => string;
  /** @internal */
  warn(message: string): void;
  /** Reports the failure of a listener or a job. @internal */
  report(what: string, error: unknown, options?: { readonly isLogged?: boolean }): void;
}
