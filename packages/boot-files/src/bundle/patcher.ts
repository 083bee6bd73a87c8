/** Makes patches: a new part, compressed by zstd with a node's old parts as the dictionary. */
import { promisify } from 'node:util';
// A named import of zstdCompress would keep Node 20 from loading this package.
import zlib, { constants } from 'node:zlib';
import { LRUCache } from 'lru-cache';
import { ArchivePart } from '../archive/part.ts';
import { Cache, type Sized } from '../cache.ts';
import type { SystemFile } from '../system-file.ts';
import type { BundlePart } from './parts.ts';

const MIB = 1024 * 1024;
const PARTS_BYTES_MAX = 128 * MIB;
const PATCHES_BYTES_MAX = 32 * MIB;
/** Larger patches would push each other out of the cache. */
const PATCH_BYTES_MAX = MIB;
const SMALL_BYTES_MAX = 4 * 1024;
/** zstd copies the dictionary. */
const DICTIONARY_BYTES_MAX = 32 * MIB;
const NODES_MAX = 250_000;
const LISTS_MAX = 8_192;
const BASES_MAX = 4;
/** The name of a patch has this many digits of each old part's hash. */
const NAME_DIGITS = 8;

type PartList = readonly { readonly hash: string; readonly sizeBytes: number }[];

/** A node, and the moment of its bundle. */
export interface PartHolder {
  readonly nodeId: string;
  /** A node loses the right to its old parts when this changes. */
  readonly rights: string;
  readonly sequence: number;
  readonly ownRevision: string;
}

interface OwnItems {
  readonly revision: string;
  digest?: string | undefined;
}

/** Nodes with the same parts and rights share this. */
interface Grant {
  readonly rights: string;
  readonly parts: PartList;
}

interface Holding {
  readonly sequence: number;
  readonly own: OwnItems;
  readonly newest: Grant;
  /** The node still has these parts if a response was lost. */
  readonly former: Grant | undefined;
}

type OldPart = Sized & { readonly tar: Uint8Array };

/** An entry of a bundle. Only a large one is a `part`, because small ones compress better together with the end of the bundle. */
export interface PartPatch {
  readonly file: SystemFile;
  readonly part: ArchivePart | undefined;
}

type Patch = Promise<PartPatch | undefined>;

/** A hash in a request proves nothing, so a patch starts only from parts that this member has seen in the same node's bundle. */
export class Patcher {
  readonly #parts = new Cache(PARTS_BYTES_MAX);
  readonly #patches = new Cache(PATCHES_BYTES_MAX);
  readonly #grants = new LRUCache<string, Grant>({ max: LISTS_MAX });
  /** `max` would reserve the memory for all nodes at once. */
  readonly #nodes = new LRUCache<string, Holding>({ maxSize: NODES_MAX, sizeCalculation: () => 1 });
  #queue: Promise<unknown> = Promise.resolve();

