/**
 * Removes entries from the end of the log. `bounds.json` records the truncation first. So after a crash, the next start
 * finishes it before it reads the log.
 */
import { join } from 'node:path';
import { ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { walFileName } from '../layout.ts';
import { replaceFile } from '../meta/replace-file.ts';
import { encodeAppend, entryOf } from './line.ts';
import type { DecodedLine, PayloadFormat } from './line.ts';
import { FileBuffer, logDamage } from './recover.ts';
import { scanFile } from './scan.ts';

/** A log file without its last entries. */
export interface CutFile {
  readonly contents: readonly Uint8Array[];
  readonly sizeBytes: number;
  readonly lastChecksum: number;
  /** New offsets of the last entries, if only some entries of their append were removed. */
  readonly movedOffsets: readonly number[];
}

/**
 * Returns a log file without the entries from `from` on, or undefined if it has none of them. `file` is its first
 * entry.
 */
export function cutFile(
  fileSystem: FileSystem,
  path: string,
  file: number,
  from: number,
  payload: PayloadFormat,
  isPadded: boolean,
): CutFile | undefined {
  const bytes = new FileBuffer().read(fileSystem, path);
  const appends = scanFile(bytes, file);
  let end = 0;
  let last: DecodedLine | undefined;
  let step = appends.next();
  for (; step.done !== true; step = appends.next()) {
    const { lines } = step.value;
    const kept = lines.filter(({ index }) => index < from);
    if (kept.length < lines.length) {
      const whole = bytes.subarray(0, end);
      const lastChecksum = last?.checksum ?? 0;
      if (kept.length === 0) return { contents: [whole], sizeBytes: end, lastChecksum, movedOffsets: [] };
      const entries = kept.map((line) => entryOf(bytes, line));
      const encoded = encodeAppend(
        entries,
        kept[0]?.previousChecksum ?? 0,
        payload,
        end,
        undefined,
        isPadded,
      );
      return {
        contents: [whole, encoded.bytes],
        sizeBytes: end + encoded.bytes.length,
        lastChecksum: encoded.lastChecksum,
        movedOffsets: encoded.offsets,
      };
    }
    last = lines.at(-1);
    end = step.value.end;
  }
  const verdict = step.value;
  if (verdict.kind === 'damaged' && verdict.index < from) {
    const { line, index, reason } = verdict;
    throw logDamage('corrupt', `${path}, line ${line}: the line ${reason}`, { path, line, index });
  }
  return undefined;
}

/** Removes the entries from `from` on. Returns the files that remain. It can run again after a crash. */
export async function finishTruncation(
  fileSystem: FileSystem,
  directory: string,
  files: readonly number[],
  from: number,
  payload: PayloadFormat,
  isPadded: boolean,
): Promise<readonly number[]> {
  try {
    for (const file of files) if (file >= from) await fileSystem.remove(join(directory, walFileName(file)));
    await fileSystem.syncDirectory(directory);
    const remaining = files.filter((file) => file < from);
    const last = remaining.at(-1);
    if (last === undefined) return remaining;
    const name = walFileName(last);
    const cut = cutFile(fileSystem, join(directory, name), last, from, payload, isPadded);
    if (cut !== undefined) await replaceFile(fileSystem, directory, name, cut.contents);
    return remaining;
  } catch (error) {
    throw ioError(error, 'finishing a truncation of the log', directory);
  }
}
