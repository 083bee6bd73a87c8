/** Checks that the log files form one log, and finds missing entries. */
import { join } from 'node:path';
import type { StorageWarning, WalStorageErrorCode } from '../errors.ts';
import { walFileName } from '../layout.ts';
import type { Layout } from '../layout.ts';
import type { Bounds } from '../meta/metadata.ts';
import type { FileReport, IndexRange } from './file-report.ts';

/** A problem in a directory. The first line of a file is 1. */
export interface WalFinding {
  /** `damage`: the member refuses to start. `note`: it starts, and handles the problem itself. */
  readonly severity: 'damage' | 'note';
  /** The code of the error or the warning that a store has for this problem. */
  readonly code: WalStorageErrorCode | StorageWarning['code'];
  /** Describes the problem for the operator. */
  readonly message: string;
  /** The affected file or directory. */
  readonly path?: string;
  /** The line in that file, from 1. */
  readonly line?: number;
  /** The log index of the affected entry. */
  readonly index?: number;
}

export interface LogCheck {
  /** Entries that are missing, damaged or in a suspect file. The ranges are not sorted and can overlap. */
  readonly missing: IndexRange[];
  /** Files that are intact, but may belong to another log, because they do not fit the files before or after them. */
  readonly suspects: ReadonlySet<number>;
  readonly first: number;
  /** `first - 1` for an empty log. */
  readonly last: number;
}

/** Checks the files, which must be in ascending order. Skips files that have only compacted entries. */
export function checkLog(
  layout: Layout,
  all: readonly FileReport[],
  bounds: Bounds | undefined,
  findings: WalFinding[],
): LogCheck {
  const first = (bounds?.compactedIndex ?? (all[0]?.file ?? 1) - 1) + 1;
  const files = all.filter((_, position) => (all[position + 1]?.file ?? Infinity) > first);
  const suspects = findSuspectFiles(files, first, bounds);
  const missing: IndexRange[] = [];
  let next = first;
  for (const [position, file] of files.entries()) {
    const path = join(layout.wal, walFileName(file.file));
    const following = files[position + 1]?.file;
    if (file.file > next) {
      const message = `entries ${next} to ${file.file - 1} are missing before ${path}`;
      findings.push({ severity: 'damage', code: 'hole', message, path, index: next });
      missing.push({ from: next, to: file.file - 1 });
    }
    if (file.file < next && position > 0) {
      const message = `${path} starts at entry ${file.file}, but the previous file contains this entry too`;
      findings.push({ severity: 'damage', code: 'overlap', message, path, index: file.file });
    }
    findings.push(
      ...checkFile(file, path, following === undefined && file.file >= first, suspects.has(file.file)),
    );
    const end = file.last;
    const from = Math.max(first, file.file);
    if (suspects.has(file.file)) missing.push({ from, to: end });
    else for (const gap of findGaps(file, from, end)) missing.push(gap);
    next = Math.max(next, end + 1);
  }
  return { missing: missing.filter(({ from, to }) => from <= to), suspects, first, last: next - 1 };
}

function checkFile(file: FileReport, path: string, mayBeTorn: boolean, suspect: boolean): WalFinding[] {
  const { end } = file;
  if (end.kind === 'torn' && mayBeTorn) {
    const message = `${path}: the end of the log ${end.reason}. It was never acknowledged, and the next start removes it`;
    return [{ severity: 'note', code: 'tornTailDropped', message, path }];
  }
  if (end.kind !== 'whole') {
    const { line, index, reason } = end;
    const message = `${path}, line ${line}: the line ${reason}`;
    return [{ severity: 'damage', code: 'corrupt', message, path, line, index }];
  }
  if (!suspect) return [];
  const message = `${path}, line 1: the file does not fit the files before and after it. It may belong to another log`;
  return [{ severity: 'damage', code: 'corrupt', message, path, line: 1, index: file.file }];
}

export function countEntries(file: FileReport): number {
  return file.intact.reduce((count, { from, to }) => count + to - from + 1, 0);
}

/**
 * Finds files that may belong to another log. If a file does not follow the previous one, the file that fits fewer of
 * its neighbors is suspect. If both fit equally many, both are suspect.
 */
function findSuspectFiles(
  files: readonly FileReport[],
  first: number,
  bounds: Bounds | undefined,
): ReadonlySet<number> {
  const links = files.map((file, position) => followsPrevious(files[position - 1], file, first, bounds));
  const goodLinks = (position: number): number =>
    Number(links[position] === true) + Number(links[position + 1] === true);
  const suspects = new Set<number>();
  for (const [position, file] of files.entries()) {
    if (links[position] !== false) continue;
    const before = files[position - 1];
    if (before === undefined) {
      suspects.add(file.file);
      continue;
    }
    const [mine, theirs] = [goodLinks(position), goodLinks(position - 1)];
    if (mine <= theirs) suspects.add(file.file);
    if (theirs <= mine) suspects.add(before.file);
  }
  return suspects;
}

/** Returns true if the file follows the previous one, or undefined if this is unknown. */
function followsPrevious(
  before: FileReport | undefined,
  file: FileReport,
  first: number,
  bounds: Bounds | undefined,
): boolean | undefined {
  if (file.chain === undefined) return undefined;
  if (before === undefined) {
    return file.file === first && bounds !== undefined
      ? file.chain.previous === bounds.compactedChecksum
      : undefined;
  }
  const adjacent = before.chain !== undefined && before.intact.at(-1)?.to === file.file - 1;
  return adjacent
    ? file.chain.previous === before.chain.last && file.chain.firstTerm >= before.chain.lastTerm
    : undefined;
}

/** Returns the entries between `from` and `to` that are not intact. */
function findGaps(file: FileReport, from: number, to: number): IndexRange[] {
  const gaps: IndexRange[] = [];
  let next = from;
  for (const range of file.intact) {
    if (range.from > next) gaps.push({ from: next, to: range.from - 1 });
    next = Math.max(next, range.to + 1);
  }
  if (next <= to) gaps.push({ from: next, to });
  return gaps;
}
