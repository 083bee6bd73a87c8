import { createHash, randomBytes } from 'node:crypto';
import zlib from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { builtInZstd } from '../../src/built-in.ts';
import { loadZstd, requireBinding } from '../../src/load.ts';
import { nativeZstd } from '../../src/native.ts';
import type { Zstd } from '../../src/zstd.ts';

const MIB = 1024 * 1024;
const { constants } = zlib;

const builtIn = builtInZstd(zlib);
const native = loadNative();
const implementations = native === undefined ? [builtIn] : [native, builtIn];

function loadNative(): Zstd | undefined {
  try {
    return nativeZstd(requireBinding());
  } catch {
    return undefined;
  }
}

it('uses zstd-napi if its binary is there', (context) => {
  const reason =
    'no test of zstd-napi ran: apt-get install g++ make python3, then node scripts/build-native.mjs';
  if (native === undefined) context.skip(reason);
  expect(loadZstd().implementation).toBe('zstd-napi');
});

const hashOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** Returns text that compresses to a quarter, as journal entries do. */
function text(sizeBytes: number): Buffer {
  const content = Buffer.alloc(sizeBytes);
  for (let at = 0, line = 0; at < sizeBytes; line += 1) {
    const value = createHash('sha1').update(String(line)).digest('hex');
    at += content.write(`{"key":"/etc/key-${(line * 7919) % 100_003}","value":"${value}"}\n`, at);
  }
  return content;
}

const SIZES = [0, 1, 255, 256, 5_000, 65_792, 262_144, 262_145, MIB, 3 * MIB, 9 * MIB];
const pause = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe.each(SIZES)('%d bytes', (sizeBytes) => {
  const content = text(sizeBytes);

  it('can be read by each implementation, whichever wrote them', async () => {
    for (const writer of implementations) {
      const chunk = await writer.createChunkCompressor().compress(content, pause);
      for (const data of [writer.compress(content), chunk]) {
        for (const reader of implementations) {
          expect(reader.decompress(data, sizeBytes).equals(content)).toBe(true);
          expect(reader.createDecompressor().decompress(data, sizeBytes).equals(content)).toBe(true);
        }
      }
    }
  });

  it('are compressed to the same bytes by the same version of zstd', async (context) => {
    if (native !== undefined && requireBinding().versionString() !== process.versions['zstd'])
      context.skip('zstd-napi and this Node have different versions of zstd');
    const frames = implementations.map((zstd) => hashOf(zstd.compress(content)));
    expect(new Set(frames).size).toBe(1);
    const chunks = new Set<string>();
    for (const zstd of implementations)
      chunks.add(hashOf(await zstd.createChunkCompressor().compress(content, pause)));
    expect(chunks.size).toBe(1);
  });
});

/** Compresses without stating the size; `windowLog` as asked for, also if the content is small. */
async function streamed(content: Uint8Array, windowLog = 20): Promise<Buffer> {
  const stream = zlib.createZstdCompress({ params: { [constants.ZSTD_c_windowLog]: windowLog } });
  stream.write(content);
  stream.end();
  const pieces: Buffer[] = [];
  for await (const piece of stream as AsyncIterable<Buffer>) pieces.push(piece);
  return Buffer.concat(pieces);
}

