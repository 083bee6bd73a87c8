/** ClusterService: shows and changes the members of the cluster. */
import { status, type MethodDefinition } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { EntrySeq, JournalState } from '@pact-journal/journal-state';
import type { NotLeaderError } from '@pact-journal/raft-core';
import { RpcError, type RpcMethod } from '@pact-journal/rpc-server';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { CertificateFacts } from '@pact-journal/journal-auth/internal/tls';
import type { Alarm } from '../alarms/alarms.ts';
import type { DigestMark } from '../raft/checkpoints.ts';
import type { MemberMove } from '../raft/membership-changes.ts';
import type { ClusterFacts, DiskFacts, NewMember, SnapshotFacts } from '../facts.ts';
import { wasForwarded, type LeaderClient } from '../rpc/leader-client.ts';
import type { CallContext, ServiceMethods, UnaryHandler } from '../rpc/rpc.ts';
import { invalid, type ServiceContext } from '../services/context.ts';
import { parseAddress } from '../../config/index.ts';

const methods = journal.ClusterServiceDefinition;
const LEADER_TIMEOUT_MS = 1_000;

/**
 * The functions of this member that the service uses. Changes throw the errors of raft-core, for example
 * `NotLeaderError`.
 */
export interface ClusterControl {
  facts(): ClusterFacts;
  alarms(): readonly Alarm[];
  /** Returns undefined if the file system does not report its size. */
  disk(): Promise<DiskFacts | undefined>;
  /** Returns an empty list without TLS. */
  certificates(): readonly CertificateFacts[];
  addLearner(member: NewMember, promoteWhenCaughtUp: boolean): Promise<void>;
  /** Without `acceptLoss`, it first hands over what members keep outside the log. */
  move(move: MemberMove, acceptLoss?: boolean): Promise<void>;
  /** Without an id, the leader selects the next one. */
  transferLeadership(to: number | undefined): Promise<void>;
  snapshot(): Promise<SnapshotFacts>;
  /** Returns true if a command was applied in part, so that the state belongs to no index. */
  hasFailed(): boolean;
  /** Returns the recorded digests after an index. */
  digestMarks(after: number): readonly DigestMark[];
  hasBackup(): boolean;
  /** Copies the leader's state. The server restarts with it after the response. */
  rebuild(): Promise<{ readonly index: number; readonly fetchedBytes: number }>;
  boots(): journal.GetBootLoadResponse;
  /** Returns undefined while this member is the leader. */
  whoLeads(): NotLeaderError | undefined;
  featureLevel(): number;
  /** Returns a promise if the feature level is about to rise. */
  awaitLevel(): Promise<void> | undefined;
  readonly leaderClient: LeaderClient;
  readonly version: string;
  readonly startedMs: number;
  readonly insecure: boolean;
}

export function clusterService(
  { rpc, journal: state }: ServiceContext,
  control: ClusterControl,
): ServiceMethods<typeof methods> {
  const members = (): { members: journal.MemberStatus[] } => ({
    members: [...control.facts().members],
  });
  /** Only the leader knows the lag of the members. If it does not respond, use the data of this member. */
  const membersByLeader = async (context: CallContext): Promise<{ members: journal.MemberStatus[] }> => {
    const elsewhere = control.whoLeads();
    if (elsewhere === undefined || wasForwarded(context.call)) return members();
    const deadlineMs = performance.now() + LEADER_TIMEOUT_MS;
    const answer = control.leaderClient.unary(methods.listMembers, {}, context, elsewhere, deadlineMs);
    return withLevels(await answer.catch(members), control.facts());
  };
  /** Forwards the call if the request names another member. Only members have the certificates to call each other. */
  const atMember = <Request extends { readonly member?: number | undefined }, Response>(
    method: MethodDefinition<Request, Response>,
    answer: UnaryHandler<Request, Response>,
  ): RpcMethod<Caller> =>
    rpc.unary(method, (request, context) => {
      const { nodeId, members: all } = control.facts();
      const { member: id = nodeId } = request;
      if (id === nodeId) return answer(request, context);
      const member = all.find((each) => each.id === id);
      if (member === undefined || wasForwarded(context.call))
        throw new RpcError(status.NOT_FOUND, `member ${String(nodeId)} knows no member ${String(id)}`);
      return control.leaderClient.toMember(member, method, request, context);
    });
  return {
    getStatus: atMember(methods.getStatus, async ({ awaitLevel }, context) => {
      if (awaitLevel === true) await control.awaitLevel();
      const [disk, byLeader] = await Promise.all([control.disk(), membersByLeader(context)]);
      return { ...statusToWire(control, state()), disk, ...byLeader };
    }),
    getBootLoad: rpc.unary(methods.getBootLoad, () => control.boots()),
    listMembers: rpc.unary(methods.listMembers, (_request, context) => membersByLeader(context)),
    addLearner: rpc.writeOnce(methods.addLearner, async (request) => {
      await control.addLearner(newMemberOf(request), request.autoPromote);
      return members();
    }),
    promoteMember: rpc.writeOnce(methods.promoteMember, async ({ id }) => {
      await control.move({ coming: requiredNodeId(id, 'id') });
      return members();
    }),
    removeMember: rpc.writeOnce(methods.removeMember, async ({ id, acceptLoss }) => {
      await control.move({ leaving: requiredNodeId(id, 'id') }, acceptLoss);
      return members();
    }),
    replaceMember: rpc.writeOnce(methods.replaceMember, async ({ oldId, newId, acceptLoss }) => {
      const move = { leaving: requiredNodeId(oldId, 'old_id'), coming: requiredNodeId(newId, 'new_id') };
      await control.move(move, acceptLoss);
      return members();
    }),
    transferLeadership: rpc.writeOnce(methods.transferLeadership, async ({ to }) => {
      await control.transferLeadership(to === 0 ? undefined : to);
      const { leaderId, term } = control.facts();
      return { leaderId, term };
    }),
    createSnapshot: rpc.unary(methods.createSnapshot, () => control.snapshot()),
    getDigest: atMember(methods.getDigest, ({ marksAfter, asker }) => {
      if (control.hasFailed())
        throw new RpcError(status.UNAVAILABLE, 'this member has stopped because of an error');
      const { nodeId, groupId, appliedIndex, members } = control.facts();
      const { headHash, entryCount, operationCount } = state();
      return {
        nodeId,
        groupId,
        appliedIndex,
        digest: state().digest(),
        headHash,
        entries: entryCount,
        operations: operationCount,
        marks: marksAfter === undefined ? [] : [...control.digestMarks(marksAfter)],
        removed: asker !== undefined && wasRemoved(asker, { appliedIndex, members }, state()),
        hasBackup: control.hasBackup(),
      };
    }),
    rebuildReplica: atMember(methods.rebuildReplica, async () => ({
      nodeId: control.facts().nodeId,
      ...(await control.rebuild()),
    })),
  };
}

