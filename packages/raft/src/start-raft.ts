import { credentials } from '@grpc/grpc-js';
import { RaftError, RaftNode } from '@pact-journal/raft-core';
import { GrpcTransport } from '@pact-journal/raft-grpc';
import type { GrpcTransportOptions } from '@pact-journal/raft-grpc';
import { openWalStorage } from '@pact-journal/wal-storage';
import { GroupMembership } from './group-membership.ts';
import { answerCall, askToJoin, forwardProposal } from './member-calls.ts';
import { checkOptions } from './options.ts';
import type { RaftTls, StartRaftOptions } from './options.ts';
import { explainMissingLeader, Refusals } from './missing-leader.ts';
import { ProposalFilter } from './proposal-filter.ts';
import { ProposalSender } from './proposal-sender.ts';
import { RaftMember } from './raft-member.ts';

const MEMBERSHIP_INTERVAL_MS = 1_000;

/**
 * Starts a member of a Raft group, with its data on disk and gRPC between the members. Resolves before there is a
 * leader.
 *
 * A member that lost its directory gets the data back from the others. A member with a new address tells the others. A
 * fatal error stops the member, and is thrown as an uncaught exception if `node` has no listener for `fatal`.
 */
export async function startRaft<Result>(options: StartRaftOptions<Result>): Promise<RaftMember<Result>> {
  const { id, own, members, directory, group, removeLostAfterMs } = checkOptions(options);
  const onWarning = options.onWarning ?? ((message: string) => process.emitWarning(message));
  const { log, snapshots } = openWalStorage({
    dataDir: directory,
    clusterId: group,
    nodeId: id,
    onWarning: ({ message }) => onWarning(message),
    joinSplitRecords: options.joinSplitRecords,
  });
  /** Undefined until the member has started. */
  const started: { node?: RaftNode<Result | undefined>; sender?: ProposalSender<Result> } = {};
  const refusals = new Refusals(onWarning);
  const transport = new GrpcTransport({
    id,
    clusterId: group,
    listen: options.listen ?? defaultListener(own.address),
    advertise: own.address,
    answerCall: async (from, data) => {
      if (started.node === undefined) throw new RaftError('notCommitted', `member ${id} has not started yet`);
      return await answerCall(started.node, from, data);
    },
    onEvent: (event) => refusals.observe(event),
    ...(options.tls === undefined ? {} : secured(options.tls)),
  });
  const filter = new ProposalFilter(
    options.stateMachine,
    (proposal, entry, result: Result) => started.sender?.applied(proposal, entry, result),
    () => started.sender?.restored(),
  );
  const node = await RaftNode.start<Result | undefined>({
    ...options.nodeOptions,
    id,
    logStore: log,
    snapshotStore: snapshots,
    stateMachine: filter,
    transport,
    bootstrap: { members },
    ownAddress: own,
  });
  const explain = (): string => {
    const { leaderId, participation } = node.status();
    if (leaderId !== 0) return `the leader is member ${leaderId}`;
    return explainMissingLeader(participation, refusals.list());
  };
  const sender = new ProposalSender<Result>(
    {
      node,
      explain,
      forward: (leader, data) => forwardProposal(transport, leader, data),
      hasApplied: (proposal) => filter.hasApplied(proposal),
    },
    globalThis.crypto.randomUUID(),
  );
  Object.assign(started, { node, sender });
  const membership = new GroupMembership({
    node,
    members,
    removeLostAfterMs,
    askToJoin: (member) => askToJoin(transport, member, own.address),
    now: () => performance.now(),
  });
  const timer = setInterval(() => void membership.tick(), MEMBERSHIP_INTERVAL_MS).unref();
  return new RaftMember({
    node,
    propose: (data, timeoutMs) => sender.propose(data, timeoutMs),
    explain,
    close: () => clearInterval(timer),
  });
}

function defaultListener(address: string): string {
  const at = address.lastIndexOf(':');
  const isLoopback = /^(localhost|127\..*|\[::1\])$/.test(address.slice(0, at));
  return isLoopback ? address : `0.0.0.0${address.slice(at)}`;
}

function secured({ ca, cert, key }: RaftTls): Pick<GrpcTransportOptions, 'serverTls' | 'channelCredentials'> {
  return {
    serverTls: { ca, cert, key, requestCert: true },
    channelCredentials: () => credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert)),
  };
}
