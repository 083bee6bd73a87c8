/**
 * The manifest of a snapshot: a header, the list of chunks of each sealed section, and the records of the open
 * sections.
 *
 *     {"crc32c":"...","kind":"header","format":1,"cluster_id":...,"index":...,"term":...,"conf_state":{...},"members":[...]}
 *     {"crc32c":"...","kind":"sealed","key":"entries/0000000000","records":4096,"chunks":[{"sha256":...,"size_bytes":...,...}]}
 *     {"crc32c":"...","kind":"open","key":"nodes"}
 *     {"record":{...}}                                   (or blocks of compressed records: see open-section.ts)
 *     {"crc32c":"...","kind":"close","key":"nodes","records":1,"records_crc32c":123}
 *     {"crc32c":"...","kind":"end","sections":2}
 *
 * Every line contains its own checksum, except for records: the `close` line of a section has the checksum of all its
 * records. A file without an `end` line is incomplete.
 */
import type { ConfState, Member, NodeId, SnapshotMeta } from '@pact-journal/raft-core';
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import { isJsonObject, naturalField, stringField } from '../checksum.ts';
import type { JsonObject } from '../checksum.ts';
import { isSha256 } from '../layout.ts';

/** Part of a sealed section: a compressed batch of records. */
export interface ChunkInfo {
  readonly sha256: string;
  readonly sizeBytes: number;
  readonly rawSizeBytes: number;
  /** See `record-batch.ts`. */
  readonly sized?: true;
  readonly records: number;
}

export interface SealedSection {
  readonly kind: 'sealed';
  readonly key: string;
  /** See `cold-chunks.ts`. */
  readonly cold?: true;
  readonly chunks: readonly ChunkInfo[];
}

export interface OpenSection {
  readonly kind: 'open';
  readonly key: string;
  /** Position of the records in the manifest. */
  readonly offset: number;
  readonly sizeBytes: number;
  readonly records: number;
  /** True if it has more lines than records: see `split-records.ts`. */
  readonly isSplit: boolean;
}

export type Section = SealedSection | OpenSection;

export function headerDocument(clusterId: string, meta: SnapshotMeta): JsonObject {
  const { confState } = meta;
  return {
    kind: 'header',
    format: 1,
    cluster_id: clusterId,
    ...(meta.groupId === undefined ? {} : { group_id: meta.groupId }),
    ...(meta.replacedGroupId === undefined ? {} : { replaced_group_id: meta.replacedGroupId }),
    ...(meta.replacedBy === undefined ? {} : { replaced_by: meta.replacedBy }),
    ...(meta.duplicateOf === undefined ? {} : { duplicate_of: meta.duplicateOf }),
    index: meta.index,
    term: meta.term,
    conf_state: {
      voters: confState.voters,
      voters_outgoing: confState.votersOutgoing,
      learners: confState.learners,
      learners_next: confState.learnersNext,
      auto_leave: confState.autoLeave,
    },
    members: meta.members.map((member) => ({
      id: member.id,
      address: member.address,
      attributes: member.attributes,
    })),
  };
}

export interface Header {
  readonly format: number;
  readonly clusterId: string;
  readonly meta: SnapshotMeta;
}

/** Returns undefined if the document is not a header. */
export function parseHeader(document: JsonObject): Header | undefined {
  const format = naturalField(document, 'format');
  const clusterId = stringField(document, 'cluster_id');
  const index = naturalField(document, 'index');
  const term = naturalField(document, 'term');
  const confState = parseConfState(document['conf_state']);
  const members = parseEach(document['members'], parseMember);
  if (document['kind'] !== 'header' || format === undefined || clusterId === undefined) return undefined;
  if (index === undefined || term === undefined || confState === undefined || members === undefined)
    return undefined;
  const groupId = stringField(document, 'group_id');
  const replacedGroupId = stringField(document, 'replaced_group_id');
  const replacedBy = parseEach(document['replaced_by'], parseId);
  const duplicateOf = parseEach(document['duplicate_of'], parseId);
  const meta = {
    index: toLogIndex(index),
    term: toTerm(term),
    confState,
    members,
    ...(groupId === undefined ? {} : { groupId }),
    ...(replacedGroupId === undefined ? {} : { replacedGroupId }),
    ...(replacedBy === undefined ? {} : { replacedBy }),
    ...(duplicateOf === undefined ? {} : { duplicateOf }),
  };
  return { format, clusterId, meta };
}

