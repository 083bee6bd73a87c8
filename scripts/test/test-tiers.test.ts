import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../lib/workspace.mjs';
import { testFiles, tierOf } from '../testing/tiers.ts';

const files = testFiles();

it('every test file is in a tier', () => {
  const exclude = ['**/node_modules'];
  const all = globSync('{apps,packages,scripts,tests}/**/*.test.ts', { cwd: root, exclude });
  expect(files).toEqual(all.sort());
});

it.each(globSync(['{apps,packages}/*/package.json', 'tests/package.json'], { cwd: root }).map(dirname))(
  '%s has quick tests, and the usual scripts',
  (directory) => {
    const tiers = files.filter((file) => file.startsWith(`${directory}/`)).map(tierOf);
    expect(tiers).toContain('quick');
    const { scripts } = JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8')) as {
      scripts: object;
    };
    expect(Object.keys(scripts)).toEqual(
      expect.arrayContaining(['build', 'test', 'lint', 'typecheck', 'format']),
    );
    expect('test:system' in scripts).toBe(tiers.includes('system'));
  },
);

it.each([
  ['packages/raft/test/system.test.ts', 'quick'],
  ['packages/raft/test/system/a.test.ts', 'system'],
  ['tests/system/auth/a.test.ts', 'system'],
  ['packages/raft/test/long/a.test.ts', 'long'],
  ['tests/long/auth/a.test.ts', 'long'],
  ['apps/pact-node/test/images/a.test.ts', 'images'],
  ['apps/pact-node/test/images/long/a.test.ts', 'long-images'],
])('%s is in the tier %s', (file, tier) => {
  expect(tierOf(file)).toBe(tier);
});
