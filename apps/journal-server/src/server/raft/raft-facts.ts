import type { Member, RaftStatus } from '@pact-journal/raft-core';
import type { ClusterFacts, MemberFacts, NodeRole } from '../facts.ts';
import type { MemberLevel } from '../levels/feature-levels.ts';
import type { Readdress } from './readdressed-transport.ts';

export interface FactSources {
  readonly status: RaftStatus;
  readonly clusterId: string;
  readonly readdress: Readdress;
  readonly levelOf: (id: number) => MemberLevel;
  /** On the leader, returns how long ago the entry after `index` was committed, in milliseconds. */
  readonly committedForMs: (index: number) => number;
}

/** Converts the status of Raft for the services, HTTP and the metrics. */
export function factsOf(sources: FactSources): ClusterFacts {
  const { status, clusterId, readdress } = sources;
  return {
    nodeId: status.id,
    clusterId,
    groupId: status.groupId,
    role: roleOf(status),
    leaderId: status.leaderId,
    term: status.term,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    firstIndex: status.firstIndex,
    lastIndex: status.lastIndex,
    snapshotIndex: status.snapshot?.index ?? 0,
    members: status.members.map((member): MemberFacts => {
      const { id, address, attributes } = readdress(member);
      const { matchIndex, promoting } = member;
      const isLearner = member.role === 'learner' || member.role === 'demoting';
      const { version, level, holds } = sources.levelOf(id);
      return {
        id,
        role: id === status.leaderId ? 'leader' : isLearner ? 'learner' : 'follower',
        raft: address,
        grpc: attributes['grpc'] ?? '',
        metrics: attributes['metrics'] ?? '',
        matchIndex,
        active: member.recentActive,
        lagEntries: matchIndex === undefined ? undefined : Math.max(0, status.commitIndex - matchIndex),
        lagMs: matchIndex === undefined ? undefined : sources.committedForMs(matchIndex),
        promoting,
        version,
        featureLevel: level,
        holdsFeatureLevel: holds,
      };
    }),
  };
}

function roleOf(status: RaftStatus): NodeRole {
  if (status.isLearner) return 'learner';
  return status.role === 'preCandidate' ? 'candidate' : status.role;
}

/** Returns the client address of a member, if known. */
export function clientAddress(member: Member): string | undefined {
  const grpc = member.attributes['grpc'];
  return grpc === undefined || grpc === '' ? undefined : grpc;
}
