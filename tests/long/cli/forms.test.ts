/** Tests that all commands accept the same forms and use the same words. */
import { Readable } from 'node:stream';
import type { Command } from 'commander';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Context } from '../../../packages/journal-cli/src/context.ts';
import { createProgram } from '../../../packages/journal-cli/src/program.ts';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runCli, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

const attempt = (line: string): Promise<CliResult> => runHere(line.split(' '), { env: journal.env });

async function printed(line: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(line);
  expect(code, stderr).toBe(0);
  return stdout;
}

beforeAll(async () => {
  journal = await startJournal();
  await printed('node assign --create login[1-2],login10 lab');
  await printed('set kernel/vm.swappiness 10 --vcluster lab');
  await printed('set kernel vm.swappiness 20 --node login1');
  await printed('set files/etc/motd --content hello --node login2');
});

afterAll(() => journal.stop());

test.each([
  ['blame login1', 'blame --node login1'],
  ['--json blame login1', 'blame --node login1 --json'],
  ['log login1 -n 5', 'log --node login1 -n 5'],
  ['node show --node login1', 'node show login1'],
  ['policy get --vcluster=lab', 'policy get lab'],
  ['policy approvals --vcluster lab', 'policy approvals lab'],
  ['history kernel/vm.swappiness', 'history kernel vm.swappiness'],
  ['history files/etc/motd', 'history files /etc/motd'],
  ['unset kernel/vm.swappiness --node login1 --plan', 'unset kernel vm.swappiness --node login1 --dry-run'],
  [
    'rollback --node login1 --to 2 --only kernel vm.swappiness --plan',
    'rollback --node login1 --to 2 --only kernel/vm.swappiness --dry-run',
  ],
  [
    'node assign --vcluster x --node login1 --node login2 --create --plan',
    'node assign login[1-2] x --create --dry-run',
  ],
])('%s is the same as %s', async (line, declared) => {
  const expected = await printed(declared);
  expect(expected).not.toBe('');
  expect(await printed(line)).toBe(expected);
});

test('boot takes the node as a flag', async () => {
  expect(await printed('boot --node login1')).toContain('vm.swappiness = 20');
});

test.each([
  ['boot', 'boot [options] <node>'],
  ['blame', 'blame [options]'],
  ['blame login1 --global', 'blame [options]'],
  ['policy get lab --wrong', 'policy get [options] <vcluster>'],
  ['diff --to 3 --vcluster lab', 'diff [options] [from] [to]'],
  ['boot --node a --node b', 'boot [options] <node>'],
  ['unset kernel/a b --node login1', 'unset [options] <kind> <keys...>'],
  ['history wrong key', 'history [options] <kind> <key>'],
])('%s fails with a usage line', async (line, usage) => {
  const { code, stderr } = await attempt(line);
  expect([code, ...stderr.split('\n').slice(1)]).toEqual([2, `usage: pact-journal ${usage}`, '']);
});

test.each(['diff --to 2 --global', 'unset kernel/a files/b --global', 'boot --node a --node b'])(
  '%s is refused, not guessed',
  async (line) => expect((await attempt(line)).code).toBe(2),
);

test.each([
  'op record --detail reboot now',
  'commit -f c.json -m drain login2',
  'emergency start -m fix login1',
  'emergency start login1 -m fix',
  'rollback login1 --to 2',
  'log --type Commit Rollback',
  'log --author ann bob',
])('%s does not take the stray word for a compute node', async (line) => {
  const { code, stderr } = await attempt(line);
  expect([code, stderr]).toEqual([2, expect.stringContaining('too many arguments')]);
});

