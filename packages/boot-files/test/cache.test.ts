import { expect, it } from 'vitest';
import { Cache } from '../src/cache.ts';

it('forgets the least recently used values, by their present sizes', () => {
  const cache = new Cache(3_500_000);
  const use = (keys: string) => Array.from(keys, (key) => cache.get(key, () => ({ sizeBytes: 1_000_000 })));
  const kept = () => ['a', 'b', 'c', 'd', 'e', 'f'].filter((key) => cache.find(key)).join('');
  use('abcdae');
  expect([kept(), cache.builds]).toEqual(['acde', 5]);
  for (const value of use('c')) value.sizeBytes *= 2;
  use('f');
  expect(kept()).toBe('cef');
});
