/** The little of tar that bundles use: regular files with short names. The library needs 10 µs per header. */

const BLOCK_BYTES = 512;
const [NAME_BYTES, SIZE_AT, CHECKSUM_AT, TYPE_AT] = [100, 124, 148, 156];
const REGULAR_FILE = 0x30;

const padded = (sizeBytes: number): number => Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;

/** Calls `found` with each regular file and the position of its header. The contents share the memory of the archive. */
export function readTar(tar: Buffer, found: (name: string, content: Buffer, at: number) => void): void {
  for (let at = 0; tar[at] !== 0;) {
    const fields = tar.toString('latin1', at, at + SIZE_AT + 12);
    const size = Number.parseInt(fields.slice(SIZE_AT), 8);
    const start = at + BLOCK_BYTES;
    if (!(size >= 0 && start + size <= tar.length)) throw new Error('the archive is damaged');
    const name = fields.slice(fields.startsWith('./') ? 2 : 0, Math.min(fields.indexOf('\0'), NAME_BYTES));
    if (tar[at + TYPE_AT] === REGULAR_FILE) found(name, tar.subarray(start, start + size), at);
    at = start + padded(size);
  }
}

/** Returns the blocks of one file. */
export function tarEntry(name: string, content: Buffer): readonly Buffer[] {
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, '0')}\0`;
  const header = Buffer.alloc(BLOCK_BYTES);
  const modeAndOwner = octal(0o600, 7) + octal(0, 7).repeat(2);
  header.write(name);
  header.write(`${modeAndOwner}${octal(content.length, 11)}${octal(Date.UTC(2000) / 1_000, 11)}`, NAME_BYTES);
  header.fill(' ', CHECKSUM_AT, TYPE_AT)[TYPE_AT] = REGULAR_FILE;
  header.write('ustar\u000000', 257);
  const checksum = header.reduce((sum, byte) => sum + byte);
  header.write(octal(checksum, 6), CHECKSUM_AT);
  return [header, content, Buffer.alloc(padded(content.length) - content.length)];
}
