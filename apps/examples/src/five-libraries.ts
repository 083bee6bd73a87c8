/**
 * A journal from raft-core, journal-state, wal-storage, overlay-builder and boot-stream. It commits, stores an overlay, and boots a
 * compute node. Run: `node five-libraries.ts DIRECTORY`. A second run continues the same journal.
 *
 * It has one member. `journal.ts` has three, with forwarding, TTLs and subscriptions.
 */
import { BootClient, bootMethods, BootServer } from '@pact-journal/boot-stream';
import {
  appendChecked,
  deltaOf,
  encodeCommand,
  JournalState,
  parseNewEntry,
  RULES_NEWEST,
} from '@pact-journal/journal-state';
import type { CommandResult, JournalCommand, NewValues, Scope } from '@pact-journal/journal-state';
import { restoreJournal } from '@pact-journal/journal-state/node';
import { OverlayManager, WorkerCompressor } from '@pact-journal/overlay-builder';
import { RaftNode, systemClock, type StateMachine } from '@pact-journal/raft-core';
import { MemoryNetwork } from '@pact-journal/raft-core/testing';
import { RpcServer } from '@pact-journal/rpc-server'; // boot-stream depends on it
import { openWalStorage } from '@pact-journal/wal-storage';

// journal-state is the state machine.
let state = new JournalState();
const stateMachine: StateMachine<CommandResult> = {
  apply: (entries) =>
    entries.map(({ data }) => {
      const { result } = state.applyBytes(data);
      // A newer version accepts this command, so this one must stop instead of diverging.
      if (result.type === 'ValidationError' && result.code === 'rulesUnsupported')
        throw new Error(result.reason);
      return result;
    }),
  snapshot: () => state.snapshot(),
  restore: async (sections) => {
    state = await restoreJournal(sections);
  },
};

// raft-core orders the commands, and wal-storage makes them durable.
const storage = openWalStorage({ dataDir: process.argv[2] ?? 'data', clusterId: 'example', nodeId: 1 });
const member = await RaftNode.start({
  id: 1,
  bootstrap: { members: [{ id: 1, address: 'local' }] },
  stateMachine,
  logStore: storage.log,
  snapshotStore: storage.snapshots,
  transport: new MemoryNetwork({ clock: systemClock }).transport(1), // Several members need raft-grpc.
});
await new Promise((resolve) => member.whileLeading(resolve));

async function propose(command: JournalCommand): Promise<void> {
  const { mistake } = state.validate(command);
  if (mistake !== undefined) throw new Error(mistake);
  const envelope = { command, rules: RULES_NEWEST, time: new Date().toISOString() };
  const { result } = await member.propose(encodeCommand(envelope));
  if (result.type === 'ValidationError') throw new Error(result.reason);
}

async function commit(scope: Scope, values: NewValues): Promise<void> {
  const author = { principal: 'ada', principal_type: 'Human', role: 'pact-platform-admin' };
  await propose(
    appendChecked(parseNewEntry({ entry_type: 'Commit', scope, author, state_delta: deltaOf(values) })),
  );
}

// overlay-builder compresses the configuration of a virtual cluster, and stores it through Raft.
const view = (): JournalState => state;
const compressor = new WorkerCompressor();
const overlays = new OverlayManager({
  view,
  compressor,
  store: (overlay) =>
    propose({
      type: 'SetOverlay',
      overlay: { ...overlay, data: Buffer.from(overlay.data).toString('base64') },
    }),
});

await propose({ type: 'AssignNode', node_id: 'n17', vcluster_id: 'ml' });
await commit({ VCluster: 'ml' }, { kernel: { 'vm.swappiness': 10, 'kernel.panic': 5 } });
await commit({ Node: 'n17' }, { kernel: { 'vm.swappiness': 1 } });
await overlays.ensureStored('ml', 'commit');
console.log(`stored the overlay of entry ${String(state.overlay('ml')?.version)}`);

// boot-stream serves boots from the local state, without Raft.
const bootServer = new BootServer({
  source: {
    view,
    currentOverlay: (vclusterId) => overlays.current(vclusterId),
    // The only member has applied every acknowledged entry, and this program has no subscribers.
    waitForSequence: () => Promise.resolve(),
    onAppended: () => () => undefined,
  },
});
const server = new RpcServer({ methods: bootMethods({ bootServer }) });
const { port } = await server.listen('127.0.0.1', 0);

const client = new BootClient({ endpoints: [`127.0.0.1:${String(port)}`] });
const { baseVersion, nodeVersion, config } = await client.boot({ nodeId: 'n17' });
console.log(`phase 1: the overlay of entry ${String(baseVersion)}`);
console.log(`phase 2: the node's delta of entry ${String(nodeVersion)}`);
const sysctl = (key: string): string => `${key} ${String(config.kernel[key]?.value)}`;
console.log(`n17 boots with ${sysctl('vm.swappiness')} and ${sysctl('kernel.panic')}`);

client.close();
bootServer.close();
await server.close();
await compressor.close();
await member.stop();
