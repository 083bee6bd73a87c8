/** ClusterService: shows and changes the members of the cluster. */
import { identityFromWire, journal } from '@pact-journal/journal-proto';
import type { CertificateFacts } from '@pact-journal/journal-auth/internal/tls';
import {
  atMember,
  invalid,
  resetTime,
  statusMethods,
  type NewMember,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { Alarm } from '../alarms/alarms.ts';
import type { MemberMove } from '../raft/membership-changes.ts';
import { parseAddress } from '../../config/index.ts';
import type { DataProtection } from '../data-protection/data-protection.ts';
import type { Handover } from './handover.ts';
import type { ServerMember } from '../member.ts';

/** A busy member can need longer than an election timeout to take over. Writes wait meanwhile. */
const TRANSFER_MS = 5_000;

const methods = journal.ClusterServiceDefinition;

export interface ClusterParts {
  readonly protection: DataProtection;
  readonly bootLoad: () => journal.GetBootLoadResponse;
}

export function clusterService(
  member: ServerMember,
  { bootLoad, protection }: ClusterParts,
  handover: Handover,
): ServiceMethods<typeof methods> {
  const { config, facts, group, rpc } = member;
  const members = (): journal.ListMembersResponse => ({ members: [...facts().members] });
  /** Without `acceptLoss`, it first hands over what members keep outside the log. */
  const move = async (change: MemberMove, acceptLoss?: boolean): Promise<journal.ListMembersResponse> => {
    await group.changes.move(change, acceptLoss === true ? undefined : handover.prepare);
    return members();
  };
  return {
    ...statusMethods(member, {
      startedMs: member.startedMs,
      hasBackup: () => protection.backup.status().url !== '',
      details: async () => ({
        disk: await member.usage.recent(),
        alarms: member.allAlarms().map((alarm) => alarmToWire(alarm, config.node.id)),
        certificates: member.security.certificates().map(certificateToWire),
        insecure: config.node.insecure,
      }),
    }),
    getBootLoad: rpc.unary(methods.getBootLoad, bootLoad),
    addLearner: rpc.writeOnce(methods.addLearner, async (request) => {
      await group.changes.addLearner(newMemberOf(request), request.autoPromote);
      return members();
    }),
    promoteMember: rpc.writeOnce(methods.promoteMember, ({ id }) =>
      move({ coming: requiredNodeId(id, 'id') }),
    ),
    removeMember: rpc.writeOnce(methods.removeMember, ({ id, acceptLoss }) =>
      move({ leaving: requiredNodeId(id, 'id') }, acceptLoss),
    ),
    replaceMember: rpc.writeOnce(methods.replaceMember, ({ oldId, newId, acceptLoss }) =>
      move({ leaving: requiredNodeId(oldId, 'old_id'), coming: requiredNodeId(newId, 'new_id') }, acceptLoss),
    ),
    transferLeadership: rpc.writeOnce(methods.transferLeadership, async ({ to }) => {
      await group.transferLeadership(
        to === 0 ? undefined : to,
        Math.max(TRANSFER_MS, config.raft.electionTimeout),
      );
      const { leaderId, term } = facts();
      return { leaderId, term };
    }),
    createSnapshot: rpc.unary(methods.createSnapshot, () => group.snapshot()),
    resetTime: rpc.write(methods.resetTime, async ({ author }, context) => {
      await member.requireLeader();
      return await resetTime(member, context.author ?? identityFromWire(author));
    }),
    // The server restarts with the copy after the response.
    rebuildReplica: atMember(member, methods.rebuildReplica, async () => {
      const { stored, fetchedBytes } = await protection.rebuild();
      return { nodeId: config.node.id, index: stored.meta.index, fetchedBytes };
    }),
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
