/** Reads and writes DER, the binary format of certificates. */

/** A value with its header. */
export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  /** The header and the content. */
  readonly bytes: Buffer;
}

export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Encodes a value. */
export function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const size = content.length;
  const header = size < 0x80 ? [tag, size] : [tag, 0x82, size >> 8, size & 0xff];
  if (size >= 0x80 && size <= 0xff) header.splice(1, 3, 0x81, size);
  if (size > 0xffff) throw new Error('assertion failed: a value in a certificate has at most 64 KiB');
  return Buffer.concat([Buffer.from(header), content]);
}

/** Reads all values in some bytes. @throws Error if they are not DER */
export function readDer(bytes: Buffer): readonly DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes.readUInt8(at);
    const first = bytes.readUInt8(at + 1);
    const sizeLength = first < 0x80 ? 0 : first & 0x7f;
    if (sizeLength > 2 || first === 0x80) throw new Error('a value is too long');
    const start = at + 2 + sizeLength;
    const end = start + (sizeLength === 0 ? first : bytes.readUIntBE(at + 2, sizeLength));
    if (end > bytes.length) throw new Error('a value is incomplete');
    values.push({ tag, content: bytes.subarray(start, end), bytes: bytes.subarray(at, end) });
    at = end;
  }
  return values;
}
