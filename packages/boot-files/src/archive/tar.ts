import { LRUCache } from 'lru-cache';
import { Header } from 'tar/header';
import { Pax } from 'tar/pax';
import type { SystemFile } from '../system-file.ts';
import type { Container } from './container.ts';

const BLOCK_BYTES = 512;
/** The same time for all files, so that the bytes depend only on the content. tar warns about times close to 1970. */
const MODIFIED = new Date('2000-01-01T00:00:00Z');

const ZEROS = Buffer.alloc(2 * BLOCK_BYTES);
const PADDINGS = Array.from({ length: BLOCK_BYTES }, (_, rest) =>
  ZEROS.subarray(0, (BLOCK_BYTES - rest) % BLOCK_BYTES),
);

export const TAR: Container = {
  entries: (files) => {
    const pieces: Uint8Array[] = [];
    for (const file of files) {
      const { content } = file;
      if (content instanceof Uint8Array)
        pieces.push(headerOf(file, content.length), content, padding(content.length));
      else pieces.push(headerOf(file, 0));
    }
    return pieces;
  },
  frame: (path, mode, sizeBytes) => [headerOf({ path, mode, content: ZEROS }, sizeBytes), padding(sizeBytes)],
  end: ZEROS,
};

/** The library needs 10 µs for a header, so a path that fits in the name field is written into a copy of a recent one. */
const PLAIN_PATH = /^[ -~]{2,99}$/u;
const MODES = 0o10000;
const CHECKSUM_AT = 148;
const CHECKSUM_DIGITS = 6;

const recentHeaders = new LRUCache<string | number, { block: Buffer; checksum: number }>({ max: 1_000 });

function headerOf(file: SystemFile, size: number): Buffer {
  const { path, content, mode = 0o644, uid = 0, gid = 0 } = file;
  const name = 'directory' in content ? `${path.slice(1)}/` : path.slice(1);
  if (!(content instanceof Uint8Array) || !PLAIN_PATH.test(path)) return encodeHeader(file, name, size);
  const key = uid === 0 && gid === 0 ? size * MODES + mode : [mode, uid, gid, size].join();
  let recent = recentHeaders.get(key);
  if (recent === undefined) {
    const block = encodeHeader(file, 'x', size);
    const checksum = Number.parseInt(block.toString('latin1', CHECKSUM_AT, CHECKSUM_AT + CHECKSUM_DIGITS), 8);
    recent = { block, checksum: checksum - 'x'.charCodeAt(0) };
    recentHeaders.set(key, recent);
  }
  // A large owner needs an extended header, which contains the path.
  if (recent.block.length > BLOCK_BYTES) return encodeHeader(file, name, size);
  const block = Buffer.from(recent.block);
  let { checksum } = recent;
  for (let at = 0; at < name.length; at += 1) checksum += block[at] = name.charCodeAt(at);
  block.write(checksum.toString(8).padStart(CHECKSUM_DIGITS, '0'), CHECKSUM_AT, 'latin1');
  return block;
}

function encodeHeader(
  { content, mode = 0o644, uid = 0, gid = 0 }: SystemFile,
  path: string,
  size: number,
): Buffer {
  const type = content instanceof Uint8Array ? 'File' : 'link' in content ? 'SymbolicLink' : 'Directory';
  const names = 'link' in content ? { path, linkpath: content.link } : { path };
  const header = new Header({ ...names, mode, uid, gid, size, type, mtime: MODIFIED });
  header.encode();
  const { block } = header;
  if (block === undefined) throw new Error('assertion failed: a header without a buffer makes one');
  return header.needPax ? Buffer.concat([new Pax(names).encode(), block]) : block;
}

const padding = (sizeBytes: number): Buffer => PADDINGS[sizeBytes % BLOCK_BYTES] ?? ZEROS;
