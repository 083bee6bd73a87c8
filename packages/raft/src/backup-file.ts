/**
 * The state of a group in one file. After the line `pact-raft backup 1 INDEX TERM`, each part has a letter, its length in
 * four bytes, and its data: `s` is the key of a section, `r` a record of it, and the last one, `h`, the SHA-256 of all bytes
 * before its letter.
 */
import { createHash, randomUUID } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RaftError, toLogIndex, toTerm } from '@pact-journal/raft-core';
import type { EntryId, SnapshotContent, SnapshotSection, SnapshotStore } from '@pact-journal/raft-core';
import { syncDirectory } from '@pact-journal/utilities/internal/system';
import { describeFailure } from './calls/waiting.ts';
import { refuse } from './checks.ts';

type Sections = ReturnType<SnapshotStore['load']>;

interface Part {
  readonly letter: string;
  /** With its letter and its length. */
  readonly bytes: Buffer;
  readonly end: number;
}

const VERSION = 1;
const HEAD_BYTES = 5;
const BLOCK_BYTES = 256 * 1024;

function partOf(letter: string, data: Uint8Array): Buffer {
  const part = Buffer.allocUnsafe(HEAD_BYTES + data.length);
  part.writeUInt32BE(data.length, part.write(letter));
  part.set(data, HEAD_BYTES);
  return part;
}

async function* blocksOf({ index, term }: EntryId, sections: Sections): AsyncIterable<Buffer> {
  const hash = createHash('sha256');
  const parts: Buffer[] = [Buffer.from(`pact-raft backup ${VERSION} ${index} ${term}\n`)];
  let size = 0;
  const block = (): Buffer => {
    const bytes = Buffer.concat(parts.splice(0));
    hash.update(bytes);
    size = 0;
    return bytes;
  };
  for await (const { key, records } of sections) {
    parts.push(partOf('s', Buffer.from(key)));
    for await (const record of records) {
      parts.push(partOf('r', record));
      if ((size += HEAD_BYTES + record.length) >= BLOCK_BYTES) yield block();
    }
  }
  yield block();
  yield partOf('h', hash.digest());
}

/** The file is durable when this resolves. An earlier one stays until then. Only its owner can read it. */
export async function writeBackup(
  file: string,
  position: EntryId,
  sections: Sections,
  signal: AbortSignal | undefined,
): Promise<void> {
  const temporary = `${file}.${randomUUID()}.tmp`;
  try {
    const handle = await open(temporary, 'wx', 0o600);
    try {
      await writeFile(handle, blocksOf(position, sections), { signal });
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, file);
    await syncDirectory(dirname(file));
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    signal?.throwIfAborted();
    throw new RaftError('storageFailed', `writing the backup ${file}: ${describeFailure(error)}`, error);
  }
}

/** Ends before a part that is cut short. */
function* partsOf(descriptor: number, start: number): Generator<Part> {
  const { size } = fstatSync(descriptor);
  let [block, blockStart] = [Buffer.alloc(0), start];
  const read = (from: number, length: number): Buffer => {
    if (from + length > blockStart + block.length) {
      [block, blockStart] = [Buffer.alloc(Math.max(length, BLOCK_BYTES)), from];
      readSync(descriptor, block, 0, block.length, from);
    }
    return block.subarray(from - blockStart, from - blockStart + length);
  };
  for (let at = start; at + HEAD_BYTES <= size;) {
    const length = HEAD_BYTES + read(at, HEAD_BYTES).readUInt32BE(1);
    if (at + length > size) return;
    const bytes = read(at, length);
    yield { letter: bytes.toString('latin1', 0, 1), bytes, end: (at += length) };
  }
}

async function verify(descriptor: number): Promise<EntryId & Pick<SnapshotContent, 'sections'>> {
  const start = Buffer.alloc(80);
  readSync(descriptor, start, 0, start.length, 0);
  const [line, version, index, term] =
    /^pact-raft backup (\d+) (\d{1,16}) (\d{1,16})\n/u.exec(start.toString('latin1')) ?? [];
  if (line === undefined) throw new Error('it was not written by backup()');
  if (Number(version) !== VERSION) throw new Error('a newer version has written it; upgrade this one');
  const hash = createHash('sha256').update(line);
  const sections: SnapshotSection[] = [];
  let pauseAt = BLOCK_BYTES;
  for (const { letter, bytes, end } of partsOf(descriptor, line.length)) {
    if (letter === 'h') {
      if (!hash.digest().equals(bytes.subarray(HEAD_BYTES))) break;
      return { index: toLogIndex(Number(index)), term: toTerm(Number(term)), sections };
    }
    hash.update(bytes);
    if (letter === 's')
      sections.push({
        key: bytes.toString('utf8', HEAD_BYTES),
        sealed: false,
        *records() {
          for (const part of partsOf(descriptor, end)) {
            if (part.letter !== 'r') return;
            yield part.bytes.subarray(HEAD_BYTES);
          }
        },
      });
    if (end > pauseAt) pauseAt = await nextTurn(end + BLOCK_BYTES);
  }
  throw new Error('it is damaged or cut short; use another backup');
}

/** Checks the whole file, and then reads its records on demand. Throws `invalidArgument`. */
export async function readBackup(file: string): Promise<EntryId & SnapshotContent> {
  let descriptor: number | undefined;
  const release = (): void => void (descriptor !== undefined && closeSync(descriptor));
  try {
    descriptor = openSync(file, 'r');
    return { ...(await verify(descriptor)), release };
  } catch (error) {
    release();
    return refuse('restoreFrom', `cannot use ${file}: ${describeFailure(error)}`);
  }
}
