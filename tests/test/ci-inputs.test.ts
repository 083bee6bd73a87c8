import { globSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../scripts/lib/workspace.mjs';
import { inputsAmong } from '../ci/inputs.ts';
import { References } from '../ci/references.ts';
import { ALL, LONG } from '../ci/selection.ts';

describe('the references of a test', () => {
  const TEST = 'apps/app/test/a.test.ts';
  const TREE: Readonly<Record<string, string>> = {
    'apps/app/package.json': '{ "dependencies": { "@pact-journal/log": "workspace:*" } }',
    'apps/app/README.md': '',
    'apps/app/src/main.ts': "throw new Error('see docs/guides/two.md');",
    'apps/app/test/client.py': '',
    'apps/app/test/helper.ts': "printedCommands('guides/one.md');",
    'apps/app/test/other.test.ts': "read('docs/guides/two.md');",
    'packages/log/package.json': '{}',
    'packages/log/src/log.ts': '',
    'packages/log/test/fixture.json': '',
    'packages/unused/package.json': '{}',
    'docs/guides/one.md': '',
    'docs/guides/two.md': '',
    'docs/guides/anyone.md': '',
    'tests/launcher/ports.ts': '',
  };
  const reachedBy = (code: string): string[] => {
    const references = new References([TEST, ...Object.keys(TREE)], (file) => TREE[file] ?? code);
    return [...references.reachedFrom([TEST], [])].sort();
  };

  it('include its package, the dependencies of that package, and its helpers and fixtures', () => {
    expect(reachedBy('')).toEqual([
      'apps/app/package.json',
      'apps/app/src/main.ts',
      TEST,
      'apps/app/test/client.py',
      'apps/app/test/helper.ts',
      'packages/log/package.json',
      'packages/log/src/log.ts',
    ]);
  });

  it.each([
    ["new URL('../../../docs/guides/one.md', import.meta.url)", ['docs/guides/one.md']],
    ["join(root, 'docs', 'guides', 'one.md')", ['docs/guides/one.md']],
    ["import { commands } from './helper.ts';", ['docs/guides/one.md']],
    ["globSync('guides/*o.md')", ['docs/guides/two.md']],
    ['read(`${folder}README.md`)', ['apps/app/README.md']],
    ["read('packages/log/test/fixture.json')", ['packages/log/test/fixture.json']],
    ["import '../../../tests/launcher/ports.ts';", ['tests/launcher/ports.ts']],
    ["import '@pact-journal/unused/internal';", ['packages/unused/package.json']],
    ['/** As in docs/guides/one.md. */', []],
  ])('follow %s', (code, added) => {
    expect(reachedBy(code).filter((file) => !reachedBy('').includes(file))).toEqual(added);
  });
});

describe('the inputs of the suites', async () => {
  // The pristine machine has no Git.
  const entries = globSync(['*', '{.ci,apps,docs,packages,scripts,tests}/**'], {
    cwd: root,
    withFileTypes: true,
    exclude: ({ name }) => ['node_modules', 'dist'].includes(basename(name)),
  });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)));
  const inputsOf = await inputsAmong(files);
  const inputs = new Map(ALL.map((name) => [name, inputsOf(name)]));
  const readersOf = (file: string): string[] => ALL.filter((name) => inputs.get(name)?.has(file));

  it('have a guide only where a test reads it', () => {
    const regular = readersOf('docs/guides/hardware.md').filter((name) => !LONG.includes(name));
    expect(regular).toEqual(['lint', 'verify', 'quick', 'system-turn']);
  });

  it('have the scripts in all suites', () => {
    expect(readersOf('scripts/lib/workspace.mjs')).toEqual(ALL);
  });

  it.each([
    [
      'apps/console/build.mjs',
      ['system-console', 'packages'],
      ['cluster', 'slow-cluster-guide', 'campaign', 'undo'],
    ],
    ['docs/operations/runbooks.md', ['system-console', 'system-deploy'], ['cluster']],
    ['docs/getting-started/first-cluster.md', ['cluster', 'slow-cluster-guide'], ['chaos', 'soak']],
    ['docs/guides/stock-linux.md', ['stock-linux', 'system-boots'], ['cluster']],
    ['apps/examples/README.md', ['kubernetes', 'published'], ['cluster']],
    ['README.md', ['first-start', 'packages', 'system-libraries'], ['cluster']],
    ['packages/journal/src/writes/secrecy-guard.ts', ['system-auth', 'cluster', 'soak'], ['simulator']],
    ['packages/raft-core/src/index.ts', ['simulator', 'conformance', 'chaos', 'replicas'], ['prerequisites']],
    ['apps/pact-node/deploy/pact-node', ['undo', 'images', 'packages', 'slurm'], ['conformance']],
    ['apps/journal-server/test/stored/releases.test.ts', ['system-stored'], ['system-cli', 'cluster']],
    ['apps/journal-server/test/images/turns.ts', ['images', 'linux-sid'], ['cluster', 'release']],
    ['.ci/landed.json', ['lint'], ['cluster', 'slurm']],
    ['tests/slurm/checks.ts', ['slurm'], ['cluster', 'system-cli']],
  ])('have %s where it is used', (file, wanted, unwanted) => {
    expect(readersOf(file)).toEqual(expect.arrayContaining(wanted));
    expect(readersOf(file).filter((name) => unwanted.includes(name))).toEqual([]);
  });
});
