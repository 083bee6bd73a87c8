import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');
let repository: string;

function git(...args: readonly string[]): void {
  const identity = ['-c', 'user.name=a', '-c', 'user.email=a@example.org', '-c', 'commit.gpgsign=false'];
  const { status, stderr } = spawnSync('git', [...identity, ...args], { cwd: repository, encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
}

const commit = (subject: string): void => git('commit', '--quiet', '--allow-empty', '--message', subject);

function check(...paths: readonly string[]): { readonly status: number | null; readonly findings: string[] } {
  const script = join(repository, 'scripts', 'prose.mjs');
  const { status, stderr } = spawnSync(process.execPath, [script, ...paths], { encoding: 'utf8' });
  return { status, findings: stderr.split('\n').filter((line) => line !== '') };
}

beforeEach((context) => {
  context.skip(spawnSync('git', ['--version']).status !== 0, 'needs git: apt-get install git');
  repository = mkdtempSync(join(tmpdir(), 'pact-journal-prose-'));
  cpSync(join(root, 'scripts'), join(repository, 'scripts'), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(repository, 'node_modules'));
  git('init', '--quiet', '--initial-branch', 'main');
  context.onTestFinished(() => rmSync(repository, { recursive: true }));
  commit('Import everything');
});

it('finds wording in Markdown, but not in code', () => {
  writeFileSync(
    join(repository, 'page.md'),
    'Run `nobody knows`.\n\n```sh\necho nobody\n```\n\n| who | what |\n| --- | --- |\n| root | somebody |\n',
  );
  expect(check('page.md')).toEqual({
    status: 1,
    findings: ['page.md:9: "somebody": write the name of the person or program'],
  });
});

it('finds long sentences in comments, and wording in strings and templates', () => {
  const long = `/** ${'word '.repeat(41)}*/`;
  writeFileSync(
    join(repository, 'a.ts'),
    `${long}\nconst nobody = \`\${x} where none\`;\nlog('one a node');\n`,
  );
  expect(check('a.ts').findings).toEqual([
    'a.ts:1: "word word word word ...": 41 words; split the sentence',
    'a.ts:2: "where none": write "if"',
    'a.ts:3: "one a ": write "one per ..."',
  ]);
});

function writePage(path: string, text: string): void {
  const file = join(repository, 'docs', path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

it('accepts feature levels and old versions only on the pages for upgrades, and in the internals', () => {
  const text =
    'It needs [feature level](a.md) 7.\n\nBefore 0.7.0, it failed.\n\nOlder clients fail.\n\nUse 10.0.3.1, 0.5 GB and Node 22.15.\n';
  for (const page of [
    'guides/a.md',
    'operations/upgrading.md',
    'operations/upgrade-notes.md',
    'internals/a.md',
  ])
    writePage(page, text);
  expect(check('docs').findings).toEqual([
    'docs/guides/a.md:1: "level] 7": move this to docs/operations/upgrade-notes.md',
    'docs/guides/a.md:3: "0.7.0": move this to docs/operations/upgrade-notes.md',
    'docs/guides/a.md:5: "Older clients": move this to docs/operations/upgrade-notes.md',
  ]);
});

it.each([
  ['docs/guides/a.md', 3_000],
  ['README.md', 1_600],
  ['ARCHITECTURE.md', 3_000],
  ['CONTRIBUTING.md', 1_500],
  ['CHANGELOG.md', 8_000],
])('limits %s to %i words, without the markup of tables', (file, wordsMax) => {
  const tableOfFourWords = '| a | b |\n| --- | --: |\n|c|d|\n\n';
  writePage(join('..', file), tableOfFourWords + 'Word. '.repeat(wordsMax - 4));
  expect(check(file)).toEqual({ status: 0, findings: [] });
  writePage(join('..', file), tableOfFourWords + 'Word. '.repeat(wordsMax - 3));
  expect(check(file)).toEqual({
    status: 1,
    findings: [
      `${file}: ${String(wordsMax + 1)} words; at most ${String(wordsMax)}: move a topic to another page`,
    ],
  });
});

it('limits neither the number of guides nor the length of other pages', () => {
  for (let page = 0; page < 100; page++) writePage(`guides/${String(page)}.md`, 'Word.');
  for (const page of ['README.md', 'reference/a.md', 'internals/a.md'])
    writePage(page, 'Word. '.repeat(3_001));
  expect(check('docs')).toEqual({ status: 0, findings: [] });
});

it('skips only the named old files of journal-state', () => {
  const folder = join(repository, 'packages/journal-state/src/apply');
  mkdirSync(folder, { recursive: true });
  for (const file of ['entry.ts', 'new.ts']) writeFileSync(join(folder, file), '/** Ask somebody. */\n');
  expect(check().findings).toEqual([expect.stringContaining('apply/new.ts:1: "somebody"')]);
});

it('checks the subjects since the branch left main', () => {
  git('switch', '--quiet', '--create', 'topic');
  commit('wal-storage: sync the directory');
  expect(check('README.md')).toEqual({ status: 0, findings: [] });
  commit('Sync the directory');
  commit(`wal-storage: sync ${'x'.repeat(55)}`);
  expect(check('README.md')).toMatchObject({
    status: 1,
    findings: [expect.stringContaining('73 characters'), expect.stringContaining('write `area: verb what`')],
  });
});

it('accepts a shallow clone that lacks the point where the branch left main', () => {
  commit('Another subject');
  const origin = repository;
  git('switch', '--quiet', '--create', 'topic');
  commit('A third');
  repository = mkdtempSync(join(tmpdir(), 'pact-journal-prose-'));
  git('clone', '--quiet', '--depth', '1', '--branch', 'topic', '--no-single-branch', `file://${origin}`, '.');
  rmSync(origin, { recursive: true });
  cpSync(join(root, 'scripts'), join(repository, 'scripts'), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(repository, 'node_modules'));
  expect(check('README.md')).toEqual({ status: 0, findings: [] });
});
