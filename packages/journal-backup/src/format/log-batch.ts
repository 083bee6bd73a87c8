/**
 * An object with committed log entries: a first line that describes them, and then compressed JSON, one entry per line.
 *
 *     {"index":7,"term":2,"type":"normal","command":{...}}
 *     {"index":8,"term":3,"type":"normal"}                     (a new leader's empty entry)
 *     {"index":9,"term":3,"type":"confChangeV2","data":"<base64>"}
 *
 * Each object contains the hash of the one before it, so a missing or additional object is found.
 */
import { toLogIndex, toTerm, type Entry, type LogEntryType } from '@pact-journal/raft-core';
import { loadZstd } from '@pact-journal/zstd';
import { damagedObject } from '../errors.ts';
import { Fields, openLine, openObject, parseLine, sealObject, type SealedObject } from './document.ts';
import { parseLogKey } from './keys.ts';

/** The state of a member after an entry. */
export interface Checkpoint {
  readonly index: number;
  readonly digest: string;
  readonly headHash: string;
  /** Number of journal entries. */
  readonly entries: number;
}

export interface BatchHeader {
  readonly clusterId: string;
  /** The member that exported it, and its term as the leader. */
  readonly nodeId: number;
  readonly writerTerm: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** First index of the run. The exported log has no gap since then. */
  readonly runFirstIndex: number;
  /** Hash of the object before this one. Null at the start of a run. */
  readonly previous: string | null;
  /** Times of the first and the last command. Null without commands. */
  readonly firstTime: string | null;
  readonly lastTime: string | null;
  /** The state after `lastIndex`. Null if the member had no record of it. */
  readonly checkpoint: Omit<Checkpoint, 'index'> | null;
}

export interface SealedHeader extends BatchHeader {
  /** The next object contains this as `previous`. */
  readonly sha256: string;
}

export interface LogBatch extends SealedHeader {
  readonly entries: readonly Entry[];
}

/** Entries share an object up to this size. A single entry can be larger. */
export const BATCH_RAW_SIZE_BYTES = 1024 * 1024;
/** Maximum size of a batch, compressed or not. The largest entry contains an overlay. */
export const BATCH_SIZE_BYTES_MAX = 64 * 1024 * 1024;
const COMMAND_FIELD = ',"command":';

/** `replaces`: the hash of a lost object, which the next object has as `previous`. */
export function encodeBatch(
  header: Omit<BatchHeader, 'firstTime' | 'lastTime'>,
  entries: readonly Entry[],
  replaces: string | null = null,
): { readonly bytes: Uint8Array; readonly sha256: string; readonly rawSizeBytes: number } {
  const raw = Buffer.concat(entries.flatMap(encodeEntry));
  const { checkpoint } = header;
  const sealed = sealObject(
    'log',
    {
      cluster_id: header.clusterId,
      node_id: header.nodeId,
      writer_term: header.writerTerm,
      first_index: header.firstIndex,
      last_index: header.lastIndex,
      run_first_index: header.runFirstIndex,
      previous: header.previous,
      ...(replaces !== null && { replaces }),
      first_time: firstTimeOf(entries) ?? null,
      last_time: firstTimeOf(entries.toReversed()) ?? null,
      checkpoint:
        checkpoint === null
          ? null
          : { digest: checkpoint.digest, head_hash: checkpoint.headHash, entries: checkpoint.entries },
      raw_size_bytes: raw.length,
    },
    loadZstd().compress(raw),
  );
  return { ...sealed, rawSizeBytes: raw.length };
}

/** Returns the time of the first command. */
function firstTimeOf(entries: readonly Entry[]): string | undefined {
  for (const entry of entries) {
    const time = commandTime(entry);
    if (time !== undefined) return time;
  }
  return undefined;
}

function encodeEntry({ index, term, type, data }: Entry): Uint8Array[] {
  const head = `{"index":${String(index)},"term":${String(term)},"type":"${type}"`;
  if (data.length === 0) return [Buffer.from(`${head}}\n`)];
  // Commands are canonical JSON on one line. Anything else is stored as base64.
  if (type === 'normal' && data[0] === 0x7b && !data.includes(0x0a))
    return [Buffer.from(head + COMMAND_FIELD), data, Buffer.from('}\n')];
  return [Buffer.from(`${head},"data":"${Buffer.from(data).toString('base64')}"}\n`)];
}

/** Checks all bytes of a batch, but leaves its entries compressed. Throws `damaged`. */
export function openBatch(
  key: string,
  bytes: Uint8Array,
): { readonly header: SealedHeader; readonly body: Uint8Array; readonly rawSizeBytes: number } {
  const opened = openObject(key, 'log', bytes);
  const rawSizeBytes = new Fields(key, opened.document).count('raw_size_bytes');
  return { header: decodeHeader(key, opened), body: opened.body, rawSizeBytes };
}