  /** Returns true if the node's parts were remembered at this entry or later. */
  knows(nodeId: string, sequence: number): boolean {
    return (this.#nodes.get(nodeId)?.sequence ?? -Infinity) >= sequence;
  }

  /** Returns the place for the digest of the node's own items. It stays the same as long as their revision. */
  ownItems(nodeId: string): OwnItems | undefined {
    return this.#nodes.get(nodeId)?.own;
  }

  /** Keeps the parts of a node's present bundle for later patches. */
  remember({ nodeId, ownRevision, rights, sequence }: PartHolder, parts: readonly BundlePart[]): void {
    let key = rights;
    for (const { hash, body } of parts) {
      this.#parts.get(hash, (): OldPart => ({ tar: body.tar, sizeBytes: body.tar.length }));
      key += hash;
    }
    let newest = this.#grants.get(key);
    if (newest === undefined) {
      newest = { rights, parts: parts.map(({ hash, sizeBytes }) => ({ hash, sizeBytes })) };
      this.#grants.set(key, newest);
    }
    const last = this.#nodes.get(nodeId);
    this.#nodes.set(nodeId, {
      sequence,
      own: last?.own.revision === ownRevision ? last.own : { revision: ownRevision },
      newest,
      former: last?.newest === newest ? last.former : last?.newest,
    });
  }

  /** Returns entries of a bundle that replace parts, by the hashes of these parts. `known`: the parts that the node claims to have. */
  async patches(
    { nodeId, rights }: PartHolder,
    parts: readonly BundlePart[],
    known: ReadonlySet<string>,
  ): Promise<ReadonlyMap<string, PartPatch | undefined>> {
    const holding = this.#nodes.get(nodeId);
    const old = [holding?.newest, holding?.former]
      .map((grant) => (grant?.rights === rights ? grant.parts : []))
      .map((list) => list.filter(({ hash }) => !parts.some((part) => part.hash === hash)))
      .find((list) => list.length > 0 && list.every(({ hash }) => known.has(hash)));
    if (old === undefined) return new Map();
    const missing = parts.filter(({ hash }) => !known.has(hash));
    const patches = await Promise.all(missing.map((part) => this.#patch(part, basesOf(part, old))));
    return new Map(missing.map(({ hash }, at) => [hash, patches[at]]));
  }

  #patch(part: BundlePart, bases: readonly string[]): Patch {
    return this.#patches.get([part.hash, ...bases].join(), () => {
      const tars = bases.flatMap((hash) => (this.#parts.find(hash) as OldPart | undefined)?.tar ?? []);
      const path = `/patches/${bases.map((hash) => hash.slice(0, NAME_DIGITS)).join('-')}`;
      const made: MadePatch = { sizeBytes: 0, patch: Promise.resolve(undefined) };
      if (tars.length === 0 || tars.length < bases.length) return made;
      // One at a time, because the log needs the same pool of threads for its syncs.
      this.#queue = made.patch = encodeAfter(this.#queue, path, part.body.tar, tars, made);
      return made;
    }).patch;
  }
}

interface MadePatch {
  sizeBytes: number;
  patch: Patch;
}

/** Parts have no names. The old version of a part is the one with the closest size, or one of a similar size. */
function basesOf({ sizeBytes }: BundlePart, old: PartList): readonly string[] {
  const distance = (part: PartList[number]): number => Math.abs(Math.log2(part.sizeBytes / sizeBytes));
  let totalBytes = 0;
  return old
    .toSorted((a, b) => distance(a) - distance(b))
    .filter((part, at) => at === 0 || (at < BASES_MAX && distance(part) < 0.5))
    .filter((part) => (totalBytes += part.sizeBytes) <= DICTIONARY_BYTES_MAX)
    .map(({ hash }) => hash)
    .reverse();
}

/** Resolves with undefined if the patch is too large, or zstd lacks memory. The node then gets the whole part. */
async function encodeAfter(
  turn: Promise<unknown>,
  path: string,
  tar: Uint8Array,
  bases: readonly Uint8Array[],
  made: MadePatch,
): Patch {
  await turn;
  const dictionary = (bases.length === 1 ? bases[0] : undefined) ?? Buffer.concat(bases);
  const windowLog = Math.ceil(Math.log2(dictionary.length + tar.length));
  // With the default tables, zstd would find only the end of a large dictionary.
  const tableLog = Math.min(Math.max(windowLog - 3, 16), 22);
  const params = {
    [constants.ZSTD_c_windowLog]: windowLog,
    [constants.ZSTD_c_hashLog]: tableLog,
    [constants.ZSTD_c_chainLog]: tableLog,
  };
  const options = { dictionary, params, pledgedSrcSize: tar.length, maxOutputLength: PATCH_BYTES_MAX };
  const content = await promisify(zlib.zstdCompress)(tar, options).catch(() => undefined);
  if (content === undefined) return undefined;
  // It is in memory as itself, as a tar, and compressed.
  made.sizeBytes = content.buffer.byteLength + 2 * content.length;
  const file = { path, content };
  return { file, part: content.length > SMALL_BYTES_MAX ? ArchivePart.of([file]) : undefined };
}