test('both forms of a key address the same swap', async () => {
  const rollback = (key: string): Promise<string> =>
    printed(`rollback --node login2 --to 2 --only ${key} --plan`);
  await printed('set mounts /swap LABEL=disk --type xfs --node login2');
  expect(await rollback('mounts/swap')).toContain(' /swap');
  expect((await attempt('rollback --node login2 --to 2 --only mounts swap')).code).toBe(4);
  for (const key of ['swap', 'LABEL=fast']) {
    await printed(`set mounts/${key} LABEL=fast --type swap --node login2`);
    expect(await printed(`history mounts ${key}`)).toContain('LABEL=fast');
    expect(await rollback(`mounts ${key}`)).toContain(` ${key}`);
    expect(await rollback(`mounts/${key}`)).toBe(await rollback(`mounts ${key}`));
  }
  expect(await rollback('mounts//swap')).toContain(' /swap');
});

test('every command has both --plan and --dry-run, or neither', async () => {
  const streams = { stdout: process.stdout, stderr: process.stderr, stdin: Readable.from([]) };
  const program = await createProgram(new Context(streams, {}, () => Promise.resolve(program)), 'all', {});
  const counts = ({ options, commands }: Command): number[] => [
    options.filter(({ long }) => long === '--plan' || long === '--dry-run').length,
    ...commands.flatMap(counts),
  ];
  expect(new Set(counts(program))).toEqual(new Set([0, 2]));
});

test('apply --dry-run is its plan', async () => {
  const stdin = (await printed('export --format json')).replace('"20"', '"30"');
  const plan = await runHere(['apply', '-', '--plan'], { env: journal.env, stdin });
  expect(plan.code, plan.stderr).toBe(6);
  expect(await runHere(['apply', '-', '--dry-run'], { env: journal.env, stdin })).toEqual(plan);
});

test.each([
  [
    'policy set lab --set audit_retention_days=7',
    /^policy of lab:\n {2}audit_retention_days: \d+ -> 7\nthis was a dry run/u,
  ],
  [
    'node assign login[1-2] new --create',
    /^move login\[1-2\] from lab to new\n.*- vm\.swappiness \(was 10\).*dry run/su,
  ],
  ['node assign login1 lab', /^nothing would change/u],
  ['node reset login1', /vm\.swappiness.*on 1 node, 0 overlays/su],
  ['set kernel vm.swappiness 5 --vcluster lab', /1 overlay to rebuild/u],
])('%s --dry-run commits nothing', async (line, expected) => {
  const before = await printed('log --json');
  expect(await printed(`${line} --dry-run`)).toMatch(expected);
  expect(await printed('log --json')).toBe(before);
});

test('--json-lines unwraps a list', async () => {
  const { members } = JSON.parse(await printed('member list --json')) as { members: { id: number }[] };
  expect(JSON.parse(await printed('member list --json-lines'))).toMatchObject({ id: members[0]?.id });
  expect(await printed('node list --json-lines')).toBe(await printed('node list --json'));
});

test('nodes are sorted by their numbers, and one key is singular', async () => {
  expect((await printed('node list')).match(/login\d+/gu)).toEqual(['login1', 'login2', 'login10']);
  expect(await printed('overlay verify lab')).toContain(': 1 key, ');
});

test('the help explains exit status 6', async () => {
  expect(await printed('--help')).toMatch(/^ {2}6 .*--plan/mu);
});

test('the program starts with --no-deprecation', async () => {
  const result = await runCli(['--version'], { env: { NODE_OPTIONS: '--no-deprecation' } });
  expect(result).toMatchObject({ code: 0, stderr: '' });
});

test('status names emergencies and waiting approvals', async () => {
  expect(await printed('status')).not.toMatch(/emergency|approval/u);
  await printed('emergency start --node login10 -m fans');
  await printed('policy set lab --set two_person_approval=true');
  await printed('set kernel vm.swappiness 1 --vcluster lab --author ann --role pact-ops-lab');
  const status = await printed('status');
  expect(status).toMatch(/^emergency of node login10 since .*: fans$/mu);
  expect(status).toMatch(/^approval \d+ waits: .* lab by ann, since [\d-]{10} [\d:]{8}$/mu);
});
