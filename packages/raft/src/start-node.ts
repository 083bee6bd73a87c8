import { setTimeout as sleep } from 'node:timers/promises';
import { RaftNode } from '@pact-journal/raft-core';
import type { LogStore, StateMachine } from '@pact-journal/raft-core';
import { GrpcTransport } from '@pact-journal/raft-grpc';
import type { GrpcTransportOptions } from '@pact-journal/raft-grpc';
import { isWalStorageError, openWalStorage } from '@pact-journal/wal-storage';
import { defaultListener, isLoopback } from './network/listener.ts';
import { securityOf } from './network/security.ts';
import type { CheckedOptions, StartRaftOptions } from './options.ts';

/** What a node needs besides the options of the program. */
interface NodeHooks<Result> extends Pick<GrpcTransportOptions, 'answerCall' | 'onEvent' | 'features'> {
  readonly stateMachine: StateMachine<Result | undefined>;
}

interface StartedNode<Result> {
  readonly node: RaftNode<Result | undefined>;
  readonly transport: GrpcTransport;
  readonly log: LogStore;
}

const DIRECTORY_RETRY_MS = 100;
/** A member needs three connections, and a client one. */
const CONNECTIONS_MAX = 2_048;

/** Starts a node with its stores and its transport. Waits for the directory if the options allow it. */
export async function startNode<Result>(
  options: StartRaftOptions<Result>,
  { id, own, members, directory, group, waitForDirectoryMs, warn }: CheckedOptions,
  { stateMachine, ...hooks }: NodeHooks<Result>,
): Promise<StartedNode<Result>> {
  const deadline = performance.now() + waitForDirectoryMs;
  const listen = options.listen ?? (await defaultListener(own.address));
  const security = await securityOf(options);
  for (let attempt = 1; ; attempt += 1) {
    options.signal?.throwIfAborted();
    const { log, snapshots } = openWalStorage({
      dataDir: directory,
      clusterId: group,
      nodeId: id,
      onWarning: ({ message }) => warn(message),
      joinSplitRecords: options.joinSplitRecords,
    });
    const transport = new GrpcTransport({
      id,
      clusterId: group,
      listen,
      advertise: own.address,
      otherAddressOf: (peer) => members.find((member) => member.id === peer)?.address,
      limits: { maxConnections: CONNECTIONS_MAX },
      ...hooks,
      ...security,
    });
    try {
      const node = await RaftNode.start<Result | undefined>({
        // Followers answer their callers when they learn that an entry is committed.
        commitIndexDelayMs: options.nodeOptions?.commitNoticeDelayMs ?? 0,
        ...options.nodeOptions,
        id,
        logStore: log,
        snapshotStore: snapshots,
        stateMachine,
        transport,
        bootstrap: { members },
        ownAddress: own,
      });
      if (security.serverTls === undefined && options.insecure !== true && !isLoopback(listen))
        warn(
          `member ${id} listens on ${listen} without protection: every machine that reaches it can read and change ` +
            'all data; set the option secret or tls, or insecure: true in a trusted network',
        );
      return { node, transport, log };
    } catch (error) {
      const cause = error instanceof Error ? error.cause : undefined;
      if (!isWalStorageError(cause, 'locked') || performance.now() >= deadline) throw error;
      if (attempt === 1) warn(`member ${id} waits until another process has stopped using ${directory}`);
      await sleep(DIRECTORY_RETRY_MS);
    }
  }
}
