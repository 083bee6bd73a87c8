/** Compares two contents line by line. The work and the result are limited, because a file can have megabytes. */
import { isUtf8 } from 'node:buffer';
import { structuredPatch, type StructuredPatchHunk } from 'diff';
import type { ItemEffect } from '@pact-journal/journal-state/internal/effect';

const CONTEXT_LINES = 3;
/** For the part between the first and the last difference. */
const COMPARED_BYTES_MAX = 1024 * 1024;
/** The work of the library grows with the square of this number. */
const EDITS_MAX = 500;
const DIFF_MS_MAX = 50;
const SHOWN_BYTES_MAX = 256 * 1024;
const CHUNK_BYTES = 4096;
const NEWLINE = 0x0a;

export function lineDiff(from: Uint8Array, to: Uint8Array): Pick<ItemEffect, 'diff' | 'note'> {
  const [before, after] = [bufferOf(from), bufferOf(to)];
  if (before.equals(after)) return {};
  const sizes = `${String(before.length)} -> ${String(after.length)} bytes`;
  if (![before, after].every((content) => isUtf8(content) && !content.includes(0)))
    return { note: `binary content, ${sizes}` };
  const { start, tail } = commonEnds(before, after);
  if (Math.max(before.length, after.length) - start - tail > COMPARED_BYTES_MAX)
    return { note: `too large to compare, ${sizes}` };
  const [old = '', now = ''] = [before, after].map((content) =>
    content.toString('utf8', start, content.length - tail),
  );
  const limits = { context: CONTEXT_LINES, maxEditLength: EDITS_MAX, timeout: DIFF_MS_MAX };
  const isOneSided = old === '' || now === '';
  const found = isOneSided ? undefined : structuredPatch('', '', old, now, undefined, undefined, limits);
  const skipped = newlinesBefore(before, start);
  const lines = (found?.hunks ?? [replacement(old, now)]).flatMap((hunk) => [
    header(hunk, skipped),
    ...hunk.lines,
  ]);
  let size = 0;
  const cut = lines.findIndex((line) => (size += line.length + 1) > SHOWN_BYTES_MAX);
  if (cut >= 0)
    return {
      diff: lines.slice(0, cut),
      note: `too long: ${String(lines.length - cut)} more lines are not shown`,
    };
  return found === undefined && !isOneSided
    ? { diff: lines, note: 'too many differences to match the lines, so the whole part is shown as replaced' }
    : { diff: lines };
}

const bufferOf = ({ buffer, byteOffset, byteLength }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, byteLength);

/** Returns the bytes at the start and at the end that have only equal lines, without the lines for context. */
function commonEnds(a: Buffer, b: Buffer): { readonly start: number; readonly tail: number } {
  const shorter = Math.min(a.length, b.length);
  let [start, tail] = [0, 0];
  const isSameChunk = (inA: number, inB: number): boolean =>
    a.compare(b, inB, inB + CHUNK_BYTES, inA, inA + CHUNK_BYTES) === 0;
  while (start + CHUNK_BYTES <= shorter && isSameChunk(start, start)) start += CHUNK_BYTES;
  while (start < shorter && a[start] === b[start]) start += 1;
  for (
    let next = CHUNK_BYTES;
    start + next <= shorter && isSameChunk(a.length - next, b.length - next);
    next += CHUNK_BYTES
  )
    tail = next;
  while (start + tail < shorter && a[a.length - tail - 1] === b[b.length - tail - 1]) tail += 1;
  let [first, last] = [start, a.length - tail];
  for (let line = 0; line <= CONTEXT_LINES; line += 1) {
    first = first <= 0 ? -1 : a.lastIndexOf(NEWLINE, first - 1);
    last = a.indexOf(NEWLINE, last) + 1 || a.length;
  }
  return { start: first + 1, tail: a.length - last };
}

function newlinesBefore(content: Buffer, end: number): number {
  let count = 0;
  for (let at = content.indexOf(NEWLINE); at >= 0 && at < end; at = content.indexOf(NEWLINE, at + 1))
    count += 1;
  return count;
}

function replacement(old: string, now: string): StructuredPatchHunk {
  const linesOf = (text: string): readonly string[] =>
    text === '' ? [] : text.replace(/\n$/u, '').split('\n');
  const signed = (sign: string, text: string): readonly string[] => [
    ...linesOf(text).map((line) => sign + line),
    ...(text === '' || text.endsWith('\n') ? [] : ['\\ No newline at end of file']),
  ];
  const lines = [...signed('-', old), ...signed('+', now)];
  return { oldStart: 1, oldLines: linesOf(old).length, newStart: 1, newLines: linesOf(now).length, lines };
}

function header({ oldStart, oldLines, newStart, newLines }: StructuredPatchHunk, skipped: number): string {
  const range = (first: number, count: number): string =>
    `${String(skipped + first - (count === 0 ? 1 : 0))},${String(count)}`;
  return `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@`;
}
