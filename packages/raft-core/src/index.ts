/**
 * Raft for Node.js: a promise-based node with your storage, network, state machine and clock.
 * The pure core underneath is `@pact-journal/raft-core/core`; in-memory parts and suites are in `./testing`.
 */
export type { ReadOnlyOption } from './core/config.ts';
export type { RaftEvent, RaftEventSink } from './core/events.ts';
export { isStorageError, StorageError } from './core/errors.ts';
export { toLogIndex, toNodeId, toTerm } from './core/ids.ts';
export { createMessage } from './core/message.ts';
export { LOCAL_APPEND_THREAD, LOCAL_APPLY_THREAD, NO_NODE } from './core/types.ts';
export type {
  CampaignPriority,
  ConfState,
  Entry,
  EntryId,
  LogEntryType,
  HardState,
  LogIndex,
  Message,
  MessageType,
  NodeId,
  Role,
  Snapshot,
  SnapshotMetadata,
  StorageErrorCode,
  Term,
} from './core/types.ts';
export {
  isNotLeaderError,
  isOverloadedError,
  isRaftError,
  NotLeaderError,
  OverloadedError,
  RaftError,
} from './runtime/errors.ts';
export type { RaftErrorCode } from './runtime/errors.ts';
export type {
  MemberRole,
  MembershipRole,
  RaftEventListener,
  RaftEventName,
  RaftEvents,
} from './runtime/events.ts';
export type {
  AsyncStateMachine,
  CommittedEntries,
  Clock,
  LogAppend,
  LogStore,
  LogStoreState,
  Member,
  SnapshotChunkRef,
  SnapshotContent,
  SnapshotMeta,
  SnapshotSection,
  SnapshotSource,
  SnapshotStore,
  StateMachine,
  StoredSnapshot,
  Transport,
  TransportHandler,
  TransportPeerStats,
} from './runtime/interfaces.ts';
export type { MembershipChange } from './runtime/membership/membership-rules.ts';
export { entriesSizeBytes, entrySizeBytes, messageSizeBytes } from './runtime/peers/message-size.ts';
export type { Participation } from './runtime/handshake/participation.ts';
export type { NodeHealth } from './runtime/health/problem.ts';
export type { Bootstrap, RaftNodeOptions } from './runtime/options.ts';
export type { Committed } from './runtime/requests/proposal-tracker.ts';
export { RaftNode } from './runtime/raft-node.ts';
export { createStateMachine } from './runtime/small-machine/small-machine.ts';
export type { SmallStateMachine } from './runtime/small-machine/small-machine.ts';
export type { MemberStatus, QueueSizes, RaftStatus } from './runtime/status.ts';
export { systemClock } from './runtime/system-clock.ts';
export { findUnknownOption } from './runtime/unknown-option.ts';
