import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { root } from '../lib/workspace.mjs';

const PRINT =
  "import { changedFiles } from './scripts/lib/changed-files.ts'; console.log(changedFiles().join())";
const COMMIT =
  'git add --all && git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit --quiet -m a';
let copy: string;

const run = (program: string, ...args: string[]) =>
  execFileSync(program, args, { cwd: copy, encoding: 'utf8' }).trim();
const changed = () => run(process.execPath, '--eval', PRINT);
const land = (commit = run('git', 'rev-parse', 'HEAD')) =>
  writeFileSync(join(copy, '.ci/landed.json'), JSON.stringify({ commit, turn: 0 }));

beforeEach((context) => {
  context.skip(spawnSync('git', ['--version']).status !== 0, 'needs git: apt-get install git');
  copy = mkdtempSync(join(tmpdir(), 'pact-changed-'));
  for (const path of ['package.json', 'scripts/lib', 'tests/ci', 'tests/support/scheduled.ts'])
    cpSync(join(root, path), join(copy, path), { recursive: true });
  mkdirSync(join(copy, '.ci'));
  run('sh', '-c', `git init --quiet && ${COMMIT}`);
  land();
  return () => rmSync(copy, { recursive: true });
});

it('a committed file is read until it has landed, and so is a new one', () => {
  run('sh', '-c', `touch committed.ts && ${COMMIT} && touch new.ts`);
  expect(changed()).toBe('.ci/landed.json,committed.ts,new.ts');
  land();
  expect(changed()).toBe('.ci/landed.json,new.ts');
});

it('all files are read after a change of the settings', () => {
  run('sh', '-c', `touch eslint.config.mjs && ${COMMIT}`);
  expect(changed()).toBe('.');
});

it('all files are read if the clone lacks the last landing', () => {
  land('f'.repeat(40));
  expect(changed()).toBe('.');
});
