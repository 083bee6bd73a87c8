import { expect, it } from 'vitest';
import { limitsByMemory } from '../../src/config/limit-settings.ts';

const GIB = 2 ** 30;

it.each([
  [GIB, 0, 0, 20_000, 32_768],
  [16 * GIB, 0, 0, 83_000, 103_750],
  [512 * GIB, 0, 0, 150_000, 187_500],
  [GIB, 40_000, 0, 40_000, 50_000],
  [16 * GIB, 5, 7, 5, 7],
])(
  'the limits follow the memory unless they are set: %d, %d, %d',
  (bytes, maxSubscribers, maxConnections, ...all) => {
    expect(Object.values(limitsByMemory({ maxSubscribers, maxConnections }, bytes))).toEqual(all);
  },
);
