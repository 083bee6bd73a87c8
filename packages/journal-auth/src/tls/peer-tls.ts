/** Mutual TLS 1.3 between members: on the Raft port, and on the client port for forwarded calls. */
import { createSecureContext, type PeerCertificate, type SecureContextOptions } from 'node:tls';
import { credentials, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import type { GrpcTransportOptions } from '@pact-journal/raft-grpc';
import { memberIdOf, MEMBER_SERVER_NAME } from './certificates.ts';
import { isAuthError } from '../errors.ts';
import type { TlsIdentity } from './materials.ts';

export interface PeerTlsOptions {
  readonly clusterId: string;
  /** Returns the present certificates. Called for each connection. */
  readonly identity: () => TlsIdentity;
}

/** Returns the options of a GrpcTransport. Each side must prove which member it is. */
export function peerTransportTls(
  options: PeerTlsOptions,
): Pick<GrpcTransportOptions, 'serverTls' | 'channelCredentials' | 'channelOptions' | 'verifyPeer'> {
  const { clusterId, identity } = options;
  return {
    serverTls: { ...peerContext(identity()), requestCert: true, rejectUnauthorized: true },
    channelCredentials: (peer) => memberCredentials(identity(), clusterId, peer.id),
    channelOptions: MEMBER_CHANNEL_OPTIONS,
    verifyPeer: ({ nodeId, subjectAltName }) => notTheMember(subjectAltName, clusterId, nodeId),
  };
}

/** Members are identified by their ids, not by their addresses. */
export const MEMBER_CHANNEL_OPTIONS: ChannelOptions = {
  'grpc.ssl_target_name_override': MEMBER_SERVER_NAME,
  'grpc.default_authority': MEMBER_SERVER_NAME,
};

/** Returns the credentials for a connection to another member. `undefined` allows any member. */
export function memberCredentials(
  identity: TlsIdentity,
  clusterId: string,
  memberId: number | undefined,
): ChannelCredentials {
  const context = createSecureContext(peerContext(identity));
  return credentials.createFromSecureContext(context, {
    checkServerIdentity: (_host: string, { subjectaltname }: PeerCertificate) => {
      const problem = notTheMember(subjectaltname, clusterId, memberId);
      return problem === undefined ? undefined : new Error(problem);
    },
  });
}

/** Returns the reason why a certificate does not belong to the expected member, or undefined. */
function notTheMember(
  subjectAltName: string | undefined,
  clusterId: string,
  memberId: number | undefined,
): string | undefined {
  try {
    const id = memberIdOf(subjectAltName, clusterId);
    if (memberId === undefined || id === memberId) return undefined;
    return `the certificate belongs to member ${String(id)}, not to member ${String(memberId)}`;
  } catch (error) {
    if (isAuthError(error)) return error.message;
    throw error;
  }
}

/** Returns the options for new connections after a renewal. */
export function peerContext(identity: TlsIdentity): SecureContextOptions {
  return { ...contextOf(identity), minVersion: 'TLSv1.3' };
}

function contextOf({ cert, key, ca }: TlsIdentity): SecureContextOptions {
  return { cert, key, ...(ca === undefined ? {} : { ca }) };
}
