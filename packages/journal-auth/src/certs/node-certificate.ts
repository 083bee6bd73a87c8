/**
 * Issues certificates to compute nodes. After a power cut, thousands of nodes need one at the same time. With
 * @peculiar/x509, each takes 12 ms of processor time, and here 0.5 ms. So this file writes the DER itself.
 */
import { createHash, createPrivateKey, randomBytes, sign, verify, X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { der, readDer, TAG, type DerValue } from './der.ts';

/** An authority that can sign. */
export interface NodeIssuer {
  /** In PEM. */
  readonly cert: string;
  /** What `openIssuer` has got. */
  readonly pems: { readonly cert: string; readonly key: string };
  readonly expiresAtMs: number;
  readonly key: KeyObject;
  /** Its name and the id of its key, in DER. */
  readonly name: Buffer;
  readonly keyId: Buffer;
}

export interface NodeSubject {
  readonly commonName: string;
  readonly uri: string;
  /** In hexadecimal. The first digit must be from 1 to 7. */
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The public key in DER (SPKI). */
  readonly publicKey: Buffer;
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const oid = (text: string): Buffer => der(0x06, hex(text));

const COMMON_NAME = oid('550403');
const ECDSA_WITH_SHA256 = der(TAG.sequence, oid('2a8648ce3d040302'));
const P_256 = der(TAG.sequence, oid('2a8648ce3d0201'), oid('2a8648ce3d030107'));
/** How SPKI begins if the two coordinates follow. */
const UNCOMPRESSED = Buffer.concat([hex('3059'), P_256, hex('03420004')]);
const YES = der(TAG.boolean, hex('ff'));
const VERSION_3 = der(0xa0, der(TAG.integer, hex('02')));

const extension = (id: string, value: Buffer, isCritical = false): Buffer =>
  der(TAG.sequence, oid(id), ...(isCritical ? [YES] : []), der(TAG.octetString, value));

/** The extensions that all certificates share: no authority, digital signature, client and server. */
const COMMON_EXTENSIONS = [
  extension('551d13', der(TAG.sequence), true),
  extension('551d0f', der(TAG.bitString, hex('0780')), true),
  extension('551d25', der(TAG.sequence, oid('2b06010505070302'), oid('2b06010505070301'))),
];

/** Opens an authority. @throws Error if the certificate or the key is invalid */
export function openIssuer({ cert, key }: { readonly cert: string; readonly key: string }): NodeIssuer {
  const certificate = new X509Certificate(cert);
  const privateKey = createPrivateKey(key);
  if (!certificate.checkPrivateKey(privateKey)) throw new Error('the key does not belong to the certificate');
  const [tbs] = childrenOf(readDer(certificate.raw)[0]);
  const fields = childrenOf(tbs);
  const publicKey = childrenOf(fields[6])[1]?.content.subarray(1) ?? Buffer.alloc(0);
  return {
    cert,
    pems: { cert, key },
    expiresAtMs: certificate.validToDate.getTime(),
    key: privateKey,
    name: fields[5]?.bytes ?? Buffer.alloc(0),
    keyId: createHash('sha1').update(publicKey).digest(),
  };
}

/** Returns the certificate in PEM. */
export function issueNodeCertificate(issuer: NodeIssuer, subject: NodeSubject): string {
  const { commonName, notAfterMs, notBeforeMs, publicKey, serial, uri } = subject;
  const name = der(TAG.set, der(TAG.sequence, COMMON_NAME, der(TAG.utf8String, Buffer.from(commonName))));
  const tbs = der(
    TAG.sequence,
    VERSION_3,
    der(TAG.integer, hex(serial)),
    ECDSA_WITH_SHA256,
    issuer.name,
    der(TAG.sequence, time(notBeforeMs), time(notAfterMs)),
    der(TAG.sequence, name),
    publicKey,
    der(
      0xa3,
      der(
        TAG.sequence,
        ...COMMON_EXTENSIONS,
        extension('551d11', der(TAG.sequence, der(0x86, Buffer.from(uri)))),
        extension('551d23', der(TAG.sequence, der(0x80, issuer.keyId))),
      ),
    ),
  );
  const signature = der(TAG.bitString, hex('00'), sign('sha256', tbs, issuer.key));
  return pem(der(TAG.sequence, tbs, ECDSA_WITH_SHA256, signature));
}

/**
 * Returns the public key of a PKCS#10 request, as SPKI in DER. Throws if the request is invalid, is not signed with its own
 * key, or has another key than ECDSA P-256.
 */
export function requestedKey(request: Buffer): Buffer {
  const { info, algorithm, signature, publicKey, keyAlgorithm } = parseRequest(request);
  if (keyAlgorithm?.equals(P_256) !== true) throw new Error('must have an ECDSA key with the curve P-256');
  if (!algorithm.equals(ECDSA_WITH_SHA256)) throw new Error('must be signed with ECDSA and SHA-256');
  if (!isSigned(info, publicKey, signature)) throw new Error('is not signed with its own key');
  return publicKey;
}

function isSigned(data: Buffer, publicKey: Buffer, signature: Buffer): boolean {
  const coordinate = (at: number): string => publicKey.toString('base64url', at, at + 32);
  const { length } = UNCOMPRESSED;
  // OpenSSL needs longer to read SPKI than to check the signature.
  const key = UNCOMPRESSED.equals(publicKey.subarray(0, length))
    ? ({
        key: { kty: 'EC', crv: 'P-256', x: coordinate(length), y: coordinate(length + 32) },
        format: 'jwk',
      } as const)
    : ({ key: publicKey, format: 'der', type: 'spki' } as const);
  try {
    return verify('sha256', data, key, signature);
  } catch {
    // The key is not a point of the curve.
    return false;
  }
}

/** Returns the channel binding in the signed part of a request, or undefined. It proves nothing until `requestedKey` has passed. */
export function bindingIn(request: Buffer): string | undefined {
  try {
    const subject = childrenOf(childrenOf(readDer(request)[0])[0])[1];
    // The name is the last value, and its length of 64 is the byte of `@`.
    return /@([\da-f]{64})$/u.exec(subject?.content.toString('latin1') ?? '')?.[1];
  } catch {
    return undefined;
  }
}

/** Returns the SHA-256 of a public key in DER (SPKI), in hexadecimal. */
export const keyHashOf = (publicKey: Uint8Array): string =>
  createHash('sha256').update(publicKey).digest('hex');

interface ParsedRequest {
  readonly info: Buffer;
  readonly algorithm: Buffer;
  readonly signature: Buffer;
  readonly publicKey: Buffer;
  readonly keyAlgorithm: Buffer | undefined;
}

function parseRequest(request: Buffer): ParsedRequest {
  try {
    const [whole, ...rest] = readDer(request);
    const [info, algorithm, signature] = childrenOf(whole);
    const publicKey = childrenOf(info)[2];
    if (rest.length > 0 || info === undefined || algorithm === undefined || publicKey === undefined)
      throw new Error('a part is missing');
    if (signature?.tag !== TAG.bitString || signature.content[0] !== 0)
      throw new Error('the signature is missing');
    return {
      info: info.bytes,
      algorithm: algorithm.bytes,
      signature: signature.content.subarray(1),
      publicKey: publicKey.bytes,
      keyAlgorithm: childrenOf(publicKey)[0]?.bytes,
    };
  } catch (cause) {
    throw new Error('must be a PKCS#10 request in DER', { cause });
  }
}

const childrenOf = (value: DerValue | undefined): readonly DerValue[] =>
  value?.tag === TAG.sequence ? readDer(value.content) : [];

/** Encodes a time as RFC 5280 (4.1.2.5) requires: with two digits for the year until 2049. */
function time(ms: number): Buffer {
  const text = `${new Date(ms).toISOString().slice(0, 19).replaceAll(/[-:T]/gu, '')}Z`;
  return text < '2050'
    ? der(TAG.utcTime, Buffer.from(text.slice(2)))
    : der(TAG.generalizedTime, Buffer.from(text));
}

function pem(certificate: Buffer): string {
  const lines = certificate.toString('base64').match(/.{1,64}/gu) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}

/** Returns a random positive number with 127 bits, as RFC 5280 (4.1.2.2) requires. */
export function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}
