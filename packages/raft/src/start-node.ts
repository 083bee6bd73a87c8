import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { NO_NODE, RaftNode } from '@pact-journal/raft-core';
import type { AsyncStateMachine, LogStore, Member, SnapshotStore } from '@pact-journal/raft-core';
import { GrpcTransport } from '@pact-journal/raft-grpc';
import type { GrpcTransportOptions } from '@pact-journal/raft-grpc';
import { isWalStorageError, openWalStorage } from '@pact-journal/wal-storage';
import type { WalStorage } from '@pact-journal/wal-storage';
import { readBackup } from './backup-file.ts';
import { refuse } from './checks.ts';
import { defaultListener, isLoopback } from './network/listener.ts';
import { securityOf } from './network/security.ts';
import type { CheckedOptions, MemberOptions } from './options.ts';
import { askReplica } from './replicas/call-replica.ts';
import { FoundingGuard, hasDnsRecord } from './replicas/founding-guard.ts';
import { replicaOf } from './replicas/replica-options.ts';

/** What a node needs besides the options of the program. */
interface NodeHooks<Result> extends Pick<GrpcTransportOptions, 'answerCall' | 'onEvent' | 'features'> {
  readonly stateMachine: AsyncStateMachine<Result | undefined>;
}

interface StartedNode<Result> {
  readonly node: RaftNode<Result | undefined>;
  readonly transport: GrpcTransport;
  readonly log: LogStore;
  readonly snapshots: SnapshotStore;
  /** Undefined unless this replica could found an empty group. */
  readonly founding: FoundingGuard | undefined;
}

const DIRECTORY_RETRY_MS = 100;
/** A member needs three connections, and a client one. */
const CONNECTIONS_MAX = 2_048;

/** Makes a backup the first snapshot of a directory. Returns false if the directory belongs to a group. */
async function restoreInto(
  { log, snapshots }: WalStorage,
  file: string,
  members: readonly Member[],
): Promise<boolean> {
  const { lastIndex } = await log.open();
  try {
    const latest = (await snapshots.open())?.meta;
    if (latest?.groupId !== '' && (latest !== undefined || lastIndex > 0)) return false;
    const { index, term, ...content } = await readBackup(file);
    const voters = members.map(({ id }) => id);
    const confState = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    try {
      if (latest === undefined) {
        await snapshots.save({ index, term, confState, members, groupId: '' }, content);
        await log.reset(index, term, { term, vote: NO_NODE, commit: index });
      } else if (
        latest.index !== index ||
        latest.term !== term ||
        !isDeepStrictEqual(latest.members, members)
      )
        refuse('restoreFrom', 'an earlier start had another backup or other members; empty the directory');
    } finally {
      content.release();
    }
    return true;
  } finally {
    await snapshots.close();
    await log.close();
  }
}

/** Starts a node with its stores and its transport. Waits for the directory if the options allow it. */
export async function startNode<Result>(
  options: MemberOptions<Result>,
  { id, own, members, replicas, isFounder, directory, group, waitForDirectoryMs, warn }: CheckedOptions,
  { stateMachine, ...hooks }: NodeHooks<Result>,
): Promise<StartedNode<Result>> {
  const deadline = performance.now() + waitForDirectoryMs;
  const listen = options.listen ?? (await defaultListener(own.address));
  const security = await securityOf(options);
  const { joinSplitRecords } = options;
  // Further replicas get the restored data from the founders.
  const restoreFrom = isFounder ? options.restoreFrom : undefined;
  const knowsGroup = (replica: Member): Promise<boolean> =>
    askReplica({ id, clusterId: group, ...security }, replica);
  const founding =
    replicas !== undefined && isFounder && restoreFrom === undefined
      ? new FoundingGuard({ id, replicas, knowsGroup, hasRecord: hasDnsRecord })
      : undefined;
  const stores = (): WalStorage =>
    openWalStorage({
      dataDir: directory,
      clusterId: group,
      nodeId: id,
      onWarning: ({ message }) => warn(message),
      joinSplitRecords,
    });
  for (let attempt = 1; ; attempt += 1) {
    options.signal?.throwIfAborted();
    const { log, snapshots } = stores();
    const transport = new GrpcTransport({
      id,
      clusterId: group,
      listen,
      advertise: own.address,
      otherAddressOf: (peer) =>
        (replicas ? replicaOf(replicas, peer) : members.find((member) => member.id === peer))?.address,
      remembersCallers: replicas !== undefined,
      limits: { maxConnections: CONNECTIONS_MAX },
      ...hooks,
      ...security,
    });
    try {
      const problems: string[] = [];
      if (restoreFrom !== undefined && !(await restoreInto(stores(), restoreFrom, members)))
        problems.push(
          `member ${id} ignores the option restoreFrom, because ${directory} has data; remove the option`,
        );
      const node = await RaftNode.start<Result | undefined>({
        // Followers answer their callers when they learn that an entry is committed.
        commitIndexDelayMs: 0,
        ...options.nodeOptions,
        id,
        logStore: log,
        snapshotStore: snapshots,
        stateMachine,
        transport,
        ...(isFounder
          ? { bootstrap: { members, skipIndexes: true, mayFound: () => founding?.obstacle === undefined } }
          : { initialPeers: members }),
        ownAddress: own,
      });
      if (security.serverTls === undefined && options.insecure !== true && !isLoopback(listen))
        problems.push(
          `member ${id} listens on ${listen} without protection: every machine that reaches it can read and change ` +
            'all data; set the option secret or tls, or insecure: true in a trusted network',
        );
      node.problems.add(() => problems.map((message) => ({ message })));
      return { node, transport, log, snapshots, founding };
    } catch (error) {
      const cause = error instanceof Error && !isWalStorageError(error) ? error.cause : error;
      if (!isWalStorageError(cause, 'locked') || performance.now() >= deadline) throw error;
      if (attempt === 1) warn(`member ${id} waits until another process has stopped using ${directory}`);
      await sleep(DIRECTORY_RETRY_MS);
    }
  }
}
