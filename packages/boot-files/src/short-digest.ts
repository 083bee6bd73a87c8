import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';

/** Characters of each digest in a stamp or a tag: 132 bits. */
const DIGEST_LENGTH = 22;

export const shortDigest = (bytes: Uint8Array | string): string =>
  hash('sha256', bytes, 'base64url').slice(0, DIGEST_LENGTH);

const recent = new LRUCache<string, string>({ max: 64, memoMethod: shortDigest });

/** Like `shortDigest`, for a text that many nodes have. */
export const sharedDigest = (text: string): string => recent.memo(text);