/** Adds what this member knows about feature levels, because an older leader reports none. */
function withLevels(
  { members }: journal.ListMembersResponse,
  own: ClusterFacts,
): { members: journal.MemberStatus[] } {
  return {
    members: members.map((member) => {
      const known = member.featureLevel === undefined && own.members.find(({ id }) => id === member.id);
      if (known === false || known === undefined) return member;
      return { ...member, featureLevel: known.featureLevel, holdsFeatureLevel: known.holdsFeatureLevel };
    }),
  };
}

/**
 * Returns true if the calling member was removed after its last log entry. This is only certain if this member has the
 * same history. With another history, the caller can have the only copy of its entries.
 */
function wasRemoved(
  asker: journal.AskingMember,
  { appliedIndex, members }: Pick<ClusterFacts, 'appliedIndex' | 'members'>,
  state: JournalState,
): boolean {
  if (appliedIndex <= asker.appliedIndex || members.some(({ id }) => id === asker.nodeId)) return false;
  return asker.entries === 0 || state.entry((asker.entries - 1) as EntrySeq)?.hash === asker.headHash;
}

function statusToWire(
  control: ClusterControl,
  state: ReturnType<ServiceContext['journal']>,
): Omit<journal.GetStatusResponse, 'disk'> {
  const facts = control.facts();
  return {
    nodeId: facts.nodeId,
    clusterId: facts.clusterId,
    role: facts.role,
    leaderId: facts.leaderId,
    term: facts.term,
    commitIndex: facts.commitIndex,
    appliedIndex: facts.appliedIndex,
    lastIndex: facts.lastIndex,
    snapshotIndex: facts.snapshotIndex,
    members: [...facts.members],
    alarms: control.alarms().map((alarm) => alarmToWire(alarm, facts.nodeId)),
    entries: state.entryCount,
    operations: state.operationCount,
    headHash: state.headHash,
    version: control.version,
    uptimeMs: Math.round(performance.now() - control.startedMs),
    insecure: control.insecure,
    featureLevel: control.featureLevel(),
    certificates: control.certificates().map(certificateToWire),
  };
}

function certificateToWire({
  purpose,
  subject,
  path,
  notAfter,
}: CertificateFacts): journal.CertificateStatus {
  return { purpose, subject, path, notAfter: timeToWire(notAfter) };
}

function alarmToWire({ code, message, since }: Alarm, nodeId: number): journal.Alarm {
  return { code, message, since: timeToWire(since), nodeId };
}

function timeToWire(time: Date): { readonly seconds: number; readonly nanos: number } {
  const ms = time.getTime();
  const seconds = Math.floor(ms / 1_000);
  return { seconds, nanos: (ms - seconds * 1_000) * 1_000_000 };
}

function requiredNodeId(id: number, field: string): number {
  if (id < 1) throw invalid(`${field}: must be a member id, a whole number from 1`);
  return id;
}

function newMemberOf({ id, raft, grpc, metrics }: journal.AddLearnerRequest): NewMember {
  for (const [field, text] of Object.entries({ raft, grpc })) {
    if (parseAddress(text) === undefined) throw invalid(`${field}: ${JSON.stringify(text)} is not host:port`);
  }
  if (metrics !== '' && parseAddress(metrics) === undefined)
    throw invalid(`metrics: ${JSON.stringify(metrics)} is not host:port`);
  return { id: requiredNodeId(id, 'id'), raft, grpc, metrics };
}
