import { isRaftError, RaftError, systemClock } from '@pact-journal/raft-core';
import type { LogIndex, LogStore, NodeId, RaftNode } from '@pact-journal/raft-core';
import { UPGRADE_STEP } from '@pact-journal/raft-grpc/internal/peers';
import { writeBackup } from './backup-file.ts';
import { ProposalQueue } from './calls/proposal-queue.ts';
import { SharedReads } from './calls/shared-reads.ts';
import { describeFailure, TIMEOUT_MS } from './calls/waiting.ts';
import { GroupMembership } from './group-membership.ts';
import { reportMembers, reportSkips } from './group-reports.ts';
import { healthOf, reportBlockingApply } from './health/member-health.ts';
import { askForReport, encodeReport, REPORT } from './health/member-report.ts';
import { outdatedList, twoVoters } from './health/setup-problems.ts';
import { leaveAtStop, leaveGroup } from './leave-group.ts';
import type { LeavingHost } from './leave-group.ts';
import { answerCall, askToJoin, askToLeave, forwardProposals, relayToLeader } from './member-calls.ts';
import { describeLoopback, Refusals } from './missing-leader.ts';
import { describeOldRelease } from './oldest-release.ts';
import { checkOptions } from './options.ts';
import type { MemberOptions } from './options.ts';
import { encodeVersion, ProposalFilter } from './proposal-filter.ts';
import { RaftMember } from './raft-member.ts';
import { raiseVersion } from './raise-version.ts';
import { RemovedMembers } from './removed-members.ts';
import { startNode } from './start-node.ts';

/** A running member, with the parts that programs do not see. */
export interface StartedMember<Result> {
  readonly member: RaftMember<Result>;
  readonly queue: ProposalQueue<Result>;
  readonly reads: SharedReads<LogIndex>;
  readonly log: LogStore;
  readonly filter: ProposalFilter<Result>;
  /** Sends proposals to the leader. */
  readonly deliver: (batch: readonly Uint8Array[]) => Promise<void>;
  /** Returns the level that another member has announced, or the lowest one that it can have. */
  readonly levelOf: (member: NodeId) => number;
  readonly explain: () => string;
  readonly warn: (message: string) => void;
}

/** Lets a member serve processes that are not members. */
export interface ClientHooks {
  /** Returns the answer to a call, or undefined if the caller is a member. */
  answer(from: NodeId, request: Uint8Array): Promise<Uint8Array> | undefined;
  /** Called when a proposal of this process was applied. */
  applied(sender: string): void;
  /** Returns what the leader puts into the log for a proposal, or throws `invalidArgument`. */
  admit?: (entry: Uint8Array) => Uint8Array;
  /** Returns true if only the sender of a proposal waits for it. */
  concernsOnlySender?: (entry: Uint8Array) => boolean;
}

/** A member that stops waits for its proposals, unless none of them ends for this time. It must outlast an election. */
export const STOP_PATIENCE_MS = 3_000;
const TICK_MS = 1_000;

