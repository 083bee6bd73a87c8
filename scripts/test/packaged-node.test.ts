/** The Node that a packager supplies. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { writeNode } from '../lib/release-tree.mjs';
import { root } from '../lib/workspace.mjs';

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'pact-packaged-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  return folder;
}

it('a package gets the supplied program', () => {
  const folder = scratch();
  writeFileSync(join(folder, 'own'), '#!/bin/sh\necho v22.15.0\n', { mode: 0o755 });
  vi.stubEnv('PACT_PACKAGED_NODE', join(folder, 'own'));
  writeNode(join(folder, 'tree/bin/node'), join(folder, 'tree/LICENSE'));
  expect(execFileSync(join(folder, 'tree/bin/node'), { encoding: 'utf8' })).toBe('v22.15.0\n');
});

it.each([
  ['echo v22.14.0', 'is Node v22.14.0, and the packages need 22.15 or newer'],
  ['exit 1', 'is no Node that runs on this machine'],
])('a release refuses a Node that does "%s", before it builds anything', (script, message) => {
  const node = join(scratch(), 'node');
  writeFileSync(node, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const args = [join(root, 'scripts/release.mjs'), '--node', node, '--tree', join(node, 'tree')];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect([status, stderr]).toEqual([2, expect.stringContaining(message)]);
});
