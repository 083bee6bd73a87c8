/** Reads the public keys of an OpenID provider. */
import { createPublicKey } from 'node:crypto';
import type { JSONWebKeySet } from 'jose';
import { isLoopback } from '@pact-journal/rpc-server/internal/network';
import { ProviderSettingError, readDocument } from './provider-document.ts';

const KEY_TYPES: ReadonlySet<unknown> = new Set(['RSA', 'EC', 'OKP']);

/** Rejects with one line, and with a {@link ProviderSettingError} if a setting is wrong. */
export async function readKeys(issuer: string, caFile: string): Promise<JSONWebKeySet> {
  const about = await readDocument(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`, caFile);
  if (about['issuer'] !== issuer)
    throw new ProviderSettingError(
      `the issuer of the provider is ${JSON.stringify(about['issuer'])}: set auth.issuer to this text`,
    );
  const address = about['jwks_uri'];
  if (typeof address !== 'string' || !isTrustworthy(address))
    throw new Error(`the provider's jwks_uri ${JSON.stringify(address)} is not an https address`);
  const { keys } = await readDocument(address, caFile);
  if (!Array.isArray(keys)) throw new Error(`${address} does not return a set of keys`);
  const usable = keys.filter(isPublicKey);
  // A provider that is still starting must not remove the known keys.
  if (usable.length === 0) throw new Error(`${address} returns no usable key`);
  return { keys: usable };
}

function isTrustworthy(address: string): boolean {
  if (!URL.canParse(address)) return false;
  const { protocol, hostname } = new URL(address);
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replace(/^\[|\]$/g, '')));
}

export function isPublicKey(key: unknown): key is JSONWebKeySet['keys'][number] {
  if (typeof key !== 'object' || key === null || !('kty' in key) || typeof key.kty !== 'string') return false;
  return (
    KEY_TYPES.has(key.kty) && !('use' in key && key.use === 'enc') && isWellFormed({ ...key, kty: key.kty })
  );
}

function isWellFormed(key: { readonly kty: string }): boolean {
  try {
    createPublicKey({ key, format: 'jwk' });
    return true;
  } catch {
    return false;
  }
}