const content = text(300_000);
const frame = zlib.zstdCompressSync(content, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
const empty = zlib.zstdCompressSync(Buffer.alloc(0));
const skippable = Buffer.from([0x53, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 1, 1]);
const flipped = (at: number): Buffer => {
  const copy = Buffer.from(frame);
  copy[at] = (copy[at] ?? 0) ^ 0x10;
  return copy;
};
const corrupt = expect.objectContaining({ name: 'ZstdError', code: 'corrupt' });
const tooLarge = expect.objectContaining({ name: 'ZstdError', code: 'tooLarge' });

describe.each(implementations)('$implementation', (zstd) => {
  it.for([
    ['no data', Buffer.alloc(0)],
    ['something else', randomBytes(1_000)],
    ['a header that is cut off', frame.subarray(0, 5)],
    ['a frame that is cut off in a block', frame.subarray(0, 40_000)],
    ['a frame without its last byte', frame.subarray(0, -1)],
    ['a flipped bit in a block', flipped(20_000)],
    ['a flipped bit in the checksum', flipped(frame.length - 1)],
    ['another size than stated', flipped(7)],
    ['trailing bytes', Buffer.concat([frame, Buffer.from('xx')])],
    ['trailing zeros', Buffer.concat([frame, Buffer.alloc(100)])],
    ['a second frame that is cut off', Buffer.concat([frame, frame.subarray(0, -1)])],
    ['too many frames', Buffer.concat(Array.from({ length: 1_025 }, () => empty))],
  ] as const)('refuses %s', ([, data]) => {
    const decompressor = zstd.createDecompressor();
    expect(() => zstd.decompress(data, 2 * MIB)).toThrow(corrupt);
    expect(() => decompressor.decompress(data, 2 * MIB)).toThrow(corrupt);
    expect(decompressor.decompress(frame, 2 * MIB).equals(content)).toBe(true); // it still works
  });

  it('refuses every length of a frame but the whole one', () => {
    const small = zstd.compress(text(300));
    for (let length = 0; length < small.length; length += 1)
      expect(() => zstd.decompress(small.subarray(0, length), 1_000)).toThrow(corrupt);
  });

  it('decompresses several frames, with and without a stated size, one after the other', async () => {
    const data = Buffer.concat([frame, skippable, await streamed(content), empty, frame]);
    const expected = Buffer.concat([content, content, content]);
    expect(zstd.decompress(data, 900_000).equals(expected)).toBe(true);
    expect(() => zstd.decompress(data, 899_999)).toThrow(tooLarge);
    expect(zstd.decompress(skippable, 0)).toHaveLength(0);
  });

  it('accepts content of exactly the allowed size, stated or not', async () => {
    for (const data of [frame, await streamed(content)]) {
      expect(zstd.decompress(data, 300_000).equals(content)).toBe(true);
      expect(() => zstd.decompress(data, 299_999)).toThrow(tooLarge);
      expect(() => zstd.decompress(data, 10)).toThrow(tooLarge);
      expect(() => zstd.decompress(data, 0)).toThrow(tooLarge);
    }
  });

  it('does not allocate memory for a bomb, whatever it says about its size', async () => {
    const zeros = Buffer.alloc(200 * MIB);
    const stated = zlib.zstdCompressSync(zeros);
    const many = Buffer.concat(
      Array.from({ length: 20 }, () => zlib.zstdCompressSync(zeros.subarray(0, MIB))),
    );
    const bombs = [stated, await streamed(zeros), many];
    const before = process.memoryUsage();
    for (const bomb of bombs) expect(() => zstd.decompress(bomb, 4 * MIB)).toThrow(tooLarge);
    const after = process.memoryUsage();
    expect(after.arrayBuffers - before.arrayBuffers).toBeLessThan(20 * MIB);
    expect(after.rss - before.rss).toBeLessThan(50 * MIB);
  });

  it('refuses a frame that needs a window of more than 64 MiB', async () => {
    expect(zstd.decompress(await streamed(content, 26), MIB).equals(content)).toBe(true);
    const needsMore = await streamed(content, 27);
    expect(() => zstd.decompress(needsMore, MIB)).toThrow(corrupt);
  });

  it('compresses a large chunk without keeping the event loop for long', async () => {
    let turns = 0;
    let done = false;
    const count = (): void => {
      turns += 1;
      if (!done) setImmediate(count);
    };
    setImmediate(count);
    await zstd.createChunkCompressor().compress(text(8 * MIB), pause);
    done = true;
    expect(turns).toBeGreaterThan(20);
  });

  it('gives memory that belongs to the caller, except where it says otherwise', async () => {
    const [first, second] = [zstd.compress(text(100)), zstd.compress(text(90))];
    expect(first.buffer.byteLength).toBe(first.length);
    expect(zstd.decompress(first, 100).equals(text(100))).toBe(true);
    expect(zstd.decompress(second, 100).equals(text(90))).toBe(true);
    const compressor = zstd.createChunkCompressor();
    const before = await compressor.compress(text(MIB), pause);
    const after = await compressor.compress(text(MIB), pause);
    expect(after.buffer).toBe(before.buffer);
    const decompressor = zstd.createDecompressor();
    expect(decompressor.decompress(after, MIB).buffer).toBe(decompressor.decompress(after, MIB).buffer);
  });
});
