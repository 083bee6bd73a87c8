/**
 * Snapshots can come from other members and backups. A damaged one must not make this process allocate too much memory.
 */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { DiskFileSystem } from '../src/index.ts';
import { ChunkReader } from '../src/snapshot/chunks.ts';
import { parseSealed } from '../src/snapshot/manifest.ts';
import { temporaryDirectory } from './temporary-directory.ts';

const MIB = 1024 * 1024;

it('refuses a chunk that is larger than its manifest says, without decompressing all of it', async () => {
  const bomb = zstdCompressSync(Buffer.alloc(300 * MIB));
  expect(bomb.length).toBeLessThan(100_000);
  const directory = temporaryDirectory();
  const sha256 = createHash('sha256').update(bomb).digest('hex');
  writeFileSync(join(directory, `${sha256}.jsonl.zst`), bomb);
  const chunk = { sha256, sizeBytes: bomb.length, rawSizeBytes: 1_000, records: 1 };
  const reader = new ChunkReader(new DiskFileSystem(), directory);
  const before = process.memoryUsage().arrayBuffers;
  await expect(reader.records(chunk, undefined, (lines) => lines)).rejects.toMatchObject({ code: 'corrupt' });
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(10 * MIB);
});

it.each(['size_bytes', 'raw_size_bytes'])('refuses a manifest with a chunk of 300 MiB in %s', (field) => {
  const chunk = { sha256: 'a'.repeat(64), size_bytes: 10, raw_size_bytes: 10, records: 1 };
  const sealed = (item: object): unknown => parseSealed({ kind: 'sealed', key: 'entries/0', chunks: [item] });
  expect(sealed(chunk)).toBeDefined();
  expect(sealed({ ...chunk, [field]: 300 * MIB })).toBeUndefined();
});
