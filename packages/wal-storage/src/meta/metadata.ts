/**
 * Reads and writes the metadata files: identity, vote, bounds and commit hint. Each is one line of JSON with a
 * checksum.
 */
import { join } from 'node:path';
import { naturalField, parseDocument, encodeDocument, stringField } from '../checksum.ts';
import type { JsonObject } from '../checksum.ts';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import {
  BOUNDS_FILE,
  COMMITTED_FILE,
  FORMAT_VERSION,
  IDENTITY_FILE,
  METADATA_SIZE_BYTES_MAX,
  VOTE_FILE,
} from '../layout.ts';
import { readWholeFile, replaceFile } from './replace-file.ts';

/** The member to which a data directory belongs. */
export interface MemberIdentity {
  /** The name of the Raft group. */
  readonly clusterId: string;
  /** The ID of the member in that group. */
  readonly nodeId: number;
}

export interface Vote {
  readonly term: number;
  /** ID of the member that got the vote in this term, or 0. */
  readonly vote: number;
  /** Set if this member lost acknowledged data: the log entry that it needs before it is complete again. */
  readonly required?: { readonly term: number; readonly index: number };
}

/** The start of the log, and an unfinished truncation. */
export interface Bounds {
  /** The last compacted entry. Index and term are 0 if the log is complete. */
  readonly compactedIndex: number;
  readonly compactedTerm: number;
  /** Checksum of that entry's line. The next line contains it as `prev`. 0 if it is unknown. */
  readonly compactedChecksum: number;
  /** Set while the entries from this index on are being deleted. After a crash, recovery deletes the rest of them. */
  readonly truncateFrom: number | undefined;
}

/** The contents of a metadata file. */
type Found = { readonly document: JsonObject } | 'missing' | 'damaged';

async function readDocument(fileSystem: FileSystem, directory: string, name: string): Promise<Found> {
  const path = join(directory, name);
  let bytes: Uint8Array | undefined;
  try {
    bytes = await readWholeFile(fileSystem, path, METADATA_SIZE_BYTES_MAX);
  } catch (error) {
    throw ioError(error, `reading ${name}`, path);
  }
  if (bytes === undefined) return 'missing';
  const document = parseDocument(bytes);
  return document === undefined ? 'damaged' : { document };
}

async function writeDocument(
  fileSystem: FileSystem,
  directory: string,
  name: string,
  fields: JsonObject,
): Promise<void> {
  try {
    await replaceFile(fileSystem, directory, name, [encodeDocument(fields)]);
  } catch (error) {
    throw ioError(error, `replacing ${name}`, join(directory, name));
  }
}

function damagedFile(directory: string, name: string, repair: readonly string[]): WalStorageError {
  const path = join(directory, name);
  return new WalStorageError('corrupt', `${path} is damaged: its checksum is wrong`, {
    path,
    line: 1,
    repair,
  });
}

export const COPY_FROM_MEMBERS =
  'move the contents of the directory to another place and start this member again: it copies the data from the other members, if most of them are healthy';

/** How to repair missing or damaged metadata. */
export const REJOIN_REPAIR: readonly string[] = [
  'restore the file from a backup of this member that was made after its last start',
  COPY_FROM_MEMBERS,
];

/** Returns undefined if the directory was never initialized. */
export async function readIdentity(
  fileSystem: FileSystem,
  directory: string,
): Promise<(MemberIdentity & { readonly format: number }) | undefined> {
  const found = await readDocument(fileSystem, directory, IDENTITY_FILE);
  if (found === 'missing') return undefined;
  if (found === 'damaged') throw damagedFile(directory, IDENTITY_FILE, REJOIN_REPAIR);
  const format = naturalField(found.document, 'format');
  const clusterId = stringField(found.document, 'cluster_id');
  const nodeId = naturalField(found.document, 'node_id');
  if (format !== undefined && format > FORMAT_VERSION) {
    const path = join(directory, IDENTITY_FILE);
    throw new WalStorageError(
      'newerFormat',
      `${path} has format ${format}, but this version supports only formats up to ${FORMAT_VERSION}: start the version that wrote it, or a newer one`,
      { path },
    );
  }
  if (format === undefined || clusterId === undefined || nodeId === undefined) {
    throw damagedFile(directory, IDENTITY_FILE, REJOIN_REPAIR);
  }
  return { format, clusterId, nodeId };
}

