/** Applies the patches in the answer of a member to the stored bundle. */
import { hash } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { applyOwnPatch, checksumsOfPieces } from '@pact-journal/boot-files/internal/translation';
import { envelopeOf, unpack, type Envelope, type Unpacked } from './read.ts';

/** For `pact-parts` and `pact-pieces` together, because a member can limit all headers to 4 KiB. */
const HEADERS_LENGTH_MAX = 3_200;

/** Node ignores the dictionary of zstd before 22.19 and 24.6. */
function hasDictionaries(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return major > 24 || (major === 24 && minor >= 6) || (major === 22 && minor >= 19);
}

/** Returns the HTTP headers that ask for patches. `parts`: the value of `pact-parts`. */
export const patchHeaders = ({ own }: Envelope, parts: string): Readonly<Record<string, string>> => ({
  'pact-patches': hasDictionaries() ? 'zstd' : '',
  'pact-pieces': checksumsOfPieces(own).slice(0, Math.max(0, HEADERS_LENGTH_MAX - parts.length)),
});

/** Throws if a result has a wrong hash. */
export function applyPatches(answer: Unpacked, old: Envelope): Envelope {
  const ownPatch = answer.patches.find(({ name }) => name === 'own');
  const envelope = envelopeOf(ownPatch ? unpack(applyOwnPatch(old.own, ownPatch.content)) : answer);
  const parts = new Map(answer.parts);
  const partAt = (prefix: string): Buffer[] =>
    [...old.parts].flatMap(([name, part]) => (name.startsWith(prefix) ? [part] : []));
  for (const { name, content } of answer.patches.filter((patch) => patch !== ownPatch)) {
    const dictionary = Buffer.concat(name.split('-').flatMap(partAt));
    const options = { dictionary, maxOutputLength: Math.max(...envelope.sizes.values()) };
    const part = zstdDecompressSync(content, options);
    const digest = hash('sha256', part);
    if (!envelope.sizes.has(digest)) throw new Error('the result has a wrong hash');
    parts.set(digest, part);
  }
  return { ...envelope, parts };
}
