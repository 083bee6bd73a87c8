/** Finds the test files. The directories in a file's path decide when it runs. */
import { globSync } from 'node:fs';
import { root } from '../lib/workspace.mjs';

/** `npm test` runs the quick tests, `.ci/run` adds `system` and `images`, and `pnpm test:long` runs the other two. */
export type Tier = 'quick' | 'system' | 'images' | 'long' | 'long-images';

/** Returns the paths of all test files, from the root of the repository. */
export function testFiles(): string[] {
  const places = ['{apps,packages}/*/test', 'scripts/test', 'tests/{test,system,long}'];
  const patterns = places.map((place) => `${place}/**/*.test.ts`);
  return globSync(patterns, { cwd: root }).sort();
}

export function tierOf(file: string): Tier {
  const isLong = file.includes('/long/');
  if (file.includes('/images/')) return isLong ? 'long-images' : 'images';
  if (isLong) return 'long';
  return file.includes('/system/') ? 'system' : 'quick';
}
