/** What has happened on a compute node, as `pact-node` reports it. */
import type { ComputeNodeId, Timestamp } from './basic-types.ts';

/**
 * For each type: the type of its audit record, and its name in timelines. The stored records use only a few types of operation,
 * so the role of the author tells these apart. `exit` ends a command that was recorded while it ran.
 *
 * @internal
 */
export const ACTIVITIES = {
  login: ['ShellStart', 'ShellSession'],
  logout: ['ShellEnd', 'ShellSession'],
  command: ['Exec', 'ExecLog'],
  exit: ['ShellEnd', 'ExecLog'],
  sudo: ['Exec', 'ExecLog'],
  unit: ['Exec', 'ServiceLifecycle'],
  drift: ['Exec', 'DriftDetected'],
  repair: ['Exec', 'AutoConverge'],
  boot: ['Exec', 'Boot'],
  gap: ['Exec', 'Gap'],
} as const;

/** @internal */
export interface NodeActivity {
  readonly type: keyof typeof ACTIVITIES;
  readonly at: Timestamp;
  readonly detail: string;
  /** Missing for the node's own actions. */
  readonly person?: string;
  /** Names the SSH connection. A command adds `/` and its process ID. */
  readonly session?: string;
  readonly exit_code?: number;
}

/** A node repeats a batch unchanged until the journal confirms it, and sends no other one meanwhile. @internal */
export interface ActivityBatch {
  readonly node_id: ComputeNodeId;
  /** A random name, in hexadecimal digits. */
  readonly stream: string;
  /** The position of the first record in the stream. */
  readonly first: number;
  readonly records: readonly NodeActivity[];
}
