/** Applies the patches in the answer of a member to the stored bundle. */
import { hash } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { KEPT_PATCH, type BundleWishes } from '@pact-journal/boot-files/internal/protocol';
import { applyOwnPatch, checksumsOfPieces } from '@pact-journal/boot-files/internal/translation';
import { envelopeOf, unpack, type Envelope, type Unpacked } from './read.ts';
import { readTar } from './tar.ts';

/** Node ignores the dictionary of zstd before 22.19 and 24.6. */
function hasDictionaries(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return major > 24 || (major === 24 && minor >= 6) || (major === 22 && minor >= 19);
}

export const patchWishes = (old: Envelope | undefined): Pick<BundleWishes, 'takesPatches' | 'pieces'> => ({
  takesPatches: old !== undefined && hasDictionaries(),
  pieces: old && checksumsOfPieces(old.own),
});

/** The end of a bundle begins with the header, and with the list and the content of the version. Returns where the rest begins. */
function startOfOwnItems(own: Buffer): number {
  const ends: number[] = [];
  readTar(own, (_, { length }, at) => ends.push(at + 512 + Math.ceil(length / 512) * 512));
  return ends[2] ?? 0;
}

/** Throws if a result has a wrong hash. */
export function applyPatches(answer: Unpacked, old: Envelope): Envelope {
  const ownPatch = answer.patches.find(({ name }) => name === 'own' || name === KEPT_PATCH);
  const own =
    ownPatch?.name === KEPT_PATCH
      ? Buffer.concat([
          answer.own.subarray(0, startOfOwnItems(answer.own)),
          old.own.subarray(startOfOwnItems(old.own)),
        ])
      : ownPatch && applyOwnPatch(old.own, ownPatch.content);
  const envelope = envelopeOf(own ? unpack(own) : answer);
  const parts = new Map(answer.parts);
  const partAt = (prefix: string): Buffer[] =>
    [...old.parts].flatMap(([name, part]) => (name.startsWith(prefix) ? [part] : []));
  for (const { name, content } of answer.patches.filter((patch) => patch !== ownPatch)) {
    const [bases, maxOutputLength] = [name.split('-').flatMap(partAt), Math.max(...envelope.sizes.values())];
    const dictionary = bases.length === 1 ? bases[0] : Buffer.concat(bases);
    const options = { dictionary, maxOutputLength, chunkSize: maxOutputLength + 1_024 };
    const part = zstdDecompressSync(content, options);
    const digest = hash('sha256', part);
    if (!envelope.sizes.has(digest)) throw new Error('the result has a wrong hash');
    parts.set(digest, part);
  }
  return { ...envelope, parts };
}
