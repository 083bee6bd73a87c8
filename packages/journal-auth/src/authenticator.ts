/** Authenticates every call of the client port, and checks whether the caller can use the method at all. */
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Admission, CallHead } from '@pact-journal/rpc-server';
import { readPeer, type TlsPeer } from '@pact-journal/rpc-server/internal/network';
import { admitMethod, rowOf } from './authorizer.ts';
import {
  callerName,
  decodeCaller,
  type Caller,
  type ComputeNode,
  type MemberNode,
  type User,
} from './caller.ts';
import { keyHashOf } from './certs/node-certificate.ts';
import {
  certificateName,
  computeNodeOf,
  MEMBER_SERVER_NAME,
  memberOf,
  publicKeyOf,
  verificationError,
} from './tls/certificates.ts';
import { AuthError, isAuthError, revokedUser } from './errors.ts';
import type { Refusal } from './refusal-log.ts';
import type { RegisteredNodes } from './tls/registered-nodes.ts';
import { userOf } from './tls/user-certificates.ts';
import type { TokenVerifier } from './tokens/tokens.ts';

/** Contains the caller of a forwarded call. Only members can send it. */
export const ON_BEHALF_KEY = 'x-pact-on-behalf-of';

/** The subjects of all certificates that members issue begin with this. */
const ENROLLED_SUBJECT = 'CN=pact-service-agent/';

export interface AuthenticatorOptions {
  readonly clusterId: string;
  /** Returns the names of earlier clusters. Certificates of their compute nodes are still valid. */
  readonly formerClusters: () => readonly string[];
  /** Undefined if users cannot call. */
  readonly tokens: TokenVerifier | undefined;
  /** True if there are certificate authorities for compute nodes. */
  readonly nodeCertificates: boolean;
  /** The nodes that have certificates from members, or were decommissioned. */
  readonly registeredNodes: RegisteredNodes;
  /** Returns the prefix of the path in the SPIFFE ID of a node. */
  readonly spiffePath: string;
  /** Returns the present certificate authorities for members. */
  readonly memberAuthorities: () => readonly X509Certificate[];
  /** Returns the present certificate authorities for users. */
  readonly userAuthorities: () => readonly X509Certificate[];
  /** Returns true if the certificates of a principal were revoked. */
  readonly isRevokedUser: (principal: string) => boolean;
  /** Maximum number of open calls per caller. */
  readonly streamsPerIdentityMax: number;
  /** Called with every refusal. Must not throw. */
  readonly onRefusal: (refusal: Refusal) => void;
  /** Called with bugs of this program. Must not throw. */
  readonly onDefect: (error: unknown) => void;
}

/** A recent caller. */
interface Known {
  readonly load: Load;
  /** Methods that this caller can use. They never change, because the table of roles does not. */
  readonly allowed: Set<string>;
}

/** The last token of a connection, and its owner. */
interface LastToken {
  readonly authorization: string;
  /** The generation of the verifier when the token was checked. */
  readonly generation: number;
  readonly caller: Caller;
}

/** The open calls of all callers with the same name. */
interface Load {
  readonly name: string;
  streams: number;
}

type ByCertificate = ComputeNode | MemberNode | User | undefined;

/** What the certificate of a connection says. */
interface CertificateRecord {
  readonly caller: ByCertificate | AuthError;
  /** The names in a refused certificate, for the log. */
  readonly refusedName: string | undefined;
  /** The authorities of members at that time. With new ones, an unknown certificate can become valid. */
  readonly authorities: readonly X509Certificate[];
  /** The certificate of a user. It becomes invalid if its authority is removed. */
  readonly ofUser: TlsPeer | undefined;
}

