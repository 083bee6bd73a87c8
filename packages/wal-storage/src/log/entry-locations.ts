/**
 * Keeps the position of each log entry in memory. A log can have a million entries, so each one needs only four bytes.
 * A file needs sixteen bytes. Terms are stored as ranges, because they rarely change.
 */

/** Finds the last of `count` ascending values that is at most `limit`. Returns its position, or 0 if there is none. */
function lastUpTo(limit: number, count: number, valueAt: (position: number) => number): number {
  let low = 0;
  let high = count;
  while (low + 1 < high) {
    const middle = (low + high) >>> 1;
    if (valueAt(middle) <= limit) low = middle;
    else high = middle;
  }
  return low;
}

/** An array of numbers that can grow at the end and shrink at both ends. */
class NumberDeque {
  #values: Uint32Array | Float64Array;
  #start = 0;
  #length = 0;

  constructor(values: Uint32Array | Float64Array) {
    this.#values = values;
  }

  get length(): number {
    return this.#length;
  }

  at(position: number): number {
    return position >= 0 && position < this.#length ? (this.#values[this.#start + position] ?? 0) : 0;
  }

  push(value: number): void {
    if (this.#start + this.#length === this.#values.length) this.#grow();
    this.#values[this.#start + this.#length++] = value;
  }

  dropFront(count: number): void {
    this.#start += count;
    this.#length -= count;
  }

  keepFront(length: number): void {
    this.#length = length;
  }

  #grow(): void {
    const live = this.#values.subarray(this.#start, this.#start + this.#length);
    const capacity = Math.max(1024, Math.ceil(this.#length * 1.5));
    const grown =
      this.#values instanceof Uint32Array ? new Uint32Array(capacity) : new Float64Array(capacity);
    grown.set(live);
    this.#values = grown;
    this.#start = 0;
  }
}

interface TermRun {
  readonly from: number;
  readonly term: number;
}

/** Consecutive entries in one file. */
export interface FileSlice {
  /** Index of the file's first entry. The file is named after it. */
  readonly file: number;
  /** Offset of the first entry's line. */
  readonly offset: number;
  /** Index of the file's last entry, plus 1. */
  readonly endIndex: number;
  /** Offset of the end of the last entry. Preallocated space follows. */
  readonly sizeBytes: number;
}

export class EntryLocations {
  /** Index of the first entry in `#offsets`: the first one in the first file. It can be a compacted entry. */
  #base: number;
  #firstIndex: number;
  #compactedTerm: number;
  readonly #offsets = new NumberDeque(new Uint32Array(1024));
  readonly #files = new NumberDeque(new Float64Array(1024));
  readonly #fileSizes = new NumberDeque(new Float64Array(1024));
  #fileBytes = 0;
  #terms: TermRun[] = [];

  constructor(compactedIndex: number, compactedTerm: number) {
    this.#base = compactedIndex + 1;
    this.#firstIndex = compactedIndex + 1;
    this.#compactedTerm = compactedTerm;
  }

  get firstIndex(): number {
    return this.#firstIndex;
  }

  get lastIndex(): number {
    return this.#base + this.#offsets.length - 1;
  }

  /** Total size of the entries in all files. */
  get fileBytes(): number {
    return this.#fileBytes;
  }

  /** Starts a new file with the next entry. Only the first file can start before `firstIndex`. */
  addFile(firstIndex: number): void {
    if (this.#files.length === 0 && this.#offsets.length === 0) this.#base = firstIndex;
    if (firstIndex !== this.lastIndex + 1)
      throw new Error(`file ${firstIndex} does not follow entry ${this.lastIndex}`);
    this.#files.push(firstIndex);
    this.#fileSizes.push(0);
  }

  /** Sets the end of the last entry in the last file. */
  setLastFileSize(sizeBytes: number): void {
    const position = this.#files.length - 1;
    this.#fileBytes += sizeBytes - this.#fileSizes.at(position);
    this.#fileSizes.keepFront(position);
    this.#fileSizes.push(sizeBytes);
  }

  /** The last file and the end of its last entry. */
  get lastFile(): { readonly file: number; readonly sizeBytes: number } | undefined {
    const position = this.#files.length - 1;
    return position < 0
      ? undefined
      : { file: this.#files.at(position), sizeBytes: this.#fileSizes.at(position) };
  }

  /** Adds the next entry to the last file. */
  addEntry(offset: number, term: number): void {
    this.#offsets.push(offset);
    if (this.#terms.at(-1)?.term !== term) this.#terms.push({ from: this.lastIndex, term });
  }

  /** Returns the term of an entry in the log, or of the last compacted entry. Returns undefined for any other index. */
  term(index: number): number | undefined {
    if (index === this.#firstIndex - 1) return this.#compactedTerm;
    if (index < this.#firstIndex || index > this.lastIndex) return undefined;
    const run = lastUpTo(index, this.#terms.length, (position) => this.#terms[position]?.from ?? Infinity);
    return this.#terms[run]?.term ?? this.#compactedTerm;
  }

  /** Finds an entry. It must be in the log, or be a compacted entry that is still in the first file. */
  locate(index: number): FileSlice {
    if (index < this.#base || index > this.lastIndex) throw new Error(`entry ${index} is not in the index`);
    const position = lastUpTo(index, this.#files.length, (at) => this.#files.at(at));
    const endIndex = position + 1 < this.#files.length ? this.#files.at(position + 1) : this.lastIndex + 1;
    return {
      file: this.#files.at(position),
      offset: this.#offsets.at(index - this.#base),
      endIndex,
      sizeBytes: this.#fileSizes.at(position),
    };
  }

  /** Returns the offset of the entry's line in its file. */
  offset(index: number): number {
    return this.#offsets.at(index - this.#base);
  }

  /** Removes the entries from `index` on. Returns the files that have no entries left. */
  truncate(index: number): readonly number[] {
    const removed: number[] = [];
    let count = this.#files.length;
    while (count > 0 && this.#files.at(count - 1) >= index) removed.push(this.#files.at(--count));
    this.#keepFiles(count);
    this.#offsets.keepFront(Math.max(0, index - this.#base));
    while ((this.#terms.at(-1)?.from ?? -1) >= index) this.#terms.pop();
    return removed;
  }

  /** Sets new offsets for the last entries. They have moved within the last file. */
  replaceLastOffsets(offsets: readonly number[]): void {
    this.#offsets.keepFront(this.#offsets.length - offsets.length);
    for (const offset of offsets) this.#offsets.push(offset);
  }

  #keepFiles(count: number): void {
    for (let position = count; position < this.#files.length; position++)
      this.#fileBytes -= this.#fileSizes.at(position);
    this.#files.keepFront(count);
    this.#fileSizes.keepFront(count);
  }

  /**
   * Removes the entries up to `index`. Returns the files that can be deleted, oldest first. The last file is always
   * kept.
   */
  compact(index: number): readonly number[] {
    const term = this.term(index);
    if (term === undefined) throw new Error(`compacting up to entry ${index}, which is not in the log`);
    this.#compactedTerm = term;
    this.#firstIndex = index + 1;
    const removed: number[] = [];
    while (removed.length + 1 < this.#files.length && this.#files.at(removed.length + 1) <= index + 1) {
      this.#fileBytes -= this.#fileSizes.at(removed.length);
      removed.push(this.#files.at(removed.length));
    }
    this.#files.dropFront(removed.length);
    this.#fileSizes.dropFront(removed.length);
    const base = this.#files.at(0);
    this.#offsets.dropFront(base - this.#base);
    this.#base = base;
    let keep = 0;
    while (keep + 1 < this.#terms.length && (this.#terms[keep + 1]?.from ?? Infinity) <= base) keep++;
    if (keep > 0) this.#terms = this.#terms.slice(keep);
    return removed;
  }

  /** Removes all entries. The next entry is `index + 1`. Returns the files that can be deleted. */
  reset(index: number, term: number): readonly number[] {
    const removed = Array.from({ length: this.#files.length }, (_, position) => this.#files.at(position));
    this.#keepFiles(0);
    this.#offsets.keepFront(0);
    this.#terms = [];
    this.#base = index + 1;
    this.#firstIndex = index + 1;
    this.#compactedTerm = term;
    return removed;
  }
}
