import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../lib/workspace.mjs';
import { filesOfPackage, filesOfWorkspace } from '../testing/suite-files.ts';

const files = await filesOfWorkspace();

it('every test file is in a suite', () => {
  const exclude = ['**/node_modules'];
  const all = globSync('{apps,packages,scripts,tests}/**/*.test.ts', { cwd: root, exclude });
  expect([...files.keys()].sort()).toEqual(all.sort());
});

it.each(globSync(['{apps,packages}/*/package.json', 'tests/package.json'], { cwd: root }).map(dirname))(
  '%s has quick tests, and the usual scripts',
  (directory) => {
    const suites = [...files].filter(([file]) => file.startsWith(`${directory}/`)).map(([, suite]) => suite);
    expect(suites).toContain('quick');
    const { scripts } = JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8')) as {
      scripts: object;
    };
    expect(Object.keys(scripts)).toEqual(
      expect.arrayContaining(['build', 'test', 'lint', 'typecheck', 'format']),
    );
    expect('test:system' in scripts).toBe(suites.some((suite) => suite.startsWith('system-')));
  },
);

it('the first matching rule decides, and a rule without a file is an error', () => {
  const scripts = join(root, 'scripts');
  const assigned = filesOfPackage(scripts, { images: ['tour'], upgrade: ['t*'] });
  expect(['tour', 'test-tiers', 'fuzz'].map((name) => assigned.get(`scripts/test/${name}.test.ts`))).toEqual([
    'images',
    'upgrade',
    'quick',
  ]);
  expect(() => filesOfPackage(scripts, { images: ['renamed'] })).toThrow('no test file matches renamed');
});
