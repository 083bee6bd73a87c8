import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { OWNERS_SERVICE } from '../../src/kinds/owners.ts';

it('the service for owners finds files whose names end with a space', () => {
  const root = mkdtempSync(join(tmpdir(), 'owners-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const file = join(root, 'a b ');
  writeFileSync(file, '');
  mkdirSync(join(root, 'pact'));
  const owner = `${String(process.getuid?.())}:${String(process.getgid?.())}`;
  writeFileSync(join(root, 'pact/owners'), `0640 ${owner} ${file}\n`);
  const [unit] = OWNERS_SERVICE;
  const text = unit?.content instanceof Uint8Array ? Buffer.from(unit.content).toString() : '';
  const [, command = ''] = /^ExecStart=\/bin\/sh -c '(.*)'$/mu.exec(text) ?? [];
  // systemd reads these pairs as one character.
  const script = command.replaceAll('$$', () => '$').replaceAll('%%', '%');
  execFileSync('sh', ['-c', script.replace('/etc/pact', join(root, 'pact'))]);
  expect(statSync(file).mode & 0o777).toBe(0o640);
});
