import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

const packageRoot = join(import.meta.dirname, '..');
const release = join(packageRoot, '../../tests/system/stored/releases/2081ab1c.tar.gz');

it('the example in the README works', async () => {
  const readme = readFileSync(join(packageRoot, 'README.md'), 'utf8');
  const example = /```ts\n(import[\s\S]*?)\n```/.exec(readme)?.[1];
  if (example === undefined) throw new Error('the README has no example that starts with imports');
  const folder = mkdtempSync(join(tmpdir(), 'pact-readme-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  execFileSync('tar', ['-xzf', release, '-C', folder, 'backup']);
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--conditions=@pact-journal/source', '--input-type=module-typescript', '--eval', example],
    { cwd: packageRoot, env: { ...process.env, BACKUP_URL: join(folder, 'backup') } },
  );
  expect(stdout).toMatch(/^[1-9]\d* entries\n$/u);
});
