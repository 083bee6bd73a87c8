/**
 * Simulates lattice-server on all of its ports. The key-value example is the Raft group and the REST interface, and
 * this process also serves gRPC.
 *
 * lattice-stand-in GRPC_ADDRESS FLAGS_OF_THE_EXAMPLE...
 */
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';

const [grpc = ''] = process.argv.splice(2, 1);
const server = new Server();
new HealthImplementation({ '': 'SERVING' }).addToServer(server);
await new Promise<void>((resolve, reject) => {
  server.bindAsync(grpc, ServerCredentials.createInsecure(), (error) => {
    if (error === null) resolve();
    else reject(error);
  });
});
await import('../../../apps/examples/src/kv/main.ts');
