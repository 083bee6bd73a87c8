/** A local certificate authority, for tests and first clusters. Its keys are files on the disk. */
// The decorators of @peculiar/x509 need this import first.
import 'reflect-metadata';
import { createPublicKey, webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import { serialNumber } from './node-certificate.ts';

x509.cryptoProvider.set(webcrypto);

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 86_400_000;
/** New certificates are valid from a short time ago, because clocks of new machines are often wrong. */
const BACKDATE_MS = 300_000;

/** In PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

export interface Subject {
  readonly commonName: string;
  /** Subject alternative names. */
  readonly uris?: readonly string[];
  readonly dns?: readonly string[];
  readonly ips?: readonly string[];
  readonly usages: readonly ('server' | 'client')[];
  /** In milliseconds of Date.now. The default is a few minutes ago until a year from now. */
  readonly notBeforeMs?: number;
  readonly notAfterMs?: number;
}

export class Authority {
  readonly cert: string;
  readonly key: string;
  readonly #certificate: x509.X509Certificate;
  readonly #signingKey: webcrypto.CryptoKey;

  private constructor(certificate: x509.X509Certificate, key: string, signingKey: webcrypto.CryptoKey) {
    this.#certificate = certificate;
    this.#signingKey = signingKey;
    this.cert = pem(certificate);
    this.key = key;
  }

  /** Creates an authority that is valid for `days` after `nowMs`. */
  static async create(commonName: string, days: number, nowMs: number = Date.now()): Promise<Authority> {
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      serialNumber: serialNumber(),
      name: nameOf(commonName),
      notBefore: new Date(nowMs - BACKDATE_MS),
      notAfter: new Date(nowMs + days * DAY_MS),
      signingAlgorithm: ALGORITHM,
      keys,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    return new Authority(certificate, await privatePem(keys.privateKey), keys.privateKey);
  }

  /** Opens an existing authority. Throws if the certificate and the key do not match, or are invalid. */
  static async open({ cert, key }: Issued): Promise<Authority> {
    const der = x509.PemConverter.decodeFirst(key);
    const signingKey = await webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, true, ['sign']);
    return new Authority(new x509.X509Certificate(cert), key, signingKey);
  }

  /** Issues a certificate for a new key, or for the given private key. */
  async issue(subject: Subject, existingKey?: string): Promise<Issued> {
    const { publicKey, key } = existingKey === undefined ? await newKey() : await keyOf(existingKey);
    const { uris = [], dns = [], ips = [] } = subject;
    const names = [
      ...uris.map((value) => ({ type: 'url' as const, value })),
      ...dns.map((value) => ({ type: 'dns' as const, value })),
      ...ips.map((value) => ({ type: 'ip' as const, value })),
    ];
    const usages = subject.usages.map((usage) =>
      usage === 'server' ? x509.ExtendedKeyUsage.serverAuth : x509.ExtendedKeyUsage.clientAuth,
    );
    const certificate = await x509.X509CertificateGenerator.create({
      serialNumber: serialNumber(),
      subject: nameOf(subject.commonName),
      issuer: this.#certificate.subject,
      notBefore: new Date(subject.notBeforeMs ?? Date.now() - BACKDATE_MS),
      notAfter: new Date(subject.notAfterMs ?? Date.now() + 365 * DAY_MS),
      signingAlgorithm: ALGORITHM,
      publicKey,
      signingKey: this.#signingKey,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension(usages),
        ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
        await x509.AuthorityKeyIdentifierExtension.create(this.#certificate.publicKey),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ],
    });
    return { cert: pem(certificate), key };
  }

  /** Returns true if this authority has issued the certificate. */
  hasIssued(cert: string): Promise<boolean> {
    const issued = new x509.X509Certificate(cert);
    return issued.verify({ publicKey: this.#certificate.publicKey, signatureOnly: true });
  }

  /** Renews a certificate. Its names and its private key stay the same. */
  async renew(cert: string, notAfterMs: number): Promise<string> {
    const old = new x509.X509Certificate(cert);
    const certificate = await x509.X509CertificateGenerator.create({
      serialNumber: serialNumber(),
      subject: old.subject,
      issuer: this.#certificate.subject,
      notBefore: new Date(Date.now() - BACKDATE_MS),
      notAfter: new Date(notAfterMs),
      signingAlgorithm: ALGORITHM,
      publicKey: old.publicKey,
      signingKey: this.#signingKey,
      extensions: old.extensions,
    });
    return pem(certificate);
  }
}

interface NamedKey {
  readonly publicKey: webcrypto.CryptoKey;
  /** The private key in PEM. */
  readonly key: string;
}

async function newKey(): Promise<NamedKey> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  return { publicKey, key: await privatePem(privateKey) };
}

async function keyOf(key: string): Promise<NamedKey> {
  const der = createPublicKey(key).export({ type: 'spki', format: 'der' });
  return { publicKey: await webcrypto.subtle.importKey('spki', der, ALGORITHM, true, ['verify']), key };
}

function pem(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}

async function privatePem(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey('pkcs8', key);
  return `${x509.PemConverter.encode(der, 'PRIVATE KEY')}\n`;
}

function nameOf(commonName: string): string {
  return `CN=${commonName.replaceAll(/[,+"\\<>;=]/g, '_')}`;
}
