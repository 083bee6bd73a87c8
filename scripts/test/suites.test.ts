import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PACKAGES } from '../../tests/support/programs.ts';
import { TIERS } from '../lib/test-tiers.ts';
import { root } from '../lib/workspace.mjs';

const wordsOf = (command: string, input?: string): string[] =>
  execFileSync('bash', ['--norc', '-uc', `. .ci/selection.sh; ${command}`], {
    cwd: root,
    input,
    encoding: 'utf8',
  })
    .split(/\s+/u)
    .filter((word) => word !== '');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const names = wordsOf('.ci/run --list');
const system = names.filter((name) => name.startsWith('system-'));

it.each(TIERS)(
  'each $name test is in a suite of .ci/suites.sh that installs its programs',
  ({ name, include, exclude }) => {
    const suites = wordsOf(`selected ${name}`).map((suite) => ({
      tests: wordsOf(`wanted tests ${suite}`),
      packages: ['dpkg', ...wordsOf(`wanted machine ${suite}`)],
    }));
    const findings = globSync(include, { cwd: root, exclude }).flatMap((file) => {
      const suite = suites.find(({ tests }) => tests.some((path) => file.startsWith(path)));
      if (suite === undefined) return [`${file} is in no suite`];
      const calls = String(read(file).match(/\bneeds\([^)]*/gu));
      return Object.entries(PACKAGES)
        .filter(([program, from]) => calls.includes(`'${program}'`) && !suite.packages.includes(from))
        .map(([, from]) => `${file} needs ${from}`);
    });
    expect(findings).toEqual([]);
  },
);

it('the whole run starts each suite once', () => {
  const lists = [...read('.ci/run').matchAll(/\brun_suites ([a-z -]+)/gu)];
  expect([...lists.flatMap(([, list = '']) => list.split(' ')), ...system].sort()).toEqual([...names].sort());
});

it('each path of a suite exists', () => {
  const paths = wordsOf('wanted tests; wanted inputs').filter((path) => !path.includes('*'));
  expect(paths.filter((path) => globSync(`${path}*`, { cwd: root }).length === 0)).toEqual([]);
});

it.each([
  ['LICENSE', ['verify']],
  ['packages/journal-backup/src/verify.ts', ['verify', 'quick', 'system-backup']],
  ['apps/journal-server/src/server/a-new-part/part.ts', ['verify', 'quick', ...system]],
  ['pnpm-lock.yaml', names],
])('a change of %s selects the suites that depend on it', (file, expected) => {
  expect(wordsOf('suites_for_files', `${file}\n`).sort()).toEqual([...expected].sort());
});

it('a suite brings the one whose files it needs, and an unknown name is refused', () => {
  expect(wordsOf('.ci/run --list packages')).toEqual(['release', 'packages']);
  expect(spawnSync('.ci/run', ['--list', 'quik'], { cwd: root, encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('unknown suite quik') as string,
  });
});
