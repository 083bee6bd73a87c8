/**
 * Encodes the records that are compressed together, in a chunk or a block. Each record is followed by a newline, so that
 * `zstdcat` and `jq` can read them. If a record contains a newline, the batch is *sized* instead: each record follows its
 * size, which has four bytes in little-endian order.
 */
import { plainView } from '../log/line.ts';

const NEWLINE = 0x0a;
export const SIZE_PREFIX_BYTES = 4;
/** More than any valid batch has. A damaged one cannot make this process allocate more. */
const LINES_MAX = 2 ** 24;

export interface EncodedBatch {
  readonly raw: Buffer;
  readonly records: number;
  readonly sized: boolean;
}

/** Returns `count` records for a larger number of lines: see `split-records.ts`. */
export type JoinLines = (lines: readonly Uint8Array[], count: number) => Iterable<Uint8Array>;

/** Returns `current` if it is large enough, otherwise a new buffer with some extra space. */
export function atLeast(current: Buffer, sizeBytes: number): Buffer {
  return current.length >= sizeBytes ? current : Buffer.allocUnsafeSlow(Math.ceil(sizeBytes * 1.25));
}

/** Collects copies of records. */
export class RecordBatch {
  readonly #usualSizeBytes: number;
  #lines: Buffer = Buffer.alloc(0);
  /** The position of the newline after each record. */
  #ends: number[] = [];
  #sized = false;

  constructor(usualSizeBytes: number) {
    this.#usualSizeBytes = usualSizeBytes;
  }

  /** The size of the records, with one more byte for each. */
  get sizeBytes(): number {
    return (this.#ends.at(-1) ?? -1) + 1;
  }

  add(record: Uint8Array): void {
    const start = this.sizeBytes;
    const end = start + record.length;
    const room = atLeast(this.#lines, Math.max(end + 1, this.#usualSizeBytes));
    if (room !== this.#lines) room.set(this.#lines.subarray(0, start));
    this.#lines = room;
    room.set(record, start);
    room[end] = NEWLINE;
    this.#sized ||= room.indexOf(NEWLINE, start) < end;
    this.#ends.push(end);
  }

  records(): Iterable<Uint8Array> {
    return views(this.#lines, this.#ends, 0, 1);
  }

  /** Encodes the records and empties the batch. The result is valid until the next `add`. */
  take(): EncodedBatch {
    const raw = this.#sized ? this.#withSizes() : this.#lines.subarray(0, this.sizeBytes);
    const batch = { raw, records: this.#ends.length, sized: this.#sized };
    this.#ends = [];
    this.#sized = false;
    return batch;
  }

  #withSizes(): Buffer {
    const raw = Buffer.allocUnsafeSlow(this.sizeBytes + (SIZE_PREFIX_BYTES - 1) * this.#ends.length);
    let at = 0;
    for (const record of this.records()) {
      raw.set(record, raw.writeUInt32LE(record.length, at));
      at += SIZE_PREFIX_BYTES + record.length;
    }
    return raw;
  }
}

/** Returns the records as views of `raw`, or undefined if the batch is damaged. */
export function decodeBatch(
  { raw, records, sized }: EncodedBatch,
  join: JoinLines,
): Iterable<Uint8Array> | undefined {
  const ends: number[] = [];
  let at = 0;
  if (sized) {
    while (at + SIZE_PREFIX_BYTES <= raw.length && ends.length < records) {
      at += SIZE_PREFIX_BYTES + raw.readUInt32LE(at);
      ends.push(at);
    }
    return at === raw.length && ends.length === records ? views(raw, ends, SIZE_PREFIX_BYTES, 0) : undefined;
  }
  for (let end = raw.indexOf(NEWLINE); end >= 0 && ends.length < LINES_MAX; end = raw.indexOf(NEWLINE, at)) {
    ends.push(end);
    at = end + 1;
  }
  if (at !== raw.length || ends.length < records) return undefined;
  const lines = views(raw, ends, 0, 1);
  return ends.length === records ? lines : join([...lines], records);
}

/** `before` and `after` are the numbers of bytes around each record that do not belong to it. */
function* views(
  raw: Uint8Array,
  ends: readonly number[],
  before: number,
  after: number,
): Generator<Uint8Array> {
  let start = 0;
  for (const end of ends) {
    yield plainView(raw, start + before, end);
    start = end + after;
  }
}
