/** One replica of a service that stores values. All replicas get the same environment: see kubernetes.yaml. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { startCoordination } from '@pact-journal/raft';
import type { ReplicaOptions } from '@pact-journal/raft';
import { createHandler, drain } from './http.ts';

const {
  RAFT_ADDRESS = 'registers-{n}.registers:7001',
  RAFT_FOUNDING = 'auto',
  RAFT_SECRET = '',
  DATA_DIRECTORY = '/data',
  PORT = '8080',
} = process.env;

// The first process of a container ignores a signal until it has a listener.
const terminated = once(process, 'SIGTERM');

async function serve(): Promise<void> {
  // At the end of this function, the replica releases its locks and stops. Unless it is a founder, it first leaves the group.
  await using shared = await startCoordination({
    replicas: {
      address: RAFT_ADDRESS,
      founders: 3,
      founding: RAFT_FOUNDING as NonNullable<ReplicaOptions['founding']>,
    },
    directory: DATA_DIRECTORY,
    secret: RAFT_SECRET,
    onWarning: (message) => console.error(message),
  });

  // An operator sends this signal if most volumes are lost for good.
  process.on('SIGUSR2', () => shared.member.node.acceptDataLoss());

  const server = createServer(createHandler(shared));
  await once(server.listen(Number(PORT)), 'listening');
  await terminated;
  // The server closes first, so that the requests in progress still have their member.
  await drain(server);
}

await serve();
// An attempt to connect to a deleted pod could keep the process alive for minutes.
process.exit();
