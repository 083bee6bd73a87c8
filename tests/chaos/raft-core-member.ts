/** A process that embeds raft-core, and executes the calls that it gets from `raft-core.ts`. */
import { createStateMachine, RaftNode } from '../../packages/raft-core/src/index.ts';
import { GrpcTransport } from '../../packages/raft-grpc/src/index.ts';
import { openWalStorage } from '../../packages/wal-storage/src/index.ts';
import { answerCalls, type Calls } from './ipc.ts';

export interface MemberOptions {
  readonly id: number;
  readonly directory: string;
  readonly isNew: boolean;
  readonly listen: string;
  readonly members: readonly { readonly id: number; readonly address: string }[];
  /** The port at which the members reach each other. */
  readonly port: number;
  readonly timing: { readonly tickIntervalMs: number; readonly electionTicks: number };
}

interface Command {
  readonly key: string;
  readonly value: number;
  readonly expected: number | null;
}

const clusterId = 'chaos';

async function start({ id, directory, isNew, listen, members, port, timing }: MemberOptions): Promise<Calls> {
  const machine = createStateMachine({
    state: new Map<string, number>(),
    apply(registers, text) {
      const { key, value, expected } = JSON.parse(text) as Command;
      if (expected !== null && expected !== (registers.get(key) ?? 0)) return false;
      registers.set(key, value);
      return true;
    },
  });
  const { log, snapshots } = openWalStorage({ dataDir: directory, clusterId, nodeId: id });
  const node = await RaftNode.start({
    id,
    ...(isNew ? { initialPeers: members } : { bootstrap: { members } }),
    stateMachine: machine,
    logStore: log,
    snapshotStore: snapshots,
    transport: new GrpcTransport({ id, clusterId, listen }),
    ...timing,
    // Short logs make members that were away need a snapshot.
    snapshotIntervalEntries: 100,
    logRetentionEntries: 10,
  });
  node.on('warning', ({ message }) => console.warn(message));
  process.on('SIGTERM', () => void node.stop().then(() => process.exit(0)));
  return {
    async read(key, isStale) {
      if (!isStale) await node.linearizableRead();
      return { value: machine.state.get(key) ?? 0 };
    },
    async write(key, value, expected) {
      const command: Command = { key, value, expected: expected?.value ?? null };
      return (await node.propose(JSON.stringify(command), { forward: true })).result;
    },
    view() {
      const { leaderId, appliedIndex, members: present, confState } = node.status();
      const ids = present.map((member) => member.id);
      return Promise.resolve({
        leader: leaderId,
        applied: appliedIndex,
        members: ids,
        voters: confState.voters,
      });
    },
    add: (added, host) => node.addLearner({ id: added, address: `${host}:${port}` }),
    handOver: () => node.transferLeadership(),
    remove: (removed) => node.remove(removed),
    promote: (promoted) => node.promote(promoted),
  };
}

answerCalls(start(JSON.parse(process.argv[2] ?? '') as MemberOptions));