export function writeIdentity(
  fileSystem: FileSystem,
  directory: string,
  identity: MemberIdentity,
  format: number,
): Promise<void> {
  return writeDocument(fileSystem, directory, IDENTITY_FILE, {
    format,
    cluster_id: identity.clusterId,
    node_id: identity.nodeId,
  });
}

/** Fails if the file is missing, because this member could then vote twice in one term. */
export async function readVote(fileSystem: FileSystem, directory: string): Promise<Vote> {
  const path = join(directory, VOTE_FILE);
  const found = await readDocument(fileSystem, directory, VOTE_FILE);
  if (found === 'missing') {
    throw new WalStorageError(
      'voteMissing',
      `${path} is missing: without it, this member could vote twice in one term`,
      {
        path,
        repair: REJOIN_REPAIR,
      },
    );
  }
  const document = found === 'damaged' ? {} : found.document;
  const term = naturalField(document, 'term');
  const vote = naturalField(document, 'vote');
  if (term === undefined || vote === undefined) {
    throw new WalStorageError(
      'voteCorrupt',
      `${path} is damaged: without it, this member could vote twice in one term`,
      {
        path,
        line: 1,
        repair: REJOIN_REPAIR,
      },
    );
  }
  const requiredTerm = naturalField(document, 'required_term');
  const requiredIndex = naturalField(document, 'required_index');
  if (requiredTerm === undefined || requiredIndex === undefined) return { term, vote };
  return { term, vote, required: { term: requiredTerm, index: requiredIndex } };
}

export function writeVote(fileSystem: FileSystem, directory: string, vote: Vote): Promise<void> {
  const { required } = vote;
  return writeDocument(fileSystem, directory, VOTE_FILE, {
    term: vote.term,
    vote: vote.vote,
    ...(required === undefined ? {} : { required_term: required.term, required_index: required.index }),
  });
}

export async function readBounds(fileSystem: FileSystem, directory: string): Promise<Bounds> {
  const path = join(directory, BOUNDS_FILE);
  const found = await readDocument(fileSystem, directory, BOUNDS_FILE);
  if (found === 'missing') {
    throw new WalStorageError(
      'metadataMissing',
      `${path} is missing: it contains the first index of the log`,
      {
        path,
        repair: REJOIN_REPAIR,
      },
    );
  }
  if (found === 'damaged') throw damagedFile(directory, BOUNDS_FILE, REJOIN_REPAIR);
  const compactedIndex = naturalField(found.document, 'compacted_index');
  const compactedTerm = naturalField(found.document, 'compacted_term');
  const compactedChecksum = naturalField(found.document, 'compacted_checksum');
  if (compactedIndex === undefined || compactedTerm === undefined || compactedChecksum === undefined) {
    throw damagedFile(directory, BOUNDS_FILE, REJOIN_REPAIR);
  }
  return {
    compactedIndex,
    compactedTerm,
    compactedChecksum,
    truncateFrom: naturalField(found.document, 'truncate_from'),
  };
}

export function writeBounds(fileSystem: FileSystem, directory: string, bounds: Bounds): Promise<void> {
  return writeDocument(fileSystem, directory, BOUNDS_FILE, {
    compacted_index: bounds.compactedIndex,
    compacted_term: bounds.compactedTerm,
    compacted_checksum: bounds.compactedChecksum,
    ...(bounds.truncateFrom === undefined ? {} : { truncate_from: bounds.truncateFrom }),
  });
}

/** The commit hint is overwritten in place, so its size is constant and it fits into one sector. */
const HINT_SIZE_BYTES = 128;

export function encodeCommitHint(index: number, term: number): Buffer {
  const unpadded = encodeDocument({ index, term, padding: '' });
  return encodeDocument({ index, term, padding: ' '.repeat(HINT_SIZE_BYTES - unpadded.length) });
}

/** Returns the saved commit index, or undefined if there is no file. */
export async function readCommitHint(
  fileSystem: FileSystem,
  directory: string,
): Promise<number | 'damaged' | undefined> {
  const found = await readDocument(fileSystem, directory, COMMITTED_FILE);
  if (found === 'missing') return undefined;
  return found === 'damaged' ? 'damaged' : (naturalField(found.document, 'index') ?? 'damaged');
}
