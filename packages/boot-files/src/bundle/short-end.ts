/** The end of a bundle for a node whose own items have not changed. Only a few lines of its header are not shared. */
import { LRUCache } from 'lru-cache';
import { ArchivePart, uncompressed, type PackedPart } from '../archive/part.ts';
import { cachedSha256 } from '../delivered.ts';
import { KEPT_PATCH } from '../protocol/header.ts';
import type { SystemFile } from '../system-file.ts';

const HEADER_MODE = 0o644;
const KEPT: SystemFile = { path: `/patches/${KEPT_PATCH}`, content: new Uint8Array() };

interface SharedEnd {
  readonly patches: readonly SystemFile[];
  readonly partNames: string;
  /** Identifies `partNames` and `versionFiles`. */
  readonly digest: string;
  readonly versionFiles: () => readonly SystemFile[];
}

/** What precedes and follows these lines. */
const surroundings = new LRUCache<string, readonly [ArchivePart, ArchivePart]>({ max: 256 });

export function shortEnd(
  header: string,
  { digest, partNames, patches, versionFiles }: SharedEnd,
): readonly (ArchivePart | PackedPart)[] {
  const lines = Buffer.from(header);
  const key = [
    digest,
    lines.length,
    ...patches.map(({ content }) => cachedSha256(content as Uint8Array)),
  ].join();
  let known = surroundings.get(key);
  if (known === undefined) {
    const frame = ['/header', HEADER_MODE, lines.length + partNames.length] as const;
    const files = [...versionFiles(), KEPT];
    known = [
      new ArchivePart((tar) => [...tar.entries(patches), ...tar.frame(...frame).slice(0, 1)], true),
      new ArchivePart(
        (tar) => [Buffer.from(partNames), ...tar.frame(...frame).slice(1), ...tar.entries(files), tar.end],
        true,
      ),
    ];
    surroundings.set(key, known);
  }
  return [known[0], uncompressed(lines), known[1]];
}
