import type { ProgressStatus } from '../core/tracker/progress.ts';
import type { LogIndex, NodeId } from '../core/types.ts';
import type { RaftError } from './errors.ts';
import type { MemberRole } from './events.ts';
import { PROMOTE_ATTRIBUTE } from './membership/member-directory.ts';
import type { NodeParts } from './node-parts.ts';
import type { MemberStatus, RaftStatus } from './status.ts';

export function describeStatus<Result>(
  loop: NodeParts<Result>,
  lifecycle: RaftStatus['lifecycle'],
  fatal: RaftError | undefined,
): RaftStatus {
  const { core, directory, options, proposals, inbox, appendWorker, applyWorker, leadership } = loop;
  const { progress: followers, ...basic } = core.status();
  const progress = leadership.role === 'leader' ? followers : new Map<NodeId, ProgressStatus>();
  const latest = options.snapshotStore.latest();
  return {
    id: options.id,
    groupId: loop.groupId,
    participation: loop.handshake.participation,
    role: leadership.role,
    isLearner: basic.isLearner,
    term: basic.term,
    leaderId: leadership.leaderId,
    leader: directory.get(leadership.leaderId),
    commitIndex: basic.committed,
    appliedIndex: applyWorker.appliedIndex,
    firstIndex: basic.firstIndex,
    lastIndex: basic.lastIndex,
    confState: directory.confState,
    members: directory
      .roles()
      .map((member) => describeMember(loop, member, progress.get(member.id), basic.lastIndex)),
    snapshot:
      latest === undefined
        ? undefined
        : {
            index: latest.meta.index,
            term: latest.meta.term,
            sizeBytes: latest.chunks.reduce((sum, chunk) => sum + chunk.sizeBytes, latest.manifest.sizeBytes),
          },
    receivingSnapshot: loop.receiver.active,
    queues: {
      proposalsBytes: proposals.pendingBytes,
      inboxBytes: inbox.queuedBytes,
      appendBytes: appendWorker.queuedBytes,
      applyBytes: applyWorker.queuedBytes,
    },
    pendingProposals: proposals.pendingCount,
    pendingReads: loop.reads.pendingCount,
    electionsStarted: leadership.electionsStarted,
    droppedMessages: inbox.dropped,
    membershipChangePending: loop.membership.pending || directory.confState.votersOutgoing.length > 0,
    transferPending: basic.transferTarget !== 0,
    lifecycle,
    fatal,
  };
}

function describeMember<Result>(
  loop: NodeParts<Result>,
  member: MemberRole,
  progress: ProgressStatus | undefined,
  lastIndex: LogIndex,
): MemberStatus {
  return {
    ...member,
    matchIndex: progress?.match,
    nextIndex: progress?.next,
    lagEntries: progress === undefined ? undefined : lastIndex - progress.match,
    state: progress?.state,
    promoting: member.role === 'learner' && member.attributes[PROMOTE_ATTRIBUTE] !== undefined,
    recentActive: progress === undefined ? undefined : loop.peers.responds(member.id),
    pendingSnapshotIndex: progress?.pendingSnapshot,
    inflightBytes: progress?.inflightBytes,
    transportQueuedBytes: loop.options.transport.stats(member.id)?.queuedBytes,
  };
}
