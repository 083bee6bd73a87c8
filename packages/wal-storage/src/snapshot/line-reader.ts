/** Reads a file line by line. It keeps at most one line and one buffer in memory. */
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import type { OpenFile } from '../fs/file-system.ts';

const READ_SIZE_BYTES = 256 * 1024;

export interface Line {
  /** Without the newline. */
  readonly bytes: Uint8Array;
  readonly offset: number;
}

/**
 * Yields the lines in `[from, to)` of the file, except for an incomplete last line. `onBytes` is called with all bytes
 * that were read, in order.
 */
export async function* readLines(
  file: OpenFile,
  from: number,
  to: number,
  onBytes?: (bytes: Uint8Array) => void,
): AsyncGenerator<Line> {
  const slicer = new TimeSlicer();
  /** The start of the current line, if it continues in the next buffer. */
  let lineStart: Buffer[] = [];
  let lineOffset = from;
  for (let position = from; position < to;) {
    const into = Buffer.allocUnsafe(Math.min(READ_SIZE_BYTES, to - position));
    const count = await file.read(into, position);
    if (count === 0) return;
    const bytes = into.subarray(0, count);
    onBytes?.(bytes);
    position += count;
    let start = 0;
    for (let end = bytes.indexOf(0x0a); end >= 0; end = bytes.indexOf(0x0a, start)) {
      const rest = bytes.subarray(start, end);
      const line = lineStart.length === 0 ? rest : Buffer.concat([...lineStart, rest]);
      lineStart = [];
      yield { bytes: line, offset: lineOffset };
      lineOffset += line.length + 1;
      start = end + 1;
    }
    if (start < count) lineStart.push(bytes.subarray(start));
    await slicer.pause();
  }
}
