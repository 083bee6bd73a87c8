/** Classifies failed handshakes on the Raft port for `pact_auth_failures_total`. */
import type { TLSSocket } from 'node:tls';

export const PEER_HANDSHAKE_FAILURES = ['peerTlsVersion', 'peerCertificate', 'peerTlsHandshake'] as const;

export type PeerHandshakeFailure = (typeof PEER_HANDSHAKE_FAILURES)[number];

export function peerHandshakeFailure(error: Error, socket: TLSSocket): PeerHandshakeFailure {
  const code = 'code' in error ? String(error.code) : '';
  if (/VERSION|PROTOCOL/.test(code)) return 'peerTlsVersion';
  // Only the connection shows that a certificate was sent, but is invalid.
  const verification: unknown = socket.authorizationError;
  return Boolean(verification) || code.includes('CERT') ? 'peerCertificate' : 'peerTlsHandshake';
}
