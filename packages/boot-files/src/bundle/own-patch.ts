/**
 * Shortens the end of a bundle, which only one node gets. No member keeps the old one. Instead, the node sends a checksum of each
 * piece that it has, as in rsync. Members and nodes must cut alike, so another way to cut needs another HTTP header.
 */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';

const BLOCK_BYTES = 512;
const SIZE_AT = 124;
const PIECE_BYTES_MIN = 24;
const PIECES_PER_CONTENT = 16;
const LONG_BYTES_MIN = 4 * 1024;
const DIGEST_LENGTH = 22;
/** Comparing more would hold up other requests. */
const TAR_BYTES_MAX = 4 * 1024 * 1024;
const NEW_BYTES_MAX = 256 * 1024;

/** New bytes in Latin-1, or a range of old pieces. */
type Step = string | [start: number, end: number];

const digestOf = (tar: Uint8Array): string => hash('sha256', tar, 'base64url').slice(0, DIGEST_LENGTH);

const cutByWidth = (body: Buffer, from: number, width: number): number => body.indexOf(10, from + width) + 1;

/** The checksum of a line decides whether it ends a piece, so a new line does not move the later cuts. Returns 0 at the end. */
function cutByText(body: Buffer, from: number, width: number): number {
  for (let start = cutByWidth(body, from, width / 4), end; start > 0; start = end) {
    end = body.indexOf(10, start) + 1;
    if (crc32(body.subarray(start, end)) % (width / 2) < end - start) return end;
  }
  return 0;
}

/** Cuts a tar at its entries and lines. A long content has several lines per piece, and a short one is a single piece. */
function piecesOf(tar: Buffer): readonly Buffer[] {
  const cuts = [0];
  for (let at = 0; (tar[at] ?? 0) !== 0; cuts.push(at)) {
    const size = Number.parseInt(tar.toString('latin1', at + SIZE_AT, at + SIZE_AT + 12), 8);
    const isContent = tar.toString('latin1', at, at + 8) === 'content/';
    const start = at + BLOCK_BYTES;
    at = start + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
    if (isContent && size < BLOCK_BYTES) continue;
    const width = isContent ? 2 ** Math.floor(Math.log2(size)) / PIECES_PER_CONTENT : PIECE_BYTES_MIN;
    const body = tar.subarray(start, start + size);
    cuts.push(start);
    const next = isContent && size >= LONG_BYTES_MIN ? cutByText : cutByWidth;
    for (let end = 0; (end = next(body, end, width)) > 0;) cuts.push(start + end);
  }
  return cuts.map((cut, at) => tar.subarray(cut, cuts[at + 1]));
}

/** Returns the value of the HTTP header `pact-pieces`. Any beginning of it is valid too. */
export function checksumsOfPieces(old: Buffer): string {
  const pieces = piecesOf(old);
  const sums = Buffer.alloc(4 * pieces.length);
  pieces.forEach((piece, at) => sums.writeUInt32BE(crc32(piece), 4 * at));
  return sums.toString('base64url');
}

/** Returns undefined if the tar is better sent whole. */
export function makeOwnPatch(tar: Uint8Array, checksums: string): Buffer | undefined {
  if (tar.length > TAR_BYTES_MAX) return undefined;
  const bytes = Buffer.from(checksums, 'base64url');
  const sums = Array.from({ length: bytes.length >> 2 }, (_, at) => bytes.readUInt32BE(4 * at));
  const places = new Map(sums.map((sum, at) => [sum, at]));
  const steps: Step[] = [];
  let room = Math.min(NEW_BYTES_MAX, tar.length * 0.75);
  for (const piece of piecesOf(Buffer.from(tar.buffer, tar.byteOffset, tar.length))) {
    const [sum, last] = [crc32(piece), steps.at(-1)];
    const at = places.get(sum);
    if (typeof last === 'object' && sums[last[1]] === sum) last[1] += 1;
    else if (at !== undefined) steps.push([at, at + 1]);
    else if ((room -= piece.length) < 0) return undefined;
    else steps.push(piece.toString('latin1'));
  }
  return Buffer.from(JSON.stringify([digestOf(tar), ...steps]), 'latin1');
}

/** Returns the new tar. Throws if it has a wrong hash, such as after two pieces had the same checksum. */
export function applyOwnPatch(old: Buffer, patch: Buffer): Buffer {
  const pieces = piecesOf(old);
  const [digest, ...steps] = JSON.parse(patch.toString('latin1')) as readonly Step[];
  const tar = Buffer.concat(
    steps.flatMap((step) => (typeof step === 'string' ? Buffer.from(step, 'latin1') : pieces.slice(...step))),
  );
  if (digestOf(tar) !== digest) throw new Error('the result has a wrong hash');
  return tar;
}