export class Authenticator {
  readonly #options: AuthenticatorOptions;
  /** By connection, because a connection has only one certificate. */
  readonly #certificates = new WeakMap<Socket, CertificateRecord>();
  readonly #lastTokens = new WeakMap<Socket, LastToken>();
  readonly #known = new WeakMap<Caller, Known>();
  /** By name, while there are open calls. */
  readonly #loads = new Map<string, Load>();

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
  }

  /** For the RPC server. Decides immediately if the caller is known. */
  readonly admit = (request: CallHead): Admission<Caller> | Promise<Admission<Caller>> => {
    try {
      const identified = this.#identifyWhenCurrent(request);
      const caller =
        identified instanceof Promise
          ? identified.then((known) => this.#registered(known))
          : this.#registered(identified);
      if (!(caller instanceof Promise)) return this.#admitted(caller, request);
      return caller.then(
        (known) => this.#admitted(known, request),
        (error: unknown) => this.#refused(error, request),
      );
    } catch (error) {
      return this.#refused(error, request);
    }
  };

  /** Returns true if the certificate of the connection was valid, and its node or its user no longer is. */
  readonly isRevoked = (socket: Socket): boolean => {
    const { caller, ofUser } = this.#certificates.get(socket) ?? {};
    if (isAuthError(caller)) return false;
    if (caller?.kind === 'user' && ofUser !== undefined)
      return this.#options.isRevokedUser(caller.principal) || !this.#isFromUserAuthority(ofUser);
    return caller?.kind === 'node' && this.#options.registeredNodes.isRevoked(caller.nodeId);
  };

  /**
   * Treats a connection as if it had the certificate that the node has just got. The node must have proved on this connection
   * that it has the key. Each call is still checked against the registry.
   * @internal
   */
  bind(socket: Socket, caller: Required<ComputeNode>): void {
    const { authorities } = this.#options.registeredNodes;
    this.#certificates.set(socket, { caller, refusedName: undefined, authorities, ofUser: undefined });
    this.#lastTokens.delete(socket);
  }

  #isFromUserAuthority(peer: TlsPeer): boolean {
    return this.#options.userAuthorities().some((each) => peer.isIssuedBy(each));
  }

  /** Also checks forwarded callers, because the other member can be behind. */
  #registered(caller: Caller): Caller | Promise<Caller> {
    if (caller.kind === 'user' && this.#options.isRevokedUser(caller.principal))
      throw revokedUser(caller.principal);
    return caller.kind === 'node' ? this.#options.registeredNodes.check(caller) : caller;
  }

  #admitted(caller: Caller, request: CallHead): Admission<Caller> {
    try {
      return this.#admit(caller, request);
    } catch (error) {
      return this.#refused(error, request, caller);
    }
  }

  /** A member publishes its authority right before its first certificate, so this member might not know it yet. */
  #identifyWhenCurrent(request: CallHead): Caller | Promise<Caller> {
    try {
      return this.#identify(request);
    } catch (error) {
      if (!isAuthError(error) || error.reason !== 'certificateUntrusted') throw error;
      const subject = (request.peer ?? readPeer(request.socket))?.certificate.subject;
      if (subject?.startsWith(ENROLLED_SUBJECT) !== true) throw error;
      return this.#options.registeredNodes.learnAuthorities().then(() => this.#identify(request));
    }
  }

  #identify(request: CallHead): Caller | Promise<Caller> {
    const { headers, path, socket } = request;
    const accepted = rowOf(path)?.credentials;
    if (accepted === 'none')
      return { kind: 'stranger', address: socket.remoteAddress ?? '', expiresAtMs: Infinity };
    const byCertificate = this.#byCertificate(request);
    const onBehalf = headers[ON_BEHALF_KEY];
    if (onBehalf !== undefined) {
      if (byCertificate?.kind !== 'member' || typeof onBehalf !== 'string')
        throw new AuthError('callerForged', `only members can send ${ON_BEHALF_KEY}`);
      return decodeCaller(onBehalf);
    }
    if (byCertificate?.kind === 'member') return byCertificate;
    // Agents send any text as the token when they renew their certificate.
    const authorization = accepted === 'certificate' ? undefined : headers.authorization;
    // A token is more specific than the certificate of the machine.
    if (authorization !== undefined)
      return this.#byLastToken(
        socket,
        authorization,
        byCertificate?.kind === 'node' ? byCertificate : undefined,
      );
    if (byCertificate !== undefined) return byCertificate;
    throw new AuthError(
      'missingCredentials',
      'this journal requires authentication: run "pact-journal login", send a token, or use a client certificate',
    );
  }

  /** Compares the token with the last one of the connection, because that is faster than a lookup. */
  #byLastToken(
    socket: Socket,
    authorization: string,
    byCertificate: ComputeNode | undefined,
  ): Caller | Promise<Caller> {
    const generation = this.#options.tokens?.generation ?? 0;
    const last = this.#lastTokens.get(socket);
    if (last?.authorization === authorization && last.generation === generation) return last.caller;
    const caller = this.#byToken(authorization, byCertificate);
    if (!(caller instanceof Promise)) this.#lastTokens.set(socket, { authorization, generation, caller });
    return caller;
  }

  #byToken(authorization: string, byCertificate: ComputeNode | undefined): Caller | Promise<Caller> {
    const token = /^Bearer ([A-Za-z0-9._~+/=-]+)$/i.exec(authorization)?.[1];
    if (token === undefined)
      throw new AuthError('malformedCredentials', 'the metadata authorization must be "Bearer" and a token');
    const { tokens } = this.#options;
    if (tokens === undefined)
      throw new AuthError(
        'tokensNotAccepted',
        'this journal accepts no tokens, because auth.issuer is not set',
      );
    const agreeing = (caller: Caller): Caller => {
      if (byCertificate !== undefined && caller.kind === 'node' && caller.nodeId !== byCertificate.nodeId)
        throw new AuthError(
          'certificateAmbiguous',
          'the certificate and the token belong to different compute nodes',
        );
      return caller;
    };
    const caller = tokens.verify(token);
    return caller instanceof Promise ? caller.then(agreeing) : agreeing(caller);
  }

  #byCertificate({ socket, peer }: CallHead): ByCertificate {
    const { authorities } = this.#options.registeredNodes;
    let known = this.#certificates.get(socket);
    if (known === undefined || (isAuthError(known.caller) && known.authorities !== authorities)) {
      const client = peer ?? readPeer(socket);
      const caller = client && this.#callerOf(client);
      const refusedName = isAuthError(caller) ? certificateName(client) : undefined;
      const ofUser = !isAuthError(caller) && caller?.kind === 'user' ? client : undefined;
      known = { caller, refusedName, authorities, ofUser };
      this.#certificates.set(socket, known);
    }
    const { caller } = known;
    if (isAuthError(caller)) throw caller;
    if (caller !== undefined && caller.expiresAtMs <= Date.now()) throw verificationError('CERT_HAS_EXPIRED');
    return caller;
  }

  #callerOf(peer: TlsPeer): ByCertificate | AuthError {
    const { certificate } = peer;
    const { clusterId, formerClusters, memberAuthorities, nodeCertificates, registeredNodes, spiffePath } =
      this.#options;
    const names = { clusterIds: [clusterId, ...formerClusters()], spiffePath };
    try {
      if (registeredNodes.hasIssued(peer))
        return { ...computeNodeOf(certificate, names), issued: issuedOf(certificate) };
      if (peer.verificationError !== undefined) throw verificationError(peer.verificationError);
      if (memberAuthorities().some((each) => peer.isIssuedBy(each))) return memberOf(certificate, clusterId);
      // The issuer decides who is a user. The names in a certificate never do.
      if (this.#isFromUserAuthority(peer)) return userOf(certificate, names.clusterIds);
      // Certificates that were checked against the authority of members must not identify compute nodes.
      if (!nodeCertificates || peer.serverName === MEMBER_SERVER_NAME)
        throw verificationError('UNABLE_TO_GET_ISSUER_CERT');
      return computeNodeOf(certificate, names);
    } catch (error) {
      if (isAuthError(error)) return error;
      throw error;
    }
  }

  #admit(caller: Caller, { path }: CallHead): Admission<Caller> {
    if (caller.expiresAtMs <= Date.now())
      throw new AuthError('tokenExpired', 'the credentials have expired: log in again');
    const { load, allowed } = this.#knownAs(caller);
    if (!allowed.has(path)) {
      const row = rowOf(path);
      if (row === undefined)
        throw new AuthError('methodUnknown', `The server does not implement the method ${path}`);
      admitMethod(caller, row);
      // Clients choose the rest of a path for boots over HTTP, so the set must not contain it.
      if (row.path === path) allowed.add(path);
    }
    if (load.streams >= this.#options.streamsPerIdentityMax)
      throw new AuthError('tooManyStreams', `${load.name} already has ${String(load.streams)} open calls`);
    load.streams += 1;
    this.#loads.set(load.name, load);
    const release = (): void => {
      load.streams -= 1;
      if (load.streams === 0) this.#loads.delete(load.name);
    };
    return { type: 'admitted', identity: caller, expiresAtMs: caller.expiresAtMs, share: load.name, release };
  }

  #knownAs(caller: Caller): Known {
    const known = this.#known.get(caller);
    // Another credential of the same caller can have started a new count in the meantime.
    if (known !== undefined && (known.load.streams > 0 || !this.#loads.has(known.load.name))) return known;
    const name = callerName(caller);
    const load = this.#loads.get(name) ?? { name, streams: 0 };
    const fresh = { load, allowed: known?.allowed ?? new Set<string>() };
    this.#known.set(caller, fresh);
    return fresh;
  }

  #refused(error: unknown, { path, socket }: CallHead, caller?: Caller): Admission<Caller> {
    if (!isAuthError(error)) {
      this.#options.onDefect(error);
      return { type: 'refused', status: { code: 13, message: 'internal error', trailers: {} } };
    }
    const record = this.#certificates.get(socket);
    const known = caller ?? record?.caller;
    const isRefused = isAuthError(known);
    this.#options.onRefusal({
      reason: error.reason,
      method: path,
      address: socket.remoteAddress,
      caller: error.caller ?? (known === undefined || isRefused ? undefined : callerName(known)),
      certificate: isRefused ? record?.refusedName : undefined,
    });
    return { type: 'refused', status: error };
  }
}

function issuedOf({ raw, serialNumber }: TlsPeer['certificate']): NonNullable<ComputeNode['issued']> {
  return { serial: serialNumber.toLowerCase(), keyHash: keyHashOf(publicKeyOf(raw)) };
}
