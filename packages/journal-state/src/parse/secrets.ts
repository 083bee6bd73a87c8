import { isContentHash } from '../canonical.ts';
import { refuse } from './fields.ts';
import { arrayOf, objectOf } from './object.ts';

/** Does not decode the text. */
export const base64 = (json: unknown, path: string): string =>
  typeof json === 'string' ? json : refuse(path, 'base64', json);

export const parseKeyId = (json: unknown, path: string): string =>
  typeof json === 'string' && /^[0-9a-f]{16}$/u.test(json)
    ? json
    : refuse(path, '16 hexadecimal digits', json);

export const parseContentHash = (json: unknown, path: string): string =>
  typeof json === 'string' && isContentHash(json)
    ? json
    : refuse(path, '"sha256:" and 64 hexadecimal digits', json);

export const parseSealed = objectOf<{ readonly hash: string; readonly key_id: string }>({
  hash: parseContentHash,
  key_id: parseKeyId,
});

const resealed = objectOf<{ readonly data: string; readonly hash: string }>({
  data: base64,
  hash: parseContentHash,
});

export const parseResealed = arrayOf(resealed, 'an array');
