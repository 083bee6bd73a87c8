/** Package inventories, as nodes report them. */
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import type { PackageInventory, PendingUpdate } from '@pact-journal/boot-files/internal/protocol';
import type { SecuredCluster } from './secured-cluster.ts';

export const SSL_FIX: PendingUpdate = { name: 'ssl', from: '1', version: '2', security: 'fix' };

export const anInventory = (fields: Partial<PackageInventory> = {}): PackageInventory => ({
  system: 'debian-12-x64',
  installed: 'passwd 1\nslurmd 1\nssl 1\n',
  pending: [],
  marksSecurity: true,
  awaitsRestart: [],
  awaitsReboot: [],
  broken: [],
  ...fields,
});

/** Sends a request with the certificate of a node to the first member, and returns the HTTP status. */
export async function postAs(
  cluster: SecuredCluster,
  node: string,
  body: object | string,
  path = 'self/updates',
): Promise<number> {
  const session = connect(
    `https://${cluster.node(1).grpc}`,
    cluster.tls(cluster.identity(`node-${node}/client`)),
  );
  try {
    const request = session.request({ ':method': 'POST', ':path': `/boot/${path}` });
    request.resume().end(typeof body === 'string' ? body : JSON.stringify(body));
    return Number(((await once(request, 'response')) as [IncomingHttpHeaders])[0][':status']);
  } finally {
    session.destroy();
  }
}
