/** Finds the damage in a log file, and the entries that are still intact. */
import type { Entry } from '@pact-journal/raft-core';
import { decodeLine, entryOf } from '../log/line.ts';
import type { DecodedLine } from '../log/line.ts';
import { scanFile } from '../log/scan.ts';
import type { FileEnd } from '../log/scan.ts';
import { skipFiller } from '../log/sector.ts';

/** One log file. */
export interface FileReport {
  /** First index, according to the file name. */
  readonly file: number;
  readonly sizeBytes: number;
  /** What follows the first complete appends. */
  readonly end: FileEnd;
  /** The last entry, even if it is damaged. `file - 1` if there is none. */
  readonly last: number;
  /** The intact entries. */
  readonly intact: readonly IndexRange[];
  /** Used to check that files follow each other. Undefined if the file is damaged or empty. */
  readonly chain:
    | {
        readonly previous: number;
        readonly last: number;
        readonly firstTerm: number;
        readonly lastTerm: number;
      }
    | undefined;
}

/** Includes both `from` and `to`. */
export interface IndexRange {
  /** The first log index. */
  readonly from: number;
  /** The last log index, inclusive. */
  readonly to: number;
}

/** Yields every line that has a correct checksum. */
export function* salvageLines(bytes: Uint8Array): Generator<DecodedLine> {
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(0x0a, start);
    if (end < 0) return;
    const line = decodeLine(bytes, start, end);
    if (line !== undefined) yield line;
    start = end + 1;
  }
}

/**
 * Returns the intact entries by index. Entries before the first index of the file do not belong here, so it skips them.
 */
export function salvageEntries(bytes: Uint8Array, file: number): Map<number, Entry> {
  const entries = new Map<number, Entry>();
  for (const line of salvageLines(bytes))
    if (line.index >= file) entries.set(line.index, entryOf(bytes, line));
  return entries;
}

/** Adds an index to ascending ranges. Ignores an index that is not higher than all others. */
export function extendRanges(ranges: IndexRange[], index: number): void {
  const last = ranges.at(-1);
  if (last !== undefined && last.to === index - 1) ranges[ranges.length - 1] = { from: last.from, to: index };
  else if (last === undefined || last.to < index) ranges.push({ from: index, to: index });
}

/** Sorts the ranges, and merges those that touch or overlap. */
export function mergeRanges(ranges: readonly IndexRange[]): readonly IndexRange[] {
  const merged: IndexRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last !== undefined && range.from <= last.to + 1) {
      merged[merged.length - 1] = { from: last.from, to: Math.max(last.to, range.to) };
    } else {
      merged.push(range);
    }
  }
  return merged;
}

/** `next` is the first entry of the next file. */
export function reportOnFile(bytes: Uint8Array, file: number, next: number | undefined): FileReport {
  const appends = scanFile(bytes, file);
  const intact: IndexRange[] = [];
  let [first, last]: (DecodedLine | undefined)[] = [];
  let step = appends.next();
  for (; step.done !== true; step = appends.next()) {
    for (const line of step.value.lines) extendRanges(intact, line.index);
    first ??= step.value.lines[0];
    last = step.value.lines.at(-1);
  }
  const reached = last?.index ?? file - 1;
  // If the next file continues with the next entry, no entry is missing, and the rest of this file does not matter.
  const end = reached + 1 === next ? ({ kind: 'whole' } as const) : step.value;
  if (end.kind !== 'whole')
    for (const { index } of salvageLines(bytes)) if (index > reached) extendRanges(intact, index);
  const chain =
    end.kind !== 'whole' || first === undefined || last === undefined
      ? undefined
      : { previous: first.previousChecksum, last: last.checksum, firstTerm: first.term, lastTerm: last.term };
  return {
    file,
    sizeBytes: bytes.length,
    end,
    last: lastEntry(bytes, file, next, end, intact),
    intact,
    chain,
  };
}

/** Returns the last entry. In a damaged file, the number of lines shows how many entries it had. */
function lastEntry(
  bytes: Uint8Array,
  file: number,
  next: number | undefined,
  end: FileEnd,
  intact: readonly IndexRange[],
): number {
  const salvaged = intact.at(-1)?.to ?? file - 1;
  if (end.kind === 'whole' || (end.kind === 'torn' && next === undefined)) return salvaged;
  let last = file - 1;
  for (let start = skipFiller(bytes, 0); start < bytes.length; last++) {
    const newline = bytes.indexOf(0x0a, start);
    start = newline < 0 ? bytes.length : skipFiller(bytes, newline);
  }
  return Math.max(salvaged, Math.min(last, (next ?? Infinity) - 1));
}
