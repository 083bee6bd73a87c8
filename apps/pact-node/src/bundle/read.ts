/** Unpacks a bundle in memory. */
import { gunzipSync } from 'node:zlib';
import { parseItem, type Bundle, type BundleHeader } from './bundle.ts';
import { readTar } from './tar.ts';

export interface Download {
  /** A tar.gz with all parts. */
  readonly bytes: Buffer;
  readonly bundle: Bundle;
}

/** A bundle whose parts are still packed, and can be missing. */
export interface Envelope {
  readonly header: BundleHeader;
  /** The sizes of all parts, by their hashes. */
  readonly sizes: ReadonlyMap<string, number>;
  readonly parts: ReadonlyMap<string, Buffer>;
  readonly files: ReadonlyMap<string, Buffer>;
}

/** The header names an unknown format. */
export class FormatError extends Error {}

const partsByBundle = new WeakMap<Bundle, Envelope['parts']>();

export const partsOf = ({ bundle, bytes }: Download): Envelope['parts'] =>
  partsByBundle.get(bundle) ?? readEnvelope(bytes).parts;

/** Throws the reason if the bundle is damaged or incomplete. */
export const readBundle = (bytes: Buffer): Bundle => openEnvelope(readEnvelope(bytes));

export function readEnvelope(bytes: Buffer): Envelope {
  const [files, parts] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  // Unused pages cost nothing, and a result in one chunk is not copied.
  readTar(gunzipSync(bytes, { chunkSize: 32 * 1024 ** 2 }), (name, content) => {
    if (name.startsWith('parts/')) parts.set(name.slice('parts/'.length), content);
    else files.set(name, content);
  });
  const text = files.get('header')?.toString() ?? '';
  const named = text.matchAll(/^part ([\da-f]{64}) (\d+) [a-z]*$/gmu);
  const sizes = new Map(Array.from(named, ([, hash = '', size]) => [hash, Number(size)]));
  return { header: parseHeader(text), sizes, parts, files };
}

function parseHeader(text: string): BundleHeader {
  const fields = new Map(Array.from(text.matchAll(/^(\S+) ?(.*)$/gmu), ([, name, value]) => [name, value]));
  const field = (name: string): string => fields.get(name) ?? '';
  if (field('format') !== '1')
    throw new FormatError('it is not a configuration that this version of pact-node can read');
  const [id = 0, healthySeconds = 0] = field('rollout').split(' ').map(Number);
  const names = new Set(field('changes').match(/\S+/gu)?.map(decodeURIComponent));
  const rollout = { id, healthySeconds, ...(fields.has('changes') ? { names } : {}) };
  const [entry, phase = '', boot] = field('reboot').split(' ');
  return {
    node: field('node'),
    sequence: Number(field('sequence')),
    tag: field('tag'),
    stamp: field('stamp'),
    mode: field('mode'),
    isPartial: field('partial') === 'yes',
    managesPackages: field('packages') === 'manage',
    ...(fields.has('peers') ? { peers: Number(field('peers')) } : {}),
    recordedGroups: field('record').match(/\S+/gu) ?? undefined,
    ...(fields.has('compared') && { compared: Number(field('compared')) }),
    ...(fields.has('gpus') && {
      gpus: JSON.parse(decodeURI(field('gpus'))) as NonNullable<BundleHeader['gpus']>,
    }),
    ...(boot ? { reboot: { id: Number(entry), phase, boot } } : {}),
    ...(field('rollout') === '' ? {} : { rollout }),
  };
}

export function openEnvelope({ header, sizes, parts, files }: Envelope): Bundle {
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
      .flatMap((name) => String(texts.get(name)).split('\n'))
      .filter((line) => line !== '');
  for (const line of linesIn('joins/')) {
    const [hash = '', ...names] = line.trim().split(' ');
    const pieces = names.map((name) => contents.get(name) ?? fail('cannot join the pieces of a file'));
    contents.set(hash, Buffer.concat(pieces));
  }
  const bundle = { header, items: [...linesIn('lists/'), ...linesIn('optional/')].map(parseItem), contents };
  partsByBundle.set(bundle, parts);
  return bundle;
}

function fail(reason: string): never {
  throw new Error(reason);
}
