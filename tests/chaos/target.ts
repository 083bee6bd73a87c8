/** What a run needs from the system that it tests. */
import type { ChildProcess } from 'node:child_process';

/** The content of a register. The value 0 means that it is empty. */
export interface Reading {
  readonly value: number;
  /** The library compares versions instead of values. */
  readonly version?: number;
}

/** What one member reports about its group. */
export interface View {
  /** 0 if there is no leader. */
  readonly leader: number;
  /** The index of the last entry that the member has applied. */
  readonly applied: number;
  readonly members: readonly number[];
  readonly voters: readonly number[];
}

/** The calls to one member. After an error, the outcome is unknown. */
export interface Client {
  /** A stale read returns what the member has, without asking a majority. */
  read(key: string, isStale: boolean): Promise<Reading>;
  /** Returns false if the register does not contain `expected`. */
  write(key: string, value: number, expected?: Reading): Promise<boolean>;
  /** Returns the new value. Only the library has locks and transactions. */
  increment?(counter: 'lock' | 'transaction'): Promise<number | 'refused' | 'torn'>;
  view(): Promise<View>;
  /** Only raft-core needs it. The other targets' new members ask to join. */
  add?(id: number, host: string): Promise<unknown>;
  /** Moves the leadership to another voter. Only raft-core has this call here. */
  handOver?(): Promise<void>;
  remove(id: number): Promise<unknown>;
  promote(id: number): Promise<unknown>;
  /** The member removes itself. Only the library can do that. */
  leave?(): Promise<void>;
  close(): void;
}

export const ELECTION_TICKS = 5;

export interface Launch {
  readonly id: number;
  readonly directory: string;
  /** All members, with this one. */
  readonly members: readonly number[];
  /** True if the others do not have this member yet. */
  readonly isNew: boolean;
  /** The interval of the heartbeats. */
  readonly tickMs: number;
  /** The length of the run, if it is known. */
  readonly faults?: number | undefined;
  readonly hostOf: (id: number) => string;
}

export interface Target {
  /** The program to bundle. Default: `pact-journal`. */
  readonly entry?: string;
  /** A member listens on `own`, and the others connect to the proxy on `proxy`. */
  readonly ports: readonly { readonly own: number; readonly proxy: number }[];
  /** True if the client calls the member through the IPC channel of its process. */
  readonly usesIpc: boolean;
  args(launch: Launch): readonly string[];
  connect(child: ChildProcess, host: string): Client;
}
