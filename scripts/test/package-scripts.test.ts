import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../lib/workspace.mjs';

const manifests = globSync(['package.json', '{apps/*,packages/*,tests}/package.json'], { cwd: root });

// `pnpm -r` and `pnpm --filter` silently skip a package that lacks the script.
it.each(manifests)('%s has the usual commands', (file) => {
  const { scripts = {} } = JSON.parse(readFileSync(join(root, file), 'utf8')) as { scripts?: object };
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(['build', 'lint', 'typecheck', 'format']));
});
