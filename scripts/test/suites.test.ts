/** Tests `.ci/run` in a copy of this checkout, with the real turbo. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { SUITES } from '../../tests/ci/suites.ts';
import { root } from '../lib/workspace.mjs';

const scratch = mkdtempSync(join(tmpdir(), 'pact-suites-'));
const copy = join(scratch, 'copy');
const raftScripts = join(scratch, 'quorum');
const shell = (script: string) =>
  execFileSync('bash', ['-euo', 'pipefail', '-c', script, 'bash', root], { cwd: copy });
const head = () => String(shell('git rev-parse HEAD')).trim();
const COMMIT = 'git -c user.name=test -c user.email=test@localhost commit --quiet';

function ci(args: string[], PACT_RAFT_SCRIPTS = raftScripts, PACT_TEST_TURN = '0') {
  const env = { ...process.env, PACT_RAFT_SCRIPTS, PACT_TEST_TURN };
  const { status, stdout, stderr } = spawnSync('.ci/run', args, { cwd: copy, env, encoding: 'utf8' });
  return { status, stdout, stderr, lines: stdout.split('\n').filter((line) => line !== '') };
}

function selectedBy(file: string) {
  appendFileSync(join(copy, file), '\n');
  const { status, stderr, lines } = ci(['--list', '--changed', 'HEAD']);
  expect(status, stderr).toBe(0);
  return lines;
}

beforeAll(() => {
  for (const directory of [copy, raftScripts]) mkdirSync(directory);
  shell(`git -C "$1" ls-files -z --cached --others --exclude-standard | tar -C "$1" --null --ignore-failed-read -T - -c | tar -x
    git init --quiet && echo node_modules >>.git/info/exclude && git add --all
    ${COMMIT} -m copy`);
  writeFileSync(join(copy, '.ci/landed.json'), JSON.stringify({ commit: head(), turn: 0 }));
  shell(`${COMMIT} --all -m landed && git tag start`);
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
});
afterEach(() => void shell('git reset --quiet --hard start && git clean --quiet --force'));
afterAll(() => rmSync(scratch, { recursive: true }));

it('each suite has a script, and runs either for each change or as a long suite', () => {
  const manifest = readFileSync(join(root, 'tests/package.json'), 'utf8');
  const scripts = [...manifest.matchAll(/"ci:(.*)": "node ci\/task\.ts \1"/gu)].map(([, name]) => name);
  expect(scripts.sort()).toEqual(Object.keys(SUITES).sort());
  appendFileSync(join(copy, 'apps/journal-server/test/upgrade/node.test.ts'), '\n');
  const listed = new Set([...ci(['--list']).lines, ...ci(['--list', '--scheduled']).lines]);
  expect(listed).toEqual(new Set(Object.keys(SUITES).filter((name) => SUITES[name]?.kind !== 'preparation')));
});

it('a guide selects the suites that read it, with what they need, and a new or deleted file selects the suites of its package', () => {
  expect(selectedBy('docs/guides/hardware.md')).toEqual([
    'lint',
    'first-start',
    'verify',
    'quick',
    'system-turn',
  ]);
  rmSync(join(copy, 'apps/pact-node/deploy/pact-node'));
  expect(selectedBy('packages/raft-core/src/new-file.ts')).toEqual(expect.arrayContaining(['simulator']));
  rmSync(join(copy, 'packages/raft-core/src/new-file.ts'));
  expect(ci(['--list', '--changed', 'HEAD']).lines).toContain('undo');
});

it('only the record of a landing changes the slow tests', () => {
  const slowSuites = () =>
    ci(['--list'], raftScripts, '').lines.filter((name) => SUITES[name]?.kind === 'long');
  writeFileSync(join(copy, '.ci/landed.json'), JSON.stringify({ commit: head(), turn: 13 }));
  appendFileSync(join(copy, 'scripts/publish/dry-run.mjs'), '\n');
  expect(slowSuites()).toEqual(['replicas', 'slow-published']);
  shell(`${COMMIT} --all -m change && ${COMMIT} --allow-empty -m empty`);
  expect(slowSuites()).toEqual(['replicas', 'slow-published']);
  expect(ci(['--landed', 'HEAD']).status).toBe(0);
  expect(slowSuites()).toEqual(['takeover']);
  expect(ci(['--landed', 'HEAD~1'])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('is older') as string,
  });
});

it('a whole run refuses a clone without the last landing, until the record is corrected', () => {
  writeFileSync(join(copy, '.ci/landed.json'), JSON.stringify({ commit: 'f'.repeat(40), turn: 0 }));
  expect(ci([])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('git fetch --unshallow') as string,
  });
  expect(ci(['--list', 'lint']).lines).toEqual(['lint']);
  expect(ci(['--landed', 'HEAD']).status).toBe(0);
  expect(ci(['--list']).status).toBe(0);
});

it('a run stops after a failed first stage, and otherwise ends with the totals of both', () => {
  const gate = join(scratch, 'lint-passes');
  appendFileSync(
    join(copy, 'tests/ci/suites.ts'),
    `for (const name of Object.keys(SUITES)) delete SUITES[name];
    SUITES.lint = { lane: 'setup', command: () => 'test -e ${gate}' };
    SUITES.chaos = { lane: 'setup', command: () => 'true' };
    SUITES.replicas = { lane: 'setup', kind: 'long', command: () => 'true' };`,
  );
  const verdictsOf = (...args: string[]) => {
    const { status, lines } = ci(args);
    return [status, ...lines.filter((line) => /^(?:\d+ passed|no pass|=== \w+$)/u.test(line))];
  };
  const noPass = 'no pass for the present code:';
  expect(verdictsOf()).toEqual([1, '=== lint', `${noPass} lint chaos replicas`, '0 passed, 1 failed']);
  writeFileSync(gate, '');
  expect(verdictsOf('--first-stage')).toEqual([
    0,
    '=== lint',
    `${noPass} chaos replicas`,
    '1 passed, 0 failed',
  ]);
  expect(verdictsOf()).toEqual([
    0,
    '=== lint',
    '1 passed, 0 failed',
    '=== chaos',
    `${noPass} replicas`,
    '2 passed, 0 failed',
  ]);
  expect(ci(['--no-pass']).lines).toEqual([`${noPass} replicas`]);
});

it('a suite brings the one whose files it needs, and an unknown name is refused', () => {
  expect(ci(['--list', 'packages']).lines.sort()).toEqual(['packages', 'release']);
  const { status, stderr } = ci(['--list', 'quik']);
  expect([status, stderr]).toEqual([2, expect.stringContaining('unknown suite quik')]);
});

it('a named suite fails if it cannot run', () => {
  const { status, stderr } = ci(['conformance'], join(scratch, 'missing'));
  expect([status, stderr]).toEqual([1, expect.stringContaining('the suite conformance cannot run')]);
});

it('--changed reuses a pass until the suite fails, and a named suite always runs', () => {
  const expectVote = (result: string) =>
    writeFileSync(join(raftScripts, 'vote.txt'), `vote cfg=(1) votes=(y)\n----\n${result}\n`);
  expectVote('VoteWon');
  expect(selectedBy('packages/raft-core/src/index.ts')).toContain('conformance');
  const passed = ci(['conformance']);
  expect([passed.status, passed.lines.at(-1)], passed.stdout).toEqual([0, '1 passed, 0 failed']);
  expect(passed.stdout).toMatch(/^ +\d+ s +\d+ s {2}conformance$/mu);
  expect(passed.lines).toContain('skipped suite cluster: it was not named');
  expect(ci(['--list', '--changed', 'HEAD']).lines).not.toContain('conformance');

  expectVote('VoteLost');
  const failed = ci(['conformance']);
  expect([failed.status, failed.lines.at(-1)]).toEqual([1, '0 passed, 1 failed']);
  expect(ci(['--list', '--changed', 'HEAD']).lines).toContain('conformance');
  expect(selectedBy('packages/raft-core/src/index.ts')).toContain('conformance');
});

it('a long suite joins the run of its turn, and an unknown turn is refused', () => {
  const listIn = (turn: unknown) => ci(['--list'], raftScripts, String(turn));
  expect(listIn(0).lines).not.toContain('takeover');
  expect(listIn(SUITES['takeover']?.turn).lines).toContain('takeover');
  expect(listIn('next')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('PACT_TEST_TURN') as string,
  });
});

it('--long selects the long suites that a change affects', () => {
  expect(ci(['--list', '--long', 'HEAD']).lines).toEqual([]);
  appendFileSync(join(copy, 'docs/getting-started/first-cluster.md'), '\n');
  const { lines } = ci(['--list', '--long', 'HEAD']);
  expect(['slow-cluster-guide', 'replicas', 'quick'].filter((name) => lines.includes(name))).toEqual([
    'slow-cluster-guide',
  ]);
});

it('--long continues after an interruption with the suites that have not passed', async () => {
  const gate = join(scratch, 'gate');
  appendFileSync(
    join(copy, 'tests/ci/suites.ts'),
    `for (const suite of Object.values(SUITES)) if (suite.kind === 'long') delete suite.kind;
    SUITES.replicas = { lane: 'setup', kind: 'long', command: () => 'true' };
    SUITES.simulator = { lane: 'containers', kind: 'long', command: () => 'test -e ${gate} || sleep 600' };`,
  );
  const run = spawn('.ci/run', ['--long'], { cwd: copy, detached: true, stdio: 'ignore' });
  const exited = once(run, 'exit');
  try {
    await expect.poll(() => ci(['--list', '--long']).lines, { timeout: 150_000 }).toEqual(['simulator']);
  } finally {
    process.kill(-Number(run.pid), 'SIGINT');
  }
  expect((await exited)[0]).toBe(1);
  writeFileSync(gate, '');
  const { status, lines } = ci(['--long']);
  expect([status, lines.at(-1)]).toEqual([0, '1 passed, 0 failed']);
  expect(lines).toContain('skipped suite replicas: it has already passed with the same inputs');
});
