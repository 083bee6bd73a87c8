/** The parts of a bundle that many nodes share. Each is a tar, and its name is the SHA-256 of that tar. */
import { ArchivePart } from '../archive/part.ts';
import type { Cache, Sized } from '../cache.ts';
import { cachedSha256 } from '../delivered.ts';
import { LARGE_BYTES_MIN } from '../joined.ts';
import type { SystemFile } from '../system-file.ts';
import { contentFile, type Manifest } from './manifest.ts';

/** A public part contains only what the port without TLS serves. */
export type PartAccess = 'public' | 'private';

export class BundlePart implements Sized {
  readonly access: PartAccess;
  readonly body: ArchivePart;
  /** Precedes the body if a bundle contains it as a file. A tar needs no padding. */
  readonly head: ArchivePart;

  constructor(files: readonly SystemFile[], access: PartAccess) {
    this.access = access;
    this.body = new ArchivePart((tar) => [...tar.entries(files), tar.end]);
    this.head = new ArchivePart((tar) => tar.frame(`/parts/${this.hash}`, 0o600, this.body.tar.length));
  }

  get hash(): string {
    return this.body.digest;
  }

  get sizeBytes(): number {
    return this.body.sizeBytes;
  }
}

/** Each part adds a line to the header of every bundle. */
const LARGE_CONTENTS_MAX = 8;

/** Returns the contents that get separate parts, so that a node keeps them while others change. */
export const largestOf = (contents: readonly Uint8Array[]): readonly Uint8Array[] =>
  contents
    .filter(({ length }) => length >= LARGE_BYTES_MIN)
    .sort((a, b) => b.length - a.length)
    .slice(0, LARGE_CONTENTS_MAX);

export const contentPart = (content: Uint8Array, access: PartAccess, cache: Cache): BundlePart =>
  cache.get(
    `${access} content ${cachedSha256(content)}`,
    () => new BundlePart([contentFile(content)], access),
  );

/** A manifest, divided into parts. */
export class PackedManifest implements Sized {
  readonly #access: PartAccess;
  readonly #large: readonly Uint8Array[];
  readonly #parts: readonly BundlePart[];

  constructor({ lists, contents }: Manifest, access: PartAccess) {
    this.#access = access;
    this.#large = largestOf(contents);
    const small = contents.filter((content) => !this.#large.includes(content));
    const files = small.map(contentFile);
    const isSeparate = small.reduce((size, { length }) => size + length, 0) >= LARGE_BYTES_MIN;
    this.#parts = (isSeparate ? [lists, files] : [[...lists, ...files]])
      .filter(({ length }) => length > 0)
      .map((each) => new BundlePart(each, access));
  }

  parts(cache: Cache): readonly BundlePart[] {
    if (this.#large.length === 0) return this.#parts;
    return [...this.#parts, ...this.#large.map((content) => contentPart(content, this.#access, cache))];
  }

  get sizeBytes(): number {
    return this.#parts.reduce((size, part) => size + part.sizeBytes, 0);
  }
}
