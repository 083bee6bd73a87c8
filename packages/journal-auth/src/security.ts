/** Protects the ports of a server, as configured: TLS, authentication and the renewal of certificates. */
import type { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import type { Socket } from 'node:net';
import { credentials, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import type { GrpcTransport, GrpcTransportOptions } from '@pact-journal/raft-grpc';
import { addressOf, type Admit, type RpcServer, type TlsOptions } from '@pact-journal/rpc-server';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { readPeer, type TlsExtras } from '@pact-journal/rpc-server/internal/network';
import { authenticates, type SecurityConfig, type SecurityLog } from './options.ts';
import { RepeatLog } from './repeat-log.ts';
import { certificateName, MEMBER_SERVER_NAME } from './tls/certificates.ts';
import { Authenticator } from './authenticator.ts';
import type { Caller, ComputeNode } from './caller.ts';
import { IssuerKeys, type ProviderOutage } from './tokens/issuer-keys.ts';
import { KeyFile } from './tokens/key-file.ts';
import { Materials, type TlsIdentity, type TlsFiles } from './tls/materials.ts';
import { peerHandshakeFailure } from './tls/peer-handshakes.ts';
import { MEMBER_CHANNEL_OPTIONS, memberCredentials, peerContext, peerTransportTls } from './tls/peer-tls.ts';
import { RefusalLog, type Refusal } from './refusal-log.ts';
import { RegisteredNodes, type RegisteredNodesOptions } from './tls/registered-nodes.ts';
import { TokenVerifier } from './tokens/tokens.ts';

export interface SecurityOptions {
  readonly config: SecurityConfig;
  readonly log: SecurityLog;
}

/** Connection options for the client port of a member. */
export interface MemberChannel {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
  /** True if the other member authenticates this one, and trusts it to name the caller. */
  readonly trusted: boolean;
}

/** The certificate of a port. Its fields are PEM. */
export interface PortCertificate {
  readonly cert: string;
  readonly key: string;
  readonly minVersion: 'TLSv1.3';
}

/** A certificate that this member uses or trusts. */
export interface CertificateFacts {
  /** For example `peer` or `client CA`. */
  readonly purpose: string;
  /** The subject. */
  readonly subject: string;
  readonly path: string;
  readonly notAfter: Date;
}

/** In the data directory. */
const KEY_FILE = 'openid-keys.json';

export class Security {
  readonly #config: SecurityConfig;
  readonly #materials: Materials;
  readonly #refusalLog: RefusalLog;
  readonly #log: SecurityLog;
  readonly #keyFile: KeyFile;
  #clientPort: Pick<RpcServer, 'closeConnections' | 'renewAllTls'> | undefined;
  #registeredNodes: RegisteredNodes | undefined;
  #authenticator: Authenticator | undefined;
  #peerTransport: Pick<GrpcTransport, 'renewTls'> | undefined;
  #keys: IssuerKeys | undefined;
  #stopKeys: (() => void) | undefined;
  readonly #problems: RepeatLog;
  readonly #listeners: (() => void)[] = [];

  private constructor({ config, log }: SecurityOptions, materials: Materials) {
    this.#config = config;
    this.#log = log;
    this.#keyFile = new KeyFile(join(config.node.dataDir, KEY_FILE));
    this.#materials = materials;
    this.#refusalLog = new RefusalLog(log);
    this.#problems = new RepeatLog(log);
  }

  /** Throws `MaterialsError` if certificates or keys are invalid. */
  static async open(options: SecurityOptions): Promise<Security> {
    const { config, log } = options;
    const materials = await Materials.load({
      config,
      onFailure: (reason) => {
        log.error({ reason }, 'the new certificates are invalid: continuing with the old ones');
      },
    });
    const security = new Security(options, materials);
    materials.onChange((files) => {
      security.renew(files);
    });
    return security;
  }

  /** True if calls of clients are authenticated. */
  get enforced(): boolean {
    return authenticates(this.#config);
  }

  /** Undefined while the OpenID provider responds, and without one. */
  get providerOutage(): ProviderOutage | undefined {
    return this.#keys?.outage;
  }

  /** Records a refusal. */
  readonly refused = (refusal: Refusal): void => {
    this.#refusalLog.add(refusal);
  };

  /** Number of refused calls per reason, since the start. */
  get refusalCounts(): ReadonlyMap<string, number> {
    return this.#refusalLog.counts;
  }

  /** Returns the TLS options of the Raft port. */
  peerTransport(): Partial<GrpcTransportOptions> {
    if (this.#materials.files.peer === undefined) return {};
    return {
      ...peerTransportTls({ clusterId: this.#config.cluster.id, identity: () => this.#peer() }),
      onHandshakeFailure: (error, socket) => {
        const reason = peerHandshakeFailure(error, socket);
        const [address, certificate] = [addressOf(socket), certificateName(readPeer(socket))];
        const code = systemCode(error);
        this.refused({ reason, method: '(handshake on the Raft port)', address, certificate, code });
      },
    };
  }

  /** Renews the certificates of this transport from now on. */
  renewsPeer(transport: Pick<GrpcTransport, 'renewTls'>): void {
    this.#peerTransport = transport;
  }

  /** Returns the options for the client port of a member. `undefined` allows any member. */
  memberChannel(memberId: number | undefined): MemberChannel {
    const { client, peer } = this.#materials.files;
    if (client === undefined || peer === undefined)
      return { credentials: credentials.createInsecure(), options: {}, trusted: false };
    return {
      credentials: memberCredentials(peer, this.#config.cluster.id, memberId),
      options: MEMBER_CHANNEL_OPTIONS,
      trusted: true,
    };
  }

  /** Returns the TLS options of the client port, or undefined without TLS. */
  clientTls(): { readonly tls: TlsOptions; readonly tlsExtras: TlsExtras } | undefined {
    const { client, peer } = this.#materials.files;
    if (client === undefined) return undefined;
    // Each call checks the certificate, so that clients get an error message.
    const tls = { ...this.#clientContext({ client, peer }), requestCert: true, rejectUnauthorized: false };
    return { tls, tlsExtras: this.#clientExtras(peer) };
  }

  /** Returns the certificate of the client port, for browsers. They are not asked for a certificate. */
  browserTls(): PortCertificate | undefined {
    const { client } = this.#materials.files;
    return client && { cert: client.cert, key: client.key, minVersion: 'TLSv1.3' };
  }

  /** Returns the authentication for the client port, or undefined if authentication is off. */
  admit(
    formerClusters: () => readonly string[],
    registry: RegisteredNodesOptions,
    isRevokedUser: (principal: string) => boolean,
  ): Admit<Caller> | undefined {
    if (!this.enforced) return undefined;
    const registeredNodes = new RegisteredNodes(registry);
    this.#registeredNodes = registeredNodes;
    const authenticator = new Authenticator({
      clusterId: this.#config.cluster.id,
      formerClusters,
      tokens: this.#tokens(),
      nodeCertificates: this.#config.tls.clientCa !== '',
      registeredNodes,
      spiffePath: this.#config.tls.spiffePath,
      memberAuthorities: () => this.#materials.files.peer?.authorities ?? [],
      userAuthorities: () => this.#materials.files.users,
      isRevokedUser,
      streamsPerIdentityMax: this.#config.limits.maxStreamsPerIdentity,
      onRefusal: this.refused,
      onDefect: (error) => {
        this.#log.error({ err: error }, 'refused a call because of a bug in this program');
      },
    });
    this.#authenticator = authenticator;
    return authenticator.admit;
  }

  /** See `Authenticator.bind`. Returns false if authentication is off. */
  bind(socket: Socket, node: Required<ComputeNode>): boolean {
    this.#authenticator?.bind(socket, node);
    return this.#authenticator !== undefined;
  }

  /** Returns false if a node's certificate has been revoked or replaced since its call began. */
  isCurrent(node: ComputeNode): boolean {
    return this.#registeredNodes?.isCurrent(node) !== false;
  }

  /** Renews the certificates of this server from now on. */
  renews(clientPort: Pick<RpcServer, 'closeConnections' | 'renewAllTls'>): void {
    this.#clientPort = clientPort;
  }

  /** Closes the connections of decommissioned nodes and of revoked users. */
  endRevoked(): void {
    if (this.#authenticator !== undefined) this.#clientPort?.closeConnections(this.#authenticator.isRevoked);
  }

  /** Names new authorities of members in handshakes, because some clients send their certificate only then. */
  nameAuthorities(): void {
    const { client, peer } = this.#materials.files;
    if (client !== undefined)
      this.#clientPort?.renewAllTls(this.#clientContext({ client, peer }), this.#clientExtras(peer));
  }

  /** Calls back when new certificates are in use. */
  onRenewal(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Records a failed handshake on the client port. */
  readonly handshakeFailed = (error: Error, socket: Socket): void => {
    const code = systemCode(error);
    // Port scanners, and clients that do not trust this server, also end here.
    const reason = /VERSION|PROTOCOL/.test(code ?? '') ? 'tlsVersion' : 'tlsHandshake';
    this.#refusalLog.add({ reason, method: '(handshake)', address: addressOf(socket), code });
  };

  /** Returns a listener that records the connections that a port refuses because there are too many. */
  tooManyConnections(
    port: 'client port' | 'Raft port' | 'metrics port' | 'boot port',
  ): (address?: string) => void {
    const method = `(connection to the ${port})`;
    const takesGateways = port === 'client port' || port === 'metrics port';
    const advice = takesGateways
      ? 'if this is a balancer or a gateway, add it to limits.gateways'
      : undefined;
    return (address) => {
      this.#refusalLog.add({ reason: 'tooManyConnections', method, address, advice });
    };
  }

  /** Records a request on the client port that is not a gRPC call. */
  readonly notGrpc = (httpMethod: string, address: string | undefined): void => {
    this.#refusalLog.add({ reason: 'notGrpc', method: `(HTTP ${httpMethod})`, address });
  };

  /** Records a client that flooded the client port, or does not read its responses. */
  readonly flooded = (address: string, reason: 'flood' | 'largeHeaders' | 'stalled'): void => {
    this.#refusalLog.add({ reason, method: '(connection)', address });
  };

  renew({ peer }: TlsFiles): void {
    if (peer !== undefined) this.#peerTransport?.renewTls(peerContext(peer));
    this.nameAuthorities();
    this.endRevoked();
    for (const listener of this.#listeners) listener();
    this.#log.info('using the new certificates for new connections');
  }

  /** Reads the files now. Logs a failure, and never rejects. */
  reloadCertificates(): Promise<void> {
    return this.#materials.reload();
  }

  /** Returns the certificates for the status and the alarms. */
  certificates(): readonly CertificateFacts[] {
    return certificateFacts(this.#config, this.#materials.files);
  }

  close(): void {
    this.#stopKeys?.();
    this.#problems.close();
    this.#materials.close();
    this.#refusalLog.close();
  }

  #peer(): TlsIdentity {
    const { peer } = this.#materials.files;
    if (peer === undefined) throw new Error('assertion failed: certificates that were there stay');
    return peer;
  }

  #clientContext({
    client,
    peer,
  }: {
    readonly client: TlsIdentity;
    readonly peer: TlsIdentity | undefined;
  }): Pick<TlsOptions, 'cert' | 'key' | 'ca' | 'minVersion'> {
    const configured = client.ca ?? peer?.ca;
    const others = [...(this.#registeredNodes?.authorities ?? []), ...this.#materials.files.users].map(
      String,
    );
    const ca = [...(configured === undefined ? [] : [configured]), ...others];
    return { cert: client.cert, key: client.key, minVersion: 'TLSv1.3', ...(ca.length === 0 ? {} : { ca }) };
  }

  #clientExtras(peer: TlsIdentity | undefined): TlsExtras {
    const issuers = [
      ...(this.#registeredNodes?.authorities ?? []),
      ...(peer?.authorities ?? []),
      ...this.#materials.files.users,
    ].map(String);
    if (peer === undefined) return { byServerName: {}, issuers };
    const { cert, key, ca } = peer;
    return { byServerName: { [MEMBER_SERVER_NAME]: { cert, key, ca, minVersion: 'TLSv1.3' } }, issuers };
  }

  #tokens(): TokenVerifier | undefined {
    const { auth } = this.#config;
    if (auth.issuer === '') return undefined;
    const keys = new IssuerKeys({
      issuer: auth.issuer,
      file: this.#keyFile,
      caFile: auth.issuerCa,
      onFailure: (reason) => {
        const fields = { issuer: auth.issuer, reason };
        this.#problems.warn(`keys ${reason}`, fields, 'cannot get the keys of the OpenID provider');
      },
      onChange: () => {
        verifier.forget();
      },
    });
    const verifier = new TokenVerifier({ ...auth, clockSkewMs: auth.clockSkew, keys });
    this.#keys = keys;
    this.#stopKeys = keys.keepFresh();
    return verifier;
  }
}

/** Describes the certificates in the files that the configuration names. */
export function certificateFacts(
  { tls, peer }: Pick<SecurityConfig, 'tls' | 'peer'>,
  files: TlsFiles,
): readonly CertificateFacts[] {
  return [
    ...factsOf('client port', tls.cert, files.client),
    ...authorityFacts('compute nodes', tls.clientCa, files.client?.authorities),
    ...authorityFacts('users', tls.userCa, files.users),
    ...factsOf('peer', peer.cert, files.peer),
    ...authorityFacts('peer', peer.ca, files.peer?.authorities),
  ];
}

function factsOf(
  purpose: string,
  path: string,
  identity: TlsIdentity | undefined,
): readonly CertificateFacts[] {
  if (identity === undefined) return [];
  return [{ purpose, subject: identity.name, path, notAfter: new Date(identity.expiresAtMs) }];
}

function authorityFacts(
  purpose: string,
  path: string,
  authorities: readonly X509Certificate[] = [],
): readonly CertificateFacts[] {
  return authorities.map((authority) => ({
    purpose: `${purpose} authority`,
    subject: authority.subject.replaceAll('\n', ', '),
    path,
    notAfter: authority.validToDate,
  }));
}
