/** Searches answers, logs, disks and backups for the markers of secrets. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { constants, inflateRawSync, zstdDecompressSync } from 'node:zlib';
import { markersIn } from '../names.ts';
import { demand, type Ledger } from './ledger.ts';

const PACKINGS: readonly (readonly [magic: Buffer, unpack: (bytes: Buffer) => Buffer])[] = [
  [Buffer.of(0x28, 0xb5, 0x2f, 0xfd), (bytes) => zstdDecompressSync(bytes)],
  [
    Buffer.of(0x1f, 0x8b, 8, 0),
    (bytes) => inflateRawSync(bytes.subarray(10), { finishFlush: constants.Z_SYNC_FLUSH }),
  ],
];

function attempt<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Returns the markers in these bytes, also inside zstd, gzip, base64 and hexadecimal digits. */
export function hiddenMarkers(bytes: Buffer, depth = 4): readonly string[] {
  const text = bytes.toString('latin1');
  if (depth === 0 || text === '') return markersIn(text);
  const inner: Buffer[] = [];
  for (const [magic, unpack] of PACKINGS)
    for (let at = bytes.indexOf(magic); at >= 0; at = bytes.indexOf(magic, at + 1))
      inner.push(attempt(() => unpack(bytes.subarray(at))) ?? Buffer.of());
  const words = [...new Set(text.match(/[A-Za-z0-9+/]{16,}/gu))];
  inner.push(
    Buffer.concat(words.map((word) => Buffer.from(word, /^[\da-f]+$/u.test(word) ? 'hex' : 'base64'))),
  );
  return [...markersIn(text), ...inner.flatMap((each) => hiddenMarkers(each, depth - 1))];
}

/** Returns undefined for a file that a member has just deleted. */
export const bytesOf = (path: string): Buffer | undefined => attempt(() => readFileSync(path));

export const filesIn = (folder: string): readonly string[] =>
  (attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [])
    .flatMap((item) =>
      item.isDirectory() ? filesIn(join(folder, item.name)) : item.isFile() ? join(folder, item.name) : [],
    )
    .sort();

export function checkPublic(ledger: Ledger, place: string, data: string | Buffer): void {
  if (ledger.secrets.size === 0) return;
  const found = hiddenMarkers(Buffer.from(data)).find((marker) => ledger.secrets.has(marker));
  demand(found === undefined, `a secret is in ${place}: ${found ?? ''}`);
  ledger.count('texts without secrets');
}

export function checkFiles(
  ledger: Ledger,
  place: string,
  paths: readonly string[],
  forbidden: readonly string[],
): void {
  if (forbidden.length === 0) return;
  for (const path of paths) {
    const found = hiddenMarkers(bytesOf(path) ?? Buffer.of()).find((marker) => forbidden.includes(marker));
    demand(found === undefined, `a secret or erased content is in ${place}: ${found ?? ''} in ${path}`);
  }
  ledger.count(`searches of ${place}`);
}
