// A journal on a member of startRaft. Run: `node journal-replica.ts ID DIRECTORY [PORT]`, with the IDs 1, 2 and 3.
import { createJournalMachine, startJournal } from '@pact-journal/journal';
import { startRaft } from '@pact-journal/raft';
import { RpcServer } from '@pact-journal/rpc-server';

async function main(id: number, directory: string, port: number): Promise<void> {
  const machine = createJournalMachine();
  const { node } = await startRaft({
    id,
    directory,
    replicas: { address: `127.0.{n}.1:${port + 1}` },
    attributes: { grpc: `127.0.{n}.1:${port}` }, // Followers forward commits to this address.
    stateMachine: machine,
  });
  const journal = startJournal({ node, machine, admit: 'everyone' });
  await new RpcServer(journal.service).listen(`127.0.${id - 1}.1`, port);
}

const [id = '1', directory = 'data', port = '7300'] = process.argv.slice(2);
void main(Number(id), directory, Number(port));
