/** The file with the bytecode of the program: a checksum, and then the code cache of V8. */
import { crc32 } from 'node:zlib';

export const BYTECODE_FILE = 'pact-node.bytecode';

export const wrapped = (source: Buffer): string => `(function(require){${source.toString()}\n})`;

/** V8 checks only the length of the source, and can crash on damaged or foreign bytecode. */
export function checksumOf(source: Buffer, bytecode: Buffer): Buffer {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(bytecode, crc32(source, crc32(process.arch + process.version))));
  return checksum;
}
