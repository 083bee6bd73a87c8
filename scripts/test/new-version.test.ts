import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const CHANGE = `---
'@pact-journal/zstd': minor
'@pact-journal/raft-core': major
---

One line.
Another.

A second item.
`;
const SERVER_FIX = `---
'@pact-journal/journal-server': patch
---

A server fix.
`;
const FIX = `---
'@pact-journal/zstd': patch
'@pact-journal/pact-node': patch
---

A fix.

Incompatible: A flag is refused.
`;

function copyOfRepository(): string {
  const copy = mkdtempSync(join(tmpdir(), 'pact-journal-version-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  const skipped = new Set(['node_modules', 'src', 'test', 'dist']);
  for (const path of [
    '.changeset/config.json',
    'CHANGELOG.md',
    'README.md',
    'apps',
    'package.json',
    'packages',
    'pnpm-workspace.yaml',
    'scripts',
  ])
    cpSync(join(root, path), join(copy, path), {
      recursive: true,
      filter: (file) => !skipped.has(basename(file)),
    });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

it('`node scripts/new-version.mjs` refuses an upgrade note in a changeset, and changes nothing', () => {
  const copy = copyOfRepository();
  writeFileSync(join(copy, '.changeset/server.md'), `${SERVER_FIX}\nUpgrade: Restart.\n`);
  const args = ['scripts/new-version.mjs'];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8' });

  expect(stderr).toContain('server.md has an upgrade note: move it to docs/operations/upgrade-notes.md');
  expect(status).not.toBe(0);
  expect(existsSync(join(copy, '.changeset/server.md'))).toBe(true);
});

it('`node scripts/new-version.mjs` moves the texts in .changeset to CHANGELOG.md, by audience, incompatible changes first', () => {
  const copy = copyOfRepository();
  writeFileSync(join(copy, '.changeset/test.md'), CHANGE);
  writeFileSync(join(copy, '.changeset/a-fix.md'), FIX);
  writeFileSync(join(copy, '.changeset/server.md'), SERVER_FIX);
  execFileSync(process.execPath, ['scripts/new-version.mjs'], { cwd: copy, stdio: 'pipe' });

  const { version } = JSON.parse(readFileSync(join(copy, 'packages/zstd/package.json'), 'utf8'));
  const [, section] = readFileSync(join(copy, 'CHANGELOG.md'), 'utf8').split(/^## /m);
  expect(section?.trim().split('\n\n')).toEqual([
    version,
    '### For operators',
    '#### Fixed',
    '- A server fix.',
    '### For operators and library users',
    '#### Incompatible changes',
    '- A flag is refused.',
    '#### Fixed',
    '- A fix.',
    '### For library users',
    '#### Incompatible changes',
    '**raft-core, zstd**',
    '- One line.\n  Another.\n- A second item.',
  ]);
  expect(existsSync(join(copy, '.changeset/test.md'))).toBe(false);
});
