/** Encodes an archive as lines of Base64 inside a JSON string. Nodes share the encoding of the large pieces. */

/** The bytes in a line of 4,000 characters. */
const LINE_BYTES = 3_000;
const SHARED_BYTES_MIN = 4_096;

/** By a piece, and by the number of its first bytes that complete a group of three. */
const encoded = new WeakMap<Uint8Array, (Buffer | undefined)[]>();

/** Each line ends with an escaped line break. Only the last one can have padding. */
export function base64Lines(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  const lines: Uint8Array[] = [];
  let pending: Uint8Array[] = [];
  for (const piece of pieces) {
    if (piece.length < SHARED_BYTES_MIN) {
      pending.push(piece);
      continue;
    }
    const start = (3 - (pending.reduce((size, { length }) => size + length, 0) % 3)) % 3;
    const end = piece.length - ((piece.length - start) % 3);
    const known = encoded.get(piece) ?? [];
    encoded.set(piece, known);
    const middle = (known[start] ??= linesOf([piece.subarray(start, end)]));
    lines.push(linesOf([...pending, piece.subarray(0, start)]), middle);
    pending = [piece.subarray(end)];
  }
  return [...lines, linesOf(pending)];
}

function linesOf(pieces: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat(pieces);
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += LINE_BYTES)
    lines.push(bytes.toString('base64', at, at + LINE_BYTES), '\\n');
  return Buffer.from(lines.join(''), 'latin1');
}