/** Returns undefined if any item is not valid. */
function parseEach<Item>(
  value: unknown,
  parse: (item: unknown) => Item | undefined,
): readonly Item[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const items = value.map(parse);
  return items.every((item) => item !== undefined) ? items : undefined;
}

const parseId = (id: unknown): NodeId | undefined =>
  typeof id === 'number' && Number.isSafeInteger(id) && id > 0 ? toNodeId(id) : undefined;

function parseConfState(value: unknown): ConfState | undefined {
  if (!isJsonObject(value)) return undefined;
  const voters = parseEach(value['voters'], parseId);
  const votersOutgoing = parseEach(value['voters_outgoing'], parseId);
  const learners = parseEach(value['learners'], parseId);
  const learnersNext = parseEach(value['learners_next'], parseId);
  const autoLeave = value['auto_leave'];
  if (
    voters === undefined ||
    votersOutgoing === undefined ||
    learners === undefined ||
    learnersNext === undefined
  )
    return undefined;
  return typeof autoLeave === 'boolean'
    ? { voters, votersOutgoing, learners, learnersNext, autoLeave }
    : undefined;
}

function parseMember(item: unknown): Member | undefined {
  if (!isJsonObject(item)) return undefined;
  const id = naturalField(item, 'id');
  const address = stringField(item, 'address');
  const given = item['attributes'];
  if (id === undefined || id === 0 || address === undefined || !isJsonObject(given)) return undefined;
  const attributes: [string, string][] = [];
  for (const [name, text] of Object.entries(given)) {
    if (typeof text !== 'string') return undefined;
    attributes.push([name, text]);
  }
  return { id: toNodeId(id), address, attributes: Object.fromEntries(attributes) };
}

export function sealedDocument(section: SealedSection): JsonObject {
  return {
    kind: 'sealed',
    key: section.key,
    cold: section.cold,
    records: section.chunks.reduce((sum, chunk) => sum + chunk.records, 0),
    chunks: section.chunks.map((chunk) => ({
      sha256: chunk.sha256,
      size_bytes: chunk.sizeBytes,
      raw_size_bytes: chunk.rawSizeBytes,
      records: chunk.records,
      sized: chunk.sized,
    })),
  };
}

/** Returns undefined if the document is not a sealed section. */
export function parseSealed(document: JsonObject): SealedSection | undefined {
  const key = stringField(document, 'key');
  const chunks = parseEach(document['chunks'], parseChunk);
  if (document['kind'] !== 'sealed' || key === undefined || chunks === undefined) return undefined;
  return document['cold'] === true
    ? { kind: 'sealed', key, cold: true, chunks }
    : { kind: 'sealed', key, chunks };
}

/** Larger than any valid chunk. A damaged manifest cannot make this process allocate more. */
export const CHUNK_SIZE_BYTES_MAX = 256 * 1024 * 1024;

function parseChunk(item: unknown): ChunkInfo | undefined {
  if (!isJsonObject(item)) return undefined;
  const sha256 = stringField(item, 'sha256');
  const sizeBytes = naturalField(item, 'size_bytes');
  const rawSizeBytes = naturalField(item, 'raw_size_bytes');
  const records = naturalField(item, 'records');
  if (sha256 === undefined || !isSha256(sha256) || sizeBytes === undefined) return undefined;
  if (rawSizeBytes === undefined || records === undefined) return undefined;
  return Math.max(sizeBytes, rawSizeBytes) > CHUNK_SIZE_BYTES_MAX
    ? undefined
    : { sha256, sizeBytes, rawSizeBytes, records, ...(item['sized'] === true ? { sized: true } : {}) };
}
