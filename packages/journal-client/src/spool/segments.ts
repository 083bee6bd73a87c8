/**
 * The files of a spool. Segments contain records as lines and have the number of their first record as their name. The
 * cursor file contains the number of the first record that was not forwarded. Calls must not overlap.
 */
import { open, readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { syncDirectory, systemCode } from '@pact-journal/utilities/internal/system';
import { readFields } from './lock.ts';
import { decodeLines } from './record.ts';
import type { SpoolRecord } from './record.ts';

interface Segment {
  readonly first: number;
  /** The size of the durable part. */
  sizeBytes: number;
}

const NAME = /^(\d{16})\.jsonl$/u;

export interface SegmentsOptions {
  readonly directory: string;
  readonly segmentBytes: number;
  /** Reports unreadable lines. A copy of their file was kept. */
  readonly onDamage: (file: string, lines: number) => void;
}

export class SpoolSegments {
  readonly #options: SegmentsOptions;
  readonly #segments: Segment[] = [];
  #tail: FileHandle | undefined;
  /** The number of the next record. */
  #next = 0;
  /** The number of the first record that was not forwarded. */
  #cursor = 0;
  /** The segment and the position where reading continues. */
  #readSegment = -1;
  #readOffset = 0;
  #readAhead: SpoolRecord[] = [];

  private constructor(options: SegmentsOptions) {
    this.#options = options;
  }

  /** Opens the files, and removes an incomplete last line, which was never acknowledged. */
  static async open(options: SegmentsOptions): Promise<SpoolSegments> {
    const segments = new SpoolSegments(options);
    await segments.#recover();
    return segments;
  }

  get next(): number {
    return this.#next;
  }

  get cursor(): number {
    return this.#cursor;
  }

  get sizeBytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  }

  async #recover(): Promise<void> {
    this.#cursor = await this.#readCursor();
    this.#next = this.#cursor;
    const firsts = (await readdir(this.#options.directory))
      .map((name) => NAME.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .map(Number)
      .sort((a, b) => a - b);
    for (const first of firsts) await this.#recoverSegment(first, first === firsts.at(-1));
    await this.#dropForwarded();
  }

  async #recoverSegment(first: number, isLast: boolean): Promise<void> {
    const path = this.#path(first);
    const bytes = await readFile(path);
    const { records, damagedLines, wholeBytes } = decodeLines(bytes);
    const cutOff = bytes.length - wholeBytes;
    if (damagedLines > 0 || (cutOff > 0 && !isLast)) {
      const copy = `${path}.damaged`;
      await writeFile(copy, bytes);
      this.#options.onDamage(copy, damagedLines + (cutOff > 0 && !isLast ? 1 : 0));
    }
    if (cutOff > 0) await truncate(path, wholeBytes);
    this.#segments.push({ first, sizeBytes: wholeBytes });
    // Damaged lines have used a number too.
    this.#next = Math.max(this.#next, first + records.length + damagedLines);
  }

  /** Resolves when the lines are durable. Resolves to false, without writing anything, if the disk is full. */
  async append(lines: Buffer, count: number): Promise<boolean> {
    const { segment, handle } = await this.#tailFor(lines.length);
    if (!(await writeWhole(handle, lines, segment.sizeBytes))) {
      await handle.truncate(segment.sizeBytes);
      return false;
    }
    await handle.datasync();
    segment.sizeBytes += lines.length;
    this.#next += count;
    return true;
  }

  async #tailFor(bytes: number): Promise<{ readonly segment: Segment; readonly handle: FileHandle }> {
    const last = this.#segments.at(-1);
    if (last === undefined || (last.sizeBytes > 0 && last.sizeBytes + bytes > this.#options.segmentBytes))
      return await this.#beginSegment();
    this.#tail ??= await open(this.#path(last.first), 'r+');
    return { segment: last, handle: this.#tail };
  }

  async #beginSegment(): Promise<{ readonly segment: Segment; readonly handle: FileHandle }> {
    await this.close();
    const segment = { first: this.#next, sizeBytes: 0 };
    const handle = await open(this.#path(segment.first), 'w');
    await syncDirectory(this.#options.directory);
    this.#tail = handle;
    this.#segments.push(segment);
    return { segment, handle };
  }

  /** Returns up to `maxCount` records from the cursor on, or none if all are forwarded. */
  async read(maxCount: number): Promise<readonly SpoolRecord[]> {
    while (this.#readAhead.length === 0) {
      if (!(await this.#readOn())) return [];
    }
    return this.#readAhead.slice(0, maxCount);
  }

  /** Reads the next segment into memory. Returns false if there is none. */
  async #readOn(): Promise<boolean> {
    const known = this.#segments.findIndex(({ first }) => first === this.#readSegment);
    const at = Math.max(0, known);
    const segment = this.#segments[at];
    if (segment === undefined) return false;
    if (segment.first !== this.#readSegment) {
      this.#readSegment = segment.first;
      this.#readOffset = 0;
    }
    const length = segment.sizeBytes - this.#readOffset;
    if (length === 0) {
      const following = this.#segments[at + 1];
      if (following === undefined) return false;
      this.#readSegment = following.first;
      this.#readOffset = 0;
      return true;
    }
    const handle = await open(this.#path(segment.first), 'r');
    try {
      const bytes = Buffer.alloc(length);
      const { bytesRead } = await handle.read(bytes, 0, length, this.#readOffset);
      this.#readOffset += bytesRead;
      const { records } = decodeLines(bytes.subarray(0, bytesRead));
      this.#readAhead.push(...records.filter(({ number }) => number >= this.#cursor));
      return bytesRead > 0;
    } finally {
      await handle.close();
    }
  }

  /**
   * Marks all records before `number` as forwarded. If a crash loses the mark, the journal recognizes the repeated
   * records.
   */
  async advance(number: number): Promise<void> {
    this.#cursor = number;
    this.#readAhead = this.#readAhead.filter((record) => record.number >= number);
    const path = join(this.#options.directory, 'cursor.json');
    await writeFile(`${path}.tmp`, JSON.stringify({ next: number }));
    await rename(`${path}.tmp`, path);
    await this.#dropForwarded();
  }

  /** Removes forwarded segments except the last one. Its name preserves the numbering if the cursor file gets lost. */
  async #dropForwarded(): Promise<void> {
    const [first] = this.#segments;
    const isDone = this.#cursor === this.#next && this.#segments.length === 1;
    if (isDone && first !== undefined && first.sizeBytes >= this.#options.segmentBytes / 4)
      await this.#beginSegment();
    for (let following = this.#segments[1]; following !== undefined; following = this.#segments[1]) {
      if (following.first > this.#cursor) return;
      const dropped = this.#segments.shift();
      if (dropped !== undefined) await rm(this.#path(dropped.first), { force: true });
    }
  }

  async close(): Promise<void> {
    await this.#tail?.close();
    this.#tail = undefined;
  }

  async #readCursor(): Promise<number> {
    const { next } = await readFields(join(this.#options.directory, 'cursor.json'));
    // If a power failure damaged the cursor, all records are forwarded again. The journal recognizes them by their
    // request IDs.
    return Number.isSafeInteger(next) ? Number(next) : 0;
  }

  #path(first: number): string {
    return join(this.#options.directory, `${String(first).padStart(16, '0')}.jsonl`);
  }
}

/** Returns false if the disk or a quota is full. */
async function writeWhole(handle: FileHandle, bytes: Buffer, position: number): Promise<boolean> {
  try {
    const { bytesWritten } = await handle.write(bytes, 0, bytes.length, position);
    return bytesWritten === bytes.length;
  } catch (error) {
    if (systemCode(error) === 'ENOSPC' || systemCode(error) === 'EDQUOT') return false;
    throw error;
  }
}
