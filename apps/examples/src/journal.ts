// One of three members of a journal. Run: `node journal.ts ID DIRECTORY [PORT]`, with the IDs 1, 2 and 3.
import { createJournalMachine, startJournal } from '@pact-journal/journal';
import { RaftNode, toNodeId } from '@pact-journal/raft-core';
import { GrpcTransport } from '@pact-journal/raft-grpc';
import { RpcServer } from '@pact-journal/rpc-server';
import { openWalStorage } from '@pact-journal/wal-storage';

const [member = '1', dataDir = 'data', port = '7300'] = process.argv.slice(2);
const id = toNodeId(Number(member));
const address = (offset: number): string => `127.0.0.1:${String(Number(port) + offset)}`;
const members = [1, 2, 3].map((each) => ({
  id: toNodeId(each),
  address: address(10 + each),
  attributes: { grpc: address(each) }, // Followers forward commits to this address.
}));

const machine = createJournalMachine();
const storage = openWalStorage({ dataDir, clusterId: 'pact', nodeId: id });
const node = await RaftNode.start({
  id,
  bootstrap: { members },
  stateMachine: machine,
  logStore: storage.log,
  snapshotStore: storage.snapshots,
  transport: new GrpcTransport({ id, clusterId: 'pact', listen: address(10 + id) }),
});
const journal = startJournal({ node, machine, admit: 'everyone' });
await new RpcServer(journal.service).listen('127.0.0.1', Number(port) + id);
