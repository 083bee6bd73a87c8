import { globSync } from 'node:fs';
import { expect, it } from 'vitest';
import { TIERS } from '../lib/test-tiers.ts';
import { root } from '../lib/workspace.mjs';

const [quick = [], ...others] = TIERS.map(({ include, exclude }) =>
  globSync(include, { cwd: root, exclude }),
);

it('every test file is in exactly one tier', () => {
  const all = globSync('{apps,packages,scripts,tests}/**/*.test.ts', {
    cwd: root,
    exclude: ['**/node_modules'],
  });
  expect([...quick, ...others.flat()].sort()).toEqual(all.sort());
});

it('every package has quick tests', () => {
  const manifests = globSync('packages/*/package.json', { cwd: root });
  const folders = [...manifests.map((path) => path.replace('package.json', '')), 'apps/journal-server/'];
  expect(folders.filter((folder) => !quick.some((file) => file.startsWith(folder)))).toEqual([]);
});
