/** Searches data directories and backups for a text, also in zstd and base64. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';

/** Returns the text of a file, and of all that is packed in it. */
function unpacked(bytes: Buffer, depth = 2): string {
  const texts = [bytes.toString('latin1')];
  const magic = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
  for (let at = bytes.indexOf(magic); at >= 0; at = bytes.indexOf(magic, at + 1))
    texts.push(unpacked(zstdDecompressSync(bytes.subarray(at)), depth));
  for (const [word] of depth === 0 ? [] : (texts[0]?.matchAll(/[A-Za-z0-9+/]{16,}/gu) ?? []))
    texts.push(unpacked(Buffer.from(word, 'base64'), depth - 1));
  return texts.join('\n');
}

export function filesWith(secret: string, ...directories: string[]): string[] {
  return directories
    .flatMap((directory) => readdirSync(directory, { recursive: true, withFileTypes: true }))
    .flatMap((item) => (item.isFile() ? join(item.parentPath, item.name) : []))
    .filter((path) => new RegExp(`${secret}|${btoa(secret)}`, 'u').test(unpacked(readFileSync(path))));
}
