/** Generates the disks that could result from a power failure. */
import type { Fate, MemoryDisk } from './memory-disk.ts';

/** Limits the number of disks that are tried for one power failure. */
export interface CrashImageOptions {
  /** Number of bytes at which an unfinished write is torn, including the first and the last one. Infinity for all. */
  readonly cutsPerWrite: number;
  /** Maximum number of combinations of unsynced operations. If there are more, a sample is used. */
  readonly combinationsMax: number;
}

const SECTOR_SIZE_BYTES = 512;

/** Generates the same pseudorandom numbers every time (xorshift32). */
function* randomBits(seed: number): Generator<number, never> {
  let state = seed | 1;
  for (;;) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    yield state >>> 0;
  }
}

/** Returns `count` evenly distributed offsets in a write of `size` bytes. */
function cuts(size: number, count: number): readonly number[] {
  const wanted = Math.min(count, size - 1);
  const places = new Set<number>();
  for (let step = 0; step < wanted; step++) {
    places.add(wanted === 1 ? size - 1 : 1 + Math.round((step * (size - 2)) / (wanted - 1)));
  }
  return [...places];
}

/**
 * Yields disks with the first N unsynced operations, for every N, and with the next write torn at several offsets. Then
 * it yields other combinations of the operations, and writes without their first sectors.
 */
export function* crashImages(disk: MemoryDisk, options: CrashImageOptions): Generator<MemoryDisk> {
  const sizes = disk.pendingSizes();
  for (let kept = 0; kept <= sizes.length; kept++) {
    const before: Fate[] = sizes.slice(0, kept).map(() => 'kept');
    yield disk.afterPowerCut(before);
    const size = sizes[kept] ?? 0;
    for (const to of cuts(size, options.cutsPerWrite)) yield disk.afterPowerCut([...before, { from: 0, to }]);
  }
  yield* combinations(disk, sizes.length, options.combinationsMax);
  for (const [position, size] of sizes.entries()) {
    for (let from = SECTOR_SIZE_BYTES; from < size; from += SECTOR_SIZE_BYTES) {
      const fates: Fate[] = sizes.map(() => 'kept');
      fates[position] = { from, to: size };
      yield disk.afterPowerCut(fates);
    }
  }
}

function* combinations(disk: MemoryDisk, count: number, most: number): Generator<MemoryDisk> {
  const fatesOf = (bits: number): Fate[] =>
    Array.from({ length: count }, (_, position): Fate => ((bits >>> position) & 1 ? 'kept' : 'lost'));
  if (2 ** count <= most) {
    for (let bits = 0; bits < 2 ** count; bits++) yield disk.afterPowerCut(fatesOf(bits));
    return;
  }
  const bits = randomBits(count);
  for (let taken = 0; taken < most; taken++) yield disk.afterPowerCut(fatesOf(bits.next().value));
}
