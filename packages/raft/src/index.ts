/** Raft in one call, and the locks, leaders, maps and cron jobs that are built on it. */
export { createStateMachine, isRaftError } from '@pact-journal/raft-core';
export type {
  AsyncStateMachine,
  Committed,
  Entry,
  SmallStateMachine,
  SnapshotContent,
  StateMachine,
} from '@pact-journal/raft-core';
export type { WaitingOptions } from './calls/waiting.ts';
export type { ConnectionOptions, RaftTls, StartRaftOptions } from './options.ts';
export type { ReplicaOptions } from './replicas/replica-options.ts';
export type { MemberHealth } from './health/member-health.ts';
export { RaftMember } from './raft-member.ts';
export { startRaft } from './start-raft.ts';
export { Coordination } from './coordination/coordination.ts';
export type { CoordinationClient, StopOptions } from './coordination/coordination-client.ts';
export type { SharingOptions } from './coordination/create-group.ts';
export type { CronOptions, JobContext } from './coordination/cron.ts';
export { Leader } from './coordination/leader.ts';
export type { LeaderEvents } from './coordination/leader.ts';
export { HeldLock } from './coordination/held-lock.ts';
export { Lock } from './coordination/lock.ts';
export type {
  NextCacheEntry,
  NextCacheHandler,
  NextCacheOptions,
} from './coordination/next-cache-handler.ts';
export { SharedMap } from './coordination/shared-map.ts';
export type { MapEntry, SetOptions } from './coordination/shared-map.ts';
export type { MapChange } from './coordination/transaction.ts';
export { startCoordination } from './coordination/start-coordination.ts';
export type { StartCoordinationOptions } from './coordination/start-coordination.ts';
export type { JsonValue } from './coordination/state/commands.ts';
export { connectCoordination } from './client/connect-coordination.ts';
export type { ConnectCoordinationOptions } from './client/connect-coordination.ts';
