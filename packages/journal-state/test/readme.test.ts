import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const packageRoot = join(import.meta.dirname, '..');

it('the example in the README works', async () => {
  const readme = readFileSync(join(packageRoot, 'README.md'), 'utf8');
  const example = /```ts\n(import[\s\S]*?)\n```/.exec(readme)?.[1];
  if (example === undefined) throw new Error('the README has no example that starts with imports');
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--conditions=@pact-journal/source', '--input-type=module-typescript', '--eval', example],
    { cwd: packageRoot },
  );
  expect(stdout).toBe(
    'now 10\nas of entry 2 60\nnode n17 kernel.panic 5\nnode n17 vm.swappiness 1\n0 1 2 3\n',
  );
});

it('the test in the README is config.test.ts', () => {
  const test = readFileSync(join(import.meta.dirname, 'config.test.ts'), 'utf8');
  expect(readFileSync(join(packageRoot, 'README.md'), 'utf8')).toContain(`\`\`\`ts\n${test}\`\`\``);
});
