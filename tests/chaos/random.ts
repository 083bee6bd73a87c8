import { createHash } from 'node:crypto';

/** Returns numbers from 0 to below 1. */
export type Random = () => number;

/** The same seed gives the same numbers. */
export function seeded(seed: string): Random {
  let count = 0;
  return () => createHash('sha256').update(`${seed}/${count++}`).digest().readUInt32BE() / 2 ** 32;
}

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  const item = items[Math.floor(random() * items.length)];
  if (item === undefined) throw new Error('there is nothing to pick');
  return item;
}
