/** Parses the records of a snapshot. Entries and operations are not included, because their hashes prove them. */
import { HASH_TEXT_LENGTH } from '../canonical.ts';
import type { Trail } from '../config/versions.ts';
import {
  SIZE_LIMITS,
  IDENTITY_SIZE_BYTES_MAX,
  REQUEST_ID_LENGTH_MAX,
  TEXT_SIZE_BYTES_MAX,
} from '../limits.ts';
import { CONFIG_STATES, parseCursor } from '../parse/command.ts';
import { parseAuthority, parseEnrollment } from '../parse/enrollment.ts';
import {
  entrySeq,
  entrySeqOrNull,
  id,
  integer,
  oneOf,
  record,
  refuse,
  text,
  timestamp,
} from '../parse/fields.ts';
import type { JsonRecord } from '../parse/fields.ts';
import { REMOVED } from '../tables/nodes.ts';
import type { ContentRecord } from '../tables/contents.ts';
import type { NodeRecord } from '../tables/nodes.ts';
import { keepResult } from '../tables/requests.ts';
import type { RequestRecord } from '../tables/requests.ts';
import type { RecordDigest } from '../table-digest.ts';
import { FIRST_TIME } from '../tables/tables.ts';
import { VALIDATION_CODES } from '../types.ts';
import type { CommandResult } from '../types.ts';
import type { Assignment } from '../view.ts';
import type { SnapshotSummary } from './capture.ts';

const NODE_FIELDS = [
  'assignments',
  'booted',
  'drifted',
  'earlier',
  'enrollment',
  'node_id',
  'recorded',
  'state',
];
const CONTENT_FIELDS = ['author', 'data', 'hash', 'secret', 'timestamp'];

const int32 = (value: unknown, path: string): number => integer(value, path, -0x8000_0000, 0x7fff_ffff);
const count = (value: unknown, path: string): number => integer(value, path, 0, Number.MAX_SAFE_INTEGER);

export function parseSummary(json: JsonRecord): SnapshotSummary {
  const { authorities = [], cursors = [], former_clusters: former = [] } = json;
  if (!Array.isArray(authorities)) return refuse('authorities', 'an array', authorities);
  if (!Array.isArray(cursors)) return refuse('cursors', 'an array', cursors);
  if (!Array.isArray(former)) return refuse('former_clusters', 'an array', former);
  return {
    ...(authorities.length === 0
      ? {}
      : { authorities: authorities.map((item: unknown) => parseAuthority(item, 'authorities')) }),
    clock: json['clock'] === FIRST_TIME ? FIRST_TIME : timestamp(json['clock'], 'clock'),
    ...(cursors.length === 0 ? {} : { cursors: cursors.map((cursor: unknown) => parseCursor(cursor)) }),
    digest: text(json['digest'], 'digest', 128),
    entries: count(json['entries'], 'entries'),
    ...(json['feature_level'] === undefined
      ? {}
      : { feature_level: count(json['feature_level'], 'feature_level') }),
    ...(former.length === 0
      ? {}
      : { former_clusters: former.map((name: unknown) => text(name, 'former_clusters', 1024)) }),
    format: count(json['format'], 'format'),
    nodes: count(json['nodes'], 'nodes'),
    nodes_changes: count(json['nodes_changes'], 'nodes_changes'),
    operations: count(json['operations'], 'operations'),
    overlays: count(json['overlays'], 'overlays'),
    requests_total: count(json['requests_total'], 'requests_total'),
  };
}

function parseAssignment(json: unknown, path: string): Assignment {
  const fields = record(json, path, ['at', 'vcluster_id']);
  const vcluster = fields['vcluster_id'];
  return {
    at: count(fields['at'], `${path}.at`),
    vcluster_id: vcluster === null ? null : id(vcluster, `${path}.vcluster_id`),
  };
}

function parseTrail(json: unknown, path: string): Trail {
  if (!Array.isArray(json) || json.length !== 4) return refuse(path, 'an array of four numbers', json);
  return [count(json[0], path), count(json[1], path), count(json[2], path), count(json[3], path)];
}

export function parseNodeRecord(json: JsonRecord): NodeRecord {
  const fields = record(json, 'node', NODE_FIELDS);
  const assignments = fields['assignments'];
  if (!Array.isArray(assignments)) return refuse('node.assignments', 'an array', assignments);
  const booted = entrySeqOrNull(fields['booted'], 'node.booted');
  const drifted = entrySeqOrNull(fields['drifted'], 'node.drifted');
  return {
    ...(booted === null ? {} : { booted }),
    ...(drifted === null ? {} : { drifted }),
    ...(fields['earlier'] === undefined ? {} : { earlier: parseTrail(fields['earlier'], 'node.earlier') }),
    ...(fields['enrollment'] === undefined
      ? {}
      : { enrollment: parseEnrollment(fields['enrollment'], 'node.enrollment') }),
    ...(fields['recorded'] === undefined ? {} : { recorded: id(fields['recorded'], 'node.recorded') }),
    node_id: id(fields['node_id'], 'node.node_id'),
    state: oneOf(fields['state'], 'node.state', [...CONFIG_STATES, REMOVED]),
    assignments: assignments.map((item: unknown) => parseAssignment(item, 'node.assignments')),
  };
}

function parseResult(json: unknown): CommandResult {
  const fields = record(json, 'result', ['type', 'sequence', 'code', 'reason']);
  const type = oneOf(fields['type'], 'result.type', ['Ok', 'EntryAppended', 'ValidationError']);
  switch (type) {
    case 'Ok':
      return { type };
    case 'EntryAppended':
      return { type, sequence: entrySeq(count(fields['sequence'], 'result.sequence')) };
    case 'ValidationError':
      return {
        type,
        code: oneOf(fields['code'], 'result.code', VALIDATION_CODES),
        reason: text(fields['reason'], 'result.reason', TEXT_SIZE_BYTES_MAX),
      };
  }
}

/** `at`: the position of a request whose record does not contain it, as in format 1. */
export function parseRequestRecord(json: JsonRecord, at: number): RequestRecord {
  const fields = record(json, 'request', ['at', 'caller', 'command', 'request_id', 'result']);
  const command = fields['command'];
  return {
    at: fields['at'] === undefined ? at : count(fields['at'], 'request.at'),
    caller: text(fields['caller'] ?? '', 'request.caller', IDENTITY_SIZE_BYTES_MAX),
    command: command === undefined ? undefined : parseDigest(command),
    kept: keepResult(parseResult(fields['result'])),
    request_id: text(fields['request_id'], 'request.request_id', REQUEST_ID_LENGTH_MAX * 3),
  };
}

export function parseContent(json: JsonRecord): ContentRecord {
  const { author, data, hash, secret, timestamp: time } = record(json, 'content', CONTENT_FIELDS);
  return {
    author: text(author, 'content.author', IDENTITY_SIZE_BYTES_MAX),
    ...(data === undefined ? {} : { data: text(data, 'content.data', 2 * SIZE_LIMITS.contentBytes) }),
    hash: text(hash, 'content.hash', HASH_TEXT_LENGTH),
    ...(secret === true ? { secret } : {}),
    timestamp: timestamp(time, 'content.timestamp'),
  };
}

function parseDigest(json: unknown): RecordDigest {
  const { high, low } = record(json, 'request.command', ['high', 'low']);
  return { high: int32(high, 'request.command.high'), low: int32(low, 'request.command.low') };
}
