import { assert } from '../errors.ts';
import { SEGMENT_RECORDS_MAX, SEGMENT_SIZE_BYTES_MAX } from '../limits.ts';
import { ColdStore, position } from './cold-store.ts';
import type { ColdPart, Loaded, Sealing } from './cold-store.ts';
import { lowerBound } from './sorted.ts';

/** The records `first` to `first + ends.length - 1`, one after another in `bytes`. A segment never changes. */
export interface Segment {
  readonly first: number;
  readonly bytes: Uint8Array;
  /** The end of each record, in bytes. */
  readonly ends: Uint32Array;
}

interface SegmentShape {
  readonly first: number;
  readonly count: number;
  /** How often one of its records was replaced. */
  readonly generation: number;
}

/** A full segment. Its key contains its first and last record, so it always stands for the same content. */
export class SealedSegment implements SegmentShape, ColdPart<Segment & Loaded> {
  readonly key: string;
  readonly first: number;
  readonly count: number;
  readonly generation: number;
  loaded: (Segment & Loaded) | undefined = undefined;
  isUsed = false;

  constructor(name: string, { first, count, generation }: SegmentShape) {
    const suffix = generation === 0 ? '' : `-${String(generation)}`;
    this.key = `${name}/${position(first)}-${position(first + count - 1)}${suffix}`;
    this.first = first;
    this.count = count;
    this.generation = generation;
  }

  encode(segment: Segment & Loaded): Iterable<Uint8Array> {
    return segmentRecords(segment);
  }

  decode(records: readonly Uint8Array[]): Segment & Loaded {
    if (records.length !== this.count)
      throw new Error(`it has ${String(records.length)} records instead of ${String(this.count)}`);
    return pack(this.first, records);
  }
}

const withSize = <Packed extends Segment>(segment: Packed): Packed & Loaded => ({
  ...segment,
  sizeBytes: segment.bytes.length + segment.ends.byteLength,
});

function pack(
  first: number,
  records: readonly Uint8Array[],
): Segment & Loaded & { readonly bytes: Uint8Array<ArrayBuffer> } {
  const bytes = new Uint8Array(records.reduce((size, { length }) => size + length, 0));
  const ends = new Uint32Array(records.length);
  let end = 0;
  records.forEach((record, at) => {
    bytes.set(record, end);
    ends[at] = end += record.length;
  });
  return withSize({ first, bytes, ends });
}

/** Stands for the generation of the dropped records in a shape. */
const DROPPED = -1;
const FIRST_CAPACITY = 16 * 1024;
/** Includes room for reserved bytes that a record does not use, so that the buffer of a segment is allocated once. */
const SEGMENT_CAPACITY = SEGMENT_SIZE_BYTES_MAX + 16 * 1024;
/** A full segment keeps its buffer if at least this part is used. Otherwise it gets a smaller copy. */
const WELL_USED = 0.95;

/** Returns memory for a segment, with at least this size. */
export type Allocate = (sizeBytes: number) => Uint8Array<ArrayBuffer>;

/**
 * An append-only list of byte strings in a few large buffers. A record needs its own bytes and four more, and none for
 * the garbage collector.
 *
 * The records alone determine where a segment ends. So all members have the same full segments, and each one can be
 * stored once under the hash of its content.
 */
export class SegmentLog implements Sealing {
  readonly #allocate: Allocate;
  #store = new ColdStore();
  #name = 'records';
  readonly #sealed: SealedSegment[] = [];
  readonly #sealedFirsts: number[] = [];
  /** The number of records that were dropped from the start. */
  #dropped = 0;
  #first = 0;
  #bytes = new Uint8Array(FIRST_CAPACITY);
  #used = 0;
  #ends: number[] = [];

  constructor(allocate: Allocate = (sizeBytes) => new Uint8Array(sizeBytes)) {
    this.#allocate = allocate;
  }

  /** The number of records. */
  get length(): number {
    return this.#first + this.#ends.length;
  }

  /** The oldest record that was not dropped. */
  get start(): number {
    return this.#dropped;
  }

