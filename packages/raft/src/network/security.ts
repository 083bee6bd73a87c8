import { credentials } from '@grpc/grpc-js';
import type { GrpcTransportOptions } from '@pact-journal/raft-grpc';
import type { ConnectionOptions, RaftTls } from '../options.ts';
import { certificateOf, SECRET_HOST_NAME } from './secret.ts';

export type Credentials = Pick<ConnectionOptions, 'tls' | 'secret'>;
type Security = Pick<GrpcTransportOptions, 'serverTls' | 'channelCredentials' | 'channelOptions'>;

/** Returns the options of the transport for `tls` or `secret`. */
export async function securityOf({ tls, secret }: Credentials): Promise<Security> {
  if (tls !== undefined) return secured(tls);
  const certificates = await Promise.all([secret ?? []].flat().map(certificateOf));
  const [own] = certificates;
  if (own === undefined) return {};
  return {
    ...secured({ ...own, ca: certificates.map(({ cert }) => cert).join('') }),
    channelOptions: { 'grpc.ssl_target_name_override': SECRET_HOST_NAME },
  };
}

function secured({ ca, cert, key }: RaftTls): Security {
  return {
    serverTls: { ca, cert, key, requestCert: true },
    channelCredentials: () => credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert)),
  };
}

/** Adds advice to the reason of a failed connection, if it may be caused by `tls` or `secret`. */
export function withAdvice(reason: string, { tls, secret }: Credentials): string {
  if (!/TLS|certificate/.test(reason) || tls !== undefined) return reason;
  if (secret === undefined) return reason;
  // Node's own advice is about public authorities.
  const cause = reason.includes('self-signed') ? 'the peer has another secret' : reason;
  return `${cause}; give all processes the same option secret`;
}
