/** Reads certificates and keys, and reads them again while the server runs. */
import { createHash, createPrivateKey, type X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { SecurityConfig } from '../options.ts';
import { isIssuedBy, namedMember, parseCertificates } from './certificates.ts';

/** A certificate with its key, and the authorities for the other side. All are PEM. */
export interface TlsIdentity {
  readonly cert: string;
  readonly key: string;
  /** Undefined if the other side needs no certificate. */
  readonly ca: string | undefined;
  readonly authorities: readonly X509Certificate[];
  /** The subject of the certificate. */
  readonly name: string;
  /** End of the certificate, in milliseconds of Date.now. */
  readonly expiresAtMs: number;
}

/** Undefined for ports without TLS. */
export interface TlsFiles {
  readonly client: TlsIdentity | undefined;
  readonly peer: TlsIdentity | undefined;
  /** The authorities for users. Empty if there are none. */
  readonly users: readonly X509Certificate[];
}

type MaterialsConfig = Pick<SecurityConfig, 'tls' | 'peer' | 'node' | 'cluster' | 'auth'>;

/** A certificate or a key is missing or invalid. The message is one line for the operator. */
export class MaterialsError extends Error {
  override readonly name = 'MaterialsError';
  readonly code = 'refused';
}

export interface MaterialsOptions {
  readonly config: MaterialsConfig;
  /** Called when new files are invalid. The old ones stay in use. */
  readonly onFailure: (reason: string) => void;
}

/**
 * The content of the files. It compares contents at intervals, because file events are unreliable with renames, links
 * and network file systems.
 */
export class Materials {
  readonly #options: MaterialsOptions;
  #files: TlsFiles;
  #digest: string;
  #timer: NodeJS.Timeout | undefined;
  #failure = '';
  #listener: (files: TlsFiles) => void = () => undefined;

  private constructor(options: MaterialsOptions, files: TlsFiles, digest: string) {
    this.#options = options;
    this.#files = files;
    this.#digest = digest;
    const { tls, peer } = options.config;
    if (tls.cert === '' && peer.cert === '') return;
    this.#timer = setInterval(() => void this.reload(), tls.reloadInterval).unref();
  }

  /** Throws {@link MaterialsError} if a file is missing or does not match the others. */
  static async load(options: MaterialsOptions): Promise<Materials> {
    try {
      const { files, digest } = await readAll(options.config);
      return new Materials(options, files, digest);
    } catch (error) {
      throw new MaterialsError(reasonOf(error), { cause: error });
    }
  }

  get files(): TlsFiles {
    return this.#files;
  }

  /** Sets the only listener for new files. */
  onChange(listener: (files: TlsFiles) => void): void {
    this.#listener = listener;
  }

  /** Reads the files again. Never rejects. */
  async reload(): Promise<void> {
    try {
      const { files, digest } = await readAll(this.#options.config);
      this.#failure = '';
      if (digest === this.#digest) return;
      this.#digest = digest;
      this.#files = files;
      this.#listener(files);
    } catch (error) {
      const reason = reasonOf(error);
      if (reason !== this.#failure) this.#options.onFailure(reason);
      this.#failure = reason;
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

async function readAll(config: MaterialsConfig): Promise<{ files: TlsFiles; digest: string }> {
  const { tls, peer } = config;
  const client = await readIdentity('tls', { ...tls, ca: tls.clientCa, caKey: 'tls.client_ca' });
  const member = await readIdentity('peer', { ...peer, caKey: 'peer.ca' });
  if (shareKey(client?.authorities, member?.authorities)) {
    throw new Error(
      'tls.client_ca and peer.ca contain the same authority: use a separate one for members, because compute nodes could otherwise join the cluster',
    );
  }
  const users =
    tls.userCa === ''
      ? []
      : certificatesOf('tls.user_ca', tls.userCa, await readPem('tls.user_ca', tls.userCa));
  for (const [setting, other] of Object.entries({ 'tls.client_ca': client, 'peer.ca': member }))
    if (shareKey(users, other?.authorities))
      throw new Error(
        `tls.user_ca and ${setting} contain the same authority: use a separate one for users, because it can make anyone an administrator`,
      );
  if (member !== undefined) requireOwn(config, member);
  const { issuerCa } = config.auth;
  if (issuerCa !== '') certificatesOf('auth.issuer_ca', issuerCa, await readPem('auth.issuer_ca', issuerCa));
  const texts = [client, member].flatMap((one) => [one?.cert, one?.key, one?.ca]);
  const digest = createHash('sha256')
    .update(JSON.stringify([texts, users.map(String)]))
    .digest('hex');
  return { files: { client, peer: member, users }, digest };
}

function shareKey(some: readonly X509Certificate[] = [], others: readonly X509Certificate[] = []): boolean {
  return some.some((one) => others.some((other) => other.publicKey.equals(one.publicKey)));
}

/**
 * Checks that the certificate belongs to this member and is from a trusted authority. Otherwise no member would connect
 * to this one.
 */
function requireOwn({ peer, node, cluster }: MaterialsConfig, { cert, authorities }: TlsIdentity): void {
  const chain = parseCertificates(cert);
  const [leaf] = chain;
  const named = memberIn(`peer.cert: ${peer.cert}`, leaf);
  if (named.memberId !== node.id || named.clusterId !== cluster.id) {
    throw new Error(
      `peer.cert: ${peer.cert} is for member ${String(named.memberId)} of cluster ${JSON.stringify(named.clusterId)}, but this is member ${String(node.id)} of cluster ${JSON.stringify(cluster.id)}: use the certificate of this member, or correct node.id or cluster.id`,
    );
  }
  if (!isTrusted(chain, authorities))
    throw new Error(`peer.cert: ${peer.cert} is not from an authority in peer.ca (${peer.ca})`);
}

function memberIn(where: string, leaf: X509Certificate | undefined): ReturnType<typeof namedMember> {
  try {
    return namedMember(leaf?.subjectAltName);
  } catch (error) {
    throw new Error(`${where}: ${reasonOf(error)}`, { cause: error });
  }
}

/** Returns true if the first certificate leads to an authority, directly or through the others. */
function isTrusted(chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): boolean {
  let current = chain[0];
  for (let left = chain.length; current !== undefined && left > 0; left -= 1) {
    if (isIssuedBy(current, authorities)) return true;
    const lower = current;
    current = chain.find((one) => one !== lower && isIssuedBy(lower, [one]));
  }
  return false;
}

interface Paths {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
  readonly caKey: string;
}

async function readIdentity(section: string, paths: Paths): Promise<TlsIdentity | undefined> {
  if (paths.cert === '') return undefined;
  const cert = await readPem(`${section}.cert`, paths.cert);
  const key = await readPem(`${section}.key`, paths.key);
  const ca = paths.ca === '' ? undefined : await readPem(paths.caKey, paths.ca);
  const [leaf] = certificatesOf(`${section}.cert`, paths.cert, cert);
  const authorities = ca === undefined ? [] : certificatesOf(paths.caKey, paths.ca, ca);
  if (leaf === undefined) throw new Error(`${section}.cert: ${paths.cert} holds no certificate`);
  if (!leaf.checkPrivateKey(privateKeyOf(`${section}.key`, paths.key, key)))
    throw new Error(`${section}.key: ${paths.key} is not the key of the certificate in ${paths.cert}`);
  // Find other errors of OpenSSL now, not at the first connection.
  createSecureContext({ cert, key, ...(ca === undefined ? {} : { ca }) });
  const name = leaf.subjectAltName ?? leaf.subject.replaceAll('\n', ', ');
  return { cert, key, ca, authorities, name, expiresAtMs: leaf.validToDate.getTime() };
}

async function readPem(setting: string, path: string): Promise<string> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    throw new Error(`${setting}: ${reasonOf(error)}`, { cause: error });
  });
}

function certificatesOf(setting: string, path: string, pem: string): readonly X509Certificate[] {
  const found = parsed(setting, path, pem);
  if (found.length === 0) throw new Error(`${setting}: ${path} contains no PEM certificate`);
  return found;
}

function parsed(setting: string, path: string, pem: string): readonly X509Certificate[] {
  try {
    return parseCertificates(pem);
  } catch (error) {
    throw new Error(`${setting}: ${path} contains a damaged certificate`, { cause: error });
  }
}

function privateKeyOf(setting: string, path: string, pem: string): ReturnType<typeof createPrivateKey> {
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw new Error(`${setting}: ${path} contains no PEM private key without a passphrase`, { cause: error });
  }
}