  /** The size of the newest record, in bytes. */
  get newestSizeBytes(): number {
    return (this.#ends.at(-1) ?? 0) - (this.#ends.at(-2) ?? 0);
  }

  /** The allocated memory, in bytes. */
  get sizeBytes(): number {
    let size = this.#bytes.length;
    for (const { loaded } of this.#sealed) size += loaded?.sizeBytes ?? 0;
    return size;
  }

  /**
   * Reserves room for a record of at most `maxSize` bytes. Write it into `buffer` at the returned offset, then call
   * `commit`. Without `commit`, nothing is appended.
   */
  reserve(maxSize: number): number {
    if (this.#used + maxSize > this.#bytes.length) this.#grow(this.#used + maxSize);
    return this.#used;
  }

  /** The memory for a reserved record. It changes with each `reserve` and `commit`. */
  get buffer(): Uint8Array {
    return this.#bytes;
  }

  /** Appends the first `size` reserved bytes as a record. */
  commit(size: number): void {
    const full = this.#ends.length === SEGMENT_RECORDS_MAX || this.#used + size > SEGMENT_SIZE_BYTES_MAX;
    if (full && this.#ends.length > 0) {
      const record = this.#bytes.slice(this.#used, this.#used + size);
      this.#seal(Math.max(size, SEGMENT_CAPACITY));
      this.#bytes.set(record);
    }
    this.#used += size;
    this.#ends.push(this.#used);
  }

  /** Appends a copy of a record. */
  append(record: Uint8Array): void {
    const offset = this.reserve(record.length);
    this.#bytes.set(record, offset);
    this.commit(record.length);
  }

  /** The newest full segment, unless it was evicted. */
  get newestSealed(): Segment | undefined {
    return this.#sealed.at(-1)?.loaded;
  }

  /** Returns the bytes of a record. Do not change or transfer them. @throws HistoryReadError */
  record(index: number): Uint8Array {
    assert(index >= 0 && index < this.length, 'the record exists');
    if (index >= this.#first) return slice(this.#bytes, this.#ends, index - this.#first);
    const segment = this.#store.get(this.#sealedWith(index).part);
    return slice(segment.bytes, segment.ends, index - segment.first);
  }

  /**
   * Replaces a record. A full segment keeps its other records, gets a new key, and stays in memory until it is evicted
   * again. Only format 5 of a snapshot can hold the result. @throws HistoryReadError. Then nothing has changed
   */
  replace(index: number, record: Uint8Array): void {
    assert(index >= 0 && index < this.length, 'the record exists');
    const changed = (segment: Segment): Uint8Array[] =>
      Array.from(segmentRecords(segment), (old, at) => (segment.first + at === index ? record : old));
    if (index >= this.#first) {
      this.restoreOpen(changed(this.open()));
      return;
    }
    const { at, part } = this.#sealedWith(index);
    const loaded = pack(part.first, changed(this.#store.peek(part)));
    this.#store.forget(part);
    const { first, count, generation } = part;
    const replacement = new SealedSegment(this.#name, { first, count, generation: generation + 1 });
    this.#store.hold(replacement, loaded);
    this.#sealed[at] = replacement;
  }

  /** Drops the full segments before this record, which must begin a segment. Later records keep their positions. */
  dropBefore(index: number): void {
    const count = lowerBound(this.#sealedFirsts, index);
    assert((this.#sealedFirsts[count] ?? this.#first) === index, 'a segment begins here');
    this.#sealedFirsts.splice(0, count);
    for (const part of this.#sealed.splice(0, count)) this.#store.forget(part);
    this.#dropped = index;
  }

  /** Returns the full segment with this record, without a change of the cache. @throws HistoryReadError */
  sealedAt(index: number): Segment {
    return this.#store.peek(this.#sealedWith(index).part);
  }

  #sealedWith(index: number): { readonly at: number; readonly part: SealedSegment } {
    const at = lowerBound(this.#sealedFirsts, index + 1) - 1;
    const part = this.#sealed[at];
    assert(part !== undefined, 'a sealed segment holds every record before the open one');
    return { at, part };
  }

  /** The full segments, the oldest first. */
  get sealed(): readonly SealedSegment[] {
    return this.#sealed;
  }

  /** Sets the first part of the keys of the segments, and where evicted ones are read. Call it before the first record. */
  keepIn(store: ColdStore, name: string): void {
    this.#store = store;
    this.#name = name;
  }

  /** Returns the full segments and the open one. Later records do not change the result. @throws HistoryReadError */
  capture(): { readonly sealed: readonly Segment[]; readonly open: Segment } {
    return { sealed: this.#sealed.map((part) => this.#store.peek(part)), open: this.open() };
  }

  /** Returns the open segment. Later records do not change the result. */
  open(): Segment {
    return { first: this.#first, bytes: this.#bytes, ends: Uint32Array.from(this.#ends) };
  }

  get name(): string {
    return this.#name;
  }

  /** The number of records and the generation of each full segment. The dropped records count as one segment. */
  shape(): readonly number[] {
    const sealed = this.#sealed.flatMap(({ count, generation }) => [count, generation]);
    return this.#dropped === 0 ? sealed : [this.#dropped, DROPPED, ...sealed];
  }

  restoreShape(shape: readonly number[]): void {
    assert(this.length === 0, 'a log is restored once');
    for (let at = 0; at < shape.length; at += 2) this.#addSealed(shape[at] ?? 0, shape[at + 1] ?? 0);
    if (shape[1] === DROPPED) this.dropBefore(shape[0] ?? 0);
  }

  captureOpen(): () => Iterable<Uint8Array> {
    const open = this.open();
    return () => segmentRecords(open);
  }

  restoreOpen(records: readonly Uint8Array[]): void {
    const { bytes, ends } = pack(this.#first, records);
    [this.#bytes, this.#ends, this.#used] = [bytes, Array.from(ends), bytes.length];
  }

  #addSealed(count: number, generation: number): SealedSegment {
    const part = new SealedSegment(this.#name, { first: this.#first, count, generation });
    this.#sealed.push(part);
    this.#sealedFirsts.push(this.#first);
    this.#first += count;
    return part;
  }

  #seal(nextCapacity: number): void {
    const segment = withSize({
      first: this.#first,
      bytes: this.#used >= this.#bytes.length * WELL_USED ? this.#bytes : this.#bytes.slice(0, this.#used),
      ends: Uint32Array.from(this.#ends),
    });
    this.#store.hold(this.#addSealed(this.#ends.length, 0), segment);
    // Captured segments still use the old array, so this needs a new one.
    this.#ends = [];
    this.#bytes = this.#allocate(nextCapacity);
    this.#used = 0;
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, Math.min(this.#bytes.length * 4, SEGMENT_CAPACITY)));
    grown.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = grown;
  }
}

function slice(bytes: Uint8Array, ends: ArrayLike<number>, at: number): Uint8Array {
  return bytes.subarray(at === 0 ? 0 : ends[at - 1], ends[at]);
}

/** Returns the records of a segment, in order. */
export function* segmentRecords(segment: Segment): Generator<Uint8Array, void, undefined> {
  for (let at = 0; at < segment.ends.length; at += 1) yield slice(segment.bytes, segment.ends, at);
}
