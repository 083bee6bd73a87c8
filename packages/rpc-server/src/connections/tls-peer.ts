/** What a TLS handshake has shown about the client, in a form that a worker can send to the server. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

type Names = Pick<X509Certificate, 'subject' | 'subjectAltName' | 'serialNumber'>;

/** A client that has sent a certificate. */
export interface TlsPeer {
  readonly certificate: Names & Pick<X509Certificate, 'raw' | 'validFromDate' | 'validToDate'>;
  /** The error code of OpenSSL, or undefined if the certificate is valid. */
  readonly verificationError: string | undefined;
  /** The server name that the client has sent. */
  readonly serverName: string | undefined;
  /** Returns true if the authority has issued the certificate directly. */
  isIssuedBy(authority: X509Certificate): boolean;
}

/** A `TlsPeer` as JSON. */
export interface PeerFacts extends Names, Pick<TlsPeer, 'verificationError' | 'serverName'> {
  /** The certificate in base64. */
  readonly der: string;
  readonly validFromMs: number;
  readonly validToMs: number;
  /** The results of `isIssuedBy`, by the fingerprints of authorities. */
  readonly issuers: Readonly<Record<string, boolean>>;
}

/** Returns undefined without TLS, and for a client without a certificate. */
export function readPeer(socket: Socket): TlsPeer | undefined {
  if (!(socket instanceof TLSSocket)) return undefined;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  const serverName: unknown = Reflect.get(socket, 'servername');
  return {
    certificate,
    verificationError: socket.authorized ? undefined : String(socket.authorizationError),
    serverName: typeof serverName === 'string' ? serverName : undefined,
    isIssuedBy: (authority) => hasIssued(authority, certificate),
  };
}

/** Checks the signatures of these authorities in advance, so that the server does not have to. */
export function factsOf(peer: TlsPeer, authorities: readonly X509Certificate[]): PeerFacts {
  const { certificate, verificationError, serverName } = peer;
  return {
    der: certificate.raw.toString('base64'),
    subject: certificate.subject,
    subjectAltName: certificate.subjectAltName,
    serialNumber: certificate.serialNumber,
    validFromMs: certificate.validFromDate.getTime(),
    validToMs: certificate.validToDate.getTime(),
    verificationError,
    serverName,
    issuers: Object.fromEntries(authorities.map((each) => [each.fingerprint256, peer.isIssuedBy(each)])),
  };
}

/** Keeps only the facts, because a connection can stay open for days, and its certificate is needed once. */
export class RelayedPeer implements TlsPeer {
  readonly verificationError: string | undefined;
  readonly serverName: string | undefined;
  readonly #facts: PeerFacts;

  constructor(facts: PeerFacts) {
    this.#facts = facts;
    this.verificationError = facts.verificationError;
    this.serverName = facts.serverName;
  }

  get certificate(): TlsPeer['certificate'] {
    const { der, subject, subjectAltName, serialNumber, validFromMs, validToMs } = this.#facts;
    const [validFromDate, validToDate] = [new Date(validFromMs), new Date(validToMs)];
    return {
      raw: Buffer.from(der, 'base64'),
      subject,
      subjectAltName,
      serialNumber,
      validFromDate,
      validToDate,
    };
  }

  isIssuedBy(authority: X509Certificate): boolean {
    const known = this.#facts.issuers[authority.fingerprint256];
    return known ?? hasIssued(authority, new X509Certificate(this.certificate.raw));
  }
}

function hasIssued(authority: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/**
 * Returns the channel binding of RFC 9266 in hexadecimal: a value that only the two ends of this connection have. Undefined
 * without TLS 1.3.
 */
export function channelBindingOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || socket.getProtocol() !== 'TLSv1.3') return undefined;
  return socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('hex');
}
