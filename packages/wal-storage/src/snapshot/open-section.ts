/**
 * Encodes the records of an open section. A small section has one record per line, so that people can read it. Larger
 * sections have blocks of compressed records:
 *
 *     {"record":{...}}
 *     {"crc32c":"...","kind":"block","records":2048,"raw_size_bytes":262150,"zstd":"<base64>"}
 *
 * A large record always has its own line without compression, because its data is already compressed.
 */
import { loadZstd } from '@pact-journal/zstd';
import { naturalField, parseDocumentLine, encodeDocument, stringField } from '../checksum.ts';
import type { PayloadFormat } from '../log/line.ts';
import { RecordBatch, SIZE_PREFIX_BYTES, decodeBatch } from './record-batch.ts';
import type { EncodedBatch, JoinLines } from './record-batch.ts';
import { parseRecordLine, recordLine } from './record-line.ts';

/** Size of a block before compression. zstd needs about a millisecond for it. */
const BLOCK_SIZE_BYTES = 256 * 1024;
/** Smaller sections are not compressed. */
const PLAIN_SECTION_SIZE_BYTES_MAX = 16 * 1024;
/** Larger records are not compressed. */
const LARGE_RECORD_SIZE_BYTES = 128 * 1024;

/** Yields the lines of the section in parts. Returns the number of records, and whether a block is sized. */
export function* encodeOpenSection(
  records: Iterable<Uint8Array>,
  format: PayloadFormat,
): Generator<Uint8Array, { readonly count: number; readonly sized: boolean }> {
  const block = new RecordBatch(BLOCK_SIZE_BYTES);
  let sized = false;
  const takeBlock = (): Uint8Array => {
    const batch = block.take();
    sized ||= batch.sized;
    return blockLine(batch);
  };
  let isPlain = true;
  let count = 0;
  for (const record of records) {
    count++;
    if (record.length >= LARGE_RECORD_SIZE_BYTES) {
      // Other code runs between the parts of the line, and may use the same buffer.
      const copy = new Uint8Array(record);
      if (block.sizeBytes > 0) yield takeBlock();
      isPlain = false;
      yield* recordLine(copy, format);
      continue;
    }
    if (block.sizeBytes + record.length + 1 > BLOCK_SIZE_BYTES) {
      isPlain = false;
      yield takeBlock();
    }
    block.add(record);
  }
  if (isPlain && block.sizeBytes <= PLAIN_SECTION_SIZE_BYTES_MAX) {
    for (const record of block.records()) yield* recordLine(record, format);
  } else if (block.sizeBytes > 0) {
    yield takeBlock();
  }
  return { count, sized };
}

function blockLine({ raw, records, sized }: EncodedBatch): Uint8Array {
  const zstd = Buffer.from(loadZstd().compress(raw).buffer).toString('base64');
  return encodeDocument({
    kind: 'block',
    records,
    raw_size_bytes: raw.length,
    ...(sized ? { sized } : {}),
    zstd,
  });
}

/** Returns the records in a line of an open section, or undefined if it is damaged. */
export function decodeOpenLine(line: Uint8Array, join: JoinLines): Iterable<Uint8Array> | undefined {
  const block = parseDocumentLine(line, 0, line.length);
  if (block === undefined) {
    const record = parseRecordLine(line);
    return record === undefined ? undefined : [record];
  }
  const zstd = stringField(block, 'zstd');
  if (block['kind'] !== 'block' || zstd === undefined) return undefined;
  const rawSizeBytes = naturalField(block, 'raw_size_bytes');
  const records = naturalField(block, 'records');
  const sized = block['sized'] === true;
  if (rawSizeBytes === undefined || records === undefined) return undefined;
  // Snapshots can come from other members and backups. Do not allocate more memory than a valid block needs.
  if (rawSizeBytes > BLOCK_SIZE_BYTES * (sized ? SIZE_PREFIX_BYTES : 1)) return undefined;
  let raw: Buffer;
  try {
    raw = loadZstd().decompress(Buffer.from(zstd, 'base64'), rawSizeBytes);
  } catch {
    return undefined;
  }
  return raw.length === rawSizeBytes ? decodeBatch({ raw, records, sized }, join) : undefined;
}
