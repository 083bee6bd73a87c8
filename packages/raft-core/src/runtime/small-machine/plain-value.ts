/**
 * Converts the state of a small machine to records of JSON and back. The README describes the format.
 *
 * Members of different releases exchange and compare these records, so the records of an ordinary state must never change.
 */
import type { SnapshotSection } from '../interfaces.ts';
import { ObjectGraph } from './object-graph.ts';
import type { Detail, ObjectRow } from './object-graph.ts';
import { BINARY_KINDS, binaryOf, isObject } from './value-kinds.ts';

const EMPTY: Readonly<Record<string, () => object>> = {
  Object: () => ({}),
  Dictionary: () => Object.create(null) as object,
  Array: () => [],
  Sparse: () => [],
  Map: () => new Map(),
  Set: () => new Set(),
  Date: () => new Date(0),
};
/** A larger row is split. JSON needs up to six characters for one, and V8 limits a string to 2^29 characters. */
const ROW_CHARACTERS_MAX = 80 * 2 ** 20;
const PIECE_CHARACTERS = 2 ** 20;
const BASE64_PIECE_BYTES = 6 * 1024;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Captures a state, and encodes its records lazily. Throws `UnstorableError`. */
export function encodeValue(root: object, metadata?: object): Pick<SnapshotSection, 'records' | 'compared'> {
  const graph = new ObjectGraph(root);
  const { rows, numbers } = graph;
  const stateRows = rows.length;
  graph.addDetails(metadata);
  for (const row of rows) if (BINARY_KINDS.has(row[0])) row[1] = (row[1] as Uint8Array).slice();
  const encode = (value: unknown): unknown => {
    if (value === undefined) return [];
    if (typeof value === 'bigint') return ['bigint', String(value)];
    if (Object.is(value, -0)) return ['number', '-0'];
    if (typeof value === 'number') return Number.isFinite(value) ? value : ['number', String(value)];
    return isObject(value) ? [numbers.get(value)] : value;
  };
  function* records(count: number): Iterable<Uint8Array> {
    for (const row of rows.slice(0, count)) {
      const pieces = BINARY_KINDS.has(row[0]) ? base64Pieces(row) : isLarge(row) ? split(row) : [row];
      for (const piece of pieces) yield encoder.encode(JSON.stringify(piece.map(encode)));
    }
  }
  return {
    records: () => records(rows.length),
    // A member lacks the details if an earlier release has written its last snapshot.
    compared: { format: rows.some(isLarge) ? ' split' : '', records: () => records(stateRows) },
  };
}

const sizeOf = (item: unknown): number => 5 + (typeof item === 'string' ? item.length : 0);
const isLarge = (row: ObjectRow): boolean =>
  row.reduce<number>((sum, item) => sum + sizeOf(item), 0) > ROW_CHARACTERS_MAX;

function* split([kind, ...items]: ObjectRow): Iterable<ObjectRow> {
  let [piece, size]: [ObjectRow, number] = [[kind], 0];
  for (const item of items) {
    piece.push(typeof item === 'string' ? item.slice(0, PIECE_CHARACTERS) : item);
    if ((size += sizeOf(item)) < PIECE_CHARACTERS) continue;
    yield piece;
    [piece, size] = [['More'], 0];
    for (let at = PIECE_CHARACTERS; typeof item === 'string' && at < item.length; at += PIECE_CHARACTERS)
      yield ['Text', item.slice(at, at + PIECE_CHARACTERS)];
  }
  yield piece;
}

function* base64Pieces([kind, content]: ObjectRow): Iterable<ObjectRow> {
  const bytes = content as Uint8Array;
  for (let at = 0; at === 0 || at < bytes.length; at += BASE64_PIECE_BYTES) {
    const text = Reflect.apply(
      String.fromCharCode,
      undefined,
      bytes.subarray(at, at + BASE64_PIECE_BYTES),
    ) as string;
    yield [at === 0 ? kind : 'More', btoa(text)];
  }
}

/** Returns undefined if there are no records. */
export async function decodeValue(
  records: AsyncIterable<Uint8Array>,
): Promise<{ readonly root: object; readonly metadata: object | undefined } | undefined> {
  const rows = await readRows(records);
  const objects = rows.map(create);
  let lastReferenced = 0;
  const decode = (item: unknown): unknown => {
    if (!Array.isArray(item)) return item;
    const [tag, text] = item as [number | 'bigint' | 'number' | undefined, string];
    if (tag === undefined) return undefined;
    if (typeof tag !== 'number') return tag === 'bigint' ? BigInt(text) : Number(text);
    lastReferenced = Math.max(lastReferenced, tag);
    return objects[tag];
  };
  let details: readonly Detail[] | undefined;
  for (const [at, [kind, ...items]] of rows.entries()) {
    if (at > lastReferenced) details ??= objects[at] as Detail[];
    if (!BINARY_KINDS.has(kind)) fill(objects[at] as object, kind, items.map(decode));
  }
  details?.forEach(applyDetail);
  const [root] = objects;
  return root && { root, metadata: details?.find(([type]) => type === 'metadata')?.[1] };
}

async function readRows(records: AsyncIterable<Uint8Array>): Promise<readonly ObjectRow[]> {
  const rows: ObjectRow[] = [];
  for await (const record of records) {
    const [row, last] = [JSON.parse(decoder.decode(record)) as ObjectRow, rows.at(-1)];
    if (last && row[0] === 'More') for (const item of row.slice(1)) last.push(item);
    else if (last && row[0] === 'Text') last.push((last.pop() as string) + (row[1] as string));
    else rows.push(row);
  }
  return rows;
}

function create(row: ObjectRow): object {
  const [kind] = row;
  const empty = EMPTY[kind]?.();
  if (empty !== undefined) return empty;
  if (!BINARY_KINDS.has(kind))
    throw new Error(`the snapshot has a record of the unknown kind ${kind}: upgrade this member`);
  const pieces = (row.slice(1) as string[]).map((piece) => atob(piece));
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const piece of pieces)
    for (let at = 0; at < piece.length; at += 1) bytes[end++] = piece.charCodeAt(at);
  return binaryOf(kind, bytes.buffer);
}

function applyDetail(detail: Detail): void {
  if (detail[0] === 'prototype') Object.setPrototypeOf(detail[1], detail[2]);
  else if (detail[0] === 'property') Object.defineProperty(detail[1], detail[2], detail[3]);
  else if (detail[0] === 'symbol') Object.defineProperty(detail[1], Symbol.for(detail[2]), detail[3]);
  else if (detail[0] === 'nonExtensible') Object.preventExtensions(detail[1]);
}

function fill(object: object, kind: string, items: readonly unknown[]): void {
  if (object instanceof Date) object.setTime(items[0] as number);
  else if (object instanceof Set) for (const item of items) object.add(item);
  else if (kind === 'Array') for (const item of items) (object as unknown[]).push(item);
  else
    for (let at = 0; at < items.length; at += 2) {
      const [key, value] = [items[at], items[at + 1]];
      if (object instanceof Map) object.set(key, value);
      else if (Array.isArray(object) && key === 'length') object.length = value as number;
      // An assignment would lose the key `__proto__`.
      else
        Object.defineProperty(object, key as string, {
          value,
          writable: true,
          enumerable: true,
          configurable: true,
        });
    }
}
