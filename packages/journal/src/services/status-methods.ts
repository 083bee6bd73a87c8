/** The methods of ClusterService that describe this member and its group. */
import { status, type MethodDefinition } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import { RpcError, type RpcMethod } from '@pact-journal/rpc-server';
import type { ClusterFacts } from '../cluster/facts.ts';
import type { JournalMember } from '../member/member.ts';
import { wasForwarded } from '../rpc/leader-client.ts';
import type { CallContext, ServiceMethods, UnaryHandler } from '../rpc/rpc.ts';

const methods: typeof journal.ClusterServiceDefinition = journal.ClusterServiceDefinition;
const LEADER_TIMEOUT_MS = 1_000;

/** What only the program around the journal knows. */
export interface HostStatus {
  readonly details: () => Promise<
    Pick<journal.GetStatusResponse, 'alarms' | 'certificates' | 'disk' | 'insecure'>
  >;
  readonly hasBackup: () => boolean;
  /** A time of performance.now. */
  readonly startedMs: number;
}

export function statusMethods(
  member: JournalMember,
  host: HostStatus,
): Pick<ServiceMethods<typeof methods>, 'getDigest' | 'getStatus' | 'listMembers'> {
  const { facts, group, journal: state, leaderClient, machine } = member;
  const members = (): journal.ListMembersResponse => ({ members: [...facts().members] });
  /** Only the leader knows the lag of the members. If it does not respond or is replaced, use the data of this member. */
  const membersByLeader = async (context: CallContext): Promise<journal.ListMembersResponse> => {
    const elsewhere = member.whoLeads();
    if (elsewhere === undefined || wasForwarded(context.call)) return members();
    const deadlineMs = performance.now() + LEADER_TIMEOUT_MS;
    const replaced = new AbortController();
    const abort = (): void => replaced.abort();
    group.node.on('leaderChange', abort);
    const passed = { ...context, signal: replaced.signal };
    const answer = await leaderClient
      .unary(methods.listMembers, {}, passed, elsewhere, deadlineMs)
      .catch(members);
    group.node.off('leaderChange', abort);
    return answer;
  };
  return {
    listMembers: member.rpc.unary(methods.listMembers, (_request, context) => membersByLeader(context)),
    getStatus: atMember(member, methods.getStatus, async (_request, context) => {
      const [details, byLeader] = await Promise.all([host.details(), membersByLeader(context)]);
      const { entryCount: entries, operationCount: operations, headHash, level } = state();
      // On old data, the cluster keeps its level until a member of this version leads.
      const isBehind = level.isOutdated && entries > 0;
      return {
        ...{ ...facts(), ...details, ...byLeader, entries, operations, headHash },
        version: group.level.levels.self.version,
        uptimeMs: Math.round(performance.now() - host.startedMs),
        featureLevel: isBehind ? level.applied : member.featureLevel(),
      };
    }),
    getDigest: atMember(member, methods.getDigest, ({ marksAfter, asker }) => {
      if (machine.hasFailed)
        throw new RpcError(status.UNAVAILABLE, 'this member has stopped because of an error');
      const own = facts();
      const { entryCount: entries, operationCount: operations, headHash } = state();
      return {
        ...{ ...own, entries, operations, headHash },
        digest: state().digest(),
        marks: marksAfter === undefined ? [] : [...machine.checkpoints.marksAfter(marksAfter)],
        removed: asker !== undefined && wasRemoved(asker, own, state()),
        hasBackup: host.hasBackup(),
      };
    }),
  };
}

/** Forwards the call if the request names another member. Only members have the certificates to call each other. */
export function atMember<Request extends { readonly member?: number | undefined }, Response>(
  { facts, leaderClient, rpc }: JournalMember,
  method: MethodDefinition<Request, Response>,
  answer: UnaryHandler<Request, Response>,
): RpcMethod<Caller> {
  return rpc.unary(method, (request, context) => {
    const { nodeId, members } = facts();
    const { member: id = nodeId } = request;
    if (id === nodeId) return answer(request, context);
    const other = members.find((each) => each.id === id);
    if (other === undefined || wasForwarded(context.call))
      throw new RpcError(status.NOT_FOUND, `member ${String(nodeId)} knows no member ${String(id)}`);
    return leaderClient.toMember(other, method, request, context);
  });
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
  return asker.entries === 0 || state.entry(asker.entries - 1)?.hash === asker.headHash;
}
