/** Writes a request for a certificate, in PKCS #10. The member chooses the name. */
import { createPublicKey, sign, type KeyObject } from 'node:crypto';
import { der, TAG } from '@pact-journal/journal-auth/internal/der';

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

const VERSION = hex('020100');
const COMMON_NAME = hex('0603550403');
const NO_ATTRIBUTES = hex('a000');
const ECDSA_WITH_SHA256 = hex('300a06082a8648ce3d040302');

/** Returns PEM. The key must be on an elliptic curve. */
export function signingRequest(key: KeyObject, commonName: string): string {
  const name = der(TAG.sequence, COMMON_NAME, der(TAG.utf8String, Buffer.from(commonName)));
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const signed = der(TAG.sequence, VERSION, der(TAG.sequence, der(TAG.set, name)), publicKey, NO_ATTRIBUTES);
  const signature = der(TAG.bitString, Buffer.of(0), sign('sha256', signed, key));
  const text = der(TAG.sequence, signed, ECDSA_WITH_SHA256, signature).toString('base64');
  return `-----BEGIN CERTIFICATE REQUEST-----\n${text.replace(/.{1,64}/gu, '$&\n')}-----END CERTIFICATE REQUEST-----\n`;
}