/** Reads a batch. Throws `damaged` if any byte is wrong. */
export function decodeBatch(key: string, bytes: Uint8Array): LogBatch {
  const { header, body, rawSizeBytes } = openBatch(key, bytes);
  const entries = decodeEntries(key, body, rawSizeBytes);
  const { firstIndex, lastIndex } = header;
  const wrong = entries.findIndex(({ index }, at) => index !== firstIndex + at);
  if (wrong >= 0 || entries.length !== lastIndex - firstIndex + 1)
    throw damagedObject(key, `does not contain the entries ${String(firstIndex)} to ${String(lastIndex)}`);
  return { ...header, entries };
}

/** Reads the first line from the start of a batch. Throws `damaged` if that line is wrong. */
export function decodeBatchLine(key: string, start: Uint8Array): SealedHeader {
  return decodeHeader(key, openLine(key, 'log', start));
}

function decodeHeader(key: string, { document, sha256 }: SealedObject): SealedHeader {
  const fields = new Fields(key, document);
  const firstIndex = fields.count('first_index', 1);
  if (parseLogKey(key) !== firstIndex) throw damagedObject(key, `starts with entry ${String(firstIndex)}`);
  const checkpoint = fields.optionalObject('checkpoint');
  return {
    sha256: 'replaces' in document ? fields.sha256('replaces') : sha256,
    clusterId: fields.text('cluster_id'),
    nodeId: fields.count('node_id', 1),
    writerTerm: fields.count('writer_term'),
    firstIndex,
    lastIndex: fields.count('last_index', 1),
    runFirstIndex: fields.count('run_first_index', 1),
    previous: fields.optionalText('previous'),
    firstTime: fields.optionalText('first_time'),
    lastTime: fields.optionalText('last_time'),
    checkpoint:
      checkpoint === null
        ? null
        : {
            digest: checkpoint.text('digest'),
            headHash: checkpoint.text('head_hash'),
            entries: checkpoint.count('entries'),
          },
  };
}

function decodeEntries(key: string, body: Uint8Array, rawSizeBytes: number): readonly Entry[] {
  let raw: Buffer;
  try {
    raw = loadZstd().decompress(body, Math.min(rawSizeBytes, BATCH_SIZE_BYTES_MAX));
  } catch (error) {
    throw damagedObject(key, `does not decompress to ${String(rawSizeBytes)} bytes`, error);
  }
  if (raw.length !== rawSizeBytes)
    throw damagedObject(key, `contains ${String(raw.length)} bytes instead of ${String(rawSizeBytes)}`);
  const entries: Entry[] = [];
  for (let start = 0; start < raw.length;) {
    const end = raw.indexOf(0x0a, start);
    if (end < 0) throw damagedObject(key, 'its last entry is incomplete');
    entries.push(decodeEntry(key, raw.toString('utf8', start, end)));
    start = end + 1;
  }
  return entries;
}

function decodeEntry(key: string, line: string): Entry {
  const at = line.indexOf(COMMAND_FIELD);
  const head = at < 0 ? line : `${line.slice(0, at)}}`;
  const json = parseLine(key, head, 'has a line that', 'a log entry');
  const { type, data } = json;
  if (!isEntryType(type)) throw damagedObject(key, 'has a line that is not a log entry');
  const fields = new Fields(key, json);
  const bytes =
    at < 0
      ? Buffer.from(typeof data === 'string' ? data : '', 'base64')
      : Buffer.from(line.slice(at + COMMAND_FIELD.length, -1));
  return { index: toLogIndex(fields.count('index')), term: toTerm(fields.count('term')), type, data: bytes };
}

function isEntryType(value: unknown): value is LogEntryType {
  return value === 'normal' || value === 'confChange' || value === 'confChangeV2';
}

const TIME = /"time":"([^"]{20,40})"\}$/u;
/** The time is the last field of a command, so only the end of it must be searched. */
const TIME_FIELD_SIZE_BYTES = 64;

/** Returns the time that the leader gave to a command. Undefined for other entries. */
export function commandTime({ type, data }: Entry): string | undefined {
  if (type !== 'normal' || data.length === 0) return undefined;
  const tail = Buffer.from(data.buffer, data.byteOffset, data.length).toString(
    'latin1',
    Math.max(0, data.length - TIME_FIELD_SIZE_BYTES),
  );
  return TIME.exec(tail)?.[1];
}
