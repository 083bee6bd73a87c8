/** Assembles the archive of a node from the parts that it shares, and its own small part. */
import { hash } from 'node:crypto';
import type { Cache, Sized } from '../cache.ts';
import { cachedSha256 } from '../delivered.ts';
import { isLargeAndShared, isShared, runsOf, share, wholeFile, type JoinedFile } from '../joined.ts';
import type { FileRules } from '../kinds/files.ts';
import { SysctlTemplate } from '../kinds/kernel.ts';
import type { SlicedConfig, SysctlSlice } from '../slices.ts';
import type { SystemFile } from '../system-file.ts';
import {
  recordsOf,
  translate,
  translatedSysctls,
  type PartialConfig,
  type Translated,
} from '../translate.ts';
import { isResetFolder } from './cpio.ts';
import type { Container } from './container.ts';
import { ArchivePart } from './part.ts';

/** Smaller pieces of a file are cheaper to compress with the node's own part. */
const SHARED_PIECE_BYTES_MIN = 4 * 1024;
/** Characters of each digest in a tag. */
const TAG_PART = 22;

type LargeFile = SystemFile & { readonly content: Uint8Array };

class EncodedSlice implements Sized {
  readonly translated: Translated;
  readonly part: ArchivePart | undefined;
  readonly large: readonly LargeFile[];
  /** Declared directories that the node's own part must declare again. */
  readonly folders: readonly SystemFile[];

  constructor(config: PartialConfig, rules: FileRules) {
    this.translated = translate(config, rules);
    const { generated, declared, delivered } = this.translated;
    share(delivered);
    const small = [...generated, ...declared.filter((file) => !isLargeAndShared(file))];
    this.part = small.length === 0 ? undefined : ArchivePart.of(small);
    this.large = declared.filter(isLargeAndShared);
    this.folders = declared.filter(isResetFolder);
  }

  get sizeBytes(): number {
    return (this.part?.sizeBytes ?? 0) + this.translated.delivered.length;
  }
}

export function archiveOf(
  config: SlicedConfig,
  identity: readonly SystemFile[],
  onlyPublic: boolean,
  cache: Cache,
): { readonly parts: readonly ArchivePart[]; readonly tag: string } {
  const rules = config.rules(onlyPublic);
  const purpose = onlyPublic ? 'public archive' : 'archive';
  const base = config.base.once(purpose, (items) => basePart(items, rules));
  const sysctls = sysctlsOf(config.sysctls);
  const all = [...sysctls.translated];
  const [parts, large, declared]: [ArchivePart[], LargeFile[], SystemFile[]] = [[], [], []];
  const generated = [...identity, ...all.flatMap((each) => each.generated)];
  for (const slice of config.slices) {
    if ('own' in slice) {
      const own = translate(slice.own, rules);
      all.push(own);
      generated.push(...own.generated);
      for (const file of own.declared) (isLargeAndShared(file) ? large : declared).push(file);
    } else {
      const shared = slice.once(purpose, (items) => new EncodedSlice(items, rules));
      all.push(shared.translated);
      if (shared.part !== undefined) parts.push(shared.part);
      large.push(...shared.large);
      declared.push(...shared.folders);
    }
  }
  const records = recordsOf(all, '-node');
  // A declared file wins over a generated one with the same path.
  const files = [...generated, ...records.files].filter(
    ({ path }) => !all.some((each) => each.declaredPaths.has(path)),
  );
  parts.push(
    ...large.map((file) => largePart(file, cache)),
    ...ownParts([...files, ...declared], [...sysctls.joined, ...records.joined]),
  );
  const digest = hash('sha256', parts.map((part) => part.digest).join(), 'base64url');
  const baseDigest = Buffer.from(base.digest, 'hex').toString('base64url');
  return { parts: [base, ...parts], tag: baseDigest.slice(0, TAG_PART) + digest.slice(0, TAG_PART) };
}

/** Declared files come last, so they win over generated ones with the same path. */
function basePart(config: PartialConfig, rules: FileRules): ArchivePart {
  const translated = translate(config, rules);
  const { files, joined } = recordsOf([translated], '');
  return ArchivePart.of([
    ...files,
    ...joined.map(wholeFile),
    ...translated.generated,
    ...translated.declared,
  ]);
}

function sysctlsOf(slice: SysctlSlice | undefined): {
  readonly translated: readonly Translated[];
  readonly joined: readonly JoinedFile[];
} {
  if (slice === undefined) return { translated: [], joined: [] };
  const template = slice.once('archive', ({ kernel = new Map() }) => new SysctlTemplate(kernel, slice.own));
  const filled = template.fill(slice.own);
  return { translated: [translatedSysctls(filled)], joined: filled.joined };
}

/** The key is the content, so the part outlives changes that do not affect the file. */
function largePart(file: LargeFile, cache: Cache): ArchivePart {
  const { path, content, mode, uid, gid } = file;
  return cache.get(JSON.stringify([cachedSha256(content), path, mode, uid, gid]), () =>
    ArchivePart.of([file]),
  );
}

const partsOfPieces = new WeakMap<Uint8Array, ArchivePart>();

function partOfPiece(piece: Uint8Array): ArchivePart {
  const part = partsOfPieces.get(piece) ?? new ArchivePart(() => [piece]);
  partsOfPieces.set(piece, part);
  return part;
}

/** Returns the end of the archive. It is one part, unless a file has a large piece that other nodes share. */
function ownParts(files: readonly SystemFile[], joined: readonly JoinedFile[]): readonly ArchivePart[] {
  const parts: ArchivePart[] = [];
  let steps: ((container: Container) => readonly Uint8Array[])[] = [(container) => container.entries(files)];
  const close = (): void => {
    const closed = steps;
    if (closed.length > 0)
      parts.push(new ArchivePart((container) => closed.flatMap((step) => step(container))));
    steps = [];
  };
  for (const { path, mode, pieces } of joined) {
    const sizeBytes = pieces.reduce((size, { length }) => size + length, 0);
    steps.push((container) => container.frame(path, mode, sizeBytes).slice(0, 1));
    for (const run of runsOf(pieces, SHARED_PIECE_BYTES_MIN)) {
      if (isShared(run, SHARED_PIECE_BYTES_MIN)) {
        close();
        parts.push(partOfPiece(run));
      } else steps.push(() => [run]);
    }
    steps.push((container) => container.frame(path, mode, sizeBytes).slice(1));
  }
  steps.push(({ end }) => [end]);
  close();
  return parts;
}
