import type {
  AdminOperation,
  CommandResult,
  ComputeNodeId,
  ConfigEntry,
  Scope,
  VClusterId,
} from '../types.ts';

/** What a command changed, for subscriptions and the overlay builder. */
export interface StateChanges {
  /** The new entry. Its strings can share memory with the text of the command, so keeping one keeps the whole text. */
  readonly entry?: ConfigEntry;
  /** The operation that was recorded. */
  readonly operation?: AdminOperation;
  /** Virtual clusters whose overlays are now outdated. `all` after a global change. */
  readonly staleOverlays: 'all' | readonly VClusterId[];
  /** The vCluster whose policy was set. */
  readonly policy?: VClusterId;
  /** The vCluster whose overlay was stored. */
  readonly overlay?: VClusterId;
  /** A node that is new, or whose reported state has changed. Not set for an entry that changes several nodes. */
  readonly nodeState?: ComputeNodeId;
  /** The nodes that moved to another virtual cluster, or to none. */
  readonly assigned?: readonly ComputeNodeId[];
  /** The cursor of an exporter that moved. */
  readonly cursor?: string;
  /** A node that was decommissioned. Its certificates are no longer valid. */
  readonly revoked?: ComputeNodeId;
  /** The name of a user whose certificates are no longer valid. @internal */
  readonly revokedUser?: string;
  /** True if another authority for certificates of nodes is trusted now. */
  readonly authority?: true;
  /** All nodes of this scope entered or left an emergency. */
  readonly emergency?: Scope;
}

/** The result of a command, and what it has changed. */
export interface ApplyOutcome {
  /** What the caller of the command gets. */
  readonly result: CommandResult;
  /** What the command has changed, for caches and subscribers. */
  readonly changes: StateChanges;
  /** True if the request ID was known. `result` is then the first answer. */
  readonly repeated: boolean;
}

export const NO_VCLUSTERS: readonly VClusterId[] = Object.freeze([]);
export const NO_CHANGES: StateChanges = Object.freeze({ staleOverlays: NO_VCLUSTERS });
export const OK: CommandResult = Object.freeze({ type: 'Ok' });