/** Wires a member together. `levels` are what every member must be able to apply, and the most that this one can. */
export async function startMember<Result>(
  options: MemberOptions<Result>,
  clients?: ClientHooks,
  levels?: { readonly oldest: number; readonly newest: number },
): Promise<StartedMember<Result>> {
  const checked = checkOptions(options);
  const { id, own, members, replicas, isFounder, removeLostAfterMs, warn } = checked;
  /** Undefined until the member has started. */
  const started: {
    node?: RaftNode<Result | undefined>;
    queue?: ProposalQueue<Result>;
  } = {};
  const refusals = new Refusals(warn, options);
  const sender = globalThis.crypto.randomUUID();
  const filter = new ProposalFilter(
    options.stateMachine,
    (proposal, entry, result: Result) => {
      started.queue?.applied(proposal, entry, result);
      clients?.applied(proposal.sender);
    },
    () => started.queue?.restored(),
    sender,
  );
  const admit = (entry: Uint8Array): Uint8Array => clients?.admit?.(entry) ?? entry;
  filter.admitRepeatable = admit;
  reportBlockingApply(filter, warn);
  const oldestLevel = levels?.oldest ?? 0;
  const { node, transport, log, snapshots, founding } = await startNode(options, checked, {
    stateMachine: filter,
    answerCall: async (from, data): Promise<Uint8Array> => {
      if (started.node === undefined) throw new RaftError('notCommitted', `member ${id} has not started yet`);
      return await (clients?.answer(from, data) ?? answerMember(from, data));
    },
    features: {
      level: levels?.newest ?? filter.machineVersion,
      holds: false,
      refusal: (peer, { level }) => {
        if (level === undefined || level < oldestLevel)
          return `${describeOldRelease(`member ${peer}`)}: ${UPGRADE_STEP}`;
        return level < filter.version
          ? `the group uses machineVersion ${filter.version}, but member ${peer} has ${level}: upgrade it`
          : undefined;
      },
    },
    onEvent: (event) => {
      refusals.observe(event);
      if (event.type === 'disconnected' && event.refused) started.node?.problems.report();
    },
  });
  let refusedJoin: string | undefined;
  const { problems } = node;
  const explain = (): string =>
    problems.explain() ?? (leaderId === 0 ? 'there is no leader' : `the leader is member ${leaderId}`);
  let isStopping = false;
  problems.configure({
    optionNames: { members: replicas ? 'replicas' : 'members', founding: 'members or restoreFrom' },
    restoreOption: options.restoreFrom === undefined ? undefined : 'restoreFrom',
    hasExactSnapshots: clients !== undefined,
    isRefusedBy: (peer) => refusals.has(peer),
    whyNoLeader: (status) => [
      describeLoopback(own, members),
      ...refusals.list(status),
      refusals.tried(),
      status.participation.waiting === 'bootstrapping' && founding?.obstacle,
    ],
    whyExcluded: () => refusedJoin,
    askLeader: async (leader, timeoutMs) => (await askForReport(transport, leader, timeoutMs)).redundancy,
    isStopping: () => isStopping,
  });
  problems.add((status) =>
    refusals
      .list(status)
      .concat(refusedJoin ?? [])
      .map((message) => ({ message })),
  );
  problems.add(twoVoters(checked));
  problems.add(outdatedList(checked));
  const { concernsOnlySender = () => false } = clients ?? {};
  const proposeHere = (batch: readonly Uint8Array[], from = id): Promise<unknown> =>
    node.proposeInOrder(batch.map(admit), batch.every(concernsOnlySender) ? from : undefined);
  const answerMember = (from: NodeId, request: Uint8Array): Promise<Uint8Array> | Uint8Array => {
    if (request[0] === REPORT) return encodeReport(node.status(), isFounder, problems.redundancyAsLeader());
    const relayed = replicas && relayToLeader(node, transport, from, request);
    return relayed ?? answerCall(node, from, request, proposeHere, removed);
  };
  let { leaderId } = node.status();
  const forward = async (batch: readonly Uint8Array[]): Promise<void> => {
    try {
      await node.proposeInOrder(batch, batch.every(concernsOnlySender) ? id : undefined, true);
    } catch (error) {
      // The node has no session with the leader yet, or the leader's release has none.
      if (!isRaftError(error, 'notLeader')) throw error;
      await forwardProposals(transport, leaderId, batch);
    }
  };
  const deliver = async (batch: readonly Uint8Array[]): Promise<void> => {
    try {
      if (leaderId === 0) throw new RaftError('notLeader', 'proposing: there is no leader');
      await (leaderId === id ? proposeHere(batch) : forward(batch));
    } catch (error) {
      throw endOf(node) ?? error;
    }
  };
  const queue = new ProposalQueue<Result>(
    {
      deliver,
      explain,
      stall: () => problems.stall(),
      hasApplied: (proposal) => filter.hasApplied(proposal),
    },
    sender,
    checked.maxQueuedBytes,
  );
  const removed = new RemovedMembers(node, filter);
  Object.assign(started, { node, queue });
  let hasBeenMember = leaderId !== 0;
  const reads = new SharedReads(() => node.linearizableRead(), explain);
  node.on('leaderChange', (change) => {
    leaderId = change.leaderId;
    if (leaderId !== 0) [hasBeenMember, refusedJoin] = [true, undefined];
    queue.repeat();
  });
  reportMembers(node, checked, warn);
  reportSkips(node, warn);
  node.on('warning', ({ message }) => warn(message));
  problems.report();
  const membership = new GroupMembership({
    node: { id, status: () => node.status(), remove: removed.dismiss },
    members,
    hasReplicas: replicas !== undefined,
    removeLostAfterMs,
    askToJoin: (member) =>
      askToJoin(transport, member, own.address, hasBeenMember).catch((error: unknown) => {
        if (!isRaftError(error, 'membershipInvalid') || refusedJoin !== undefined) return;
        refusedJoin = `member ${id} cannot join the group: ${error.message}`;
        problems.report();
      }),
    now: () => performance.now(),
  });
  const timer = setInterval(() => {
    const { participation, lifecycle } = node.status();
    if (lifecycle !== 'running') return close();
    if (participation.waiting === 'bootstrapping') void founding?.check();
    void membership.tick();
  }, TICK_MS).unref();
  const close = (): void => {
    isStopping = true;
    clearInterval(timer);
  };
  const leaving: LeavingHost = {
    node,
    configured: members,
    askToLeave: (to) => askToLeave(transport, to),
    explain,
    clock: systemClock,
  };
  let leavesAtStop = !isFounder;
  const member = new RaftMember({
    node,
    propose: (data, timeoutMs, wait) => queue.propose(data, { ...wait, timeoutMs }),
    explain,
    version: () => filter.version,
    close,
    health: () => healthOf(node),
    catchUp: (wait) => reads.catchUp(wait),
    backup: async (file, wait) => {
      // A duplicate has no leader, and a backup is the way to rescue its data.
      if (node.status().participation.waiting !== 'duplicate') await reads.catchUp(wait);
      const stored = await node.snapshot();
      await writeBackup(file, stored.meta, snapshots.load(stored), wait.signal);
    },
    leave: async (signal) => {
      close();
      leavesAtStop = false;
      await queue.emptied(STOP_PATIENCE_MS, signal);
      await leaveGroup(leaving, TIMEOUT_MS, signal);
    },
    stop: async (signal) => {
      if (leaderId !== 0) await queue.emptied(STOP_PATIENCE_MS, signal);
      if (leavesAtStop && endOf(node) === undefined)
        await leaveAtStop(leaving, signal).catch((error: unknown) =>
          warn(`member ${id} stops, but the majority may still count it: ${describeFailure(error)}`),
        );
      await node.stop();
      queue.close(endOf(node) ?? new RaftError('stopped', 'proposing: this node is stopped'));
    },
  });
  const levelOf = (peer: NodeId): number => transport.stats(peer)?.features?.level ?? oldestLevel;
  raiseVersion({
    node,
    levelOf,
    current: () => filter.version,
    newest: filter.machineVersion,
    propose: (version) => node.propose(encodeVersion(version, filter.smallMachineHooks?.hasMigrate)),
    describeLack: () => `machineVersion ${filter.machineVersion} is not in effect yet`,
  });
  return { member, queue, reads, log, filter, deliver, levelOf, explain, warn };
}

/** Returns the error for calls to a node that has stopped or failed. */
function endOf(node: Pick<RaftNode<unknown>, 'status'>): RaftError | undefined {
  const { lifecycle, fatal } = node.status();
  if (fatal !== undefined)
    return new RaftError(fatal.code, `proposing: this node has failed: ${fatal.message}`, fatal);
  return lifecycle === 'stopped' ? new RaftError('stopped', 'proposing: this node is stopped') : undefined;
}
