/** Hashes and encrypts a content in the thread pool, because it can have 16 MiB. */
import { createHash, subtle } from 'node:crypto';
import type { Identity, JournalCommand, JournalState } from '@pact-journal/journal-state';

/** The keys for secret contents. */
export interface SecretKeys {
  get(keyId: string): Uint8Array | undefined;
  /** Returns base64. Rejects with UNAVAILABLE without the key. */
  encrypt(keyId: string, hash: string, content: Uint8Array): Promise<string>;
}

interface NewContent {
  readonly author: Identity;
  readonly content: Uint8Array;
  readonly hash: string;
  readonly secret: boolean;
}

/** Up to this size, the hash is quicker than a turn in the thread pool. Simulated time cannot wait for that pool either. */
const INLINE_BYTES_MAX = 65_536;

export async function hashOf(content: Uint8Array): Promise<string> {
  const digest =
    content.length <= INLINE_BYTES_MAX
      ? createHash('sha256').update(content).digest()
      : Buffer.from(await subtle.digest('SHA-256', content));
  return `sha256:${digest.toString('hex')}`;
}

/** Returns the command that stores a content. Rejects with UNAVAILABLE if this member lacks the key for a secret. */
export async function storeCommand(
  { author, content, hash, secret }: NewContent,
  journal: () => JournalState,
  keys: SecretKeys,
): Promise<Extract<JournalCommand, { readonly type: 'StoreContent' }>> {
  // A copy of a stored secret must not reach the log in plain either.
  const key_id = secret || journal().contentAccess(hash) === 'secret' ? journal().secrets.keyId : undefined;
  if (key_id === undefined)
    return {
      author,
      data: Buffer.from(content).toString('base64'),
      ...(secret && { secret }),
      type: 'StoreContent',
    };
  const data = await keys.encrypt(key_id, hash, content);
  return { author, data, sealed: { hash, key_id }, secret: true, type: 'StoreContent' };
}
