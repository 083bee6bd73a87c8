/** Builds the end of a node's archive from its plan. It reads no journal, so it can run in another process. */
import { hash } from 'node:crypto';
import { isShared, runsOf, share, wholeFile, type JoinedFile } from '../joined.ts';
import { NO_FILES } from '../kinds/files.ts';
import { fillSysctls } from '../kinds/kernel.ts';
import type { SystemFile } from '../system-file.ts';
import { recordsOf, translate, translatedSysctls, type Translated } from '../translate.ts';
import type { Container } from './container.ts';
import { ArchivePart, joinParts, type ArchiveFormat, type PackedPart } from './part.ts';
import { ownValuesOf, versionFile, type SlicedPlan } from '../plan.ts';

/** Smaller pieces of a file are cheaper to compress with the node's own part. */
const SHARED_PIECE_BYTES_MIN = 4 * 1024;
/** Characters of each digest in a tag. */
const TAG_PART = 22;

/** A translation in it lists only the files that no shared part contains. */
export type ArchivePlan<Part = PackedPart> = SlicedPlan<Part, Translated>;

/** The configuration of one node as an archive of its root file system. */
export interface BootArchive {
  /** Changes with each entry that affects the node. Equal files have equal tags, on all members. */
  readonly tag: string;
  /** Returns the archive in pieces. Other nodes share most of them, so do not change them. */
  read(format: ArchiveFormat): Promise<readonly Uint8Array[]>;
}

function ownFiles({ shared, own }: ArchivePlan<unknown>): [readonly SystemFile[], readonly JoinedFile[]] {
  for (const { delivered } of shared.slices) share(delivered);
  const values = ownValuesOf({ shared, own }, (config) => translate(config, NO_FILES));
  const sysctls = shared.sysctls.map((template) => fillSysctls(template, values.sysctls));
  const all = [...sysctls.map(translatedSysctls), ...values.rests];
  const identity = [...versionFile(own.version), ...values.hostname];
  const records = recordsOf(all, '-node');
  // A declared file wins over a generated one with the same path.
  const generated = [...identity, ...all.flatMap((each) => each.generated), ...records.files].filter(
    ({ path }) => !all.some((each) => each.declaredPaths.has(path)),
  );
  const files = [...generated, ...all.flatMap((each) => each.declared)];
  return [files, [...sysctls.flatMap((each) => each.joined), ...records.joined]];
}

/** Returns the files of the archive. A later one replaces an earlier one with its path. */
export function filesOfPlan(plan: ArchivePlan<ArchivePart>): readonly SystemFile[] {
  const [files, joined] = ownFiles(plan);
  return [...plan.shared.parts.flatMap((part) => part.files), ...files, ...joined.map(wholeFile)];
}

/** If the parts of the plan are packed, only their format can be read. */
export function buildArchive(plan: ArchivePlan<ArchivePart | PackedPart>): BootArchive {
  const parts = [...plan.shared.parts, ...ownParts(...ownFiles(plan))];
  const [base = '', ...others] = parts.map((part) => part.digest);
  const digests = [
    Buffer.from(base, 'hex').toString('base64url'),
    hash('sha256', others.join(), 'base64url'),
  ];
  return {
    tag: digests.map((digest) => digest.slice(0, TAG_PART)).join(''),
    read: (format) => joinParts(parts, format),
  };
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
