/** Encodes a record of an open section as a line of JSON. */
import { decodeBase64, isEmbeddable, plainView } from '../log/line.ts';
import type { PayloadFormat } from '../log/line.ts';

const RECORD = Buffer.from('{"record":', 'latin1');
const RECORD_BASE64 = Buffer.from('{"record_base64":"', 'latin1');
const END = Buffer.from('}\n', 'latin1');
const END_BASE64 = Buffer.from('"}\n', 'latin1');

/**
 * Number of bytes that are encoded at a time. A multiple of three, because base64 would otherwise need padding in
 * between.
 */
const BASE64_SLICE_SIZE_BYTES = 48 * 1024;

/** Yields the parts of the line, with its newline. */
export function* recordLine(record: Uint8Array, format: PayloadFormat): Generator<Uint8Array> {
  if (isEmbeddable(record, format)) {
    yield RECORD;
    yield record;
    yield END;
    return;
  }
  yield RECORD_BASE64;
  const view = Buffer.from(record.buffer, record.byteOffset, record.byteLength);
  for (let from = 0; from < view.length; from += BASE64_SLICE_SIZE_BYTES) {
    yield Buffer.from(view.toString('base64', from, from + BASE64_SLICE_SIZE_BYTES), 'latin1');
  }
  yield END_BASE64;
}

function startsWith(line: Uint8Array, token: Uint8Array): boolean {
  for (let at = 0; at < token.length; at++) if (line[at] !== token[at]) return false;
  return true;
}

/** Decodes base64 that can be longer than the longest string. */
function decodeInSlices(line: Uint8Array, start: number, end: number): Uint8Array {
  const step = (BASE64_SLICE_SIZE_BYTES / 3) * 4;
  const slices: Uint8Array[] = [];
  for (let from = start; from < end; from += step)
    slices.push(decodeBase64(line, from, Math.min(from + step, end)));
  const record = Buffer.concat(slices);
  return plainView(record, 0, record.length);
}

/** Parses a line without its newline. Returns undefined if it is not a record. The result can be a view of `line`. */
export function parseRecordLine(line: Uint8Array): Uint8Array | undefined {
  if (startsWith(line, RECORD_BASE64) && line.length >= RECORD_BASE64.length + 2) {
    return decodeInSlices(line, RECORD_BASE64.length, line.length - 2);
  }
  if (startsWith(line, RECORD) && line.length > RECORD.length)
    return plainView(line, RECORD.length, line.length - 1);
  return undefined;
}
