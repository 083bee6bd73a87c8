/** Unpacks a bundle in memory. */
import { gunzipSync } from 'node:zlib';
import { decodeHeader, parseItem, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from './bundle.ts';
import { readTar } from './tar.ts';

export interface Download {
  /** A tar.gz with all parts. */
  readonly bytes: Buffer;
  readonly bundle: Bundle;
}

export interface Unpacked {
  readonly parts: ReadonlyMap<string, Buffer>;
  readonly patches: readonly { readonly name: string; readonly content: Buffer }[];
  readonly files: ReadonlyMap<string, Buffer>;
  /** The end of the tar, from the entry `header` on. */
  readonly own: Buffer;
}

/** A bundle whose parts are still packed, and can be missing. */
export interface Envelope extends Omit<Unpacked, 'patches'> {
  readonly header: BundleHeader;
  /** The sizes of all parts, by their hashes. */
  readonly sizes: ReadonlyMap<string, number>;
}

const envelopes = new WeakMap<Bundle, Envelope>();

export const storedEnvelope = ({ bundle, bytes }: Download): Envelope =>
  envelopes.get(bundle) ?? readEnvelope(bytes);

/** Throws the reason if the bundle is damaged or incomplete. */
export const readBundle = (bytes: Buffer): Bundle => openEnvelope(readEnvelope(bytes));

const readEnvelope = (bytes: Buffer): Envelope => envelopeOf(unpackGzip(bytes));

/** A result in one chunk is not copied. Unused pages cost no memory, but V8 collects garbage for them. */
export const unpackGzip = (bytes: Buffer): Unpacked =>
  unpack(gunzipSync(bytes, { chunkSize: Math.min(1_024 + 16 * bytes.length, 32 * 1024 ** 2) }));

export function unpack(tar: Buffer): Unpacked {
  const [files, parts] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  const patches: Unpacked['patches'][number][] = [];
  let own = tar;
  readTar(tar, (name, content, at) => {
    if (name === 'header') own = tar.subarray(at);
    if (name.startsWith('parts/')) parts.set(name.slice('parts/'.length), content);
    else if (name.startsWith('patches/')) patches.push({ name: name.slice('patches/'.length), content });
    else files.set(name, content);
  });
  return { parts, patches, files, own };
}

export function envelopeOf({ parts, files, own }: Unpacked): Envelope {
  const named = decodeHeader(files.get('header')?.toString() ?? '');
  const sizes = new Map(named.parts.map(({ hash, sizeBytes }) => [hash, sizeBytes]));
  return { header: named.header, sizes, parts, files, own };
}

export function openEnvelope(envelope: Envelope): Bundle {
  const { header, sizes, parts, files } = envelope;
  const [contents, texts] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  const add = (name: string, content: Buffer): void => {
    if (name.startsWith('content/')) contents.set(name.slice('content/'.length), content);
    // This sorts by the list first, and then by the source.
    else texts.set(name.replace(/\.(?=[^.]*$)/u, '\0'), content);
  };
  for (const [name, content] of files) add(name, content);
  for (const hash of sizes.keys()) readTar(parts.get(hash) ?? fail(`it lacks the part ${hash}`), add);
  const linesIn = (folder: string): readonly string[] =>
    [...texts.keys()]
      .filter((name) => name.startsWith(folder))
      .sort()
      .map((name) => String(texts.get(name)))
      .join('\n')
      .split('\n')
      .filter((line) => line !== '');
  for (const line of linesIn('joins/')) {
    const [hash = '', ...names] = line.trim().split(' ');
    const pieces = names.map((name) => contents.get(name) ?? fail('cannot join the pieces of a file'));
    contents.set(hash, Buffer.concat(pieces));
  }
  const bundle = { header, items: [...linesIn('lists/'), ...linesIn('optional/')].map(parseItem), contents };
  envelopes.set(bundle, envelope);
  return bundle;
}

function fail(reason: string): never {
  throw new Error(reason);
}
