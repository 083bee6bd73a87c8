import { hash } from 'node:crypto';
import { formatHash, type Sha256 } from './canonical.ts';

/** The SHA-256 of `node:crypto`, and the default of the option `sha256`. */
export const nativeSha256: Sha256 = (bytes) => hash('sha256', bytes, 'hex');

/** The hash of no bytes. It stands for the predecessor of the first record in a chain. */
export const EMPTY_HASH = formatHash(nativeSha256(new Uint8Array(0)));
