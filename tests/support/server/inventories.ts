/** Package inventories, as nodes report them. */
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import type { SecuredCluster } from './secured-cluster.ts';

export { anInventory, SSL_FIX } from '../../../packages/fleet/test/inventories.ts';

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
