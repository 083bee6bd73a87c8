/**
 * Turns a shared secret into a key and a self-signed certificate. Every process with the secret derives the same pair, and
 * trusts only that certificate. The connections then use ordinary mutual TLS.
 */
import { createPrivateKey, createPublicKey, scrypt, sign, X509Certificate } from 'node:crypto';

/** The host name in each certificate. The secret, not the name, proves that a process belongs to the group. */
export const SECRET_HOST_NAME = 'member.invalid';

/** Never change these: processes of all versions must derive the same key. */
const SALT = 'pact-journal/raft secret 1';
const COST = { N: 2 ** 14, r: 8, p: 1 };

const [INTEGER, BITS, OCTETS, OID, TEXT, UTC_TIME, TIME, SEQUENCE, SET] = [2, 3, 4, 6, 12, 23, 24, 48, 49];
const [VERSION, EXTENSIONS, DNS_NAME] = [0xa0, 0xa3, 0x82];
const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
const ED25519 = der(SEQUENCE, der(OID, hex('2b6570')));
const COMMON_NAME = der(OID, hex('550403'));
const SUBJECT_ALT_NAME = der(OID, hex('551d11'));

/** Returns the certificate and the private key, in PEM format. */
export async function certificateOf(
  secret: string,
): Promise<{ readonly cert: string; readonly key: string }> {
  const seed = await new Promise<Buffer>((resolve, reject) => {
    scrypt(secret, SALT, 32, COST, (error, derived) => (error === null ? resolve(derived) : reject(error)));
  });
  // RFC 8410 has the formats of the key, and RFC 5280 that of the certificate.
  const pkcs8 = der(SEQUENCE, der(INTEGER, hex('00')), ED25519, der(OCTETS, der(OCTETS, seed)));
  const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  const publicKey = createPublicKey(key).export({ format: 'der', type: 'spki' });
  // OpenSSL finds a trusted certificate by its name, so two secrets need two names.
  const commonName = Buffer.from(`secret ${publicKey.subarray(-8).toString('hex')}`);
  const name = der(SEQUENCE, der(SET, der(SEQUENCE, COMMON_NAME, der(TEXT, commonName))));
  const hostNames = der(OCTETS, der(SEQUENCE, der(DNS_NAME, Buffer.from(SECRET_HOST_NAME))));
  const content = der(
    SEQUENCE,
    der(VERSION, der(INTEGER, hex('02'))),
    der(INTEGER, hex('01')),
    ED25519,
    name,
    der(SEQUENCE, der(UTC_TIME, Buffer.from('700101000000Z')), der(TIME, Buffer.from('99991231235959Z'))),
    name,
    publicKey,
    der(EXTENSIONS, der(SEQUENCE, der(SEQUENCE, SUBJECT_ALT_NAME, hostNames))),
  );
  const certificate = der(SEQUENCE, content, ED25519, der(BITS, hex('00'), sign(null, content, key)));
  return {
    cert: new X509Certificate(certificate).toString(),
    key: String(key.export({ format: 'pem', type: 'pkcs8' })),
  };
}

/** Encodes a value of ASN.1 with less than 64 KiB. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}
