/** The parts of a member, for the features of the server. These names can change in any release. */
export { beforeRefusedBoot, bootFeature, canBoot } from '../boots/boot-feature.ts';
export { ReplicaSource } from '../boots/replica-source.ts';
export { resetTime } from '../cluster/clock-keeper.ts';
export { CommitTimes } from '../cluster/commit-times.ts';
export type { ClusterFacts, DiskFacts, MemberFacts, NewMember, SnapshotFacts } from '../cluster/facts.ts';
export { JournalGroup } from '../cluster/group.ts';
export { JournalClock, type ClockTrouble } from '../cluster/journal-clock.ts';
export { createMember } from '../create-member.ts';
export { proposedEffect } from '../effect/describe.ts';
export { lesserClient, needsOf } from '../effect/needs.ts';
export { methods as configMethods } from '../entries/config-service.ts';
export { encodeEntry } from '../entries/for-pact.ts';
export { journalFeature } from '../journal-feature.ts';
export type { MemberLevel } from '../levels/feature-levels.ts';
export { GroupLevel } from '../levels/group-level.ts';
export { checkpointOf, MARK_INTERVAL, type DigestMark } from '../machine/checkpoints.ts';
export { JournalMachine } from '../machine/journal-machine.ts';
export { methodsOf, runLeaderJobs, type JournalFeature, type LeaderJob } from '../member/feature.ts';
export type { JournalMember, MemberHost, MemberParts } from '../member/member.ts';
export type { MemberLog } from '../observers.ts';
export { approvalRequired, invalid, notFound, notPossible, requiredId, unknownNode } from '../rpc/errors.ts';
export { checkFollows } from '../rpc/follows.ts';
export { statusOf, validationError } from '../rpc/grpc-status.ts';
export { LagGuard } from '../rpc/lag-guard.ts';
export { LeaderClient, wasForwarded } from '../rpc/leader-client.ts';
export { LeaderHold } from '../rpc/leader-hold.ts';
export { READ_TURNS, runWithPauses, withPauses } from '../rpc/pages.ts';
export {
  requestBytesMax,
  SMALL_REQUEST_BYTES_MAX,
  SMALL_REQUEST_NUMBERS_MAX,
  withLimits,
} from '../rpc/request-limits.ts';
export { byPath, DEFECT_MESSAGE, RpcHost, type CallContext, type ServiceMethods } from '../rpc/rpc.ts';
export { isRecordedLongAgo } from '../services/late-operations.ts';
export { methods as policyMethods } from '../services/policy-service.ts';
export { readableBy, type Readable } from '../services/readable.ts';
export { atMember, statusMethods } from '../services/status-methods.ts';
export { EARLIER_JOURNAL_CURSOR, earlierJournalOf, START_OVER_CURSOR } from '../writes/earlier-journal.ts';
export { hashOf, storeCommand } from '../writes/store-command.ts';
export type { Forecaster } from '../submit/forecast.ts';
export { JournalWriter, type WriteReceipt } from '../writes/writer.ts';
export { readablePart } from '../effect/readable-part.ts';
